use std::collections::BTreeSet;
use std::fmt;

use records::NodeId;
use releases::Release;

use super::cause::Cause;
use super::created::CreatedNode;
use super::facts::Place;
use crate::plan::{Edit, Exchange, Plan, StartOrder, Step};
use engine::describe;

/// Why a node does not run, or has no leader.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// Whom the sentence begins with, where the same may be true of other nodes.
    pub(super) subject: Option<NodeId>,
    /// Tells it from other findings with the same cause and evidence: a node, and the name of a kind.
    about: (Option<NodeId>, &'static str),
    pub cause: Cause,
    /// The node, the fact and what follows from it.
    pub sentence: String,
    /// Where the fact can be seen.
    pub evidence: Option<Place>,
    /// What may help, the least harmful first. Nothing is promised: [`RecoveryProcedure::tried_on`] shows what comes of it.
    pub ways_out: Vec<RecoveryProcedure>,
}

impl Finding {
    pub(crate) fn new(cause: Cause, sentence: impl Into<String>) -> Self {
        Finding {
            cause,
            subject: None,
            about: (None, ""),
            sentence: sentence.into(),
            evidence: None,
            ways_out: Vec::new(),
        }
    }

    /// `node 1 …`
    pub(crate) fn of(cause: Cause, node: NodeId, fact: &str) -> Self {
        Finding {
            subject: Some(node),
            about: (Some(node), ""),
            ..Finding::new(cause, format!("node {node} {fact}"))
        }
    }

    pub(super) fn about(mut self, node: Option<NodeId>, kind: &'static str) -> Self {
        self.about = (node, kind);
        self
    }

    /// Whether both have the same cause, node and place, whatever their words.
    pub(crate) fn is_same(&self, other: &Finding) -> bool {
        (self.cause, self.about, &self.evidence) == (other.cause, other.about, &other.evidence)
    }

    /// What is said of the subject.
    fn fact(&self) -> Option<&str> {
        let subject = format!("node {} ", self.subject?);
        self.sentence.strip_prefix(&subject)
    }

    pub(super) fn seen_at(mut self, place: Option<Place>) -> Self {
        self.evidence = place;
        self
    }

    pub(crate) fn ways(mut self, ways: impl IntoIterator<Item = RecoveryProcedure>) -> Self {
        self.ways_out.extend(ways);
        self
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.sentence)
    }
}

/// Each fact once: what is true of several nodes is one sentence about all of them.
pub fn gathered<'a>(findings: impl IntoIterator<Item = &'a Finding>) -> Vec<Finding> {
    let mut gathered: Vec<(Finding, BTreeSet<NodeId>)> = Vec::new();
    for finding in findings {
        let same = |(known, _): &&mut (Finding, _)| {
            known.sentence == finding.sentence
                || (known.fact().is_some() && known.fact() == finding.fact())
        };
        match gathered.iter_mut().find(same) {
            Some((known, nodes)) => {
                nodes.extend(finding.subject);
                let ways = finding.ways_out.iter();
                let new = ways.filter(|way| !known.ways_out.contains(way)).cloned();
                let new: Vec<RecoveryProcedure> = new.collect();
                known.ways_out.extend(new);
            }
            None => gathered.push((finding.clone(), finding.subject.into_iter().collect())),
        }
    }
    let told = |(finding, nodes): (Finding, BTreeSet<NodeId>)| {
        let nodes: Vec<NodeId> = nodes.into_iter().collect();
        let of_all = finding.fact().filter(|_| nodes.len() > 1);
        let of_all = of_all.map(|fact| format!("each of {} {fact}", describe::nodes(&nodes)));
        Finding {
            sentence: of_all.unwrap_or_else(|| finding.sentence.clone()),
            ..finding
        }
    };
    gathered.into_iter().map(told).collect()
}

/// Something that an operator can do.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecoveryProcedure {
    /// What to do, as an order.
    pub words: String,
    /// What an operator has to be sure of before; `None` where nothing can be lost that no given node holds.
    pub only_if: Option<String>,
    /// What is done while no node runs.
    pub edits: Vec<Edit>,
    /// Nodes that are made anew, since nobody gave their directories.
    pub created: Vec<CreatedNode>,
    /// What the nodes run first, where it is another release.
    pub first: Option<Release>,
    /// What happens once the nodes run.
    pub steps: Vec<Step>,
}

impl RecoveryProcedure {
    pub(crate) fn new(words: impl Into<String>, edits: Vec<Edit>) -> Self {
        RecoveryProcedure {
            words: words.into(),
            edits,
            ..RecoveryProcedure::default()
        }
    }

    /// What has to be true before.
    pub(super) fn only_if(mut self, condition: impl Into<String>) -> Self {
        self.only_if = Some(condition.into());
        self
    }

    /// All nodes run another release from now on.
    pub(super) fn on(mut self, release: Release) -> Self {
        self.first = Some(release);
        self
    }

    pub(super) fn then(mut self, step: Step) -> Self {
        self.steps.push(step);
        self
    }

    /// The plan of the same nodes with this done.
    pub fn tried_on(&self, plan: &Plan) -> Plan {
        let mut plan = plan.clone();
        let created = self.created.iter();
        let created: Vec<_> = created.filter_map(|node| node.planned(&plan)).collect();
        plan.nodes.extend(created);
        for node in &mut plan.nodes {
            node.release = self.first.unwrap_or(node.release);
        }
        plan.edits.extend(self.edits.iter().cloned());
        plan.steps.clone_from(&self.steps);
        plan
    }

    /// This, and then another one.
    #[must_use]
    pub fn and(&self, other: &RecoveryProcedure) -> RecoveryProcedure {
        RecoveryProcedure {
            words: format!("{}; {}", self.words, other.words),
            only_if: match (&self.only_if, &other.only_if) {
                (Some(one), Some(two)) if one != two => Some(format!("{one}, and {two}")),
                (one, two) => one.clone().or_else(|| two.clone()),
            },
            created: [self.created.as_slice(), &other.created].concat(),
            edits: [self.edits.as_slice(), &other.edits].concat(),
            first: self.first.or(other.first),
            steps: [self.steps.as_slice(), &other.steps].concat(),
        }
    }
}

/// All nodes stop, and start with what is new.
pub(super) fn restart_with(exchange: Exchange) -> Step {
    Step::Restart(exchange, StartOrder::default())
}
