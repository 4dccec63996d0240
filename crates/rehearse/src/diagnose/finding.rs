use std::collections::BTreeSet;
use std::fmt;

use engine::describe;
use records::NodeId;
use releases::Release;

use super::cause::Cause;
use super::created_node::CreatedNode;
use super::facts::FileLocation;
use crate::lists::find_or_push;
use crate::plan::{Edit, Plan, PlannedNode, Step};

/// A diagnosed problem, such as why a node does not run or has no leader, with the procedures that may repair it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The node that the description is about. `None` unless the description has the form `node {node} {fact}`.
    pub(crate) node: Option<NodeId>,
    /// The description without the leading `node N`. [`deduplicate`] merges findings that share this text.
    fact: Option<String>,
    /// The fact for several nodes, if `each of` would read badly.
    plural_fact: Option<&'static str>,
    /// A node and a tag that distinguish findings with the same cause and evidence. `--assume` matches the tag.
    key: (Option<NodeId>, &'static str),
    /// Replaces the general description of the cause in the report's first line.
    headline: Option<String>,
    /// Whether its node was running, and so shows the fact only at its next start.
    is_deferred: bool,
    known_bug: Option<&'static str>,
    pub cause: Cause,
    /// The node, the fact and its consequence.
    pub description: String,
    pub evidence: Option<FileLocation>,
    /// Candidate recovery procedures, the least harmful first. To verify one, run the plan from [`RecoveryProcedure::applied_to`].
    pub procedures: Vec<RecoveryProcedure>,
}

impl Finding {
    pub(super) const DAMAGED_REPLICA: &str = "damaged-replica";
    pub(super) const DELETING_RETENTION: &str = "retention-deletes-messages";
    pub(super) const DELETING_COMPACTION: &str = "compaction-deletes-messages";
    pub(crate) const RESTORED_DISKS: &str = "restored-disks";
    pub(crate) const DELETED_LOG: &str = "deleted-log";
    pub(crate) const EMPTY_LEADER: &str = "empty-leader";
    pub(super) const FETCHES_AGAIN: &str = "fetches-again";
    pub(super) const TWO_QUORUMS: &str = "two-quorums";
    pub(crate) const MIN_ISR_LOWERED: &str = "min-isr-lowered";
    pub(crate) const UNCLEAN_ELECTIONS: &str = "unclean-elections-enabled";
    /// The tags of the findings that predict or suspect a loss, or weaker durability, although no run shows it.
    pub(crate) const HARMS: [&str; 8] = [
        Self::MIN_ISR_LOWERED,
        Self::UNCLEAN_ELECTIONS,
        Self::DELETING_RETENTION,
        Self::DELETING_COMPACTION,
        Self::EMPTY_LEADER,
        Self::RESTORED_DISKS,
        Self::DELETED_LOG,
        crate::config_override::KIND,
    ];

    pub(crate) fn new(cause: Cause, description: impl Into<String>) -> Self {
        Finding {
            cause,
            node: None,
            fact: None,
            plural_fact: None,
            headline: None,
            is_deferred: false,
            known_bug: None,
            key: (None, ""),
            description: shorten_nul_runs(description.into()),
            evidence: None,
            procedures: Vec::new(),
        }
    }

    /// A finding that reads `node {node} {fact}`.
    pub(crate) fn for_node(cause: Cause, node: NodeId, fact: &str) -> Self {
        Finding {
            node: Some(node),
            fact: Some(shorten_nul_runs(fact.to_owned())),
            key: (Some(node), ""),
            ..Finding::new(cause, format!("node {node} {fact}"))
        }
    }

    /// Marks the finding of a node that was running, whose process the files could not start again.
    pub(crate) fn defer_to_next_start(&mut self) {
        if let Some((node, fact)) = self.node.zip(self.fact.as_mut()) {
            *fact = format!("is running, but at its next start it {fact}");
            self.description = format!("node {node} {fact}");
            (self.plural_fact, self.is_deferred) = (None, true);
        }
    }

    pub(crate) fn deferred_node(&self) -> Option<NodeId> {
        self.node.filter(|_| self.is_deferred)
    }

    pub(crate) fn with_plural(mut self, fact: &'static str) -> Self {
        self.plural_fact = Some(fact);
        self
    }

    /// The two parts of a description that reads `node {node} {fact}`.
    #[doc(hidden)]
    pub fn node_and_fact(&self) -> Option<(NodeId, &str)> {
        self.node.zip(self.fact.as_deref())
    }

    /// Tells it from the findings about other nodes that have the same cause and evidence.
    pub(crate) fn about(mut self, node: impl Into<Option<NodeId>>) -> Self {
        self.key.0 = node.into();
        self
    }

    pub(crate) fn with_tag(mut self, tag: &'static str) -> Self {
        self.key.1 = tag;
        self
    }

    pub(crate) fn with_headline(mut self, headline: impl Into<String>) -> Self {
        self.headline = Some(headline.into());
        self
    }

    pub(crate) fn headline(&self) -> &str {
        self.headline.as_deref().unwrap_or(self.cause.description())
    }

    /// Whether `--assume` with this name dismisses the finding.
    pub(crate) fn is_dismissed_by(&self, name: &str) -> bool {
        super::Assumption::NAMES.contains(&name) && self.key.1 == name
    }

    /// Whether the finding concerns only the topic data of some partition replicas, and so does not keep the cluster from starting.
    pub(crate) fn is_about_replicas(&self) -> bool {
        self.cause == Cause::ReplicaBehind || self.key.1 == Self::DAMAGED_REPLICA
    }

    /// Whether `node` has lost the segments of replicas, which its start fetches again.
    #[doc(hidden)]
    pub fn is_fetched_again_by(&self, node: NodeId) -> bool {
        self.key == (Some(node), Self::FETCHES_AGAIN)
    }

    pub(crate) fn allows_two_quorums(&self) -> bool {
        self.key.1 == Self::TWO_QUORUMS
    }

    /// Its tag, if that is one of [`Self::HARMS`].
    pub(crate) fn harm(&self) -> Option<&'static str> {
        Some(self.key.1).filter(|tag| Self::HARMS.contains(tag))
    }

    /// Whether a setting deletes messages soon after the start, an empty leader erases whatever its followers have, or a restore
    /// seems to have dropped messages.
    pub(crate) fn endangers_messages(&self) -> bool {
        let tags = [
            Self::DELETING_RETENTION,
            Self::DELETING_COMPACTION,
            Self::EMPTY_LEADER,
            Self::RESTORED_DISKS,
        ];
        tags.contains(&self.key.1)
    }

    /// Names the known bug of Kafka that the finding predicts.
    pub(crate) fn with_known_bug(mut self, bug: &'static str) -> Self {
        self.known_bug = Some(bug);
        self
    }

    /// The known bug that the files show.
    pub fn known_bug(&self) -> Option<&'static str> {
        self.known_bug
    }

    /// Whether both findings have the same cause, node, tag and evidence, regardless of their descriptions.
    pub(crate) fn is_same(&self, other: &Finding) -> bool {
        (self.cause, self.key, &self.evidence) == (other.cause, other.key, &other.evidence)
    }

    pub(super) fn with_evidence(mut self, location: impl Into<Option<FileLocation>>) -> Self {
        self.evidence = location.into();
        self
    }

    pub(super) fn with_edits(self, title: String, edits: impl IntoIterator<Item = Edit>) -> Self {
        self.with_procedures([RecoveryProcedure::new(title, edits)])
    }

    pub(crate) fn with_procedures(
        mut self,
        procedures: impl IntoIterator<Item = RecoveryProcedure>,
    ) -> Self {
        self.procedures.extend(procedures);
        self
    }
}

/// Shortens runs of NUL bytes, which error messages quote from files that a power loss has zero-filled.
fn shorten_nul_runs(mut text: String) -> String {
    while let Some(start) = text.find("\0\0\0") {
        let rest = text[start..].trim_start_matches('\0');
        let rest = rest.strip_prefix('…').unwrap_or(rest);
        text = format!("{}\0\0…{rest}", &text[..start]);
    }
    text
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.description)
    }
}

/// Deduplicates findings. A fact that applies to several nodes becomes one finding about all of them.
pub fn deduplicate<'a>(findings: impl IntoIterator<Item = &'a Finding>) -> Vec<Finding> {
    let mut groups: Vec<(Finding, BTreeSet<NodeId>)> = Vec::new();
    for finding in findings {
        let new = (finding.clone(), BTreeSet::new());
        let (kept, nodes) = find_or_push(&mut groups, new, |(kept, _), _| {
            kept.description == finding.description
                || (kept.fact.is_some() && kept.fact == finding.fact)
        });
        nodes.extend(finding.node);
        let mut procedures = finding.procedures.clone();
        procedures.retain(|procedure| !kept.procedures.contains(procedure));
        kept.procedures.extend(procedures);
    }
    let merge = |(mut finding, nodes): (Finding, BTreeSet<NodeId>)| {
        if let Some(fact) = finding.fact.take_if(|_| nodes.len() > 1) {
            let nodes = describe::nodes(&Vec::from_iter(nodes));
            finding.description = match finding.plural_fact {
                Some(plural) => format!("{nodes} {plural}"),
                None => format!("each of {nodes} {fact}"),
            };
        }
        finding
    };
    groups.into_iter().map(merge).collect()
}

/// A sequence of changes with which an operator may repair a cluster.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RecoveryProcedure {
    /// The title of the procedure, in the imperative.
    pub title: String,
    /// The precondition that an operator must verify first, because the input files do not show it. `None` if there is none.
    pub only_if: Option<String>,
    /// The changes to make while no node is running.
    pub edits: Vec<Edit>,
    /// The nodes to recreate, because their directories are not in the input.
    pub created: Vec<CreatedNode>,
    /// The release of the first start, or `None` to keep the planned one.
    pub first: Option<Release>,
    /// The steps that follow the first start.
    pub steps: Vec<Step>,
}

impl RecoveryProcedure {
    pub(crate) fn new(title: impl Into<String>, edits: impl IntoIterator<Item = Edit>) -> Self {
        RecoveryProcedure {
            title: title.into(),
            edits: Vec::from_iter(edits),
            ..RecoveryProcedure::default()
        }
    }

    pub(super) fn only_if(mut self, condition: impl Into<String>) -> Self {
        self.only_if = Some(condition.into());
        self
    }

    /// A procedure that starts all nodes on another release.
    pub(super) fn starting_on(release: Release, title: String) -> Self {
        let mut procedure = RecoveryProcedure::new(title, []);
        procedure.first = Some(release);
        procedure
    }

    pub(crate) fn then(mut self, steps: impl IntoIterator<Item = Step>) -> Self {
        self.steps.extend(steps);
        self
    }

    /// Returns `plan` with this procedure's nodes and edits added. The procedure's steps replace those of the plan, and its
    /// running nodes are stopped first.
    pub fn applied_to(&self, plan: &Plan) -> Plan {
        let mut plan = plan.clone();
        plan.nodes.iter_mut().for_each(PlannedNode::stop);
        let created = self.created.iter();
        let created: Vec<_> = created
            .filter_map(|node| node.to_planned_node(&plan))
            .collect();
        plan.nodes.extend(created);
        for node in &mut plan.nodes {
            node.release = self.first.unwrap_or(node.release);
        }
        plan.edits.extend(self.edits.iter().cloned());
        plan.steps.clone_from(&self.steps);
        plan
    }

    /// Whether it only sets properties to the values that they already have in `plan`.
    pub(crate) fn restates(&self, plan: &Plan) -> bool {
        let is_current = |edit: &Edit| {
            let Edit::Set { node, key, value } = edit else {
                return false;
            };
            let config = plan.node(*node).and_then(|node| plan.edited_config(node));
            config.is_some_and(|config| config.server().lines.get(key) == value.as_ref())
        };
        self.steps.is_empty() && !self.edits.is_empty() && self.edits.iter().all(is_current)
    }

    /// Returns a procedure that executes this one and then `other`.
    #[must_use]
    pub fn and(&self, other: &RecoveryProcedure) -> RecoveryProcedure {
        RecoveryProcedure {
            title: format!("{}; {}", self.title, other.title),
            only_if: match (&self.only_if, &other.only_if) {
                (Some(first), Some(second)) if first != second => {
                    Some(format!("{first}, and {second}"))
                }
                (first, second) => first.clone().or_else(|| second.clone()),
            },
            created: [self.created.as_slice(), &other.created].concat(),
            edits: [self.edits.as_slice(), &other.edits].concat(),
            first: self.first.or(other.first),
            steps: [self.steps.as_slice(), &other.steps].concat(),
        }
    }
}
