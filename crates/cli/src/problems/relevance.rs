//! Which kind of obstacle can explain which condition.
//!
//! | the clause is about | a lost quorum | a named node is down | another node is down, or a node is refused | an open fault |
//! |---|---|---|---|---|
//! | [`Subject::Quorum`] | certain | certain | possible | possible |
//! | [`Subject::Member`] | possible | certain | possible | possible |
//! | [`Subject::Replicated`] | possible | possible | possible | possible |
//! | [`Subject::Process`] | no | certain | no | no |
//! | [`Subject::Machine`] | no | possible | no | possible |
//! | [`Subject::Nothing`] | no | no | no | no |

use records::NodeId;
use scenario::action::{ClientAction, NodeSelector, Nodes};
use scenario::condition::{Clause, Count, Fact, Polarity, Quantifier};

/// Whether an obstacle is the cause of a failed line.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Relevance {
    No,
    /// Only a rerun without the obstacle can show that.
    Possible,
    /// The line cannot succeed while the obstacle lasts.
    Certain,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Subject {
    /// A leader or an active controller.
    Quorum,
    /// The state of running nodes within the cluster.
    Member,
    /// The metadata, the logs, or anything else that the nodes bring about together.
    Replicated,
    /// That a process runs.
    Process,
    /// What one node does by itself: its files, and its exit.
    Machine,
    /// What no obstacle stands in the way of, such as a stopped node, or what no later event can undo.
    Nothing,
}

/// What a failed line needs: for each clause that fails, its subject and the nodes that it names.
pub(super) struct Needs(Vec<(Subject, Vec<NodeSelector>)>);

fn subject(fact: &Fact, polarity: Polarity) -> (Subject, Vec<NodeSelector>) {
    use Subject::{Machine, Member, Nothing, Process, Quorum, Replicated};
    let all = |nodes: &Nodes| nodes.0.iter().map(|node| node.value).collect();
    let (positive, negative, nodes) = match fact {
        Fact::Active(node) | Fact::Claimed(node) | Fact::Leader(node) => {
            let nodes = node.iter().map(|node| node.value);
            (Quorum, Replicated, nodes.collect())
        }
        Fact::Leads(node, _) => (Quorum, Replicated, vec![node.value]),
        Fact::Converged => (Quorum, Replicated, vec![NodeSelector::All]),
        Fact::Ready | Fact::MovedOn(..) | Fact::Writable | Fact::Stable => {
            (Quorum, Replicated, Vec::new())
        }
        Fact::CaughtUp(nodes) | Fact::Unfenced(nodes) | Fact::InIsr(nodes) => {
            (Member, Replicated, all(nodes))
        }
        Fact::Running(nodes) => (Process, Nothing, all(nodes)),
        Fact::Down(nodes) => (Nothing, Process, all(nodes)),
        Fact::Exited(nodes, _) => (Machine, Process, all(nodes)),
        Fact::File(file) => (Machine, Machine, vec![file.value.node]),
        Fact::Elections(Count::AtMost(_))
        | Fact::Outage(Count::AtMost(_))
        | Fact::LeaderUnchanged => (Nothing, Replicated, Vec::new()),
        Fact::Quantified(quantifier, fact) => {
            let (subject, nodes) = subject(fact, polarity);
            // One node of the group can be enough, so no single one is certain to matter.
            return match (subject, quantifier) {
                (Quorum | Member, Quantifier::Any) => (Replicated, nodes),
                _ => (subject, nodes),
            };
        }
        Fact::Voter(_)
        | Fact::VoterAt(..)
        | Fact::NonVoter(_)
        | Fact::Voters(_)
        | Fact::NonVoters(_)
        | Fact::Registered(_)
        | Fact::Fenced(_)
        | Fact::Partitions(..)
        | Fact::Quiescent
        | Fact::RequestsCompleted
        | Fact::Epoch(_)
        | Fact::Elections(_)
        | Fact::Outage(_)
        | Fact::LogEnd(..)
        | Fact::Committed(..)
        | Fact::MetadataVersion(..)
        | Fact::Feature(..)
        | Fact::Source(..)
        | Fact::BootstrapRecords(..)
        | Fact::Records(..)
        | Fact::SameLog(_)
        | Fact::SameImage(_)
        | Fact::Response(_)
        | Fact::OpenTransaction(_)
        | Fact::FetchedSnapshot(_)
        | Fact::Exists(..) => (Replicated, Replicated, Vec::new()),
    };
    match polarity {
        Polarity::Positive => (positive, nodes),
        Polarity::Negative => (negative, nodes),
    }
}

impl Needs {
    pub(super) fn of_clauses<'a>(clauses: impl IntoIterator<Item = &'a Clause>) -> Self {
        let need = |clause: &Clause| subject(&clause.fact, clause.polarity);
        Needs(clauses.into_iter().map(need).collect())
    }

    /// A request needs an active controller, unless one node answers it by itself.
    pub(super) fn of_request(request: &ClientAction) -> Self {
        Needs(vec![match request {
            ClientAction::DescribeFeatures(node) => (Subject::Process, vec![node.value]),
            _ => (Subject::Quorum, Vec::new()),
        }])
    }

    fn strongest(&self, of: impl Fn(Subject, &[NodeSelector]) -> Relevance) -> Relevance {
        let all = self.0.iter().map(|(subject, nodes)| of(*subject, nodes));
        all.max().unwrap_or(Relevance::No)
    }

    pub(super) fn lost_quorum(&self) -> Relevance {
        self.strongest(|subject, _| match subject {
            Subject::Quorum => Relevance::Certain,
            Subject::Member | Subject::Replicated => Relevance::Possible,
            Subject::Process | Subject::Machine | Subject::Nothing => Relevance::No,
        })
    }

    /// Whether the line depends on what the nodes do together.
    pub(super) fn is_about_cluster(&self) -> bool {
        self.lost_quorum() != Relevance::No
    }

    pub(super) fn down_node(&self, id: NodeId) -> Relevance {
        self.strongest(|subject, nodes| {
            let is_named =
                nodes.contains(&NodeSelector::Number(id)) || nodes.contains(&NodeSelector::All);
            let has_role = nodes
                .iter()
                .any(|node| !matches!(node, NodeSelector::Number(_)));
            match subject {
                Subject::Quorum | Subject::Member | Subject::Process if is_named => {
                    Relevance::Certain
                }
                Subject::Quorum | Subject::Member | Subject::Replicated => Relevance::Possible,
                Subject::Process | Subject::Machine if is_named || has_role => Relevance::Possible,
                Subject::Process | Subject::Machine | Subject::Nothing => Relevance::No,
            }
        })
    }

    pub(super) fn open_fault(&self) -> Relevance {
        self.strongest(|subject, _| match subject {
            Subject::Process | Subject::Nothing => Relevance::No,
            _ => Relevance::Possible,
        })
    }
}
