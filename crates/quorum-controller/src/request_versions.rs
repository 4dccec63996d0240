//! Refuses the requests that no RPC version of the controller's release can carry. Kafka's client fails them when it chooses a version
//! (`doSend` in `4.4:clients/…/clients/NetworkClient.java`), so it does not matter whether the controller is active.

use protocol::wire::controller_rpc::ControllerApi;
use releases::client::{ClientFormats, FixedReplicationFactor, TopicNaming};
use releases::controller_api_versions;

use crate::api_error::ErrorCode;
use crate::cluster_control::unsupported_unregistration;
use crate::request::{ControllerRequest, ReplicationFactorChange, TopicAddressing};
use crate::result::{WriteFailure, api_failure};
use crate::view::View;

pub(crate) fn check(view: View<'_>, request: &ControllerRequest) -> Result<(), WriteFailure> {
    let line = view.rules.release.rule_set().line();
    let refuse = |what: &str| {
        let text = format!("this release has no version of the request{what}");
        Err(api_failure(ErrorCode::UnsupportedVersion, text))
    };
    match request {
        ControllerRequest::AlterPartition(body)
            if body.form == TopicAddressing::ByName
                && ClientFormats::of(line).alter_partition_topics == TopicNaming::ById =>
        {
            refuse(" with topic names")
        }
        ControllerRequest::Reassign(body)
            if body.replication_factor == ReplicationFactorChange::Refused
                && ClientFormats::of(line).fixed_replication_factor
                    == FixedReplicationFactor::Unknown =>
        {
            refuse(" that keeps the replication factor")
        }
        ControllerRequest::UnregisterController(_)
            if controller_api_versions(line, ControllerApi::UnregisterController as i16)
                .is_none() =>
        {
            // Every metadata.version of such a release is too old for it, and the operator has to raise that as well.
            match view.metadata_version() {
                Some(version) => Err(unsupported_unregistration(view, version)),
                None => refuse(""),
            }
        }
        _ => Ok(()),
    }
}
