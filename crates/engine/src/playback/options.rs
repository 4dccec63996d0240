//! [`Options`]: what changes the run of a scenario besides its text, and the cluster that the two describe.

use std::collections::BTreeSet;

use determinism::Time;
use disk::SharedFiles;
use releases::{Release, Variation};
use scenario::Scenario;
use scenario::action::{Action, ClientAction, Declaration, FormatVoters, QuorumKind};
use scenario::command::Command;
use world::{TraceOptions, Wire};

use super::commands::as_format;
use crate::run::{BugOverrides, ClusterSpec, Echo, Files};

/// Reads the path of a `load` command: a directory or a tar archive. The error is a description for the user.
pub type LoadFiles<'a> = dyn FnMut(&str) -> Result<Files, String> + 'a;

/// The loader for a scenario that loads no files.
///
/// # Errors
///
/// Always, without a description.
pub fn no_files(_path: &str) -> Result<Files, String> {
    Err(String::new())
}

/// Options that change a run. If the release, a bug or a rule is overridden, the output is not compared with the transcript.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Options {
    /// A release for every process, which overrides the scenario.
    pub release: Option<Release>,
    /// Known bugs that are added to or removed from every release, after the scenario's declarations.
    pub bug_overrides: BugOverrides,
    /// Rules whose behaviour is overridden after the known bugs are applied.
    pub variation: Variation,
    /// Whether messages are serialized to Kafka's wire format and parsed again. This overrides the scenario.
    pub wire: Option<Wire>,
    /// Which trace events the journal contains: messages, disk operations and log progress.
    pub detail: TraceOptions,
    pub states: States,
    /// Whether the outcome has measurements. That evaluates a condition after every event.
    pub is_timed: bool,
    /// What the outcome answers about the end of the run.
    pub questions: Vec<crate::run::Question>,
    /// Whether the output and the journal mask the passwords in commands.
    pub echo: Echo,
    /// Input files that an earlier run has validated and decoded, which this run need not do again.
    pub shared_files: SharedFiles,
    /// The only times for which a late `at` command has no effect; any other is executed at once. `None` stands for all times.
    pub may_miss: Option<BTreeSet<Time>>,
}

/// Whether the outcome contains the files and the metadata of all nodes after each event.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum States {
    #[default]
    Ignored,
    Recorded,
    /// Like `Recorded`, but a long run leaves out routine events and their states, except shortly before a failure.
    Abridged,
}

impl Options {
    pub(super) fn has_no_overrides(&self) -> bool {
        self.release.is_none() && self.bug_overrides.is_empty() && self.variation.varied.is_empty()
    }
}

pub(super) fn cluster_spec(scenario: &Scenario, options: &Options) -> ClusterSpec {
    let mut spec = ClusterSpec::default();
    spec.quorum = implied_quorum(scenario);
    if let Some(release) = options.release {
        spec.release = release;
    }
    for statement in scenario.statements() {
        let Command::Declaration(declaration) = &statement.command.value else {
            break;
        };
        spec.apply(declaration, &statement.command.span);
    }
    spec.may_start_brokers = may_start_brokers(scenario);
    spec.apply(&Declaration::Environment(scenario.environment()), &(0..0));
    spec.wire = options.wire.unwrap_or(spec.wire);
    if let Some(release) = options.release {
        spec.force_release(release);
    }
    spec.forced_bugs = options.bug_overrides.clone();
    spec.variation = options.variation.clone();
    spec
}

/// Whether the scenario has `start-broker`, or is only the header of an interactive run, whose commands come later.
fn may_start_brokers(scenario: &Scenario) -> bool {
    scenario
        .all_commands()
        .all(|command| command.as_declaration().is_some())
        || scenario.all_commands().any(|command| {
            matches!(
                command.action(),
                Some(Action::Client(ClientAction::StartBroker(..)))
            )
        })
}

/// Without a `quorum` declaration, the quorum is dynamic if some directory is formatted for a dynamic quorum.
fn implied_quorum(scenario: &Scenario) -> QuorumKind {
    let formats = scenario.all_commands().filter_map(as_format);
    let formats: Vec<Option<FormatVoters>> = formats.map(|format| format.voters).collect();
    let dynamic = formats.iter().flatten().any(|voters| match voters {
        FormatVoters::Standalone | FormatVoters::InitialControllers => true,
        // In a static quorum, the tool would refuse the option instead of the mistake in it.
        FormatVoters::FlawedControllers(_) => !formats.contains(&None),
        FormatVoters::NoInitialControllers => false,
    });
    if dynamic {
        QuorumKind::Dynamic
    } else {
        QuorumKind::Static
    }
}
