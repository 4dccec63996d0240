//! `explain` knows the refusals whose messages are plain strings in the model's code.

use itertools::Itertools as _;

use super::tools::{explained, sources};
use crate::workdir::assert_contains;

/// Beginnings of strings that are not refusals, or only parts of a message that is known as a whole.
const OTHER_STRINGS: [&str; 12] = [
    "assign replicas to directories",
    "the local controller",
    "the feature {name} is not known",
    "a released path",
    "it holds no batch",
    "HMAC takes keys",
    "meets a fatal fault",
    "outlives a fatal fault",
    "counts a fault",
    "{key} cannot be added to the voters",
    // Only a mutant says this.
    "the topic is not created",
    // `reject_entry` builds this message for its callers.
    "{list} contains {entry}",
];

/// How the messages appear that have too few words of their own to be recognised.
const EXAMPLES: [(&str, &str); 4] = [
    (
        "{name} cannot be {}",
        "INVALID_CONFIG: retention.ms cannot be x",
    ),
    (
        "{key} must be positive",
        "producer_byte_rate must be positive",
    ),
    (
        "min.insync.replicas of {topic} is {value}",
        "unexpected: min.insync.replicas of a is x",
    ),
    (
        "{left} is {found}",
        "log.roll.ms is 0: it must be at least 1",
    ),
];

/// The code of each file at or below a path in `crates`, without comments and tests.
fn files(path: &str) -> Vec<String> {
    let code = |text: &String| {
        let lines = text.lines().take_while(|line| *line != "mod tests {");
        let mut code = lines.filter(|line| !line.trim_start().starts_with("//"));
        code.join("\n")
    };
    sources(path).iter().map(code).collect()
}

fn strings(code: &str) -> Vec<String> {
    let code = code.replace("\\\"", "").replace("'\"'", "");
    let strings = code.split('"').skip(1).step_by(2);
    strings
        .map(|text| text.split("\\\n").map(str::trim_start).collect())
        .collect()
}

#[track_caller]
fn assert_known(messages: &[String], at_least: usize) {
    assert!(messages.len() >= at_least, "{messages:?}");
    let is_unknown = |message: &&String| {
        let example = EXAMPLES.iter().find(|(format, _)| format == message);
        let line = example.map_or(message.as_str(), |(_, example)| example);
        let page = explained(&["--", line]).unwrap_or_default();
        let is_known = page.contains("known by") && !page.contains("knows only the error code");
        !is_known && !OTHER_STRINGS.iter().any(|other| message.starts_with(other))
    };
    let unknown: Vec<_> = messages.iter().filter(is_unknown).collect();
    assert!(unknown.is_empty(), "{unknown:#?}");
}

#[test]
fn explain_knows_each_message_of_the_controller_and_of_a_voter_change() {
    let mut code = files("quorum-controller/src");
    let errors = ["ApiError", "ErrorCode", "RequestError", "WriteFailure"];
    code.retain(|code| errors.iter().any(|name| code.contains(name)));
    code.extend(files("raft/src/replica/voter_changes.rs"));
    let mut messages: Vec<String> = code.iter().flat_map(|code| strings(code)).collect();
    messages.retain(|text| text.split(' ').count() > 2);
    assert_known(&messages, 100);
}

#[test]
fn explain_knows_each_contradiction_in_a_configuration() {
    let code = files("config/src/server").concat();
    let calls = ["reject(", "reject_entry("].map(|call| code.split(call).skip(1));
    let arguments = |rest: &str| {
        let mut depth = 1;
        let end = rest.find(|ch| {
            depth += i32::from(ch == '(') - i32::from(ch == ')');
            depth == 0
        });
        strings(&rest[..end.unwrap()]).join(": ")
    };
    let mut messages: Vec<String> = calls.into_iter().flatten().map(arguments).collect();
    messages.retain(|text| !text.is_empty());
    assert_known(&messages, 25);
}

#[test]
fn a_message_leads_to_its_own_advice() {
    for (line, part) in [
        (
            "the request is refused: the active controller cannot unregister itself",
            "Stop that controller",
        ),
        (
            "INVALID_CONFIG: retention.ms cannot be x",
            "Correct the config",
        ),
        ("node.id=x: expected a number", "Correct the property"),
        ("/data is not formatted", "Check the paths"),
        (
            "the directories belong to different nodes (node.id)",
            "another cluster or node",
        ),
    ] {
        assert_contains(&explained(&[line]).expect(line), part);
    }
}
