//! [`Sim`]: a run together with the commands that still wait, and the interpreter of statements.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use node::Node;
use records::NodeId;
use scenario::action::{Action, Declaration, DiskAction, ProcessAction};
use scenario::check::Checker;
use scenario::command::Command;
use scenario::document::{Scenario, ScenarioLine, Statement, statements};
use scenario::verbs::assertion::Assertion;
use scenario::verbs::inspection::Inspection;
use scenario::verbs::time::Timing;
use scenario::{Problem, Span};
use world::TraceOptions;

use super::abridgement::Abridgement;
use super::finish::StatementOutput;
use super::options::{LoadFiles, Options, States, cluster_spec};
use super::recorder::Recorder;
use super::saver::SavePoint;
use super::scenario_agent::ScenarioAgent;
use crate::judge::Policy;
use crate::run::{Files, Run};

/// A simulated cluster between two statements. A clone continues exactly like the original, unless it has real nodes.
///
/// ```
/// use engine::playback::{Options, Sim, no_files};
/// use scenario::Statement;
///
/// let scenario = scenario::parse("controllers 1\nformat 1\nstart 1\nrun until active within 10s\n")?;
/// let mut sim = Sim::new(&scenario, &Options::default(), &mut no_files)?;
/// scenario.statements().try_for_each(|statement| sim.play(statement))?;
///
/// let mut crashed = sim.clone();
/// crashed.execute(&Statement::new(scenario::parse_command("crash 1")?))?;
/// assert!(sim.run.active().is_some() && crashed.run.active().is_none());
/// assert!(sim.finish(&scenario, &Options::default()).passed());
/// # Ok::<(), scenario::Problem>(())
/// ```
#[derive(Clone, Debug)]
pub struct Sim {
    pub run: Run,
    pub(super) agent: ScenarioAgent,
    /// What [`Self::play`] has recorded.
    pub(super) played: StatementOutput,
    /// Whether [`run_until`](super::run_until) has reached the end of the scenario.
    pub is_complete: bool,
    /// The files at each path that a line names. A path that cannot be read is an error only when its line is reached.
    files: Arc<BTreeMap<String, Result<Files, String>>>,
    /// Whether all statements so far were declarations.
    pub(super) in_preamble: bool,
    /// Whether the error of an `admin` line is a failure at once, and not only if no later line expects it.
    pub(super) fails_at_once: bool,
    /// The scenario that [`Self::begin`] and [`Self::enter`] have built, and the checker that has accepted it.
    pub(super) text: String,
    pub(super) checker: Checker,
    /// The number of ineffective commands before the last entered command, and that command's source position.
    pub(super) last_entered: (usize, Span),
}

impl Sim {
    /// Creates the cluster that a scenario declares, and reads the files that its lines name. No statement is executed yet.
    ///
    /// # Errors
    ///
    /// If the scenario is invalid.
    pub fn new(
        scenario: &Scenario,
        options: &Options,
        load: &mut LoadFiles<'_>,
    ) -> Result<Self, Problem> {
        scenario::check(scenario)?;
        Sim::unchecked(scenario, options, load)
    }

    pub(super) fn unchecked(
        scenario: &Scenario,
        options: &Options,
        load: &mut LoadFiles<'_>,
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
        let mut sim = Sim {
            run,
            agent,
            played: StatementOutput::default(),
            is_complete: false,
            files: Arc::default(),
            in_preamble: true,
            fails_at_once: false,
            text: String::new(),
            checker: Checker::default(),
            last_entered: (0, 0..0),
        };
        sim.read_files(scenario, load);
        Ok(sim)
    }

    /// Goes on under another policy than the scenario's own.
    #[must_use]
    pub fn under(mut self, policy: Policy) -> Self {
        self.agent.policy = policy;
        self
    }

    /// The internals of a node, if it is running and modelled. For a node on Kafka's jars, use [`world::Machine::process`].
    pub fn node(&self, id: NodeId) -> Option<&Node> {
        self.run.process(id)?.model()
    }

    /// The commands and expectations that have failed so far.
    pub fn failures(&self) -> &[Problem] {
        &self.agent.failures
    }

    /// The warnings so far: assertions that check less than they seem to.
    pub fn warnings(&self) -> &[Problem] {
        &self.agent.warnings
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

    /// Executes a statement, and returns what it has printed. A failed expectation is no error: the verdict has it.
    ///
    /// # Errors
    ///
    /// If the command cannot be executed, or exceeds a limit.
    pub fn execute(&mut self, statement: &Statement) -> Result<Vec<String>, Problem> {
        self.interpret(statement)?;
        Ok(self.agent.take_printed())
    }

    fn interpret(&mut self, statement: &Statement) -> Result<(), Problem> {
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
        statements(lines).try_for_each(|statement| self.interpret(statement))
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

    /// Reads the paths that the `load` and `write` lines of a scenario name.
    pub(super) fn read_files(&mut self, scenario: &Scenario, load: &mut LoadFiles<'_>) {
        let paths = scenario.all_commands().filter_map(|command| {
            match command.deferred().unwrap_or(command) {
                Command::Action(Action::Disk(DiskAction::Load { path, .. }))
                | Command::Timing(Timing::Write { path, .. }) => Some(&path.value),
                _ => None,
            }
        });
        for path in paths.collect::<BTreeSet<_>>() {
            Arc::make_mut(&mut self.files).insert(path.clone(), load(path));
        }
    }

    pub(super) fn files_at(&self, path: &str) -> Result<Files, String> {
        let files = self.files.get(path).cloned();
        files.unwrap_or_else(|| Err("no line of the scenario names this path".to_owned()))
    }

    pub(super) fn load_input_files(&mut self, command: &Command) -> Result<(), Problem> {
        if let Command::Action(Action::Disk(DiskAction::Load { path, .. })) = command {
            let files = self.files_at(&path.value).map_err(|error| {
                Problem::new(path.span.clone(), format!("cannot load: {error}"))
            })?;
            self.run.add_input_files(&path.value, files);
        }
        Ok(())
    }
}
