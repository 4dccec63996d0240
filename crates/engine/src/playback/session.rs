use determinism::Time;
use invariants::Violation;
use node::Node;
use records::NodeId;
use scenario::action::Declaration;
use scenario::check::Checker;
use scenario::command::Command;
use scenario::document::{Scenario, ScenarioLine, Statement};
use scenario::parse::{parse, parse_with_names};
use scenario::verbs::time::Timing;
use scenario::{Condition, Problem, Spanned};
use world::{AdminResponse, TraceOptions, World};

use super::executor::{Executor, LoadFiles, Options};
use crate::judge::Judgement;
use crate::observer::JournalEntry;
use crate::run::Run;

/// An interactive scenario: the caller executes a command, inspects the world, and chooses the next command.
///
/// [`Self::text`] is the scenario so far, with its output. If it is run as a file, the run is the same.
pub struct Session<'l, 's> {
    executor: Executor<'l, 's>,
    checker: Checker,
    text: String,
    /// The number of ineffective commands before the latest command, and that command's source position.
    last_command: (usize, scenario::Span),
}

impl<'l, 's> Session<'l, 's> {
    /// Starts a session. `header` is scenario text that declares the cluster.
    pub fn begin(header: &str, load: &'l mut LoadFiles<'s>) -> Result<Self, Problem> {
        let header = scenario::old::with_version_line(header);
        let text = parse(&header)?.rewrite(&header, &[]);
        let scenario = parse(&text)?;
        let mut checker = Checker::default();
        checker.check_part(&scenario)?;
        let options = Options {
            detail: TraceOptions {
                progress: true,
                ..TraceOptions::default()
            },
            ..Options::default()
        };
        let mut executor = Executor::new(&scenario, &options, load)?;
        executor.fails_at_once = true;
        executor.execute_lines(&scenario.lines)?;
        Ok(Session {
            executor,
            checker,
            text,
            last_command: (0, 0..0),
        })
    }

    /// Executes commands, and returns their output. Unmet expectations and differences from the expected output go to [`Self::failures`].
    pub fn execute(&mut self, commands: &str) -> Result<Vec<String>, Problem> {
        let scenario = parse_with_names(&format!("{commands}\n"), self.checker.node_names())?;
        let mut checker = self.checker.clone();
        checker.check_part(&scenario)?;
        let mut output = Vec::new();
        for statement in scenario.statements() {
            self.execute_statement(statement)?;
            let printed = self.executor.agent.take_printed();
            let expected = &statement.expected.value;
            if !expected.is_empty() && !super::real_output::matches_line_by_line(expected, &printed)
            {
                let failure = super::finish::output_mismatch(&statement.command.span, &printed);
                self.executor.agent.failures.push(failure);
            }
            self.append_to_text(statement.clone(), &printed);
            output.extend(printed);
        }
        self.checker = checker;
        Ok(output)
    }

    fn execute_statement(&mut self, statement: &Statement) -> Result<(), Problem> {
        // These declarations cannot be applied, because the cluster was already created from the header.
        if let Command::Declaration(declaration) = &statement.command.value
            && declaration.is_header_only()
            && !matches!(
                declaration,
                Declaration::Controllers(_) | Declaration::Version(_)
            )
        {
            let message = "this describes the cluster, which exists already";
            let problem = Problem::new(statement.command.span.clone(), message);
            return Err(problem.with_suggestion(
                "declare it where the cluster is created, for example in `Cluster::described`",
            ));
        }
        self.executor.in_preamble = false;
        self.executor.agent.collect_effects(&mut self.executor.run);
        self.last_command = (
            self.executor.agent.requirements.unmet.len(),
            statement.command.span.clone(),
        );
        self.executor.execute(statement)
    }

    /// Waits like `run until`, and returns whether the condition was met. A timeout is not a failure, and is recorded as a plain `run`.
    pub fn poll(&mut self, condition: &Condition, within: Time) -> Result<bool, Problem> {
        let wait = Statement::new(Timing::RunUntil(condition.clone(), within, None).into());
        self.checker.clone().check_part(&Scenario {
            lines: vec![ScenarioLine::Statement(wait.clone())],
        })?;
        self.executor.check_time(&Timing::RunFor(within), &(0..0))?;
        let is_met = self.executor.advance(within, Some(condition))?;
        let moved = self
            .executor
            .run
            .resolve_roles(&wait.command.value, &(0..0));
        self.executor.agent.report_move(moved)?;
        self.executor.agent.print_journal(&self.executor.run);
        let printed = self.executor.agent.take_printed();
        let statement = if is_met {
            wait
        } else {
            Statement::new(Timing::RunFor(within).into())
        };
        self.append_to_text(statement, &printed);
        Ok(is_met)
    }

    fn append_to_text(&mut self, statement: Statement, printed: &[String]) {
        let statement = Statement {
            expected: Spanned::unspanned(printed.to_vec()),
            comment: None,
            ..statement
        };
        let lines = vec![ScenarioLine::Statement(statement)];
        self.text.push_str(&Scenario { lines }.to_string());
    }

    /// The warnings so far: assertions that check less than they seem to.
    pub fn warnings(&self) -> &[Problem] {
        &self.executor.agent.warnings
    }

    /// Why the last command was refused or had no effect, if that is known yet; otherwise `None`.
    pub fn ineffective(&self) -> Option<&Problem> {
        let (old_count, span) = &self.last_command;
        let unmet = &self.executor.agent.requirements.unmet;
        let new_unmet = unmet.iter().skip(*old_count);
        new_unmet
            .map(|unmet| &unmet.problem)
            .find(|problem| problem.span == *span)
    }

    /// The violations that no `expect violation` line covers.
    pub fn unexpected_violations(&self) -> impl Iterator<Item = &Violation> {
        let violations = self.executor.agent.violations(&self.executor.run);
        violations.filter_map(|(violation, fails)| fails.then_some(violation))
    }

    /// The verdict if the scenario ended now, with no violation attributed to a known bug. The session can continue.
    pub fn judge(&self) -> Judgement {
        let (mut run, mut agent) = (self.executor.run.clone(), self.executor.agent.clone());
        let ineffective = agent.finish_pending_commands(&mut run);
        agent.judge_end(&run, &ineffective)
    }

    /// Adds a comment to the text, after a blank line.
    pub fn add_comment(&mut self, text: &str) {
        self.text.push('\n');
        for line in text.lines() {
            self.text.push_str(format!("# {line}").trim_end());
            self.text.push('\n');
        }
    }

    pub fn text(&self) -> &str {
        &self.text
    }

    pub fn run(&self) -> &Run {
        &self.executor.run
    }

    /// Mutable access to the run, for what no command can express, such as custom rules and invariants.
    pub fn run_mut(&mut self) -> &mut Run {
        &mut self.executor.run
    }

    pub fn world(&self) -> &World {
        self.executor.run.world()
    }

    /// The internals of a node, if it is running and modelled. For a node on Kafka's jars, use [`world::Machine::process`].
    pub fn node(&self, id: NodeId) -> Option<&Node> {
        self.executor.run.process(id)?.model()
    }

    /// The leader of the highest epoch that has one.
    pub fn leader(&self) -> Option<NodeId> {
        self.executor.run.leader()
    }

    /// All events so far, in order.
    pub fn journal(&self) -> &[JournalEntry] {
        self.executor.run.observer().journal()
    }

    /// The responses with their commands, in the order of arrival.
    pub fn responses(&self) -> &[(String, AdminResponse)] {
        self.executor.run.responses()
    }

    pub fn failures(&self) -> &[Problem] {
        &self.executor.agent.failures
    }
}
