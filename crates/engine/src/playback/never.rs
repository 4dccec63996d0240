//! [`NeverAssertion`]: a condition that must not hold at any time until the end of the scenario.

use determinism::Time;
use node::{BrokerState, Thread};
use scenario::condition::{Fact, Polarity};
use scenario::{Condition, Problem, Span, duration};

use super::exact_counts::SkippedCount;
use super::pitfalls::weak_assertion_warning;
use crate::run::{Run, Truth, positive_facts};

#[derive(Clone, Debug)]
pub(super) struct NeverAssertion {
    pub(super) condition: Condition,
    /// The condition as quoted in messages; empty before the first evaluation.
    text: String,
    pub(super) span: Span,
    /// The time and the result of the last evaluation.
    last_evaluation: (Time, Truth),
    /// Whether any evaluation has been true or false, rather than unknown.
    was_known: bool,
    /// The total time for which the condition could not be evaluated, and the latest reason.
    unknown_time_and_reason: (Time, &'static str),
    /// A warning if the assertion is weaker than it looks, such as `never exited all`, which passes unless every node exits.
    pitfall: Option<Problem>,
    exact_counts: Vec<SkippedCount>,
}

impl NeverAssertion {
    pub(super) fn new(condition: Condition, span: Span) -> Self {
        NeverAssertion {
            exact_counts: SkippedCount::all_of(&condition),
            text: condition.without_secrets().to_string(),
            condition,
            span,
            last_evaluation: (Time::ZERO, Truth::False),
            was_known: false,
            unknown_time_and_reason: (Time::ZERO, ""),
            pitfall: None,
        }
    }

    /// Evaluates the condition, and describes the failure if it is true.
    pub(super) fn check(&mut self, run: &Run) -> Option<String> {
        let (condition, now) = (&self.condition, run.now());
        let truth = run.evaluate(condition);
        if let (since, Truth::Unknown(why)) =
            std::mem::replace(&mut self.last_evaluation, (now, truth))
            && now > since
        {
            self.unknown_time_and_reason = (self.unknown_time_and_reason.0 + now.since(since), why);
        }
        if self.pitfall.is_none() {
            self.pitfall = weak_assertion_warning(run, condition, Polarity::Positive, &self.span);
        }
        for count in &mut self.exact_counts {
            count.observe(run);
        }
        self.was_known |= !matches!(truth, Truth::Unknown(_));
        (truth == Truth::True).then(|| {
            format!(
                "`{}` must never hold, but it held: {}{}{}",
                self.text,
                run.explain(condition),
                fencing_hint(run, condition),
                loader_hint(run)
            )
        })
    }

    /// The failure to report at the end of the run, if the condition could never be evaluated.
    pub(super) fn failure(&self) -> Option<String> {
        match self.last_evaluation.1 {
            Truth::Unknown(why) if !self.was_known => {
                Some(format!("`{}` could never be evaluated: {why}", self.text))
            }
            _ => None,
        }
    }

    /// The warning to report at the end of the run, if the assertion was weaker than it looks.
    pub(super) fn pitfall(&self) -> Option<Problem> {
        let skipped = self.exact_counts.iter().find_map(SkippedCount::warning);
        let skipped = skipped.map(|message| Problem::new(self.span.clone(), message));
        self.pitfall.clone().or(skipped)
    }

    /// The warning to report at the end of the run, if the condition was unknown for part of the time.
    pub(super) fn warning(&self) -> Option<Problem> {
        let (unknown_for, why) = self.unknown_time_and_reason;
        let (text, length) = (&self.text, duration::print(unknown_for));
        let message = format!("`{text}` could not be evaluated for {length}: {why}");
        (self.was_known && unknown_for > Time::ZERO)
            .then(|| Problem::new(self.span.clone(), message))
    }
}

/// A hint if a metadata loader is paused; otherwise empty. Conditions read the image that the loader has published, and a controller
/// responds without waiting for that.
fn loader_hint(run: &Run) -> String {
    let paused = run.machines().filter(|machine| {
        machine.process().is_some() && run.now() < machine.thread_paused_until(Thread::Loader)
    });
    let ids: Vec<_> = paused.map(world::Machine::id).collect();
    if ids.is_empty() {
        return String::new();
    }
    let nodes = crate::describe::nodes(&ids);
    format!(
        "; the metadata loader is paused on {nodes}, so conditions do not see the latest committed records there"
    )
}

/// A hint if a `fenced` condition holds for a broker that is still starting; otherwise empty.
fn fencing_hint(run: &Run, condition: &Condition) -> &'static str {
    let is_starting = |id| {
        run.brokers()
            .any(|broker| broker.id() == id && broker.state() < BrokerState::Running)
    };
    for fact in positive_facts(condition) {
        if let Fact::Fenced(nodes) = fact
            && run.select_all(nodes).into_iter().any(is_starting)
        {
            return "; a starting broker is fenced until it has caught up";
        }
    }
    ""
}
