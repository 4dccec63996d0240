//! Tests the RPC handling of the network server, without sockets. The kafka-protocol crate serves as an independent client.
#![cfg(feature = "full-tests")]

use bytes::{Bytes, BytesMut};
use config::ServerConfig;
use determinism::Time;
use disk::{Disk as _, MemDisk};
use kafka_protocol::messages::{self as kafka, ApiKey, RequestHeader, ResponseHeader};
use kafka_protocol::protocol::{
    Decodable as _, Encodable as _, HeaderVersion as _, Request, StrBytes,
};
use kraftsim_tests::hostile::Sampler;
use kraftsim_tests::tier::by_tier;
use live::recording::Start;
use live::server::{Input, Output, Rejection, Server, served_apis};
use node::Node;
use protocol::wire::frame::FrameLimit;
use releases::Release;

const CLUSTER_ID: &str = "a3JhZnRzaW0tdGVzdHMtMQ";

const UNSUPPORTED_VERSION: i16 = 35;
const INVALID_REQUEST: i16 = 42;
const MISMATCHED_ENDPOINT_TYPE: i16 = 114;

#[derive(Clone)]
struct Harness {
    node: Node,
    disk: MemDisk,
    now: Time,
}

impl Harness {
    /// Starts node 1 and runs it for a second. It becomes the active controller only if it is the sole voter.
    fn new(voters: &str) -> Self {
        let mut disk = MemDisk::new();
        disk.create_dir_all("/data").unwrap();
        disk.create("/data/meta.properties").unwrap();
        disk.append(
            "/data/meta.properties",
            &format!("version=1\ncluster.id={CLUSTER_ID}\nnode.id=1\n").into(),
        )
        .unwrap();
        let properties = [
            ("process.roles", "controller"),
            ("node.id", "1"),
            ("controller.quorum.voters", voters),
            ("controller.listener.names", "CONTROLLER"),
            ("listeners", "CONTROLLER://localhost:9093"),
            ("log.dirs", "/data"),
        ];
        let rules = Release::V4_4_0.rules();
        let start = Start::default().node(ServerConfig::parse(&rules, properties).unwrap(), rules);
        let node = Node::start(start, Time::ZERO, &mut disk).unwrap();
        let mut harness = Harness {
            node,
            disk,
            now: Time::ZERO,
        };
        harness.run(&mut Server::default(), Vec::new(), Time::from_secs(1));
        harness
    }

    fn leader() -> Self {
        Harness::new("1@localhost:9093")
    }

    /// Runs the node for `duration`, and returns the responses to the test's client, which is connection 0. While the node is the
    /// active controller, the requests that it sends are looped back to it.
    fn run(
        &mut self,
        server: &mut Server,
        mut inputs: Vec<Input>,
        duration: Time,
    ) -> Vec<Result<Bytes, Rejection>> {
        let (end, mut responses) = (self.now + duration, Vec::new());
        loop {
            let (at, input) = match inputs.pop() {
                Some(input) => (self.now, input),
                None => server.next_due(&self.node, self.now),
            };
            if at > end {
                return responses;
            }
            self.now = at.max(self.now + Time::from_micros(10));
            let step = server.handle(&mut self.node, self.now, &input, &mut self.disk);
            if step.ended.is_some() {
                return responses;
            }
            for output in step.outputs {
                match output {
                    Output::Respond(0, response) => responses.push(response),
                    Output::Respond(connection, response) => {
                        inputs.push(Input::Response(connection, response.unwrap().slice(4..)));
                    }
                    Output::Send(connection, frame) if self.node.is_active() => {
                        inputs.push(Input::Request(connection, frame.slice(4..)));
                    }
                    _ => {}
                }
            }
        }
    }

    /// Sends a request frame and returns the response frame, both without their four-byte size prefix.
    fn exchange(&mut self, frame: Bytes) -> Result<Bytes, Rejection> {
        let mut responses = self.run(
            &mut Server::default(),
            vec![Input::Request(0, frame)],
            Time::from_secs(1),
        );
        assert_eq!(responses.len(), 1);
        responses.remove(0).map(|frame| frame.slice(4..))
    }

    fn send<R: Request>(&mut self, request: &R, version: i16) -> R::Response {
        decode_response::<R>(self.exchange(frame(request, version)).unwrap(), version)
    }
}

fn frame<R: Request>(request: &R, version: i16) -> Bytes {
    let header = RequestHeader::default()
        .with_request_api_key(R::KEY)
        .with_request_api_version(version)
        .with_correlation_id(7);
    let mut out = BytesMut::new();
    header.encode(&mut out, R::header_version(version)).unwrap();
    request.encode(&mut out, version).unwrap();
    out.freeze()
}

fn decode_response<R: Request>(mut frame: Bytes, version: i16) -> R::Response {
    let header = ResponseHeader::decode(&mut frame, R::Response::header_version(version)).unwrap();
    let response = R::Response::decode(&mut frame, version).unwrap();
    assert_eq!((header.correlation_id, frame.len()), (7, 0));
    response
}

fn str_bytes(text: &'static str) -> StrBytes {
    StrBytes::from_static_str(text)
}

fn api_versions_request() -> kafka::ApiVersionsRequest {
    kafka::ApiVersionsRequest::default()
        .with_client_software_name(str_bytes("test"))
        .with_client_software_version(str_bytes("1"))
}

fn create_topic() -> kafka::CreateTopicsRequest {
    let topic = kafka::create_topics_request::CreatableTopic::default()
        .with_name(str_bytes("orders").into());
    kafka::CreateTopicsRequest::default().with_topics(vec![
        topic.with_num_partitions(2).with_replication_factor(1),
    ])
}

fn envelope(inner: Bytes) -> kafka::EnvelopeRequest {
    kafka::EnvelopeRequest::default()
        .with_request_data(inner)
        .with_request_principal(Some(Bytes::from_static(b"\0\0\x05User\x02a\0\0")))
        .with_client_host_address(Bytes::from_static(&[127, 0, 0, 1]))
}

#[test]
fn api_versions_lists_exactly_what_is_served() {
    let harness = Harness::leader();
    let api_response = harness.clone().send(&api_versions_request(), 4);
    for (key, version) in
        (0..100_i16).flat_map(|key| (0..20_i16).map(move |version| (key, version)))
    {
        let prefix = [key.to_be_bytes(), version.to_be_bytes(), [0; 2], [0; 2]].concat();
        let is_served = !matches!(
            harness.clone().exchange(prefix.into()),
            Err(Rejection::NotServed { .. })
        );
        let is_listed = api_response.api_keys.iter().any(|api| {
            api.api_key == key && (api.min_version..=api.max_version).contains(&version)
        });
        assert_eq!(
            is_served,
            is_listed || key == ApiKey::ApiVersions as i16,
            "{key} {version}"
        );
    }
    assert_eq!(
        api_response.api_keys.len(),
        served_apis(harness.node.rules()).count()
    );
    assert!(
        api_response
            .finalized_features
            .iter()
            .any(|feature| &*feature.name == "metadata.version")
    );
    let has_kraft_version = |features: kafka::ApiVersionsResponse| {
        features
            .supported_features
            .iter()
            .any(|feature| &*feature.name == "kraft.version")
    };
    assert!(
        has_kraft_version(api_response)
            && !has_kraft_version(harness.clone().send(&api_versions_request(), 3))
    );
    let too_new = harness
        .clone()
        .exchange(Bytes::from_static(b"\0\x12\0\x63\0\0\0\x07\0\0\0"))
        .unwrap();
    let too_new = decode_response::<kafka::ApiVersionsRequest>(too_new, 0);
    assert_eq!(
        (too_new.error_code, too_new.api_keys.len()),
        (UNSUPPORTED_VERSION, 1)
    );
}

#[test]
fn tools_find_the_leader_and_brokers_forward_to_it() {
    let (mut leader, mut standby) = (
        Harness::leader(),
        Harness::new("1@localhost:9093,2@localhost:9094,3@localhost:9095"),
    );
    let cluster = leader.send(
        &kafka::DescribeClusterRequest::default().with_endpoint_type(2), // Type 2 asks for the controllers.
        2,
    );
    assert_eq!(
        (
            *cluster.controller_id,
            &*cluster.cluster_id,
            cluster.brokers[0].port
        ),
        (1, CLUSTER_ID, 9093)
    );
    assert_eq!(
        leader
            .send(&kafka::DescribeClusterRequest::default(), 1)
            .error_code,
        MISMATCHED_ENDPOINT_TYPE
    );
    let forwarded = envelope(frame(&create_topic(), 7));
    let inner = leader.send(&forwarded, 0).response_data.unwrap();
    assert_eq!(
        decode_response::<kafka::CreateTopicsRequest>(inner, 7).topics[0].error_code,
        38, // `INVALID_REPLICATION_FACTOR`
        "there is no broker"
    );
    assert_eq!(
        standby.send(&forwarded, 0).error_code,
        41, // `NOT_CONTROLLER`
        "the broker must try another controller"
    );
    assert_eq!(standby.send(&create_topic(), 7).topics[0].error_code, 41);
    for (inner, error) in [
        (
            frame(&kafka::BrokerHeartbeatRequest::default(), 0),
            INVALID_REQUEST,
        ),
        (frame(&create_topic(), 7).slice(..14), UNSUPPORTED_VERSION),
        (Bytes::new(), UNSUPPORTED_VERSION),
    ] {
        assert_eq!(leader.send(&envelope(inner), 0).error_code, error);
    }
}

#[test]
fn a_broker_can_register_heartbeat_and_manage_topics() {
    let mut leader = Harness::leader();
    let supported_features = leader.send(&api_versions_request(), 4).supported_features;
    let features = supported_features.into_iter().map(|feature| {
        kafka::broker_registration_request::Feature::default()
            .with_name(feature.name)
            .with_min_supported_version(feature.min_version)
            .with_max_supported_version(feature.max_version)
    });
    let registration = kafka::BrokerRegistrationRequest::default()
        .with_broker_id(11.into())
        .with_rack(None);
    let registration = registration
        .with_features(features.collect())
        .with_log_dirs(vec![
            "01234567-89ab-cdef-0123-456789abcdef".parse().unwrap(),
        ]);
    assert_eq!(
        leader.send(&registration, 4).error_code,
        104, // `INCONSISTENT_CLUSTER_ID`
        "another cluster id"
    );
    let registration = registration.with_cluster_id(str_bytes(CLUSTER_ID));
    let registration = registration.with_rack(Some(str_bytes("a")));
    let epoch = leader.send(&registration, 4).broker_epoch;
    let heartbeat = kafka::BrokerHeartbeatRequest::default()
        .with_broker_id(11.into())
        .with_current_metadata_offset(epoch);
    assert_eq!(leader.send(&heartbeat, 1).error_code, 77, "a stale epoch");
    assert!(
        !leader
            .send(&heartbeat.with_broker_epoch(epoch), 1)
            .is_fenced
    );
    let created = leader.send(&create_topic(), 7).topics.remove(0);
    assert_eq!(
        (
            created.error_code,
            created.num_partitions,
            created.replication_factor
        ),
        (0, 2, 1)
    );
    assert!(
        created
            .configs
            .unwrap()
            .iter()
            .any(|config| &*config.name == "retention.ms" && config.config_source == 5) // `DEFAULT_CONFIG`
    );
    let ids = kafka::AllocateProducerIdsRequest::default()
        .with_broker_id(11.into())
        .with_broker_epoch(epoch);
    assert_eq!(leader.send(&ids, 0).producer_id_len, 1_000);
    let delete = kafka::DeleteTopicsRequest::default()
        .with_topic_names(vec![str_bytes("orders").into(), str_bytes("absent").into()]);
    let mut errors: Vec<i16> = leader
        .send(&delete, 5)
        .responses
        .iter()
        .map(|result| result.error_code)
        .collect();
    errors.sort_unstable();
    assert_eq!(errors, [0, 3]); // `NONE` and `UNKNOWN_TOPIC_OR_PARTITION`.
}

/// Requests with default values, in the newest version that kafka-protocol supports, and some `CreateTopics` requests with a topic.
fn valid_frames() -> Vec<Bytes> {
    macro_rules! defaults {
        ($($request:ident)*) => { vec![$(frame(&kafka::$request::default(), <kafka::$request as kafka_protocol::protocol::Message>::VERSIONS.max)),*] };
    }
    let mut frames = defaults! {
        ApiVersionsRequest DescribeClusterRequest DeleteTopicsRequest CreateAclsRequest DeleteAclsRequest CreatePartitionsRequest
        ElectLeadersRequest IncrementalAlterConfigsRequest AlterPartitionReassignmentsRequest AlterClientQuotasRequest
        AlterUserScramCredentialsRequest AlterPartitionRequest UpdateFeaturesRequest BrokerRegistrationRequest BrokerHeartbeatRequest
        UnregisterBrokerRequest AllocateProducerIdsRequest AssignReplicasToDirsRequest ControllerRegistrationRequest AddRaftVoterRequest
        RemoveRaftVoterRequest UpdateRaftVoterRequest
    };
    frames.extend([
        frame(&create_topic(), 7),
        frame(&create_topic(), 2),
        frame(&envelope(frame(&create_topic(), 7)), 0),
    ]);
    frames
}

#[test]
fn every_valid_request_gets_a_response_from_the_leader_and_from_a_standby() {
    for harness in [
        Harness::leader(),
        Harness::new("1@localhost:9093,2@localhost:9094"),
    ] {
        for frame in valid_frames() {
            assert!(harness.clone().exchange(frame.clone()).is_ok(), "{frame:?}");
        }
    }
}

/// Each frame of a corrupted stream must get exactly one response or be rejected. A rejected frame must not reach the node.
#[test]
fn fuzzed_streams() {
    let (harness, frames) = (Harness::leader(), valid_frames());
    crate::support::fuzz(by_tier(600, 600, 3_000), 256, |bytes| {
        let mut sampler = Sampler::new(bytes);
        let frame = sampler.pick(&frames);
        let mut stream = BytesMut::from(&(frame.len() as u32).to_be_bytes()[..]);
        stream.extend_from_slice(frame);
        for _ in 0..sampler.below(4) {
            let at = sampler.below(stream.len());
            stream[at] = sampler.below(256) as u8;
        }
        stream.extend_from_slice(sampler.take_bytes(64));
        let mut harness = harness.clone();
        while let Ok(Some(frame)) =
            FrameLimit(live::limits::MAX_REQUEST_BYTES).next_frame(&mut stream)
        {
            let (mut server, inbox_length) = (Server::default(), harness.node.inbox_length());
            let step = server.handle(
                &mut harness.node,
                harness.now,
                &Input::Request(0, frame),
                &mut harness.disk,
            );
            match &step.outputs[..] {
                [Output::Respond(0, Err(_))] => {
                    return assert_eq!(harness.node.inbox_length(), inbox_length);
                }
                [Output::Respond(0, Ok(_))] => {}
                _ => assert_eq!(
                    harness
                        .run(&mut server, Vec::new(), Time::from_secs(40))
                        .len(),
                    1
                ),
            }
        }
    });
}
