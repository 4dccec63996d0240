//! Warns of lines that pass although they check less than they seem to.

use config::ProcessRole;
use scenario::action::{Action, DiskAction, NodeSelector, Nodes};
use scenario::condition::{Fact, Sense};
use scenario::verbs::judging::Judging;
use scenario::verbs::time::Timing;
use scenario::{Command, Condition, Problem, Scenario, Span};

use crate::run::Run;

/// The conditions of a command, also those of a deferred one.
pub(super) fn conditions(command: &Command) -> impl Iterator<Item = &Condition> {
    let commands = [Some(command), command.deferred()].into_iter().flatten();
    commands.filter_map(|command| match command {
        Command::Judging(Judging::Expect(condition, _) | Judging::Never(condition))
        | Command::Timing(
            Timing::RunUntil(condition, ..)
            | Timing::RunWhile(condition, ..)
            | Timing::When(condition, _),
        ) => Some(condition),
        _ => None,
    })
}

/// The lines whose result is the same in every run.
pub(super) fn constant(scenario: &Scenario, run: &Run) -> Vec<Problem> {
    let why = |command: &Command| {
        if matches!(command, Command::Timing(Timing::Repeat(0, _))) {
            return Some("`repeat 0` runs and checks nothing".to_owned());
        }
        let mut clauses = conditions(command).flat_map(|condition| &condition.clauses);
        clauses.find_map(|clause| why_constant(&clause.fact, run))
    };
    let commands = scenario.all_statements().into_iter();
    commands
        .filter_map(|one| {
            Some(Problem::new(
                one.command.span.clone(),
                why(&one.command.value)?,
            ))
        })
        .collect()
}

fn why_constant(fact: &Fact, run: &Run) -> Option<String> {
    match fact {
        Fact::SameLog(nodes) | Fact::SameImage(nodes) => {
            let first = nodes.0.first()?.value;
            let is_one = matches!(first, NodeSelector::Number(_))
                && nodes.0.iter().all(|one| one.value == first);
            is_one.then(|| format!("this compares node {first} only with itself"))
        }
        Fact::Down(nodes) | Fact::Exited(nodes, _) => {
            use NodeSelector::{Active, Follower, Followers, Leader};
            let role = nodes
                .0
                .iter()
                .find(|one| matches!(one.value, Active | Follower | Followers | Leader))?;
            Some(format!(
                "`{}` means only running nodes, so this is never true; name the nodes by id",
                role.value
            ))
        }
        Fact::Fenced(nodes) | Fact::Unfenced(nodes) => {
            let is_broker = |id| {
                let nodes = run
                    .world()
                    .machines()
                    .filter_map(world::Machine::last_process);
                run.has_role(id, ProcessRole::Broker)
                    || nodes
                        .into_iter()
                        .any(|node| node.image().cluster().broker(id).is_some())
            };
            let id = run
                .select_all(nodes)
                .into_iter()
                .find(|id| !is_broker(*id))?;
            Some(format!(
                "node {id} is not a broker, so it is neither fenced nor unfenced"
            ))
        }
        _ => None,
    }
}

/// A warning if a fact with this sense is false for its group of nodes, but true for one of them. `never exited all` reads like
/// "no node exits", and means "not all nodes have exited".
pub(super) fn true_for_some(
    run: &Run,
    condition: &Condition,
    sense: Sense,
    span: &Span,
) -> Option<Problem> {
    let mut clauses = condition.clauses.iter().filter(|one| one.sense == sense);
    clauses.find_map(|clause| {
        let (nodes, of_one) = for_each_node(&clause.fact)?;
        let holds = |fact: Fact| run.holds(&fact.into());
        let ids = run.select_all(nodes);
        let id = ids.iter().find(|id| ids.len() > 1 && holds(of_one(Nodes::one(**id))))?;
        let what = format!(
            "`{}` is true for node {id}, and this line passes because it is not true for all of these nodes; to exclude it for each, name one node at a time",
            Condition::from(clause.fact.clone())
        );
        (!holds(clause.fact.clone())).then(|| Problem::new(span.clone(), what))
    })
}

type OfNodes<'a> = Box<dyn Fn(Nodes) -> Fact + 'a>;

/// The nodes of a fact that is the `and` of each of them, and the same fact for other nodes.
fn for_each_node(fact: &Fact) -> Option<(&Nodes, OfNodes<'_>)> {
    Some(match fact {
        Fact::Exited(nodes, text) => (nodes, Box::new(|one| Fact::Exited(one, text.clone()))),
        Fact::FetchedSnapshot(Some(nodes)) => {
            (nodes, Box::new(|one| Fact::FetchedSnapshot(Some(one))))
        }
        Fact::Running(nodes) => (nodes, Box::new(Fact::Running)),
        Fact::Down(nodes) => (nodes, Box::new(Fact::Down)),
        Fact::Registered(nodes) => (nodes, Box::new(Fact::Registered)),
        Fact::CaughtUp(nodes) => (nodes, Box::new(Fact::CaughtUp)),
        Fact::Fenced(nodes) => (nodes, Box::new(Fact::Fenced)),
        Fact::Unfenced(nodes) => (nodes, Box::new(Fact::Unfenced)),
        _ => return None,
    })
}

/// Warns if the committed records differ from the formatted ones. A rule set can lose them by design, which violates no
/// invariant.
pub(super) fn not_as_formatted(scenario: &Scenario, run: &Run) -> Option<Problem> {
    let mut activations = run.observer().activations().iter();
    let is_proposed = activations.any(|one| !one.release.changes().is_empty())
        || run
            .world()
            .machines()
            .any(|one| !one.rules().release.changes().is_empty());
    let parts = run.observer().bootstrap_outcome().compared();
    let is_format = |command: &Command| {
        matches!(
            command,
            Command::Action(Action::Disk(DiskAction::Format(_)))
        )
    };
    let last = scenario
        .all_statements()
        .into_iter()
        .rfind(|one| is_format(&one.command.value));
    let what = format!(
        "under this rule set, the committed records are not the formatted ones; {}",
        parts.join("; ")
    );
    (is_proposed && !parts.is_empty())
        .then(|| Problem::new(last.map_or(0..0, |one| one.command.span.clone()), what))
}
