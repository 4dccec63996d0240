//! Tests of LIN-2, which compares admin responses with the reference model.

use image::parts::configs::BROKER;
use raft::message::Errors;
use raft_log::batch::Batch;
use records::NodeId;
use records::feature::METADATA_VERSION;
use records::metadata::VersionedRecord;
use releases::Release;

use super::observe;
use crate::admin_model::{Request, Response, Server};
use crate::testing::{config, data, metadata_version, no_op_batch, replay, view, voters};
use crate::{Invariants, Observed, Skip, Symptom};

/// Feeds observations to all invariants, including the strict ones. Its methods return the symptom of the first LIN-2 violation.
struct Harness(Invariants);

impl Harness {
    fn commit(&mut self, batch: &Batch) -> Result<(), Symptom> {
        self.observe(Observed::Appended(batch))?;
        self.observe(Observed::HighWatermark(batch.next_offset()))
    }

    fn send(&mut self, number: u32, request: &Request) -> Result<(), Symptom> {
        let server = &Server::new(NodeId(1), Release::V4_4_0);
        let event = Observed::Requested {
            number,
            request,
            server,
        };
        self.observe(event)
    }

    fn observe(&mut self, what: Observed<'_>) -> Result<(), Symptom> {
        observe(&mut self.0, 1, what);
        let mut violations = self.0.violations().iter();
        let violation = violations.find(|violation| violation.id == "LIN-2");
        violation.map_or(Ok(()), |violation| Err(violation.breach.symptom()))
    }
}

#[test]
fn an_upgrade_that_enables_elr_writes_exactly_its_configs() {
    let min_isr = |broker, value| config(BROKER, broker, "min.insync.replicas", value);
    let check_upgrade = |existing: VersionedRecord, written: &[VersionedRecord]| {
        let mut harness = Harness(Invariants::strict());
        let request = &Request::UpdateFeatures {
            levels: [("eligible.leader.replicas.version".to_owned(), 1)].into(),
            is_upgrade: true,
            is_dry_run: false,
        };
        let level = image::feature_record("eligible.leader.replicas.version", 1);
        let written = [written, &[level]].concat();
        harness.observe(Observed::Appended(&data(
            0,
            1,
            &[metadata_version(30), existing],
        )))?;
        harness.send(1, request)?;
        harness.commit(&data(2, 1, &written))
    };
    let (broker_override, removal) = (|| min_isr("7", Some("3")), || min_isr("7", None));
    let cluster_default = |value| min_isr("", Some(value));
    assert_eq!(
        check_upgrade(broker_override(), &[cluster_default("1"), removal()]),
        Ok(())
    );
    assert_eq!(check_upgrade(cluster_default("2"), &[]), Ok(()));
    for (existing, written) in [
        (broker_override(), vec![cluster_default("1")]),
        (broker_override(), vec![removal()]),
        (broker_override(), vec![cluster_default("2"), removal()]),
        (cluster_default("2"), vec![cluster_default("1")]),
    ] {
        assert_eq!(check_upgrade(existing, &written), Err(Symptom::ElrConfig));
    }
}

/// Sends `request` to a quorum of two voters at metadata.version 30, commits `concurrent_batch`, and checks `response`.
fn check_response(
    request: &Request,
    concurrent_batch: Option<Batch>,
    response: &Response,
) -> Result<(), Symptom> {
    let mut harness = Harness(Invariants::strict());
    harness.observe(Observed::Appended(&voters(0, 1, &[1, 2])))?;
    harness.commit(&data(1, 1, &[metadata_version(30)]))?;
    let number = 1;
    harness.send(number, request)?;
    if let Some(batch) = concurrent_batch {
        harness.commit(&batch)?;
    }
    harness.observe(Observed::Responded { number, response })
}

#[test]
fn the_error_code_and_the_committed_state_must_both_match_the_model() {
    let upgrade = |level| Request::UpdateFeatures {
        levels: [(METADATA_VERSION.to_owned(), level)].into(),
        is_upgrade: true,
        is_dry_run: false,
    };
    let written = |level| Some(data(2, 1, &[metadata_version(level)]));
    let [success, refused] = [Errors::NONE, Errors::INVALID_UPDATE_VERSION].map(Response::Code);
    assert_eq!(check_response(&upgrade(31), written(31), &success), Ok(()));
    assert_eq!(check_response(&upgrade(29), None, &refused), Ok(()));
    for (level, concurrent_batch, response, expected) in [
        (31, None, &refused, Symptom::WrongResponse),
        (99, written(99), &success, Symptom::WrongResponse),
        (31, None, &success, Symptom::WrongResult),
        (31, written(32), &success, Symptom::UnrequestedChange),
    ] {
        assert_eq!(
            check_response(&upgrade(level), concurrent_batch, response),
            Err(expected)
        );
    }
}

#[test]
fn describe_quorum_must_report_the_leader_the_high_watermark_and_the_voters() {
    let is_accepted = |leader, high_watermark, voters: &[i32]| {
        let voters = voters.iter().copied().map(NodeId).collect();
        check_response(
            &Request::DescribeQuorum,
            None,
            &Response::Quorum {
                leader: NodeId(leader),
                high_watermark,
                voters,
            },
        )
        .is_ok()
    };
    assert!(is_accepted(1, 2, &[1, 2]));
    assert!(
        !is_accepted(2, 2, &[1, 2])
            && !is_accepted(1, 1, &[1, 2])
            && !is_accepted(1, 3, &[1, 2])
            && !is_accepted(1, 2, &[1])
    );
}

#[test]
fn a_log_with_an_unknown_beginning_is_checked_from_the_leaders_image() {
    let rules = &Release::V4_4_0.rules();
    let image = &replay(&[metadata_version(30)], rules);
    let mut harness = Harness(Invariants::strict());
    harness.observe(Observed::Leads(1)).unwrap();
    harness.commit(&no_op_batch(100, 1)).unwrap();
    let refuse_deletion = |harness: &mut Harness, number| {
        harness.send(number, &Request::DeleteTopic("a".to_owned()))?;
        let response = &Response::Code(Errors::INVALID_REQUEST);
        harness.observe(Observed::Responded { number, response })
    };
    assert_eq!(refuse_deletion(&mut harness, 1), Ok(()));
    assert!(
        harness
            .0
            .check_summary()
            .skipped
            .contains(&Skip::UnknownState)
    );
    harness
        .observe(Observed::Stable(view(100, image, rules)))
        .unwrap();
    assert_eq!(
        refuse_deletion(&mut harness, 2),
        Err(Symptom::WrongResponse)
    );
}
