use image::parts::configs::TOPIC;
use protocol::api_error::{ApiError, ErrorCode};
use protocol::controller::{
    ConfigResource, ControllerRequest, ControllerResponse, CreatePartitions, Execution,
    FeatureUpdate, NewPartitions, RequestError, ResourceKind, SetConfigs, UpdateFeatures,
    UpgradeType,
};
use records::feature::{ELIGIBLE_LEADER_REPLICAS_VERSION, METADATA_VERSION};
use records::metadata::{VersionedRecord, feature_record};

use super::cluster::{
    Cluster, assert_only_if_wrong, assert_only_wrong_batch, broker, config, partition, register,
};
use crate::Symptom;
use crate::inspection::Bootstrap;
use crate::testing::{acl, metadata_version};

/// Requests a change of a config of `topic`, commits `records`, and responds with `error`.
fn set_retention<'a>(
    cluster: &'a mut Cluster,
    topic: &str,
    records: &[VersionedRecord],
    error: Option<ErrorCode>,
) -> &'a mut Cluster {
    let resource = ConfigResource {
        kind: ResourceKind::Topic,
        name: topic.to_owned(),
    };
    let values = vec![("retention.ms".to_owned(), "5".to_owned())];
    let request = SetConfigs {
        resource: resource.clone(),
        values,
    };
    cluster.receive(ControllerRequest::AlterConfigs((&request).into()));
    if !records.is_empty() {
        cluster.commit(records);
    }
    let outcome = error.map_or(Ok(()), |error| Err(ApiError::new(error, "")));
    let response = ControllerResponse::ConfigsAltered(vec![(resource, outcome)]);
    cluster.respond(&Ok(response))
}

#[test]
fn a_bootstrap_writes_the_zero_checkpoint_or_else_the_legacy_file() {
    let [old, new, default] = [21, 25, 30].map(|level| [metadata_version(level)]);
    for (files, right, other) in [
        ([&new[..], &old], &new, &old),
        ([&new, &[]], &new, &default),
        ([&[], &old], &old, &default),
    ] {
        assert_only_if_wrong(Symptom::FormattedRecordLost, |cluster, wrong| {
            cluster.activate(Some(Bootstrap {
                written: if wrong { other } else { right },
                files,
                of_other_controllers: &default,
                format: None,
            }))
        });
    }
}

#[test]
fn a_level_suits_the_nodes_and_the_other_levels() {
    assert_only_wrong_batch(Symptom::LevelNotSupported, |wrong| {
        [metadata_version(if wrong { 26 } else { 24 })]
    });
    assert_only_if_wrong(Symptom::LevelNotSupported, |cluster, wrong| {
        let mut record = broker(5, 5, 9);
        record.features.truncate(if wrong { 1 } else { 2 });
        cluster.commit(&[register(record)])
    });
    assert_only_wrong_batch(Symptom::LossyDowngrade, |wrong| {
        [metadata_version(if wrong { 22 } else { 23 })]
    });
}

#[test]
fn a_level_needs_those_that_it_depends_on() {
    let mut cluster = Cluster::new();
    let enable = |level| feature_record(ELIGIBLE_LEADER_REPLICAS_VERSION, level);
    cluster
        .commit(&[enable(0), metadata_version(22)])
        .symptoms
        .clear();
    assert_eq!(
        cluster.commit(&[enable(1)]).symptoms,
        [Symptom::DependencyUnmet]
    );
}

#[test]
fn a_record_fits_the_metadata_before_it() {
    assert_only_wrong_batch(Symptom::RecordWithoutSubject, |wrong| {
        [config(
            TOPIC,
            if wrong { "u" } else { "t" },
            "retention.ms",
            Some("5"),
        )]
    });
    assert_only_wrong_batch(Symptom::CreatedTwice, |wrong| {
        [partition(i32::from(!wrong), &[1])]
    });
    assert_only_wrong_batch(Symptom::InvalidRecord, |wrong| {
        [acl(if wrong { "alice" } else { "User:alice" }, 3)]
    });
}

#[test]
fn an_injected_record_is_not_the_controllers_decision() {
    let record = partition(0, &[1]);
    assert_only_if_wrong(Symptom::CreatedTwice, |cluster, wrong| {
        let injected = if wrong {
            Vec::new()
        } else {
            vec![record.clone()]
        };
        cluster
            .receive(ControllerRequest::WriteRecords(injected))
            .commit(std::slice::from_ref(&record))
    });
}

#[test]
fn a_response_says_what_has_changed() {
    let written = [config(TOPIC, "t", "retention.ms", Some("5"))];
    assert_only_if_wrong(Symptom::ConfirmedWithoutEffect, |cluster, wrong| {
        set_retention(cluster, "t", if wrong { &[] } else { &written }, None)
    });
    assert_only_if_wrong(Symptom::RefusedWithEffect, |cluster, wrong| {
        set_retention(
            cluster,
            "t",
            if wrong { &written } else { &[] },
            Some(ErrorCode::InvalidConfig),
        )
    });
}

#[test]
fn a_feature_update_changes_only_its_levels_and_says_so() {
    let update = ControllerRequest::UpdateFeatures(UpdateFeatures {
        updates: vec![FeatureUpdate {
            feature: METADATA_VERSION.to_owned(),
            level: 24,
            upgrade_type: UpgradeType::SafeDowngrade,
        }],
        execution: Execution::Apply,
    });
    let records = [
        metadata_version(24),
        config(TOPIC, "t", "retention.ms", Some("5")),
    ];
    assert_only_if_wrong(Symptom::Unrequested, |cluster, wrong| {
        cluster.needs_causes = true;
        cluster
            .receive(update.clone())
            .commit(&records[..=usize::from(wrong)])
            .respond(&Ok(ControllerResponse::FeaturesUpdated))
    });
    assert_only_if_wrong(Symptom::RefusedWithEffect, |cluster, wrong| {
        cluster.receive(update.clone());
        if wrong {
            cluster.commit(&records[..1]);
        }
        cluster.respond(&Err(RequestError::Unknown(String::new())))
    });
}

#[test]
fn an_unexpected_error_does_not_excuse_half_of_a_change() {
    let request = CreatePartitions::new(vec![NewPartitions::new("t", 3, None)], Execution::Apply);
    let records = [partition(1, &[1, 2, 3]), partition(2, &[1, 2, 3])];
    assert_only_if_wrong(Symptom::PartitionsPartlyCreated, |cluster, wrong| {
        cluster
            .receive(ControllerRequest::CreatePartitions(request.clone()))
            .commit(&records[..=usize::from(!wrong)])
            .respond(&Err(RequestError::Unknown(String::new())))
    });
}

#[test]
fn a_refusal_has_a_true_reason() {
    assert_only_if_wrong(Symptom::KnownResourceRefused, |cluster, wrong| {
        set_retention(
            cluster,
            if wrong { "t" } else { "u" },
            &[],
            Some(ErrorCode::UnknownTopicOrPartition),
        )
    });
    assert_only_if_wrong(Symptom::RemovedConfigBlocks, |cluster, wrong| {
        cluster.commit(&[config(
            TOPIC,
            "t",
            if wrong {
                "message.format.version"
            } else {
                "segment.bytes"
            },
            Some("100"),
        )]);
        set_retention(cluster, "t", &[], Some(ErrorCode::InvalidConfig))
    });
}
