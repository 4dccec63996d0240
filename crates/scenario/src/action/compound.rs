//! [`CompoundRequest`]: several commands that are sent as the items of one request.

use protocol::controller::{ElectionKind, Execution, ReplicationFactorChange};
use records::NodeId;

use super::{ClientAction, CompoundRequest, MetadataRequest, UpgradeType, WrongEpoch};

/// Why commands cannot form a [`CompoundRequest`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum CompoundError {
    #[error("this request has only one item")]
    SingleItemApi,
    #[error("this item belongs to another kind of request than the first")]
    OtherApi,
    #[error(
        "an option of this item applies to the whole request, and differs from that of the first item"
    )]
    OtherOptions,
    #[error("only `alter-partition` has older versions: 1 and 2")]
    NoSuchVersion,
}

/// An API with the options that apply to all of its items.
#[derive(Clone, Copy, PartialEq)]
enum Envelope {
    CreateTopics(Execution),
    CreatePartitions(Execution),
    DeleteTopics {
        is_by_id: bool,
    },
    AlterConfigs(Execution),
    ReplaceConfigs(Execution),
    Reassign(ReplicationFactorChange),
    ElectLeaders(ElectionKind),
    CreateAcls,
    DeleteAcls,
    AlterQuotas(Execution),
    AlterCredentials,
    AlterPartition {
        sender: Option<NodeId>,
        is_stale: bool,
    },
    AssignDirectories(NodeId),
    UpdateFeatures(UpgradeType, Execution),
}

impl Envelope {
    fn of(action: &ClientAction) -> Result<Self, CompoundError> {
        let request = match action {
            ClientAction::CreateTopic { .. } => return Ok(Self::CreateTopics(Execution::Apply)),
            ClientAction::DeleteTopic(_) => return Ok(Self::DeleteTopics { is_by_id: false }),
            ClientAction::SetTopicConfig { .. } => return Ok(Self::AlterConfigs(Execution::Apply)),
            ClientAction::UpdateFeature {
                change, execution, ..
            } => return Ok(Self::UpdateFeatures(*change, *execution)),
            ClientAction::Metadata(request) => request,
            _ => return Err(CompoundError::SingleItemApi),
        };
        Self::of_metadata(request)
    }

    fn of_metadata(request: &MetadataRequest) -> Result<Self, CompoundError> {
        use MetadataRequest as Request;
        Ok(match *request {
            Request::Flawed(ref request, _) => Self::of_metadata(request)?,
            Request::CreateTopic { execution, .. } => Self::CreateTopics(execution),
            Request::CreatePartitions { execution, .. } => Self::CreatePartitions(execution),
            Request::DeleteTopicById(_) => Self::DeleteTopics { is_by_id: true },
            Request::AlterConfig { execution, .. } => Self::AlterConfigs(execution),
            Request::ReplaceConfig { execution, .. } => Self::ReplaceConfigs(execution),
            Request::Reassign {
                target: Some((_, factor)),
                ..
            } => Self::Reassign(factor),
            Request::Reassign { target: None, .. } => {
                Self::Reassign(ReplicationFactorChange::Allowed)
            }
            Request::ElectLeader { kind, .. } => Self::ElectLeaders(kind),
            Request::CreateAcl(_) => Self::CreateAcls,
            Request::DeleteAcls(_) => Self::DeleteAcls,
            Request::AlterQuota { execution, .. } => Self::AlterQuotas(execution),
            Request::AlterCredential { .. } => Self::AlterCredentials,
            Request::AlterPartition {
                sender,
                wrong_epoch,
                ..
            } => Self::AlterPartition {
                sender,
                is_stale: wrong_epoch == Some(WrongEpoch::OldBroker),
            },
            Request::AssignDirectory { broker, .. } => Self::AssignDirectories(broker),
            _ => return Err(CompoundError::SingleItemApi),
        })
    }
}

impl CompoundRequest {
    /// A request with one item.
    ///
    /// # Errors
    ///
    /// If the API of `first` has no list of items.
    pub fn new(first: ClientAction) -> Result<Self, CompoundError> {
        Envelope::of(&first)?;
        Ok(CompoundRequest {
            items: vec![first],
            api_version: None,
        })
    }

    /// Appends an item.
    ///
    /// # Errors
    ///
    /// If the item does not fit into the same request as the first.
    pub fn push(&mut self, item: ClientAction) -> Result<(), CompoundError> {
        let (first, other) = (Envelope::of(&self.items[0])?, Envelope::of(&item)?);
        if std::mem::discriminant(&first) != std::mem::discriminant(&other) {
            return Err(CompoundError::OtherApi);
        }
        if first != other {
            return Err(CompoundError::OtherOptions);
        }
        self.items.push(item);
        Ok(())
    }

    /// Selects an older version of the API.
    ///
    /// # Errors
    ///
    /// Unless the request is `AlterPartition`, whose version 1 names its topics, and whose versions 1 and 2 have no epochs in the ISR.
    pub fn set_api_version(&mut self, version: u32) -> Result<(), CompoundError> {
        match (Envelope::of(&self.items[0])?, version) {
            (Envelope::AlterPartition { .. }, 1 | 2) => self.api_version = Some(version),
            _ => return Err(CompoundError::NoSuchVersion),
        }
        Ok(())
    }

    /// The items, of which there is at least one.
    pub fn items(&self) -> &[ClientAction] {
        &self.items
    }

    /// The version of the API; `None` for the newest.
    pub fn api_version(&self) -> Option<u32> {
        self.api_version
    }
}

/// A request with one item in the newest version becomes that item, as its text would parse.
impl From<CompoundRequest> for ClientAction {
    fn from(mut request: CompoundRequest) -> Self {
        match (request.items.len(), request.api_version) {
            (1, None) => request.items.remove(0),
            _ => ClientAction::Metadata(MetadataRequest::Compound(request)),
        }
    }
}

impl ClientAction {
    /// The items of a [`CompoundRequest`], or else the action itself.
    pub fn items(&self) -> &[ClientAction] {
        match self {
            ClientAction::Metadata(MetadataRequest::Compound(request)) => request.items(),
            _ => std::slice::from_ref(self),
        }
    }
}
