//! Executes the commands that take time (`run`, `stop`, `restart`, `upgrade`, `roll`), and `at`, `after`, `when` and `repeat`.

use determinism::Time;
use scenario::action::Nodes;
use scenario::limits::MAX_TIME;
use scenario::verbs::time::{ELECTION_TIMEOUT, ElseInvariant, Timing};
use scenario::{Command, Condition, Problem, Span, duration};

use super::scenario_agent::Trigger;
use super::sim::Sim;

impl Sim {
    pub(super) fn execute_timing(&mut self, timing: &Timing, span: &Span) -> Result<(), Problem> {
        self.check_time(timing, span)?;
        if let Timing::At(_, command) | Timing::After(_, command) | Timing::When(_, command) =
            timing
        {
            self.load_input_files(command)?;
        }
        match timing {
            Timing::RunFor(length) => _ = self.advance(*length, None)?,
            Timing::RunUntil(condition, within, invariant) => {
                let id = invariant.as_ref().map(|id| id.value.as_str());
                let is_default = condition.default_timeout() == Some(*within);
                let within = self.allow_for_starts(*within, is_default);
                let result = self.run.wait(condition, within, id, &mut self.agent)?;
                self.finish_wait(result, condition, invariant, span);
            }
            Timing::RunWhile(condition, length, invariant) => {
                let id = invariant.as_ref().map(|id| id.value.as_str());
                let result = self
                    .run
                    .run_while(condition, *length, id, &mut self.agent)?;
                self.finish_wait(result, condition, invariant, span);
            }
            Timing::At(at, command) => self.schedule(*at, command, span),
            Timing::After(step, command) => {
                self.agent
                    .defer(Trigger::After((*step).into()), command, span);
                self.agent.end_step(&mut self.run)?;
            }
            Timing::When(condition, command) => {
                let trigger = Trigger::When(condition.clone());
                self.agent.defer(trigger, command, span);
                self.agent.fire_triggers(&mut self.run)?;
            }
            Timing::Repeat(times, body) => {
                (0..*times).try_for_each(|_| self.execute_lines(body))?;
            }
            Timing::Restart(nodes, release) => {
                for id in self.stop(nodes, None, span)? {
                    let machine = self.run.machine(id);
                    let last_release = machine.map(|machine| machine.rules().release);
                    self.start(&Nodes::single(id), release.or(last_release), span)?;
                }
            }
            Timing::Upgrade(nodes, release) => {
                let selected = self.run.select_all(nodes);
                let old_count = self.agent.requirements.unmet.len();
                self.stop(nodes, None, span)?;
                // A node that is already down only needs to be started, so its ineffective stop is not reported.
                let unmet = &mut self.agent.requirements.unmet;
                let added = unmet.split_off(old_count).into_iter();
                unmet.extend(
                    added.filter(|unmet| unmet.problem.span != *span || selected.is_empty()),
                );
                self.start(&Nodes::from_ids(selected), Some(*release), span)?;
            }
            Timing::Roll(roll) => self.roll(roll, span)?,
            Timing::Admin(request) => self.admin(request, span)?,
            Timing::MakeLeader(node, within) => {
                let within = self.allow_for_starts(*within, *within == ELECTION_TIMEOUT);
                self.make_leader(node, within, span)?;
            }
            Timing::MarkLeader => {
                if !self.run.mark_leader() {
                    self.agent.warn(&mut self.run, span, "there is no leader");
                }
            }
            Timing::Write { path, until } => self.write(path, *until, span)?,
        }
        Ok(())
    }

    fn schedule(&mut self, at: Time, command: &Command, span: &Span) {
        let now = self.run.now();
        let may_miss = self.agent.may_miss.as_ref();
        if at < now && may_miss.is_none_or(|times| times.contains(&at)) {
            self.agent.missed_times.insert(at);
            let why = format!("this time has passed: it is already {now}");
            self.agent.warn(&mut self.run, span, why);
            self.agent.warn_if_unevaluated(command, span);
        } else {
            self.agent.defer(Trigger::At(now.max(at)), command, span);
        }
    }

    /// A limit that the user has not written counts from the end of the starts.
    fn allow_for_starts(&self, limit: Time, is_default: bool) -> Time {
        if is_default {
            self.run.after_starts(limit)
        } else {
            limit
        }
    }

    /// Fails if the command could end after `MAX_TIME` of simulated time.
    pub(super) fn check_time(&self, timing: &Timing, span: &Span) -> Result<(), Problem> {
        let end_time = match timing {
            Timing::RunFor(length)
            | Timing::RunUntil(_, length, _)
            | Timing::MakeLeader(_, length)
            | Timing::RunWhile(_, length, _) => self.run.now() + *length,
            Timing::At(at, _) => *at,
            _ => return Ok(()),
        };
        if end_time <= MAX_TIME {
            return Ok(());
        }
        let max = duration::print(MAX_TIME);
        let message = format!("a scenario has at most {max} of simulated time");
        Err(Problem::new(span.clone(), message).with_suggestion("docs/limits.md lists the limits"))
    }

    /// Handles the result of a wait. An unmet condition fails the scenario, unless an `else ID` suffix makes it a violation instead.
    pub(super) fn finish_wait(
        &mut self,
        result: Result<(), String>,
        condition: &Condition,
        invariant: &ElseInvariant,
        span: &Span,
    ) {
        let Err(message) = result else {
            return self.agent.on_condition_met(&mut self.run, condition, span);
        };
        self.agent.timeout_count += 1;
        self.agent.print_journal(&self.run);
        let stalled = self.run.stalled_node(condition);
        self.agent
            .stalled_nodes
            .extend(stalled.map(|stalled| (span.clone(), stalled)));
        if invariant.is_none() {
            self.agent.print(&self.run, &message);
            // The hints are not printed, because stored transcripts lack them.
            let last_error = stalled.map_or_else(String::new, |stalled| format!("; {stalled}"));
            let message = message + self.run.exited_hint(condition) + &last_error;
            self.agent
                .fail_condition(&self.run, condition, span, &message);
        }
    }

    /// Advances time by at most `length`, or until `until` holds. Returns whether it holds.
    pub(super) fn advance(
        &mut self,
        length: Time,
        until: Option<&Condition>,
    ) -> Result<bool, Problem> {
        let deadline = self.run.now() + length;
        self.run.advance(deadline, &mut self.agent, |run| {
            until.is_some_and(|condition| run.holds(condition))
        })
    }
}
