//! Tests the Rust side against the recorded replies of a JVM with Kafka 4.4.0.
//!
//! With a directory of those jars in `KRAFTSIM_RECORD_JARS`, the first test records them again.

use std::io::{Read as _, Write as _};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use bytes::{Buf as _, BufMut as _, Bytes};
use determinism::Digest;
use engine::playback::{Options, ScenarioOutcome, Verdict, run};
use node::external::DriverError;
use releases::Release;

use crate::Jars;
use crate::jvm::Pipe;
use crate::launch::Launcher;
use crate::process::lock;

const FIXTURE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../../tests/fixtures/real-nodes.gz"
);
const SCENARIO: &str = "version 2\nstrict\ncontrollers 1 2 3\nformat all initial-controllers\nstart all\nrun until working within 20s
register-broker 101\nrun until answered within 5s\ncrash all\ntry lose-unsynced all\nstart all\nrun until working within 20s\n";
/// The items END, and FAILURE and HANG with the text `x`.
const END: &[u8] = &[0];
const FAILURE: &[u8] = &[4, 2, b'x', 0];
const HANG: &[u8] = &[6, 2, b'x'];

/// The index of the command that starts the third node. Three format commands, three drops and two starts precede it.
const THIRD_START: usize = 8;

/// The digest of each command, with its reply.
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

fn play(jars: &'static Jars) -> Option<ScenarioOutcome> {
    play_text(SCENARIO, jars)
}

fn play_text(text: &str, jars: &'static Jars) -> Option<ScenarioOutcome> {
    let scenario = scenario::parse(text)
        .unwrap()
        .with_jars(&[jars.bind(Release::V4_4_0)]);
    run(&scenario, &Options::default(), &mut |_| Err(String::new())).ok()
}

fn record(directory: &Path) {
    let launcher = Launcher::new(directory).unwrap();
    let recorded = Arc::new(Mutex::new(Vec::new()));
    let shared = recorded.clone();
    let connect = move || -> Result<Box<dyn Pipe>, DriverError> {
        let (mut jvm, out) = (launcher.start()?, shared.clone());
        Ok(Box::new(FnPipe(move |frame: &[u8]| {
            let (reply, mut out) = (jvm.exchange(frame)?, lock(&out));
            out.put_u64(digest(frame));
            out.put_u64(reply.len() as u64);
            out.put_slice(&reply);
            Ok(reply)
        })))
    };
    let jars = Jars::with_connector(PathBuf::new(), Release::V4_4_0, Box::new(connect));
    assert!(play(jars).is_some());
    jars.shut_down();
    let mut file = flate2::write::GzEncoder::new(
        std::fs::File::create(FIXTURE).unwrap(),
        flate2::Compression::best(),
    );
    file.write_all(&lock(&recorded)).unwrap();
}

fn exchanges() -> Exchanges {
    let mut all = Vec::new();
    flate2::read::GzDecoder::new(std::fs::File::open(FIXTURE).unwrap())
        .read_to_end(&mut all)
        .unwrap();
    let mut rest = Bytes::from(all);
    std::iter::from_fn(|| {
        let (command, length) = (rest.try_get_u64().ok()?, rest.get_u64());
        Some((command, rest.split_to(length as usize)))
    })
    .collect()
}

/// Fake jars that replay `exchanges`. Also returns the digests of the commands that each JVM received.
fn replaying(exchanges: Exchanges) -> (&'static Jars, Arc<Mutex<Vec<Vec<u64>>>>) {
    let received = Arc::new(Mutex::new(Vec::new()));
    let shared = received.clone();
    let rest = Arc::new(Mutex::new(exchanges.into_iter()));
    let connect = move || -> Result<Box<dyn Pipe>, DriverError> {
        let (received, rest) = (shared.clone(), rest.clone());
        lock(&received).push(Vec::new());
        Ok(Box::new(FnPipe(move |frame: &[u8]| {
            lock(&received).last_mut().unwrap().push(digest(frame));
            let next = lock(&rest)
                .next()
                .filter(|(command, _)| *command == digest(frame));
            let differs = || {
                DriverError(
                    "a command differs from the recorded one; this file says how to record again"
                        .to_owned(),
                )
            };
            next.map(|(_, reply)| reply).ok_or_else(differs)
        })))
    };
    (
        Jars::with_connector(PathBuf::new(), Release::V4_4_0, Box::new(connect)),
        received,
    )
}

#[test]
fn a_quorum_of_real_nodes_survives_a_power_loss() {
    if let Some(directory) = std::env::var_os("KRAFTSIM_RECORD_JARS") {
        record(Path::new(&directory));
    }
    let (jars, received) = replaying(exchanges());
    let outcome = play(jars).unwrap();
    jars.check().unwrap();
    assert_eq!(outcome.verdict(), Verdict::Held, "{:?}", outcome.failures);
    assert_eq!(outcome.activations.len(), 2);
    assert_eq!(lock(&received).concat().len(), exchanges().len());
}

#[test]
fn a_reply_that_is_not_understood_leaves_no_verdict() {
    let all = exchanges();
    for at in [0, all.len() / 3, all.len() / 2] {
        let truncated = all[at].1.slice(..all[at].1.len() - END.len());
        for reply in [
            Bytes::from_static(FAILURE),
            Bytes::from_static(&[99]),
            truncated,
        ] {
            let mut changed = all.clone();
            changed[at].1 = reply;
            let (jars, received) = replaying(changed);
            play(jars);
            assert!(jars.check().is_err(), "reply {at}");
            let steps = lock(&received).concat().len() - at;
            assert!(
                steps <= 4,
                "only the commands that drop three processes follow reply {at}"
            );
        }
    }
}

#[test]
fn an_endless_loop_is_a_violation() {
    let mut all = exchanges();
    all[THIRD_START].1 = Bytes::from_static(HANG);
    let (until_start, _) = SCENARIO.split_once("run until").unwrap();
    let outcome = play_text(until_start, replaying(all).0).unwrap();
    let mut violations = outcome.unexpected_violations();
    assert!(violations.any(|violation| violation.id == "EXIT-1"));
}

#[test]
fn after_an_endless_loop_the_other_nodes_are_replayed_in_a_new_jvm() {
    let mut all = exchanges();
    let at = all.len() / 3;
    all[at].1 = Bytes::from_static(HANG);
    let (jars, received) = replaying(all);
    // The recording has no replies for what follows, so the run has no outcome.
    play(jars);
    assert_eq!(jars.notes().len(), 1);
    let received = lock(&received);
    assert_eq!(received[0].len(), at + 1);
    assert!(received[0].contains(&received[1][0]));
}

#[test]
fn an_endless_loop_fails_a_scenario_that_is_not_strict() {
    let failures = |reply: Option<&'static [u8]>| {
        let mut all = exchanges();
        if let Some(reply) = reply {
            all[THIRD_START].1 = Bytes::from_static(reply);
        }
        let text = "version 2\ncontrollers 1 2 3\nformat all initial-controllers\nstart all\n";
        play_text(text, replaying(all).0).unwrap().failures.len()
    };
    assert_eq!((failures(None), failures(Some(HANG))), (0, 1));
}
