use protocol::api_error::{ApiError, ErrorCode};
use protocol::controller::RequestedBrokerState::{Fence, Serve, ShutDown};
use protocol::controller::{ControllerResponse, HeartbeatReply, RequestError};
use records::metadata::RegisterBrokerRecord;

use super::cluster::{
    Cluster, SESSION, assert_only_if_wrong, assert_only_wrong_batch, broker, fence, heartbeat, id,
    register, registration, unfence,
};
use crate::Symptom;

const ACCEPTED: Result<ControllerResponse, RequestError> =
    Ok(ControllerResponse::Heartbeat(HeartbeatReply {
        is_caught_up: true,
        is_fenced: false,
        in_controlled_shutdown: false,
        should_shut_down: false,
    }));

/// Broker 4 sends a heartbeat, and its session expires afterwards unless `is_alive`.
fn contact(cluster: &mut Cluster, is_alive: bool) -> &mut Cluster {
    cluster.receive(heartbeat(4, 1, Serve)).respond(&ACCEPTED);
    if !is_alive {
        cluster.now += SESSION;
    }
    cluster
}

#[test]
fn an_epoch_belongs_to_one_process() {
    let unfenced = |record| {
        register(RegisterBrokerRecord {
            fenced: false,
            ..record
        })
    };
    assert_only_wrong_batch(Symptom::RunningBrokerChanged, |wrong| {
        [unfenced(broker(4, 4, 1 + i64::from(wrong)))]
    });
    assert_only_wrong_batch(Symptom::BrokerEpochReused, |wrong| {
        [register(broker(4, 40, 2 - i64::from(wrong)))]
    });
    assert_only_wrong_batch(Symptom::NewBrokerNotFenced, |wrong| {
        [if wrong {
            unfenced(broker(5, 5, 9))
        } else {
            register(broker(5, 5, 9))
        }]
    });
    assert_only_if_wrong(Symptom::StaleEpochAccepted, |cluster, wrong| {
        cluster
            .receive(heartbeat(4, i64::from(!wrong), Serve))
            .respond(&ACCEPTED)
    });
}

#[test]
fn a_session_lasts_for_its_timeout() {
    assert_only_if_wrong(Symptom::LiveBrokerFenced, |cluster, wrong| {
        contact(cluster, wrong).commit(&[fence(4)])
    });
    assert_only_if_wrong(Symptom::LiveBrokerFenced, |cluster, wrong| {
        contact(cluster, true)
            .receive(heartbeat(4, 1, if wrong { Serve } else { Fence }))
            .commit(&[fence(4)])
    });
    assert_only_if_wrong(Symptom::LiveBrokerFenced, |cluster, wrong| {
        let earlier = heartbeat(4, 1, if wrong { Fence } else { ShutDown });
        contact(cluster.receive(earlier).respond(&ACCEPTED), true).commit(&[fence(4)])
    });
    assert_only_if_wrong(Symptom::LiveBrokerReplaced, |cluster, wrong| {
        contact(cluster, wrong).commit(&[register(broker(4, 40, 9))])
    });
    assert_only_if_wrong(Symptom::DeadSessionBlocks, |cluster, wrong| {
        let duplicate = Err(ApiError::new(ErrorCode::DuplicateBrokerRegistration, "").into());
        contact(cluster.commit(&[fence(4)]), !wrong);
        cluster.now += determinism::Time::from_secs(1);
        cluster
            .receive(registration(4, 40, None))
            .respond(&duplicate)
    });
}

#[test]
fn a_broker_is_unfenced_only_at_its_request() {
    assert_only_if_wrong(Symptom::UnfencedTooEarly, |cluster, wrong| {
        cluster
            .commit(&[register(broker(5, 5, 1))])
            .receive(heartbeat(5, 1, if wrong { Fence } else { Serve }));
        cluster.commit(&[unfence(5)])
    });
}

#[test]
fn a_directory_has_one_broker() {
    assert_only_wrong_batch(Symptom::DirectoryShared, |wrong| {
        [register(RegisterBrokerRecord {
            log_dirs: vec![id(if wrong { 4 } else { 5 })],
            ..broker(5, 5, 9)
        })]
    });
}
