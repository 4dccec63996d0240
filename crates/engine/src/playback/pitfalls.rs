//! Warns of scenario lines that pass although they check less than they seem to.

use config::ProcessRole;
use image::parts::configs::TOPIC;
use invariants::{CheckSummary, Skip};
use records::NodeId;
use releases::topic_configs::TopicConfig;
use releases::{Release, is_known_key};
use scenario::action::{Declaration, NodeSelector, Nodes};
use scenario::condition::{Entity, Fact, Polarity, Quantifier};
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, ExpectedOutcome, Problem, Scenario, Span, quantifier};

use super::commands::{as_format, commands};
use super::exact_counts::exceeded_count_warning;
use crate::run::Run;

/// The facts in the conditions of a command, and of the command that it defers.
fn facts(command: &Command) -> impl Iterator<Item = &Fact> {
    let commands = [Some(command), command.deferred()].into_iter().flatten();
    let conditions = commands.filter_map(Command::condition);
    conditions.flat_map(|condition| condition.clauses.iter().map(|clause| &clause.fact))
}

/// The warnings about a whole scenario whose run has checked less than it seems to.
pub(super) fn coverage_warnings(scenario: &Scenario, run: &Run) -> Vec<Problem> {
    let mut warnings = Vec::new();
    // The summary names these requests anyway. A `strict` line asks for a warning too, which `--deny-warnings` turns into a failure.
    if scenario
        .declarations()
        .any(|line| *line == Declaration::Strict)
    {
        warnings.extend(run.lin3_coverage_warning());
    }
    warnings.extend(session_warning(scenario, run));
    warnings.extend(commands(scenario).filter_map(|command| {
        let why = constant_condition_warning(&command.value, run)?;
        Some(Problem::new(command.span.clone(), why))
    }));
    warnings.extend(ignored_setting_warnings(scenario, run));
    warnings.extend(super::idle_declarations::warnings(scenario, run));
    warnings
}

/// Warns of settings that had no effect and lack a `try` prefix.
fn ignored_setting_warnings(scenario: &Scenario, run: &Run) -> Vec<Problem> {
    let statements = scenario.all_statements();
    let requires_effect = |problem: &Problem| {
        statements.iter().any(|statement| {
            let expected_outcome = statement.expected_outcome();
            statement.command.span == problem.span && expected_outcome == ExpectedOutcome::Effect
        })
    };
    run.tolerated_settings().filter(requires_effect).collect()
}

/// Warns of a line whose result is probably the same in every run.
fn constant_condition_warning(command: &Command, run: &Run) -> Option<String> {
    if matches!(command, Command::Timing(Timing::Repeat(0, _))) {
        return Some("`repeat 0` runs and checks nothing".to_owned());
    }
    facts(command).find_map(|fact| unknown_name_warning(fact, run))
}

/// Why a condition of this command has the same value in every run; `None` if all of them can change.
pub(super) fn constant_condition(command: &Command, run: &Run) -> Option<String> {
    facts(command).find_map(|fact| why_constant(fact, run))
}

fn is_broker(run: &Run, id: NodeId) -> bool {
    let mut nodes = run.last_processes();
    run.has_role(id, ProcessRole::Broker)
        || nodes.any(|node| node.image().cluster().broker(id).is_some())
}

/// Warns of a broker id or a config key that is probably misspelt, although it may be an unregistered broker or a plug-in's key.
fn unknown_name_warning(fact: &Fact, run: &Run) -> Option<String> {
    let Fact::Exists(entity, _) = fact.unquantified() else {
        return None;
    };
    let unknown_broker = match &**entity {
        Entity::Partition { leader, isr, .. } => {
            let mut ids = leader.iter().chain(isr.iter().flatten()).copied();
            ids.find(|id| id.0 >= 0 && !is_broker(run, *id))?
        }
        Entity::Config { resource, key, .. } => {
            let is_topic = resource.kind as i8 == TOPIC;
            let is_known = if is_topic {
                Release::ALL
                    .iter()
                    .any(|release| TopicConfig::named_in(*release, key).is_some())
            } else {
                is_known_key(key)
            };
            if !is_known {
                return Some(
                    "no release defines this config for such a resource; check its name".to_owned(),
                );
            }
            let id = NodeId(resource.name.parse().ok().filter(|_| !is_topic)?);
            (run.machine(id).is_none() && !is_broker(run, id)).then_some(id)?
        }
        _ => return None,
    };
    Some(format!("the cluster has no broker {unknown_broker}"))
}

fn why_constant(fact: &Fact, run: &Run) -> Option<String> {
    match fact.unquantified() {
        Fact::SameLog(nodes) | Fact::SameImage(nodes) => {
            let first = nodes.0.first()?.value;
            let is_single_node = matches!(first, NodeSelector::Number(_) | NodeSelector::Named(_))
                && nodes.0.iter().all(|selector| selector.value == first);
            is_single_node.then(|| format!("this compares node {first} only with itself"))
        }
        Fact::Down(nodes) | Fact::Exited(nodes, _) => {
            use NodeSelector::{Active, Follower, Followers, Leader, Running};
            let mut selectors = nodes.0.iter().map(|selector| selector.value);
            let role = selectors
                .find(|role| matches!(role, Active | Follower | Followers | Leader | Running))?;
            Some(format!(
                "`{role}` means only running nodes, so this is never true; name the nodes by id, or with `let`"
            ))
        }
        Fact::Fenced(nodes) | Fact::Unfenced(nodes) | Fact::InIsr(nodes) => {
            let ids = run.select_all(nodes);
            if matches!(fact, Fact::Quantified(Quantifier::Any, _))
                && ids.iter().any(|id| is_broker(run, *id))
            {
                return None;
            }
            let id = ids.into_iter().find(|id| !is_broker(run, *id))?;
            Some(format!(
                "node {id} is not a broker, so it is neither fenced nor unfenced"
            ))
        }
        _ => None,
    }
}

/// Warns if a passing assertion checks less than it appears to. `forbidden` is the polarity of the clauses whose fact must be false:
/// positive for `never`, and negative for `expect` and for waits.
pub(super) fn weak_assertion_warning(
    run: &Run,
    condition: &Condition,
    forbidden: Polarity,
    span: &Span,
) -> Option<Problem> {
    let mut clauses = condition.clauses.iter();
    let checks_writable = clauses.any(|clause| clause.fact == Fact::Writable);
    let message = condition.clauses.iter().find_map(|clause| {
        trimmed_log_warning(run, &clause.fact).or_else(|| {
            if clause.polarity == forbidden {
                // A `never` watches its counts over the whole run.
                let is_negated = forbidden == Polarity::Negative;
                implicit_all_warning(run, &clause.fact)
                    .or_else(|| is_negated.then(|| exceeded_count_warning(run, &clause.fact))?)
            } else {
                no_quorum_warning(run, &clause.fact)
                    .filter(|_| !checks_writable)
                    .or_else(|| stray_voter_warning(run, &clause.fact))
            }
        })
    })?;
    Some(Problem::new(span.clone(), message))
}

/// Warns if a fact about `all` holds for only some nodes: `never exited all` passes unless every node exits.
fn implicit_all_warning(run: &Run, fact: &Fact) -> Option<String> {
    let ids = run.select_all(&quantifier::nodes_of(fact).filter(|nodes| *nodes == Nodes::all())?);
    let holds = |fact: Fact| run.holds(&fact.into());
    let id = ids
        .iter()
        .find(|id| ids.len() > 1 && holds(quantifier::with_nodes(fact, Nodes::single(**id))))?;
    (!holds(fact.clone())).then(|| format!(
        "`{}` is true for node {id}, and this line passes because it is not true for all of these nodes; to exclude it for each, write `{}`",
        Condition::from(fact.clone()).without_secrets(),
        Condition::from(quantifier::with_quantifier(Quantifier::Any, fact)).without_secrets()
    ))
}

fn no_quorum_warning(run: &Run, fact: &Fact) -> Option<String> {
    let controller = match fact.unquantified() {
        Fact::Ready | Fact::Active(None) => run.active_process()?,
        Fact::Active(Some(node)) => {
            let selected = run.select(node.value).into_iter();
            let processes = selected.filter_map(|id| run.process(id));
            processes.max_by_key(|node| node.claim_epoch())?
        }
        _ => return None,
    };
    let why = run.commit_obstacle(controller)?;
    let condition = fact.clone().into();
    run.holds(&condition).then(|| format!(
        "`{}` is true, but node {} cannot commit a write, because {why}; ask for `writable`, or add `and no writable`",
        condition.without_secrets(),
        controller.id()
    ))
}

fn stray_voter_warning(run: &Run, fact: &Fact) -> Option<String> {
    let condition = Condition::from(Fact::Quiescent);
    let id = (*fact == Fact::Quiescent && run.holds(&condition)).then(|| run.stray_voter())??;
    Some(format!(
        "`{}` is true, but voter {id} can reach the leader and does not follow it, so an election may come; ask for `stable`",
        condition.without_secrets()
    ))
}

fn trimmed_log_warning(run: &Run, fact: &Fact) -> Option<String> {
    let Fact::Records(name, count, on) = fact.unquantified() else {
        return None;
    };
    let id = run.node_with_deleted_log_prefix(name, *count, on)?;
    Some(format!(
        "the log of node {id} no longer starts at offset 0, and `records` does not count its snapshot; `topic`, `config`, `acl`, `scram-user` and `feature` ask what exists"
    ))
}

/// Lists how the bootstrap records of a release with modified rules differ from the storage tool's.
pub(super) fn bootstrap_warning(scenario: &Scenario, run: &Run) -> Option<Problem> {
    let mut machines = run.machines();
    let mut activations = run.observer().activations().iter();
    let is_modified = activations.any(|activation| !activation.release.changes().is_empty())
        || machines.any(|machine| !machine.rules().release.changes().is_empty());
    let differences = run.observer().bootstrap_outcome().describe_differences();
    let last_format = commands(scenario).rfind(|command| as_format(&command.value).is_some());
    let span = last_format.map_or(0..0, |command| command.span.clone());
    let message = format!(
        "under this rule set, the committed records are not the formatted ones; {}",
        differences.join("; ")
    );
    (is_modified && !differences.is_empty()).then(|| Problem::new(span, message))
}

/// A worse network must not look like a cure for an election storm.
pub(super) fn storm_warning(summary: &CheckSummary) -> Option<Problem> {
    let skip = summary.skipped.get(&Skip::SlowElections)?;
    let reason = skip.reason().trim_end_matches('.');
    Some(Problem::new(
        0..0,
        format!("LIVE-6 cannot judge the elections. {reason}"),
    ))
}

/// Warns at the first condition about partitions if Kafka would fence a broker that this run leaves unfenced.
fn session_warning(scenario: &Scenario, run: &Run) -> Option<Problem> {
    if !run.spec().brokers.is_empty() {
        return None;
    }
    let first = commands(scenario).find(|command| is_about_partitions(&command.value))?;
    let is_running = |id| run.brokers().any(|broker| broker.id().0 == id);
    let stale_broker = run
        .last_processes()
        .flat_map(|node| node.image().cluster().brokers())
        .find(|record| !record.fenced && !is_running(record.broker_id))?;
    let message = format!(
        "sessions expire only in a cluster with `brokers`: broker {} stays unfenced without heartbeats, and keeps its partitions",
        stale_broker.broker_id
    );
    Some(Problem::new(first.span.clone(), message))
}

fn is_about_partitions(command: &Command) -> bool {
    facts(command).any(|fact| match fact.unquantified() {
        Fact::Exists(entity, _) => matches!(**entity, Entity::Partition { .. }),
        other => matches!(other, Fact::Partitions(..)),
    })
}
