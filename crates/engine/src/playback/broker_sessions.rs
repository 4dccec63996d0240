//! Warns about scenario conditions that may hold only because no broker is fenced: broker sessions expire only if `brokers` is declared.

use scenario::condition::{Entity, Fact};
use scenario::{Command, Problem, Scenario};

use super::pitfalls::conditions;
use crate::run::Run;

/// Returns a warning for the first condition about partitions if Kafka would fence a broker that this run leaves unfenced.
pub(super) fn session_warning(scenario: &Scenario, run: &Run) -> Option<Problem> {
    if !run.spec().brokers.is_empty() {
        return None;
    }
    let statements = scenario.all_statements();
    let first_statement = statements
        .iter()
        .find(|statement| is_about_partitions(&statement.command.value))?;
    let nodes = run.last_processes();
    let stale_broker = nodes
        .flat_map(|node| node.image().cluster().brokers())
        .find(|record| {
            !record.fenced
                && run
                    .brokers()
                    .all(|broker| broker.id().0 != record.broker_id)
        })?;
    let message = format!(
        "sessions expire only in a cluster with `brokers`: broker {} stays unfenced without heartbeats, and keeps its partitions",
        stale_broker.broker_id
    );
    Some(Problem::new(first_statement.command.span.clone(), message))
}

fn is_about_partitions(command: &Command) -> bool {
    let mut clauses = conditions(command).flat_map(|condition| &condition.clauses);
    clauses.any(|clause| match clause.fact.unquantified() {
        Fact::Exists(entity, _) => matches!(**entity, Entity::Partition { .. }),
        other => matches!(other, Fact::Partitions(..)),
    })
}
