//! Warns of an exact count in a condition that must not hold. It also passes if the number is higher, which is rarely meant.

use scenario::Condition;
use scenario::condition::{Count, Entity, Fact, Polarity};

use crate::run::Run;

/// The count of a fact, if it has one.
fn count_mut(fact: &mut Fact) -> Option<&mut Count> {
    match fact {
        Fact::Partitions(_, count)
        | Fact::Epoch(count)
        | Fact::Elections(count)
        | Fact::LogEnd(count, _)
        | Fact::Committed(count, _)
        | Fact::BootstrapRecords(count, _)
        | Fact::Records(_, count, _) => Some(count),
        Fact::Exists(entity, _) => match &mut **entity {
            Entity::Topic { partitions, .. } => partitions.as_mut(),
            _ => None,
        },
        Fact::Quantified(_, fact) => count_mut(fact),
        _ => None,
    }
}

/// The fact with `at-least` in place of an exact count. `None` if it has none, or if it is 0, which every number reaches.
fn with_at_least(fact: &Fact) -> Option<Fact> {
    let mut fact = fact.clone();
    let count = count_mut(&mut fact)?;
    let Count::Exactly(number @ 1..) = *count else {
        return None;
    };
    *count = Count::AtLeast(number);
    Some(fact)
}

fn warning(run: &Run, exact: &Fact, relaxed: &Fact) -> String {
    let [exact, relaxed] = [exact, relaxed].map(|fact| Condition::from(fact.clone()));
    format!(
        "`{}` means exactly this number, and this line passes with a higher one ({}); write `{}`",
        exact.without_secrets(),
        run.explain(&relaxed),
        relaxed.without_secrets()
    )
}

/// Watches one exact count in the condition of a `never`.
#[derive(Clone, Debug)]
pub(super) struct SkippedCount {
    /// The index of the clause with the count.
    index: usize,
    exact: Condition,
    /// The whole condition, with `at-least` for this count.
    relaxed: Condition,
    /// Whether the number was ever the exact one. The rest of the condition was then really checked.
    was_reached: bool,
    warning: Option<String>,
}

impl SkippedCount {
    pub(super) fn all_of(condition: &Condition) -> Vec<Self> {
        let clauses = condition.clauses.iter().enumerate();
        let positive = clauses.filter(|(_, clause)| clause.polarity == Polarity::Positive);
        let watchers = positive.filter_map(|(index, clause)| {
            let mut relaxed = condition.clone();
            relaxed.clauses[index].fact = with_at_least(&clause.fact)?;
            Some(SkippedCount {
                index,
                exact: clause.fact.clone().into(),
                relaxed,
                was_reached: false,
                warning: None,
            })
        });
        watchers.collect()
    }

    pub(super) fn observe(&mut self, run: &Run) {
        self.was_reached = self.was_reached || run.holds(&self.exact);
        if !self.was_reached && self.warning.is_none() && run.holds(&self.relaxed) {
            let relaxed = &self.relaxed.clauses[self.index].fact;
            self.warning = Some(warning(run, &self.exact.clauses[0].fact, relaxed));
        }
    }

    pub(super) fn warning(&self) -> Option<&str> {
        self.warning.as_deref().filter(|_| !self.was_reached)
    }
}

/// Warns if `no FACT` holds only because there are even more partitions or records. For an epoch or an offset, that means "it has moved on".
pub(super) fn exceeded_count_warning(run: &Run, fact: &Fact) -> Option<String> {
    let counts_things = matches!(
        fact.unquantified(),
        Fact::Partitions(..) | Fact::Records(..)
    );
    let relaxed = with_at_least(fact).filter(|_| counts_things)?;
    run.holds(&relaxed.clone().into())
        .then(|| warning(run, fact, &relaxed))
}

#[cfg(test)]
mod tests {
    use crate::playback::tests::{ideal, outcome};

    /// The warnings about `line`, which comes `before` or after the loss of a broker that has a replica of all three partitions.
    fn warnings(line: &str, is_before: bool) -> Vec<String> {
        let (before, after) = if is_before { (line, "") } else { ("", line) };
        let outcome = outcome(&ideal(&format!(
            "controllers 1;brokers 11 12;format all;start all;run until unfenced brokers within 30s;\
             create-topic orders partitions 3 replication-factor 2;run 1s;{before};kill 11;run 12s;{after}"
        )));
        assert_eq!(outcome.failures, [], "{line}");
        let warnings = outcome.warnings.into_iter();
        warnings.map(|warning| warning.message).collect()
    }

    #[test]
    fn a_forbidden_count_that_is_skipped_suggests_at_least() {
        for (line, is_before) in [
            ("never partitions under-replicated 1", true),
            ("never partitions under-replicated 1 and down 11", true),
            ("never records PartitionChangeRecord 1", true),
            ("never topic orders partitions 1", true),
            ("expect no partitions under-replicated 1", false),
        ] {
            let warnings = warnings(line, is_before);
            assert!(
                matches!(&warnings[..], [only] if only.contains(" at-least 1`")),
                "{line}: {warnings:?}"
            );
        }
    }

    #[test]
    fn a_count_that_is_reached_or_never_exceeded_is_no_pitfall() {
        for (line, is_before) in [
            ("never partitions under-replicated 4", true),
            ("never partitions under-replicated 1 and down 12", true),
            ("never records RegisterBrokerRecord 2 and down 12", true),
            ("expect no partitions under-replicated 0", false),
            ("expect no log-end 1", false),
        ] {
            assert_eq!(warnings(line, is_before), [""; 0], "{line}");
        }
    }
}
