//! Tests the Rust side against the recorded replies of a JVM with Kafka 4.4.0.
//!
//! To record the replies again, set `KRAFTSIM_RECORD_JARS` to a directory with the Kafka 4.4.0 jars and run the first test.

use std::io::{Read as _, Write as _};
use std::path::Path;
use std::sync::{Arc, Mutex};

use bytes::{Buf as _, BufMut as _, Bytes};
use determinism::Digest;
use engine::playback::{Options, ScenarioOutcome, run};
use node::external::DriverError;
use releases::Release;

use crate::Jars;
use crate::jvm::Pipe;
use crate::launch::Launcher;
use crate::process::lock;

const FIXTURE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../tests/kafka-recordings/samples/real-nodes.gz"
);
const SCENARIO: &str = "version 6\nenvironment ideal\nstrict\ncontrollers 1 2 3\nformat all initial-controllers\nstart all\nrun until ready within 20s
register-broker 101\nrun until requests-completed within 5s\ncrash all\ntry lose-unsynced all\nstart all\nrun until ready within 20s\n";
/// Encoded reply items. `FAILURE` and `HANG` carry the message `x`.
const END: &[u8] = &[0];
const FAILURE: &[u8] = &[4, 2, b'x', 0];
const HANG: &[u8] = &[6, 2, b'x'];

/// The index of the command that starts the third node. Before it, three storage tools run and are dropped, and two nodes start.
const THIRD_START: usize = 8;

/// The digest of each command, paired with the reply to the command.
type Exchanges = Vec<(u64, Bytes)>;

fn digest(frame: &[u8]) -> u64 {
    let mut digest = Digest::new();
    digest.write_bytes(frame);
    digest.value()
}

struct FnPipe<F>(F);

impl<F: FnMut(&[u8]) -> Result<Bytes, DriverError> + Send> Pipe for FnPipe<F> {
    fn exchange(&mut self, frame: &[u8]) -> Result<Bytes, DriverError> {
        self.0(frame)
    }
}

fn run_scenario(text: &str, jars: &'static Jars) -> Option<ScenarioOutcome> {
    let scenario = scenario::parse(text)
        .unwrap()
        .with_jars(&[jars.bind(Release::V4_4_0)]);
    run(&scenario, &Options::default(), &mut |_| Err(String::new())).ok()
}

fn record(directory: &Path) {
    let launcher = Launcher::new(directory).unwrap();
    let recorded = Arc::new(Mutex::new(Vec::new()));
    let shared = recorded.clone();
    let start_jvm = move || -> Result<Box<dyn Pipe>, DriverError> {
        let (mut jvm, out) = (launcher.start()?, shared.clone());
        Ok(Box::new(FnPipe(move |frame: &[u8]| {
            let (reply, mut out) = (jvm.exchange(frame)?, lock(&out));
            out.put_u64(digest(frame));
            out.put_u64(reply.len() as u64);
            out.put_slice(&reply);
            Ok(reply)
        })))
    };
    let jars = &*Jars::new(Release::V4_4_0, Box::new(start_jvm));
    assert!(run_scenario(SCENARIO, jars).is_some());
    jars.shut_down();
    let file = std::fs::File::create(FIXTURE).unwrap();
    let mut file = flate2::write::GzEncoder::new(file, flate2::Compression::best());
    file.write_all(&lock(&recorded)).unwrap();
}

fn recorded_exchanges() -> Exchanges {
    let mut recording = Vec::new();
    flate2::read::GzDecoder::new(std::fs::File::open(FIXTURE).unwrap())
        .read_to_end(&mut recording)
        .unwrap();
    let mut rest = Bytes::from(recording);
    std::iter::from_fn(|| {
        let (digest, length) = (rest.try_get_u64().ok()?, rest.get_u64());
        Some((digest, rest.split_to(length as usize)))
    })
    .collect()
}

/// Fake jars that replay `exchanges`. Also returns the digests of the commands that each JVM received.
fn replay_jars(exchanges: Exchanges) -> (&'static Jars, Arc<Mutex<Vec<Vec<u64>>>>) {
    let received = Arc::new(Mutex::new(Vec::new()));
    let shared = received.clone();
    let rest = Arc::new(Mutex::new(exchanges.into_iter()));
    let start_jvm = move || -> Result<Box<dyn Pipe>, DriverError> {
        let (received, rest) = (shared.clone(), rest.clone());
        lock(&received).push(Vec::new());
        Ok(Box::new(FnPipe(move |frame: &[u8]| {
            lock(&received).last_mut().unwrap().push(digest(frame));
            let next = lock(&rest)
                .next()
                .filter(|(command, _)| *command == digest(frame));
            let message = "a command differs from the recording; see KRAFTSIM_RECORD_JARS";
            let (_, reply) = next.ok_or_else(|| DriverError(message.to_owned()))?;
            Ok(reply)
        })))
    };
    (Jars::new(Release::V4_4_0, Box::new(start_jvm)), received)
}

#[test]
fn a_quorum_of_real_nodes_survives_a_power_loss() {
    if let Some(directory) = std::env::var_os("KRAFTSIM_RECORD_JARS") {
        record(Path::new(&directory));
    }
    let (jars, received) = replay_jars(recorded_exchanges());
    let outcome = run_scenario(SCENARIO, jars).unwrap();
    jars.check().unwrap();
    assert!(outcome.passed(), "{:?}", outcome.failures);
    assert_eq!(outcome.activations.len(), 2);
    assert_eq!(lock(&received).concat().len(), recorded_exchanges().len());
}

#[test]
fn a_malformed_or_failed_reply_is_a_driver_error() {
    let recording = recorded_exchanges();
    for index in [0, recording.len() / 3, recording.len() / 2] {
        let original = &recording[index].1;
        let truncated = original.slice(..original.len() - END.len());
        for reply in [FAILURE.into(), vec![99].into(), truncated] {
            let mut corrupted = recording.clone();
            corrupted[index].1 = reply;
            let (jars, received) = replay_jars(corrupted);
            run_scenario(SCENARIO, jars);
            assert!(jars.check().is_err(), "reply {index}");
            let command_count = lock(&received).concat().len() - index;
            assert!(
                command_count <= 4,
                "only the commands that drop three processes follow reply {index}"
            );
        }
    }
}

#[test]
fn an_endless_loop_is_a_violation() {
    let mut recording = recorded_exchanges();
    recording[THIRD_START].1 = Bytes::from_static(HANG);
    let (startup_commands, _) = SCENARIO.split_once("run until").unwrap();
    let outcome = run_scenario(startup_commands, replay_jars(recording).0).unwrap();
    let mut violations = outcome.unexpected_violations();
    assert!(violations.any(|violation| violation.id == "EXIT-1")); // an unexpected process exit
}

#[test]
fn after_an_endless_loop_the_other_nodes_are_replayed_in_a_new_jvm() {
    let mut recording = recorded_exchanges();
    let index = recording.len() / 3;
    recording[index].1 = Bytes::from_static(HANG);
    let (jars, received) = replay_jars(recording);
    // The recording has no replies for the commands after the hang, so the run has no outcome.
    run_scenario(SCENARIO, jars);
    assert_eq!(jars.notes().len(), 1);
    let received = lock(&received);
    assert_eq!(received[0].len(), index + 1);
    assert!(received[0].contains(&received[1][0]));
}

#[test]
fn an_endless_loop_fails_a_scenario() {
    let failure_count = |reply: Option<&'static [u8]>| {
        let mut recording = recorded_exchanges();
        if let Some(reply) = reply {
            recording[THIRD_START].1 = Bytes::from_static(reply);
        }
        let text = "version 6\nenvironment ideal\ncontrollers 1 2 3\nformat all initial-controllers\nstart all\n";
        let outcome = run_scenario(text, replay_jars(recording).0).unwrap();
        outcome.unexpected_violations().count()
    };
    assert_eq!((failure_count(None), failure_count(Some(HANG))), (0, 1));
}
