//! Gives the values of a cell to the shipped scenario that prepares its disk, and starts its server.

use std::path::PathBuf;

use engine::playback::Options;
use files::scenarios::ScenarioText;
use releases::Release;
use scenario::parameters::bind;
use terminal::{Diagnosis, Style};

use super::cell::{Cell, Disk};
use super::fixture::metadata_versions;
use crate::command::run::{self, report::RunReport};

/// The scenario of one cell.
pub(super) struct CellScenario {
    /// The row and the column in words.
    pub(super) name: String,
    text: String,
}

impl CellScenario {
    pub(super) fn of(cell: &Cell) -> Self {
        let (quorum, server) = (cell.quorum.name(), cell.server);
        let name = format!(
            "{}, {quorum} quorum, started on {server}",
            cell.disk.label()
        );
        let (file, mut values) = match cell.disk {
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
        values.extend([("quorum", quorum), ("server", server.name())]);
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
        CellScenario { name, text }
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
        let source = ScenarioText {
            path: PathBuf::new(),
            name: "cell.scenario".to_owned(),
            text: self.text.clone(),
        };
        run::run_scenario(source, jar_releases, options)
            .map_err(|problem| self.mismatch(problem.render(Style::Plain)))
    }

    /// The error for a run that does not have the outcome of its cell.
    pub(super) fn mismatch(&self, actual: String) -> Diagnosis {
        Diagnosis::new(format!(
            "the scenario for this cell has a different outcome: {}",
            self.name
        ))
        .found(actual)
        .advice("this is a bug in kraftsim: please report it")
    }
}
