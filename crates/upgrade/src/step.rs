//! Defines the steps of an upgrade.

use std::fmt;

use engine::describe::version_name;
use engine::operator::RollOrder;
use records::NodeId;
use records::feature::{METADATA_VERSION, MetadataVersion};
use releases::Release;
use scenario::action::{NodeSelector, Nodes, RELEASE_VERSION};

/// One operation of Kafka's upgrade guide. It is complete when every node has caught up and a write was acknowledged.
///
/// `Display` prints it as a scenario command, which [`UpgradePathBuilder::command`](crate::UpgradePathBuilder::command) reads.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Step {
    /// The first start of the formatted nodes. It is step 0 of every path.
    Start,
    /// A rolling restart onto this release, which may be older. It skips nodes that already run the release, unless all do.
    Roll(Release, RollOrder),
    /// A roll that stops after this number of nodes.
    PartialRoll(Release, RollOrder, usize),
    /// A roll of the nodes that a command names, such as `roll 2 1 to 4.4.0` or `roll brokers to 4.4.0`.
    RollNodes(Release, NodeList),
    /// A clean shutdown of all nodes, and their start on this release.
    Restart(Release),
    /// `kafka-features upgrade`, repeated after a timeout or a refusal.
    Upgrade(FeatureLevel),
    /// `kafka-features downgrade`, without `--unsafe`.
    Downgrade(FeatureLevel),
    /// A roll that replaces `controller.quorum.voters` by bootstrap servers, after `kraft.version` was upgraded.
    UseBootstrapServers,
    /// Formats and starts a controller with the next free id, and adds it to the voters.
    AddController,
    /// Removes a voter and stops it permanently. It is unregistered if the metadata.version allows that.
    RetireController(NodeId),
    /// Gives a controller an empty disk. A voter of a dynamic quorum is then removed from the voters and added again.
    ReplaceController(NodeId),
    /// Adds an observer to the voters.
    AddVoter(NodeId),
    /// Removes a voter, which goes on as an observer.
    RemoveVoter(NodeId),
    /// A request that must be refused and change nothing.
    Mistake(Mistake),
    /// A step that Kafka's documentation rules out.
    Unsupported(UnsupportedStep),
}

/// An operation at the wrong time, or with the wrong option. It must be refused with the documented error, and change nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Mistake {
    /// An upgrade to a level that is lower, that a running release lacks, or that needs another feature first.
    Upgrade(FeatureLevel),
    /// A downgrade to a level that is higher, or that would lose metadata.
    Downgrade(FeatureLevel),
    /// The same with `--unsafe`, which Kafka does not implement.
    UnsafeDowngrade(FeatureLevel),
    /// An upgrade in the middle of a roll, while a node of the old release is down. If that is a broker, it is fenced.
    UpgradeWhileOldNodeIsDown(FeatureLevel),
    /// Adds a node that is a voter already.
    AddVoter(NodeId),
    /// Removes a voter of a static quorum, or a controller that was retired.
    RemoveVoter(NodeId),
}

/// A step that Kafka does not support, and does not reliably refuse. A path has at most one, and only rolls and restarts can follow it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum UnsupportedStep {
    /// The first start, on a release that cannot use the formatted directories. It takes the place of [`Step::Start`].
    FirstStart,
    /// A roll to a release that cannot run on the finalized levels or on the directories. It stops at a node that does not recover.
    Roll(Release, RollOrder),
    /// The same with a shutdown of all nodes.
    Restart(Release),
    /// An upgrade of `kraft.version` on a release that has the feature, but cannot change it.
    UpgradeKRaftVersion,
    /// The removal of the only voter of a dynamic quorum.
    RemoveLastVoter,
    /// Stops a majority of the voters, and starts them with empty disks.
    ReformatMajority,
    /// Kills the leader, and starts it with an empty disk before the others have elected another.
    ReformatLeader,
}

/// The ids and roles of a `roll` command. It has a fixed size, so that a [`Step`] can be copied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct NodeList {
    members: [Option<Member>; NodeList::CAPACITY],
    pub(crate) is_leader_last: bool,
}

/// A [`NodeSelector`] without the room for the name of a zone.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Member {
    Node(NodeId),
    Role(&'static NodeSelector),
}

impl NodeList {
    const CAPACITY: usize = 10;

    pub(crate) fn new(nodes: &Nodes, is_leader_last: bool) -> Result<Self, String> {
        use NodeSelector::{
            Active, All, Brokers, Controllers, Follower, Followers, Leader, OldLeader,
        };
        const ROLES: &[NodeSelector] = &[
            Leader,
            OldLeader,
            Followers,
            Follower,
            Active,
            Brokers,
            Controllers,
            All,
        ];
        let limit = Self::CAPACITY;
        if nodes.0.len() > limit {
            return Err(format!("it names more than {limit} nodes; split it"));
        }
        let mut members = [None; Self::CAPACITY];
        for (member, node) in members.iter_mut().zip(&nodes.0) {
            let role = ROLES.iter().find(|role| **role == node.value);
            *member = Some(match node.value {
                NodeSelector::Number(id) => Member::Node(id),
                _ => Member::Role(role.ok_or("a path has no named zones; list the nodes")?),
            });
        }
        Ok(NodeList {
            members,
            is_leader_last,
        })
    }

    pub(crate) fn selectors(&self) -> impl Iterator<Item = NodeSelector> {
        self.members
            .into_iter()
            .flatten()
            .map(|member| match member {
                Member::Node(id) => NodeSelector::Number(id),
                Member::Role(role) => *role,
            })
    }
}

/// A feature and its target level, as passed to `kafka-features`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct FeatureLevel {
    /// The name of a feature, or `release-version` for all the default levels of a metadata.version.
    pub feature: &'static str,
    pub level: i16,
}

impl Step {
    /// The release to which the step switches nodes; `None` for a step that does not switch releases.
    pub fn release(mut self) -> Option<Release> {
        self.release_mut().copied()
    }

    pub(crate) fn release_mut(&mut self) -> Option<&mut Release> {
        match self {
            Step::Roll(release, _)
            | Step::PartialRoll(release, ..)
            | Step::RollNodes(release, _)
            | Step::Restart(release)
            | Step::Unsupported(
                UnsupportedStep::Roll(release, _) | UnsupportedStep::Restart(release),
            ) => Some(release),
            _ => None,
        }
    }

    /// Whether the step starts all or most nodes, which causes elections.
    pub(crate) fn starts_nodes(self) -> bool {
        self.release().is_some()
            || matches!(
                self,
                Step::Start
                    | Step::UseBootstrapServers
                    | Step::Unsupported(UnsupportedStep::FirstStart)
            )
    }

    /// The step without its release, level or node, for summaries.
    pub fn kind(self) -> String {
        match self {
            Step::Start => "first start",
            Step::Roll(..) => "roll",
            Step::PartialRoll(..) => "partial roll",
            Step::RollNodes(..) => "roll of named nodes",
            Step::Restart(_) => "restart",
            Step::Upgrade(update) => return format!("upgrade {}", update.feature),
            Step::Downgrade(update) => return format!("downgrade {}", update.feature),
            Step::Mistake(_) => "mistake",
            Step::UseBootstrapServers => "use bootstrap servers",
            Step::AddController => "add a controller",
            Step::RetireController(_) => "retire a controller",
            Step::ReplaceController(_) => "replace a controller",
            Step::AddVoter(_) => "add a voter",
            Step::RemoveVoter(_) => "remove a voter",
            Step::Unsupported(_) => "unsupported step",
        }
        .to_owned()
    }
}

impl FeatureLevel {
    pub(crate) fn new(feature: &'static str, level: i16) -> Self {
        FeatureLevel { feature, level }
    }

    pub(crate) fn sets_metadata_version(self) -> bool {
        [METADATA_VERSION, RELEASE_VERSION].contains(&self.feature)
    }

    /// The feature whose range decides whether a release supports the update.
    pub(crate) fn deciding_feature(self) -> &'static str {
        if self.sets_metadata_version() {
            METADATA_VERSION
        } else {
            self.feature
        }
    }

    pub(crate) fn level_name(self) -> String {
        if self.sets_metadata_version() {
            version_name(MetadataVersion(self.level))
        } else {
            self.level.to_string()
        }
    }
}

impl fmt::Display for FeatureLevel {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.feature, self.level_name())
    }
}
