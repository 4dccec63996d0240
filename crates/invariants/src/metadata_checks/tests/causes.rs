use image::parts::configs::TOPIC;
use protocol::controller::{
    AlterScramCredentials, ConfigResource, ControllerRequest, ControllerResponse, ElectionKind,
    RequestError, ResourceKind, ScramUpsertion, SetConfigs,
};
use records::metadata::{RemoveTopicRecord, UserScramCredentialRecord, VersionedRecord};

use super::cluster::{
    Cluster, assert_only_if_wrong, assignment, change, config, elect, fence, id, state,
};
use crate::inspection::Bootstrap;
use crate::{Observed, Symptom};

/// Asserts that the records of `steps` lack a cause if, and only if, the steps are told to be wrong.
#[track_caller]
fn assert_needs_cause(steps: impl Fn(&mut Cluster, bool) -> &mut Cluster) {
    assert_only_if_wrong(Symptom::Unrequested, |cluster, wrong| {
        cluster.needs_causes = true;
        steps(cluster.observe(Observed::Leads(1)), wrong)
    });
}

fn credential() -> VersionedRecord {
    let record = UserScramCredentialRecord {
        name: "admin".to_owned(),
        mechanism: 1,
        iterations: 4096,
        ..Default::default()
    };
    VersionedRecord::new(0, record)
}

fn set_credential(user: &str) -> ControllerRequest {
    let upsertion = ScramUpsertion::new(user, 1, 4096, vec![].into(), vec![].into());
    ControllerRequest::AlterScramCredentials(AlterScramCredentials::new(vec![], vec![upsertion]))
}

#[test]
fn a_request_must_name_what_changes() {
    assert_needs_cause(|cluster, wrong| {
        let request = set_credential(if wrong { "alice" } else { "admin" });
        cluster.receive(request).commit(&[credential()])
    });
    assert_needs_cause(|cluster, wrong| {
        let name = if wrong { "u" } else { "t" };
        let record = RemoveTopicRecord {
            topic_id: id(100),
            ..Default::default()
        };
        cluster
            .receive(ControllerRequest::DeleteTopics(vec![name.to_owned()]))
            .commit(&[VersionedRecord::new(0, record)])
    });
    assert_needs_cause(|cluster, wrong| {
        let request = SetConfigs {
            resource: ConfigResource {
                kind: ResourceKind::Topic,
                name: "t".to_owned(),
            },
            values: vec![("retention.ms".to_owned(), "1".to_owned())],
        };
        let key = if wrong { "segment.ms" } else { "retention.ms" };
        cluster
            .receive(ControllerRequest::AlterConfigs((&request).into()))
            .commit(&[config(TOPIC, "t", key, Some("1"))])
    });
}

#[test]
fn a_request_with_a_result_causes_nothing_more() {
    assert_needs_cause(|cluster, wrong| {
        let done = Ok(ControllerResponse::Done);
        let outcome = if wrong {
            done
        } else {
            Err(RequestError::TimedOut)
        };
        cluster
            .receive(set_credential("admin"))
            .respond(&outcome)
            .commit(&[credential()])
    });
}

#[test]
fn a_lost_request_causes_nothing_in_a_later_epoch() {
    assert_needs_cause(|cluster, wrong| {
        cluster.receive(set_credential("admin"));
        cluster.observe(Observed::Started).epoch += i32::from(wrong);
        cluster.activate(None).commit(&[credential()])
    });
}

#[test]
fn the_bootstrap_causes_each_record_once() {
    assert_needs_cause(|cluster, wrong| {
        cluster.activate(Some(Bootstrap {
            written: &[credential()],
            of_other_controllers: &[],
            format: None,
            files: [&[], &[]],
        }));
        cluster.commit(&vec![credential(); 1 + usize::from(wrong)])
    });
}

#[test]
fn a_partition_changes_with_a_broker_or_at_a_request() {
    assert_needs_cause(|cluster, wrong| {
        let records = [state(1, &[1, 2], &[]), fence(3)];
        cluster.commit(&records[..2 - usize::from(wrong)])
    });
    assert_needs_cause(|cluster, wrong| {
        cluster
            .receive(elect(ElectionKind::Unclean, wrong.into()))
            .commit(&[change(|record| record.leader = 2)])
    });
}

#[test]
fn fencing_is_no_cause_for_a_reassignment() {
    assert_needs_cause(|cluster, wrong| {
        let record = if wrong {
            assignment(&[1, 2, 3, 4], &[1, 2], &[4], &[])
        } else {
            state(1, &[1, 2], &[])
        };
        cluster.commit(&[record, fence(3)])
    });
}
