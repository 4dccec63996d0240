//! Replays edge-case requests that `oracle/kafka-oracle unusual-requests` sent to a real Kafka controller, and compares the responses.

#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]
#![allow(clippy::disallowed_types, reason = "the recording is a real file")]

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{BufRead as _, BufReader};

use bytes::{Buf as _, Bytes};
use config::ServerConfig;
use determinism::Time;
use disk::{Disk as _, MemDisk};
use flate2::read::GzDecoder;
use live::recording::Start;
use live::server::{Input, Output, Server};
use node::Node;
use protocol::message::ApiKey;
use protocol::wire::frame::RequestPrefix;
use protocol::wire::{self, Api};
use records::Uuid;
use records::visit::{Secrecy, Visitor};
use records::wire::{Path, Reader};
use serde_json::Value;

const UNSUPPORTED_VERSION: i16 = 35;
const ENVELOPE: i16 = 58;
const DESCRIBE_CLUSTER: i16 = 60;
/// Fields that are not compared: error messages, timestamps, the served APIs, and values that depend on the offset of a record.
const IGNORED_FIELDS: [&str; 6] = [
    "errorMessage",
    "lastFetchTimestamp",
    "lastCaughtUpTimestamp",
    "apiKeys",
    "configs",
    "brokerEpoch",
];

/// The known differences from Kafka, each with the requests that show it. `docs/live.md` has the same list.
const KNOWN_DIFFERENCES: &[(&str, &[&str])] = &[
    (
        "A registration with a bad listener gets Kafka's error, but the controller does not resign",
        &[
            "BrokerRegistration: Listeners.Host = ''",
            "BrokerRegistration: Listeners.Port = 0",
            "BrokerRegistration: Listeners.SecurityProtocol = -1",
            "BrokerRegistration: Listeners.SecurityProtocol = 32767",
            "ControllerRegistration: Listeners.Host = ''",
            "ControllerRegistration: Listeners.Port = 0",
            "ControllerRegistration: Listeners.SecurityProtocol = -1",
            "ControllerRegistration: Listeners.SecurityProtocol = 32767",
        ],
    ),
    (
        "A broker without features gets UNSUPPORTED_VERSION instead of INVALID_REGISTRATION",
        &["BrokerRegistration: Features is empty"],
    ),
    (
        "A config of an unknown resource type or with an unknown operation gets INVALID_REQUEST; for the operation, Kafka resigns",
        &[
            "IncrementalAlterConfigs: Resources.ResourceType = -1",
            "IncrementalAlterConfigs: Resources.ResourceType = 0",
            "IncrementalAlterConfigs: Resources.ResourceType = 127",
            "IncrementalAlterConfigs: Resources.Configs.ConfigOperation = -1",
            "IncrementalAlterConfigs: Resources.Configs.ConfigOperation = 127",
        ],
    ),
    (
        "An election of an unknown type gets INVALID_REQUEST, without results for partitions",
        &[
            "ElectLeaders: ElectionType = -1",
            "ElectLeaders: ElectionType = 127",
        ],
    ),
];

/// Flattens a message into `path=value` strings.
#[derive(Default)]
struct Fields {
    path: Vec<&'static str>,
    values: Vec<String>,
}

impl Fields {
    fn add(&mut self, value: impl std::fmt::Debug) {
        if !self.path.iter().any(|name| IGNORED_FIELDS.contains(name)) {
            self.values
                .push(format!("{}={value:?}", self.path.join(".")));
        }
    }
}

impl Visitor for Fields {
    fn begin_struct(&mut self) {
        self.path.push("");
    }
    fn end_struct(&mut self) {
        self.path.pop();
        // Kafka lists features in hash order, so join the fields of each feature and insert it in sorted order.
        if self
            .path
            .last()
            .is_some_and(|name| name.ends_with("Features"))
        {
            let feature = self.values.split_off(self.values.len() - 3).join(" ");
            let at = self
                .values
                .iter()
                .rposition(|value| !value.contains("Features.name") || *value < feature);
            self.values.insert(at.map_or(0, |at| at + 1), feature);
        }
    }
    fn field(&mut self, name: &'static str, _: Secrecy) {
        *self.path.last_mut().unwrap() = name;
    }
    fn begin_array(&mut self, len: usize) {
        self.add(len);
    }
    fn end_array(&mut self) {}
    fn null(&mut self) {
        self.add(());
    }
    fn boolean(&mut self, value: bool) {
        self.add(value);
    }
    fn integer(&mut self, value: i64) {
        self.add(value);
    }
    fn float(&mut self, value: f64) {
        self.add(value);
    }
    fn string(&mut self, value: &str) {
        self.add(value);
    }
    /// Records only emptiness, because batches contain timestamps.
    fn bytes(&mut self, value: &[u8]) {
        self.add(value.is_empty());
    }
    /// Records only whether the id is zero, because topic ids are random.
    fn uuid(&mut self, value: Uuid) {
        self.add(value == Uuid::ZERO);
    }
}

/// Returns the `COMPACT_BYTES` value at `position`, and the rest of the frame.
fn split_compact_bytes(frame: &Bytes, position: usize) -> (Bytes, Bytes) {
    let (mut reader, error_path) = (Reader::shared(frame, position), Path::Root("envelope"));
    let length = reader.uvarint(&error_path).unwrap().saturating_sub(1);
    let value = reader.take_bytes(&error_path, length.into()).unwrap();
    (value, frame.slice(reader.position()..))
}

fn forwarded_request(envelope: &Bytes) -> Bytes {
    let client_id_len = i16::from_be_bytes([envelope[8], envelope[9]]);
    let tags_position = 10 + usize::try_from(client_id_len).unwrap_or(0);
    let (mut reader, error_path) = (
        Reader::shared(envelope, tags_position),
        Path::Root("header"),
    );
    for _ in 0..reader.uvarint(&error_path).unwrap() {
        reader.uvarint(&error_path).unwrap();
        let size = reader.uvarint(&error_path).unwrap();
        reader.take(&error_path, size.into()).unwrap();
    }
    split_compact_bytes(envelope, reader.position()).0
}

fn comparable_fields(request: &Bytes, response: Option<&Bytes>) -> Vec<String> {
    let Some(response) = response else {
        return vec!["closed".to_owned()];
    };
    let RequestPrefix {
        api_key, version, ..
    } = RequestPrefix::decode(request).unwrap();
    let mut values = match api_key {
        ENVELOPE => {
            let (inner, error) = split_compact_bytes(response, 5);
            let mut values = Vec::new();
            if !inner.is_empty() {
                values = comparable_fields(&forwarded_request(request), Some(&inner));
            }
            values.push(format!("{error:?}"));
            values
        }
        DESCRIBE_CLUSTER => vec![format!(
            "{:?}",
            (&response[4..11], split_compact_bytes(response, 11).1)
        )],
        _ => {
            let api = Api::from_code(api_key).unwrap();
            let is_api_versions = api == Api::Raft(ApiKey::ApiVersions);
            let has_tags = !is_api_versions && version >= api.first_flexible_version();
            let is_refused = is_api_versions && response[4..6] == UNSUPPORTED_VERSION.to_be_bytes();
            let version = if is_refused { 0 } else { version };
            let (body, mut fields) = (
                response.slice(4 + usize::from(has_tags)..),
                Fields::default(),
            );
            wire::visit(api.response(), version, &body, &mut fields).unwrap();
            fields.values
        }
    };
    values.push(format!("correlationId={:?}", &response[..4]));
    values
}

/// A single-voter controller with an in-memory disk and a simulated clock.
struct Harness {
    server: Server,
    node: Node,
    disk: MemDisk,
    now: Time,
}

impl Harness {
    fn start(header: &Value, port: i32) -> Self {
        let mut disk = MemDisk::new();
        let meta = format!(
            "version=1\ncluster.id={}\nnode.id=1\n",
            header["cluster_id"].as_str().unwrap()
        );
        disk.create_dir_all("/data").unwrap();
        disk.create("/data/meta.properties").unwrap();
        disk.append("/data/meta.properties", &meta.into()).unwrap();
        let voters = format!("1@127.0.0.1:{port}");
        let listeners = format!("CONTROLLER://127.0.0.1:{port}");
        let base = [
            ("process.roles", "controller"),
            ("node.id", "1"),
            ("controller.quorum.voters", &voters),
            ("controller.listener.names", "CONTROLLER"),
            ("listeners", &listeners),
            ("log.dirs", "/data"),
        ];
        let recorded = header["properties"]
            .as_object()
            .unwrap()
            .iter()
            .map(|(key, value)| (&**key, value.as_str().unwrap()));
        let release: releases::Release = header["release"].as_str().unwrap().parse().unwrap();
        let rules = release.rules();
        let config = ServerConfig::parse(&rules, base.into_iter().chain(recorded)).unwrap();
        let node =
            Node::start(Start::default().node(config, rules), Time::ZERO, &mut disk).unwrap();
        let mut harness = Harness {
            server: Server::default(),
            node,
            disk,
            now: Time::ZERO,
        };
        harness.run(Vec::new(), Time::from_secs(3));
        assert!(harness.node.is_active());
        harness
    }

    /// Runs until request 0 gets a response (`None` if rejected) or `timeout` elapses. The node receives its own outgoing requests.
    fn run(&mut self, mut inputs: Vec<Input>, timeout: Time) -> Vec<Option<Bytes>> {
        let (end, mut responses) = (self.now + timeout, Vec::new());
        while responses.is_empty() {
            let (at, input) = match inputs.pop() {
                Some(input) => (self.now, input),
                None => self.server.next_due(&self.node, self.now),
            };
            if at > end {
                break;
            }
            self.now = at.max(self.now + Time::from_micros(10));
            let step = self
                .server
                .handle(&mut self.node, self.now, &input, &mut self.disk);
            assert_eq!(step.ended, None);
            for output in step.outputs {
                match output {
                    Output::Respond(0, response) => {
                        responses.push(response.ok().map(|frame| frame.slice(4..)));
                    }
                    Output::Respond(id, response) => {
                        inputs.push(Input::Response(id, response.unwrap().slice(4..)));
                    }
                    Output::Send(id, frame) => {
                        inputs.push(Input::Request(id, frame.slice(4..)));
                    }
                    _ => {}
                }
            }
        }
        responses
    }
}

fn decode_hex(hex: &Value) -> Option<Bytes> {
    let hex = hex.as_str()?;
    let byte = |at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap();
    Some((0..hex.len()).step_by(2).map(byte).collect())
}

/// Maps the name of each request whose response or effect on leadership differs from Kafka's to a description of both results.
fn find_differences() -> BTreeMap<String, String> {
    let path = concat!(
        env!("CARGO_MANIFEST_DIR"),
        "/../../tests/kafka-recordings/samples/unusual-requests.jsonl.gz"
    );
    let lines = BufReader::new(GzDecoder::new(File::open(path).unwrap())).lines();
    let lines: Vec<Value> = lines
        .map(|line| serde_json::from_str(&line.unwrap()).unwrap())
        .collect();
    let describe_cluster = lines
        .iter()
        .find(|line| line["name"] == "DescribeCluster: version 2")
        .unwrap();
    // Locate the port from the end: only the rack, fenced flag, authorized operations and two tagged-field sections follow it.
    let describe_cluster = decode_hex(&describe_cluster["response"]).unwrap();
    let port = (&describe_cluster[describe_cluster.len() - 12..]).get_i32();
    let mut harness = Harness::start(&lines[0], port);
    let mut differences = BTreeMap::new();
    for line in &lines[1..=1_370] {
        let name = line["name"].as_str().unwrap();
        let request = decode_hex(&line["request"]).unwrap();
        let epoch = harness.node.replica().epoch();
        let inputs = vec![Input::Request(0, request.clone())];
        let responses = harness.run(inputs, Time::from_secs(90));
        assert_eq!(responses.len(), 1, "{name}");
        harness.run(Vec::new(), Time::from_millis(1));
        let resigns = !harness.node.is_active() || harness.node.replica().epoch() != epoch;
        let actual = (comparable_fields(&request, responses[0].as_ref()), resigns);
        let kafka = (
            comparable_fields(&request, decode_hex(&line["response"]).as_ref()),
            line["resigns"] == true,
        );
        if actual != kafka {
            let difference = format!("Kafka {kafka:?}, kraftsim {actual:?}");
            differences.insert(name.to_owned(), difference);
        }
    }
    differences
}

#[test]
fn only_the_documented_responses_differ_from_kafka() {
    let mut differences = find_differences();
    let docs = include_str!("../../../docs/live.md");
    for (description, names) in KNOWN_DIFFERENCES {
        for name in *names {
            assert!(differences.remove(*name).is_some(), "{name} agrees now");
        }
        assert!(
            docs.contains(&format!("| {description} | {} |", names.len())),
            "{description}"
        );
    }
    assert!(differences.is_empty(), "{differences:#?}");
}
