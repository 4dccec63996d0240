//! Registration of controllers (`registerController` and `unregisterController` in
//! `4.4:…/controller/ClusterControlManager.java`).

use records::NodeId;
use records::feature::{Capability, MetadataVersion};
use records::metadata::{
    ControllerEndpoint, ControllerFeature, RegisterControllerRecord, UnregisterControllerRecord,
    VersionedRecord,
};
use releases::controller::ZkMigration;
use releases::mutant; // `mutant!` is true if a test has injected that bug.

use crate::bootstrap::version_name;
use crate::request::{ControllerRegistration, RequestError};
use crate::result::{ControllerResult, WriteFailure};
use crate::view::View;

pub(crate) fn register_controller(
    view: View<'_>,
    registration: &ControllerRegistration,
) -> Result<ControllerResult, WriteFailure> {
    view.require(Capability::ControllerRegistration, "register controllers")?;
    let zk_migration_ready = match view.rules.controller.zk_migration {
        ZkMigration::Supported => registration.zk_migration_ready,
        ZkMigration::Gone => false, // The release has no ZooKeeper support.
    };
    let mut record = RegisterControllerRecord {
        controller_id: registration.controller_id.0,
        incarnation_id: registration.incarnation_id,
        zk_migration_ready,
        end_points: registration
            .endpoints
            .iter()
            .map(|endpoint| ControllerEndpoint {
                name: endpoint.name.clone(),
                host: endpoint.host.clone(),
                port: endpoint.port,
                security_protocol: endpoint.security_protocol,
                ..Default::default()
            })
            .collect(),
        features: registration
            .features
            .iter()
            .map(|(name, range)| ControllerFeature {
                name: name.clone(),
                min_supported_version: range.min,
                max_supported_version: range.max,
                ..Default::default()
            })
            .collect(),
        ..Default::default()
    };
    if mutant!(view.rules, RegistrationKeepsFeatures)
        && let Some(previous) = view
            .image()
            .cluster()
            .controller(registration.controller_id)
    {
        record.features.clone_from(&previous.features);
    }
    let record = VersionedRecord::new(0, record);
    Ok(ControllerResult::atomic(vec![record]))
}

pub(crate) fn unsupported_unregistration(view: View<'_>, version: MetadataVersion) -> WriteFailure {
    WriteFailure::Refused(RequestError::UnsupportedVersion {
        version: version_name(view.rules.features, version),
        what: "unregister controllers",
    })
}

/// Unregisters a controller. The active controller refuses to unregister itself (`4.4:…/controller/QuorumController.java`).
pub(crate) fn unregister_controller(
    view: View<'_>,
    controller: NodeId,
) -> Result<ControllerResult, WriteFailure> {
    if controller == view.config.node_id {
        let reason = "the active controller cannot unregister itself".to_owned();
        return Err(RequestError::InvalidRequest { reason }.into());
    }
    view.require(
        Capability::ControllerUnregistration,
        "unregister controllers",
    )?;
    if view.image().cluster().controller(controller).is_none() {
        return Err(RequestError::ControllerIdNotRegistered { controller }.into());
    }
    let record = UnregisterControllerRecord {
        controller_id: controller.0,
        ..Default::default()
    };
    let record = VersionedRecord::new(0, record);
    Ok(ControllerResult::atomic(vec![record]))
}
