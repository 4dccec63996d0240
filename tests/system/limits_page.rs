//! Tests that `docs/limits.md` has the current values of its limits.

use std::collections::BTreeMap;
use std::fs;

use kraftsim::limits::MAX_COMPRESSION_RATIO;
use kraftsim::simulator::scenario::limits as scenario;
use kraftsim_tests::repository::root;

macro_rules! values_by_path {
    ($($limit:path,)*) => { BTreeMap::from([$((stringify!($limit), $limit.to_string())),*]) };
}

/// The value of each limit constant, by its path in `docs/limits.md`. Times are in seconds.
fn constants() -> BTreeMap<&'static str, String> {
    let mut limits = values_by_path![
        live::limits::MAX_REQUEST_BYTES,
        live::limits::MAX_RESPONSE_BYTES,
        live::limits::MAX_CONNECTIONS,
        disk::regular::MAX_FILE_BYTES,
        disk::tree::MAX_BYTES,
        disk::tree::MAX_ENTRIES,
        kraftsim::limits::MAX_UNPACKED_BYTES,
        kraftsim::limits::MIN_UNPACK_LIMIT_BYTES,
        kraftsim::simulator::scenario::limits::MAX_NODES,
        kraftsim::simulator::scenario::limits::MAX_COMMANDS,
        kraftsim::simulator::scenario::limits::MAX_COMBINATIONS,
        kraftsim::simulator::scenario::limits::MAX_EVENTS,
        kraftsim::simulator::scenario::limits::MAX_TRACE_EVENTS,
    ];
    let idle_secs = live::limits::MAX_IDLE.as_secs();
    let secs = scenario::MAX_TIME.as_millis() / 1000;
    limits.insert("live::limits::MAX_IDLE", idle_secs.to_string());
    limits.insert(
        "kraftsim::simulator::scenario::limits::MAX_TIME",
        secs.to_string(),
    );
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
    assert_eq!(documented_names.len(), constants.len());
    let ratio_text = format!("or {MAX_COMPRESSION_RATIO} times its size");
    assert!(page.contains(&ratio_text), "{ratio_text}");
}
