//! Writes the scenario that prepares the disk of a matrix cell, and starts its server.

use std::path::PathBuf;

use engine::playback::Options;
use files::scenarios::ScenarioText;
use releases::Release;
use scenario::VERSION;
use scenario::action::QuorumKind;
use terminal::{Diagnosis, Style};
use upgrade::matrix::{Cell, DirectoryState, metadata_versions};

use crate::command::run::{self, report::RunReport};

/// What a row of the matrix says about the disk.
pub(super) trait Row: Copy + Sync {
    fn label(self) -> String;
    /// The commands that create the disk.
    fn commands(self, quorum: QuorumKind, server: Release) -> String;
}

impl Row for Release {
    fn label(self) -> String {
        format!("formatted by {self}")
    }

    fn commands(self, quorum: QuorumKind, _: Release) -> String {
        format_command(self, quorum, "")
    }
}

impl Row for DirectoryState {
    fn label(self) -> String {
        format!("state {}", self.number())
    }

    fn commands(self, quorum: QuorumKind, server: Release) -> String {
        state_commands(self, quorum, server)
    }
}

/// The scenario of one cell.
pub(super) struct CellScenario {
    /// The row and the column in words.
    pub(super) name: String,
    text: String,
}

impl CellScenario {
    pub(super) fn of<T: Row>(cell: &Cell<T>) -> Self {
        let (quorum, server) = (cell.quorum.name(), cell.server);
        let name = format!("{}, {quorum} quorum, started on {server}", cell.row.label());
        let commands = cell.row.commands(cell.quorum, server);
        let text = format!(
            "version {VERSION}\nenvironment ideal\ntitle \"{name}\"\ncontrollers 1\nquorum {quorum}\n{commands}files 1\ntry start 1 on {server}\nrun 1s\nlog 1\n"
        );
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
        let loader = files::loader::Loader::for_scenario(&source.path);
        run::run_with_loader(source, jar_releases, options, loader)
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

fn format_command(release: Release, quorum: QuorumKind, options: &str) -> String {
    let voters = match quorum {
        QuorumKind::Static => "",
        QuorumKind::Dynamic => " standalone",
    };
    format!("format 1 with {release}{voters}{options}\n")
}

/// The scenario commands that recreate the files of `Fixture::in_state`. `format … again` empties the directory first.
fn state_commands(state: DirectoryState, quorum: QuorumKind, server: Release) -> String {
    const PARTITION: &str = "1:__cluster_metadata-0";
    let [legacy_version, zero_version] = metadata_versions(server);
    let options = format!(" metadata-version {legacy_version}");
    let save_legacy = format_command(Release::V3_9_2, quorum, &options)
        + "copy 1:bootstrap.checkpoint as legacy\n";
    let format_on_4_4 = |suffix| {
        let options = format!(" metadata-version {zero_version}{suffix}");
        format_command(Release::V4_4_0, quorum, &options)
    };
    let put_back = "put legacy at 1:bootstrap.checkpoint\n";
    let remove = format!("remove {PARTITION}\n");
    match state {
        DirectoryState::Neither => format_on_4_4("") + &remove,
        DirectoryState::LegacyOnly => save_legacy + &format_on_4_4(" again") + &remove + put_back,
        DirectoryState::LegacyAndControl => {
            let checkpoint = "00000000000000000000-0000000000.checkpoint";
            let truncate = format!("truncate {PARTITION}/{checkpoint} to control batches\n");
            save_legacy + &format_on_4_4(" again") + &truncate + put_back
        }
        DirectoryState::ZeroOnly => format_on_4_4(""),
        DirectoryState::Both => save_legacy + &format_on_4_4(" again") + put_back,
    }
}
