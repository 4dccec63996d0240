//! Handles the `any of` and `all of` quantifiers of a [`Fact`], a predicate on the cluster state.

use crate::action::{NodeSelector, Nodes};
use crate::condition::{Clause, Fact, OnNode, Polarity, Quantifier};
use crate::verbs::assertion::Assertion;
use crate::{Command, Problem, Span, Spanned};

/// The field of a fact that selects the nodes on which it is evaluated.
enum NodeField<'a> {
    Nodes(&'a mut Nodes),
    On(&'a mut OnNode),
}

fn node_field(fact: &mut Fact) -> Option<NodeField<'_>> {
    match fact {
        Fact::Running(nodes)
        | Fact::Down(nodes)
        | Fact::Exited(nodes, _)
        | Fact::Registered(nodes)
        | Fact::CaughtUp(nodes)
        | Fact::Unfenced(nodes)
        | Fact::Fenced(nodes)
        | Fact::InIsr(nodes)
        | Fact::FetchedSnapshot(Some(nodes)) => Some(NodeField::Nodes(nodes)),
        Fact::Active(on)
        | Fact::Claimed(on)
        | Fact::Leader(on)
        | Fact::LogEnd(_, on)
        | Fact::Committed(_, on)
        | Fact::MetadataVersion(_, on)
        | Fact::Feature(_, _, on)
        | Fact::Records(_, _, on)
        | Fact::OpenTransaction(on)
        | Fact::Exists(_, on) => Some(NodeField::On(on)),
        _ => None,
    }
}

/// The nodes on which a per-node fact is evaluated; `None` for other facts, including quantified facts.
pub fn nodes_of(fact: &Fact) -> Option<Nodes> {
    if let Fact::MetadataVersion(_, None) | Fact::Feature(_, _, None) = fact {
        return Some(Nodes(vec![Spanned::unspanned(NodeSelector::Running)]));
    }
    Some(match node_field(&mut fact.clone())? {
        NodeField::Nodes(nodes) => nodes.clone(),
        NodeField::On(on) => Nodes(vec![on.take()?]),
    })
}

/// Returns a copy of `fact` that applies to `nodes`. If the fact takes a single selector, the first one is used.
pub fn with_nodes(fact: &Fact, nodes: Nodes) -> Fact {
    let mut fact = fact.clone();
    match node_field(&mut fact) {
        Some(NodeField::Nodes(field)) => *field = nodes,
        Some(NodeField::On(field)) => *field = nodes.0.into_iter().next(),
        None => {}
    }
    fact
}

/// Returns `fact` with `quantifier` applied to its nodes, or unchanged if it is not a per-node fact.
pub fn with_quantifier(quantifier: Quantifier, fact: &Fact) -> Fact {
    match nodes_of(fact) {
        Some(nodes) => Fact::Quantified(quantifier, Box::new(with_nodes(fact, nodes))),
        None => fact.clone(),
    }
}

/// Whether a clause could mean either `any of` or `all of` its nodes. `in_never`: the clause is negated by a `never` command.
pub(crate) fn is_ambiguous(clause: &Clause, in_never: bool) -> bool {
    use NodeSelector::{All, Brokers, Controllers, Followers, Running, Zone};
    let is_negated = in_never || clause.polarity == Polarity::Negative;
    nodes_of(&clause.fact).is_some_and(|nodes| match nodes.0.as_slice() {
        [] => false,
        [only] => {
            is_negated
                && matches!(
                    only.value,
                    Brokers | Controllers | Followers | Running | Zone(_)
                )
        }
        // `all brokers` reads like a quantifier, but is the union of two selectors.
        [first, ..] => is_negated || first.value == All,
    })
}

/// Returns an error that suggests both quantifiers for the command's first ambiguous clause, if it has one.
pub fn missing_quantifier(command: &Command, span: &Span) -> Option<Problem> {
    let in_never = matches!(command.as_assertion(), Some(Assertion::Never(_)));
    let mut clauses = command.condition()?.without_secrets().clauses.into_iter();
    let fact = clauses.find(|clause| is_ambiguous(clause, in_never))?.fact;
    let mut nodes = nodes_of(&fact)?;
    if nodes.0.first()?.value == NodeSelector::All {
        nodes.0.remove(0);
    }
    let intended = with_nodes(&fact, nodes);
    let [any, all] =
        [Quantifier::Any, Quantifier::All].map(|quantifier| with_quantifier(quantifier, &intended));
    let message = format!("`{fact}` is about several nodes, and does not say `any of` or `all of`");
    let advice = format!("write `{any}` for at least one of them, or `{all}` for all at once");
    Some(Problem::new(span.clone(), message).with_suggestion(advice))
}

impl Fact {
    /// The fact without its `any of` or `all of`.
    pub fn unquantified(&self) -> &Fact {
        match self {
            Fact::Quantified(_, fact) => fact,
            other => other,
        }
    }
}
