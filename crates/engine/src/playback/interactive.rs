//! Builds a scenario as it runs: the caller enters a command, inspects the world, and chooses the next command.

use determinism::Time;
use invariants::Violation;
use scenario::action::Declaration;
use scenario::check::Checker;
use scenario::command::Command;
use scenario::document::{Scenario, ScenarioLine, Statement};
use scenario::parse::{parse, parse_with_names};
use scenario::verbs::time::Timing;
use scenario::{Condition, Problem, Spanned};
use world::TraceOptions;

use super::options::{LoadFiles, Options, no_files};
use super::sim::Sim;

impl Sim {
    /// Begins a scenario whose commands are [entered](Self::enter) later. `header` is scenario text that declares the cluster.
    pub fn begin(header: &str) -> Result<Self, Problem> {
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
        let mut sim = Sim::unchecked(&scenario, &options, &mut no_files)?;
        (sim.text, sim.checker, sim.fails_at_once) = (text, checker, true);
        sim.execute_lines(&scenario.lines)?;
        Ok(sim)
    }

    /// Executes commands, and returns their output. Unmet expectations and differences from the expected output go to [`Self::failures`].
    pub fn enter(
        &mut self,
        commands: &str,
        load: &mut LoadFiles<'_>,
    ) -> Result<Vec<String>, Problem> {
        let scenario = parse_with_names(&format!("{commands}\n"), self.checker.node_names())?;
        let mut checker = self.checker.clone();
        checker.check_part(&scenario)?;
        self.read_files(&scenario, load);
        let mut output = Vec::new();
        for statement in scenario.statements() {
            let printed = self.enter_statement(statement)?;
            let expected = &statement.expected.value;
            if !expected.is_empty() && !super::real_output::matches_line_by_line(expected, &printed)
            {
                let failure = super::finish::output_mismatch(&statement.command.span, &printed);
                self.agent.failures.push(failure);
            }
            self.append_to_text(statement.clone(), &printed);
            output.extend(printed);
        }
        self.checker = checker;
        Ok(output)
    }

    fn enter_statement(&mut self, statement: &Statement) -> Result<Vec<String>, Problem> {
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
        self.in_preamble = false;
        self.agent.collect_effects(&mut self.run);
        self.last_entered = (
            self.agent.requirements.unmet.len(),
            statement.command.span.clone(),
        );
        self.execute(statement)
    }

    /// Waits like `run until`, and returns whether the condition was met. A timeout is not a failure, and is recorded as a plain `run`.
    pub fn poll(&mut self, condition: &Condition, within: Time) -> Result<bool, Problem> {
        let wait = Statement::new(Timing::RunUntil(condition.clone(), within, None).into());
        self.checker.clone().check_part(&Scenario {
            lines: vec![ScenarioLine::Statement(wait.clone())],
        })?;
        self.check_time(&Timing::RunFor(within), &(0..0))?;
        let is_met = self.advance(within, Some(condition))?;
        let moved = self.run.resolve_roles(&wait.command.value, &(0..0));
        self.agent.report_move(moved)?;
        self.agent.print_journal(&self.run);
        let printed = self.agent.take_printed();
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

    /// Why the last entered command was refused or had no effect, if that is known yet; otherwise `None`.
    pub fn ineffective(&self) -> Option<&Problem> {
        let (old_count, span) = &self.last_entered;
        let unmet = &self.agent.requirements.unmet;
        let new_unmet = unmet.iter().skip(*old_count);
        new_unmet
            .map(|unmet| &unmet.problem)
            .find(|problem| problem.span == *span)
    }

    /// The violations and exits that fail the run unless they are accepted. Cheap enough to call after every event.
    pub fn unexpected_violations(&self) -> impl Iterator<Item = &Violation> {
        let violations = self.agent.violations(&self.run);
        violations.filter_map(|(violation, fails)| fails.then_some(violation))
    }

    /// Adds a comment to the text, after a blank line.
    pub fn add_comment(&mut self, text: &str) {
        self.text.push('\n');
        for line in text.lines() {
            self.text.push_str(format!("# {line}").trim_end());
            self.text.push('\n');
        }
    }

    /// The scenario so far, with its output. If it is run as a file, the run is the same.
    pub fn text(&self) -> &str {
        &self.text
    }
}
