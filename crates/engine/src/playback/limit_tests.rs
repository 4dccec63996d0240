//! If a scenario exceeds a limit, the error must name the limit and must come quickly.

use scenario::limits::{MAX_COMMANDS, MAX_DEPTH, MAX_LINE_BYTES, MAX_NODES, MAX_TIME};
use scenario::{duration, parse};

use super::tests::input_error;

fn assert_reports_limit(text: &str, limit: &impl ToString) {
    let problem = parse(text).err().unwrap_or_else(|| input_error(text));
    assert!(problem.message.contains(&limit.to_string()), "{problem:?}");
}

#[test]
fn nesting_is_limited() {
    let whens = "when active ".repeat(5000);
    assert_reports_limit(&format!("controllers 1\n{whens}stop 1\n"), &MAX_DEPTH);
    let ats = "at 1s ".repeat(5000);
    assert_reports_limit(&format!("controllers 1\n{ats}stop 1\n"), &MAX_DEPTH);
    let repeats = "repeat 1\n".repeat(50_000);
    assert_reports_limit(&format!("controllers 1\n{repeats}"), &MAX_DEPTH);
}

#[test]
fn node_count_is_limited() {
    let many: Vec<String> = (1..=2000).map(|id| id.to_string()).collect();
    assert_reports_limit(&format!("controllers {}\n", many.join(" ")), &MAX_NODES);
    let text = format!("controllers 1\nobservers {}\n", many[1..].join(" "));
    assert_reports_limit(&text, &MAX_NODES);
}

#[test]
fn command_count_is_limited() {
    let text = "controllers 1\nrepeat 60000\nrepeat 60000\nquorum\nend\nend\n";
    assert_reports_limit(text, &MAX_COMMANDS);
    let text = "controllers 1\nrepeat 4294967295\nend\nrepeat 4294967295\nend\n";
    assert_reports_limit(text, &MAX_COMMANDS);
}

#[test]
fn line_length_and_time_are_limited() {
    let long = "x".repeat(MAX_LINE_BYTES);
    assert_reports_limit(&format!("controllers 1\ntitle {long}\n"), &MAX_LINE_BYTES);
    let max = duration::print(MAX_TIME);
    for text in [
        "run 9999h",
        "run until active within 5000000000h",
        "run while quiet for 400h",
        "at 400h quorum",
        "run 200h\nrun 200h",
        "start 1\nrepeat 15\nrun 24h\nend",
    ] {
        assert_reports_limit(&format!("controllers 1\n{text}\n"), &max);
    }
}
