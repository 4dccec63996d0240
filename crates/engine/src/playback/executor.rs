//! Executes the statements of a scenario one after the other.

use std::collections::BTreeSet;

use determinism::Time;
use disk::SharedFiles;
use releases::{Release, Variation};
use scenario::action::{
    Action, ClientAction, Declaration, DiskAction, FormatVoters, ProcessAction, QuorumKind,
};
use scenario::command::Command;
use scenario::document::{Scenario, ScenarioLine, Statement, statements};
use scenario::verbs::assertion::Assertion;
use scenario::verbs::inspection::Inspection;
use scenario::verbs::time::Timing;
use scenario::{Problem, Span};
use world::{TraceOptions, Wire};

use super::abridgement::Abridgement;
use super::commands::as_format;
use super::recorder::Recorder;
use super::saver::SavePoint;
use super::scenario_agent::ScenarioAgent;
use crate::judge::Policy;
use crate::run::{BugOverrides, ClusterSpec, Echo, Files, Run};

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

pub(super) struct Executor<'l, 's> {
    pub(super) run: Run,
    pub(super) agent: ScenarioAgent,
    pub(super) load: &'l mut LoadFiles<'s>,
    /// Whether all statements so far were declarations.
    pub(super) in_preamble: bool,
    /// Whether the error of an `admin` line is a failure at once, and not only if no later line expects it.
    pub(super) fails_at_once: bool,
}

impl<'l, 's> Executor<'l, 's> {
    pub(super) fn new(
        scenario: &Scenario,
        options: &Options,
        load: &'l mut LoadFiles<'s>,
    ) -> Result<Self, Problem> {
        let mut run = Run::new(cluster_spec(scenario, options))?;
        let prints_journal = scenario.all_commands().any(|command| {
            matches!(
                command,
                Command::Inspection(Inspection::Callbacks(_) | Inspection::Timeline)
            )
        });
        run.record_trace(TraceOptions {
            progress: options.detail.progress || prints_journal,
            ..options.detail
        });
        run.observer_mut().keeps_details = true;
        run.effects.is_tracked = true;
        run.shared_files = options.shared_files.clone();
        run.spec.echo = options.echo;
        let mut agent = ScenarioAgent::default();
        agent.policy = Policy::of(scenario);
        agent.may_miss.clone_from(&options.may_miss);
        agent.waits = options.is_timed.then(Vec::new);
        agent.recorder = (options.states != States::Ignored).then(Box::<Recorder>::default);
        // These commands print the journal, and their output must not depend on the report.
        let is_abridged = options.states == States::Abridged && !prints_journal;
        agent.abridgement = is_abridged.then(Abridgement::default);
        Ok(Executor {
            run,
            agent,
            load,
            in_preamble: true,
            fails_at_once: false,
        })
    }

    /// Like [`Self::new`], but first checks the scenario, and judges its run by `policy`.
    pub(super) fn checked(
        scenario: &Scenario,
        (options, policy): (&Options, &Policy),
        load: &'l mut LoadFiles<'s>,
    ) -> Result<Self, Problem> {
        scenario::check(scenario)?;
        let mut executor = Executor::new(scenario, options, load)?;
        executor.agent.policy = policy.clone();
        Ok(executor)
    }

    /// The first command that was refused before a line that cannot be executed, or else that line's `error`. The refusal is the likely
    /// reason, as that of a `format` is for a missing file.
    pub(super) fn earlier_refusal(&self, error: Problem) -> Problem {
        let mut unmet = self.agent.requirements.unmet.iter();
        let Some(first) =
            unmet.find(|command| command.is_refusal() && command.problem.span != error.span)
        else {
            return error;
        };
        let later = error.message;
        let advice = format!("correct this first; a later line cannot run: {later}");
        first.problem.clone().with_suggestion(advice)
    }

    pub(super) fn execute(&mut self, statement: &Statement) -> Result<(), Problem> {
        let span = &statement.command.span;
        self.agent.requirements.begin(statement);
        let lap = self.begin_lap(&statement.command.value, span);
        let result = self.dispatch(&statement.command.value, span);
        self.agent.collect_effects(&mut self.run);
        self.end_lap(lap, span);
        self.run.record_statement_end(span);
        let point = match &statement.command.value {
            Command::Declaration(_)
            | Command::Timing(
                Timing::At(..) | Timing::After(..) | Timing::When(..) | Timing::MarkLeader,
            ) => SavePoint::PartOfAction,
            Command::Timing(_) => SavePoint::Wait,
            Command::Inspection(_) | Command::Assertion(_) => SavePoint::Inspection,
            Command::Action(_) => SavePoint::Action,
        };
        self.agent.save_state(&mut self.run, point);
        let result = self.run.check_drivers().and(result);
        let result = result.and(self.agent.check_limits());
        result.map_err(|mut problem| {
            if problem.span.end == 0 {
                problem.span = span.clone();
            }
            problem
        })
    }

    pub(super) fn execute_lines(&mut self, lines: &[ScenarioLine]) -> Result<(), Problem> {
        statements(lines).try_for_each(|statement| self.execute(statement))
    }

    fn dispatch(&mut self, command: &Command, span: &Span) -> Result<(), Problem> {
        if let Command::Declaration(declaration) = command {
            return self.execute_declaration(&self.run.pin_declaration(declaration)?, span);
        }
        // The roles of a deferred command are resolved when it is due.
        if command.deferred().is_none() {
            let moved = self.run.resolve_roles(command, span);
            self.agent.report_move(moved)?;
        }
        self.in_preamble = false;
        if let Some(Assertion::Expect(condition, _)) = command.as_assertion() {
            self.run.reject_model_only_exit_text(condition, span)?;
        }
        if let Some(why) = super::pitfalls::constant_condition(command, &self.run) {
            self.agent.fail(&self.run, span, &why);
        }
        match command {
            Command::Timing(timing) => {
                self.execute_timing(timing, span)?;
                if command.is_wait() {
                    let moved = self.run.resolve_roles(command, span);
                    self.agent.report_move(moved)?;
                }
            }
            Command::Action(Action::Process(ProcessAction::Stop(nodes, limit))) => {
                self.stop(nodes, *limit, span)?;
            }
            other => {
                self.load_input_files(other)?;
                self.agent.execute(&mut self.run, other, span)?;
                return self.agent.end_step(&mut self.run);
            }
        }
        self.agent.print_journal(&self.run);
        Ok(())
    }

    fn execute_declaration(
        &mut self,
        declaration: &Declaration,
        span: &Span,
    ) -> Result<(), Problem> {
        if let Declaration::Title(title) = declaration {
            self.agent.title = Some(title.clone());
        }
        // The declarations before the first action were already applied when the run was created.
        if self.in_preamble {
            // A `release` line only sets a default, which no `start` or `format` has to use, so its effect is not tracked.
            if !matches!(declaration, Declaration::Release(_)) {
                self.run.track_declaration(declaration, span, true);
            }
            return Ok(());
        }
        let properties = |run: &Run| -> Vec<_> {
            let nodes = run.spec.nodes().into_iter();
            nodes.map(|id| run.spec.properties_of(id)).collect()
        };
        let old_config = properties(&self.run);
        self.run.declare_for_next_start(declaration, span)?;
        self.run
            .track_declaration(declaration, span, old_config != properties(&self.run));
        Ok(())
    }

    pub(super) fn load_input_files(&mut self, command: &Command) -> Result<(), Problem> {
        if let Command::Action(Action::Disk(DiskAction::Load { path, .. })) = command {
            let files = (self.load)(&path.value).map_err(|error| {
                Problem::new(path.span.clone(), format!("cannot load: {error}"))
            })?;
            self.run.add_input_files(&path.value, files);
        }
        Ok(())
    }
}

fn cluster_spec(scenario: &Scenario, options: &Options) -> ClusterSpec {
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

/// Whether the scenario has `start-broker`, or is only the header of an interactive session, whose commands come later.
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
