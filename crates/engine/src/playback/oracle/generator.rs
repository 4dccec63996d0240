//! Generates scenarios with one command in each line. Many of their commands have no effect, and some cannot be executed.

use determinism::Rng;

/// In these templates, `;` separates lines. `N` and `M` are two different controllers, `G` is any selector, `D` is a disk operation,
/// `K` is a kind of message, `L` is the first log segment, `T` is a duration, and `F` (used in `COMMANDS`) is a fault.
const FAULTS: &[&str] = &[
    "crash G",
    "crash leader",
    "stop G",
    "start G",
    "pause G",
    "pause N for T",
    "resume G",
    "lose-unsynced G",
    "crash G at D",
    "fail N at D",
    "lose-unsynced N at D",
    "ignore N at sync of *.log",
    "flip N at read of *.log",
    "disarm G",
    "disk G full",
    "disk N read-only",
    "disk N slow 5ms",
    "disk G works",
    "cut N M",
    "cut N to M",
    "isolate G",
    "isolate leader",
    "split N | M",
    "break N M",
    "delay N to M by 40ms",
    "limit N to M to 9000 bytes per second",
    "drop K",
    "drop K N to M next 2",
    "delay K by 50ms next 2",
    "strand K N to M for 50ms",
    "resolve N to nothing",
    "resolve N to M",
    "resolve N to N",
    "mend N M",
    "heal",
    "clock G forward T",
    "clock N steady",
];

const COMMANDS: &[&str] = &[
    "start all",
    "heal;resume all;start all",
    "restart G",
    "upgrade N to 4.4.0",
    "crash all;run T;start all",
    "crash N;wipe N",
    "crash N;wipe N;start N",
    "crash N;wipe N;wipe N;format N;start N",
    "format N ignore-formatted;crash N",
    "crash N;remove N:__cluster_metadata-0/quorum-state",
    "crash N;corrupt N:meta.properties at byte 3",
    "crash N;copy N:meta.properties as x;put x at N:meta.properties",
    "crash N;truncate N:meta.properties to 0 bytes",
    "crash N M;clone N to M;swap N M",
    "back-up N as b;run T;crash N;restore b to N;start N",
    "remove-voter follower;run 1s",
    "crash all;truncate 1:L to 2 batches;truncate 2:L to 2 batches;start 1 2;run 2s",
    "isolate follower;run 6s;heal;run 2s",
    "crash brokers;run 3s",
    "cut N M;run T;mend N M",
    "pause N;run T;resume N",
    "disk N full;run T;disk N works",
    "fail N at D;run T;disarm N",
    "flip N at read of *.log;restart N",
    "set metadata.max.idle.interval.ms 300",
    "set N metadata.max.idle.interval.ms 700;restart G",
    "set metadata.max.idle.interval.ms 900;set N metadata.max.idle.interval.ms 400;restart N",
    "unset metadata.max.idle.interval.ms",
    "with KAFKA-19192",
    "with KAFKA-19192;without KAFKA-19192;restart N",
    "release 4.2.1",
    "release 4.1.2;restart N",
    "describe-quorum",
    "describe-features G",
    "create-topic t partitions 2",
    "delete-topic t",
    "add-voter N",
    "remove-voter N",
    "unregister-controller N",
    "upgrade-feature metadata.version 4.4-IV2",
    "at 4s F",
    "at 9s F",
    "when claimed F",
    "when no active F",
    "when epoch at-least 7 F",
    "after step 900 F",
];

pub(super) const SELECTORS: &[&str] = &[
    "N",
    "N",
    "N",
    "leader",
    "old-leader",
    "follower",
    "followers",
    "active",
    "controllers",
    "brokers",
    "all",
];

const OPERATIONS: &[&str] = &[
    "sync of *.log",
    "append 3 of *.log",
    "rename of quorum-state",
    "truncate of *.log",
    "operation 9",
];
const MESSAGE_KINDS: &[&str] = &[
    "any",
    "vote-request",
    "fetch-response",
    "fetch-snapshot-response",
];

const STARTS: &[&str] = &[
    "start all",
    "start all;run 2s",
    "start all;run 2s",
    "start 1 2;run 2s",
];
const SMALL_SNAPSHOTS: &str = "set metadata.log.max.record.bytes.between.snapshots 400;set internal.metadata.log.segment.bytes 1024;\
    set metadata.max.retention.bytes 1024;set metadata.max.idle.interval.ms 100";
const BROKERS: &str = "brokers 3 11;set broker.session.timeout.ms 1500;set broker.heartbeat.interval.ms 300;\
    set default.replication.factor 2";

pub(super) fn pick<'a>(rng: &mut Rng, choices: &[&'a str]) -> &'a str {
    rng.pick(choices).unwrap()
}

fn expand(rng: &mut Rng, entry: &str) -> String {
    let node = rng.below(3);
    entry
        .replace(" F", &format!(" {}", pick(rng, FAULTS)))
        .replace(" G", &format!(" {}", pick(rng, SELECTORS)))
        .replace(" D", &format!(" {}", pick(rng, OPERATIONS)))
        .replace(":L", ":__cluster_metadata-0/00000000000000000000.log")
        .replace("KAFKA", "kafka")
        .replace(" K", &format!(" {}", pick(rng, MESSAGE_KINDS)))
        .replace("kafka", "KAFKA")
        .replace(
            " T",
            &format!(" {}", pick(rng, &["3ms", "200ms", "1s", "3s"])),
        )
        .replace(" N", &format!(" {}", node + 1))
        .replace(" M", &format!(" {}", (node + 1 + rng.below(2)) % 3 + 1))
}

/// The lines of one entry of `COMMANDS` and one of `FAULTS`. Every entry is used by some `number` below `ROUND_ROBIN_COUNT`.
pub(super) fn round_robin_lines(rng: &mut Rng, number: usize) -> Vec<String> {
    let [command, fault] = [COMMANDS, FAULTS].map(|list| list[number % list.len()]);
    let lines = expand(rng, &format!("{command};run 200ms;{fault};run T"));
    lines.split(';').map(str::to_owned).collect()
}

pub(super) const ROUND_ROBIN_COUNT: usize = if COMMANDS.len() > FAULTS.len() {
    COMMANDS.len()
} else {
    FAULTS.len()
};

/// A random scenario: the header with its declarations, and the lines of the body.
pub(super) fn scenario(rng: &mut Rng, entry_count: usize) -> (String, Vec<String>) {
    let (is_dynamic, has_brokers) = (rng.chance(1, 2), rng.chance(1, 2));
    let header = [
        (true, &*format!("version 5;environment ideal;seed {};controllers 1 2 3", rng.below(1000))),
        (is_dynamic, "quorum dynamic"),
        (has_brokers, BROKERS),
        (rng.chance(1, 2), "small appends 2"),
        (rng.chance(1, 2), SMALL_SNAPSHOTS),
        (true, "set controller.quorum.fetch.timeout.ms 800;set controller.quorum.election.timeout.ms 300;"),
    ]
    .iter()
    .filter_map(|(is_enabled, lines)| is_enabled.then_some(*lines))
    .collect::<Vec<_>>()
    .join(";");
    let formatted = pick(rng, &["1 2 3", "1 2 3", "1 2 3", "1 2"]);
    let voters = if is_dynamic {
        "initial-controllers"
    } else {
        ""
    };
    let mut body = vec![format!(
        "format {formatted} {} {voters}",
        pick(rng, &["", "with 4.3.1"])
    )];
    body.extend(has_brokers.then(|| "format 11".to_owned()));
    body.push(pick(rng, STARTS).to_owned());
    if has_brokers {
        body.push("create-topic a;run 200ms;set-topic-config a min.insync.replicas 2".to_owned());
    }
    for _ in 0..entry_count {
        let list = if rng.chance(1, 2) { FAULTS } else { COMMANDS };
        let entry = [pick(rng, list), pick(rng, &["", ";run T", ";run T"])].concat();
        body.push(expand(rng, &entry));
    }
    let lines = body.join(";").split(';').map(str::to_owned).collect();
    (header.replace(';', "\n"), lines)
}
