//! Tests that `docs/limits.md` lists every limit constant with its current value.

use std::collections::BTreeMap;
use std::fs;

use kraftsim::limits::MAX_COMPRESSION_RATIO;
use kraftsim_tests::repository::root;
use simulator::scenario::limits as scenario;

macro_rules! values_by_path {
    ($($limit:path,)*) => { BTreeMap::from([$((stringify!($limit), $limit.to_string())),*]) };
}

/// The value of each limit constant, by its path in `docs/limits.md`. Times are in seconds.
fn constants() -> BTreeMap<&'static str, String> {
    let mut limits = values_by_path![
        live::limits::MAX_REQUEST_BYTES,
        live::limits::MAX_RESPONSE_BYTES,
        live::limits::MAX_CONNECTIONS,
        live::limits::MAX_RECORDED_FILE_BYTES,
        disk::regular::MAX_FILE_BYTES,
        disk::tree::MAX_BYTES,
        disk::tree::MAX_ENTRIES,
        disk::tree::MAX_DEPTH,
        disk::path::MAX_PATH_BYTES,
        disk::path::MAX_NAME_BYTES,
        kraftsim::limits::MAX_CONFIG_BYTES,
        kraftsim::limits::MAX_CONFIG_DEPTH,
        kraftsim::limits::MAX_SERVICES,
        kraftsim::limits::MAX_INSPECTED_ENTRIES,
        config::MAX_ITEMS,
        config::providers::MAX_PROVIDED_BYTES,
        kraftsim::limits::MAX_SCENARIO_BYTES,
        kraftsim::limits::MAX_RECORDING_BYTES,
        kraftsim::limits::MAX_UNPACKED_BYTES,
        kraftsim::limits::MIN_UNPACK_LIMIT_BYTES,
        kraftsim::limits::MAX_XZ_MEMORY_KIB,
        kraftsim::limits::MAX_LISTED,
        kraftsim::limits::MAX_RECORDED_RUN_BYTES,
        kraftsim::limits::MAX_COVERAGE_BYTES,
        kraftsim::limits::MAX_DIFFERENCES,
        kraftsim::limits::MAX_SHARD_BYTES,
        kraftsim::limits::MAX_FAILURES_KEPT,
        simulator::scenario::limits::MAX_NODES,
        simulator::scenario::limits::MAX_LINE_BYTES,
        simulator::scenario::limits::MAX_DEPTH,
        simulator::scenario::limits::MAX_COMMANDS,
        simulator::scenario::limits::MAX_WAITING,
        simulator::scenario::limits::MAX_EVENTS,
        simulator::scenario::limits::MAX_TRACE_EVENTS,
        simulator::scenario::limits::MAX_PRINTED_BYTES,
    ];
    let idle_secs = live::limits::MAX_IDLE.as_secs();
    let secs = scenario::MAX_TIME.as_millis() / 1000;
    limits.insert("live::limits::MAX_IDLE", idle_secs.to_string());
    limits.insert("simulator::scenario::limits::MAX_TIME", secs.to_string());
    limits
}

#[test]
fn documented_limits_match_the_constants() {
    let page = fs::read_to_string(root().join("docs/limits.md")).unwrap();
    let constants = constants();
    let mut documented_names = Vec::new();
    for row in page
        .lines()
        .filter(|line| line.contains("MOST_") || line.contains("MAX_") || line.contains("MIN_"))
    {
        let columns: Vec<&str> = row.trim_matches('|').split('|').map(str::trim).collect();
        let [_, limit, names] = columns.as_slice() else {
            panic!("not a row of three columns: {row}");
        };
        let name = names.split('`').nth(1).unwrap();
        let value = constants
            .get(name)
            .unwrap_or_else(|| panic!("the page names {name}, which is none of the limits"));
        let digits: String = limit.chars().take_while(char::is_ascii_digit).collect();
        assert_eq!(digits, *value, "{row}");
        documented_names.push(name);
    }
    let undocumented_names = constants
        .keys()
        .filter(|name| !documented_names.contains(name));
    assert_eq!(
        undocumented_names.collect::<Vec<_>>(),
        Vec::<&&str>::new(),
        "the page leaves these out"
    );
    let ratio_text = format!("or {MAX_COMPRESSION_RATIO} times its size");
    assert!(page.contains(&ratio_text), "{ratio_text}");
}

#[test]
fn every_constant_is_in_the_list() {
    let mut count = 0;
    for file in [
        "crates/files/src/limits.rs",
        "crates/live/src/limits.rs",
        "crates/terminal/src/diagnosis.rs",
        "crates/scenario/src/limits.rs",
        "crates/disk/src/path.rs",
        "crates/disk/src/tree.rs",
        "crates/disk/src/regular.rs",
        "crates/config/src/providers.rs",
        "crates/config/src/server/values.rs",
    ] {
        let text = fs::read_to_string(root().join(file)).unwrap();
        count += text
            .lines()
            .filter(|line| line.starts_with("pub const ") && !line.contains(" VERSION:"))
            .filter(|line| !line.contains(" MOST_")) // `MOST_*` are aliases of `MAX_*`.
            .count();
    }
    // `constants` omits `MAX_COMPRESSION_RATIO`, which the page documents in the row of `MIN_UNPACK_LIMIT_BYTES`.
    assert_eq!(count, constants().len() + 1);
}
