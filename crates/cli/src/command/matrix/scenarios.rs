//! Gives the values of a cell to the shipped scenario that prepares its disk, and starts its server.

use engine::playback::{InputFiles, Options, SetUpRefusal, set_up_refusal};
use releases::Release;
use scenario::action::QuorumKind;
use scenario::variants::bind;
use terminal::{Diagnosis, Style};

use super::disks::{Disk, metadata_versions};
use crate::command::run::report::{RunReport, unsaved};
use crate::command::run::run_scenario;

/// The scenario of one cell.
pub(super) struct CellScenario {
    pub(super) disk: Disk,
    pub(super) quorum: QuorumKind,
    pub(super) server: Release,
    /// The row and the column in words.
    pub(super) name: String,
    text: String,
}

impl CellScenario {
    pub(super) fn new(disk: Disk, quorum: QuorumKind, server: Release) -> Self {
        let name = format!(
            "{}, {} quorum, started on {server}",
            disk.label(),
            quorum.name()
        );
        let (file, mut values) = match disk {
            Disk::FormattedBy(release) => {
                ("formatted".to_owned(), vec![("formatter", release.name())])
            }
            Disk::InState(state) => {
                let [legacy, zero] = metadata_versions(server);
                let legacy = state.has_legacy_file().then_some(("legacy", legacy));
                let values = legacy.into_iter().chain([("zero", zero)]);
                (format!("state-{}", state.number()), values.collect())
            }
        };
        values.extend([("quorum", quorum.name()), ("server", server.name())]);
        let values = values
            .into_iter()
            .map(|(name, value)| (name.to_owned(), value.to_owned()));
        let path = format!("matrix/{file}.scenario");
        let shipped = simulations::FILES.iter().find(|(name, _)| *name == path);
        let text = String::from_utf8_lossy(shipped.expect("every row has a shipped scenario").1);
        let text = bind(&text, &values.collect::<Vec<_>>()).expect("it declares these parameters");
        let lines = text
            .lines()
            .filter(|line| !line.is_empty() && !line.starts_with("title "));
        let text = format!("title \"{name}\"\n{}\n", itertools::join(lines, "\n"));
        CellScenario {
            disk,
            quorum,
            server,
            name,
            text,
        }
    }

    /// Adds the expectation that the server exits.
    pub(super) fn expect_exit(&mut self) {
        self.text.push_str("expect exited 1\n");
    }

    /// Runs the scenario, and finds the causes of its violations.
    pub(super) fn run(
        &self,
        jar_releases: &[Release],
        options: &Options,
    ) -> Result<RunReport, Diagnosis> {
        let source = unsaved("cell.scenario", self.text.clone());
        run_scenario(source, jar_releases, options).map_err(|problem| {
            Diagnosis::new(format!(
                "the scenario for this cell cannot run: {}",
                self.name
            ))
            .found(problem.render(Style::Plain))
            .advice("this is a bug in kraftsim: please report it")
        })
    }
}

/// Fails if `release` refuses to format a controller, because its cells would then say nothing about the bootstrap.
pub(super) fn check_format(
    release: Release,
    quorum: QuorumKind,
    jar_releases: &[Release],
) -> Result<(), Diagnosis> {
    let cell = CellScenario::new(Disk::FormattedBy(release), quorum, release);
    // The run of the cell reports a scenario that cannot be read.
    let Ok(scenario) = scenario::parse(&cell.text) else {
        return Ok(());
    };
    let (scenario, files) = (scenario.with_jars(jar_releases), InputFiles::new());
    let mut load = search::file_loader(&files);
    let (problem, prefix) = match set_up_refusal(&scenario, &Options::default(), &mut load) {
        None => return Ok(()),
        Some(SetUpRefusal::Configuration(problem)) => (problem, "node 1 cannot be configured: "),
        Some(SetUpRefusal::Format(problem)) => (problem, "node 1: format refused: "),
    };
    Err(Diagnosis::new(format!(
        "{release} cannot format a controller of a {} quorum: {}",
        quorum.name(),
        problem.message.trim_start_matches(prefix)
    )))
}
