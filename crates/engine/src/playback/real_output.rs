//! Compares the output of real nodes (Kafka's jars) with the model's transcript, ignoring error wording and thread races.
//!
//! A transcript is the expected output in a scenario file. It has no structure, so the comparison parses its lines.

use itertools::Itertools as _;
use scenario::secrets::is_same_output;

/// Marks a line that reports a fault from Kafka's own log. The model has no such line.
const LOG_MARKER: &str = " warns: Kafka logs ";
const EXIT_MARKER: &str = " exits with ";
const RESPONSE_MARKER: &str = " responds to `";
const RENOUNCE_MARKER: &str = " renounces epoch ";
const EXITS_AT_STARTUP: &str = " exits at startup";
/// After each of these markers, the text that follows the next colon is an exception message.
const EXCEPTION_MESSAGE_MARKERS: [&str; 6] = [
    " thread:",
    EXITS_AT_STARTUP,
    "format refused:",
    "refuses to start",
    "the controller renounced epoch",
    "without an injected cause",
];
/// After each of these markers, the text that follows the next colon quotes a differing record, whose ids a real node draws itself.
const DIFFERENCE_MARKERS: [&str; 3] = [
    " of the committed log",
    ", and differ ",
    " another batch of ",
];

/// Whether the output of real nodes matches a transcript after both are normalized with [`normalize`].
pub(super) fn matches_normalized(expected: &[String], printed: &[String]) -> bool {
    matches_line_by_line(&normalize(expected), &normalize_like(expected, printed))
}

/// Strips error messages, Kafka's log lines and column padding. Sorts adjacent violations, and callbacks of different listeners, because
/// their threads race.
pub(super) fn normalize(lines: &[String]) -> Vec<String> {
    let mut lines: Vec<&String> = lines
        .iter()
        .filter(|line| !line.contains(LOG_MARKER) && !is_producer_snapshot(line))
        .collect();
    if let Some(at) = lines
        .windows(2)
        .position(|pair| is_aborted_claim(pair[0], pair[1]))
    {
        lines.drain(at..at + 2);
    }
    let is_callback = |line: &str| line.starts_with("loader ") || line.starts_with("controller  ");
    for callbacks in lines.chunk_by_mut(|line, next| is_callback(line) && is_callback(next)) {
        callbacks.sort_by_key(|line| line.starts_with("loader "));
    }
    let is_violation = |line: &str| line.starts_with("VIOLATION of ");
    for violations in lines.chunk_by_mut(|line, next| is_violation(line) && is_violation(next)) {
        violations.sort_by_key(|line| line.split(':').next());
    }
    let lines = lines.iter().map(|line| without_error_message(line));
    lines
        .map(|line| line.split_whitespace().join(" "))
        .collect()
}

/// Like [`normalize`], but first replaces each printed line about a process exit with the line of `expected` for the same exit, if any.
pub(super) fn normalize_like(expected: &[String], printed: &[String]) -> Vec<String> {
    let lines = printed.iter().map(|line| {
        let is_same = |model: &&String| is_same_exit(model, line, printed);
        expected.iter().find(is_same).unwrap_or(line)
    });
    normalize(&lines.cloned().collect::<Vec<_>>())
}

/// Whether the line lists a producer snapshot, which a real node does not keep on the simulated disk.
fn is_producer_snapshot(line: &str) -> bool {
    line.split(' ')
        .next()
        .and_then(|path| path.rsplit_once('.'))
        .is_some_and(|(_, suffix)| suffix == "snapshot")
}

/// Whether two adjacent lines show a controller renouncing an epoch before its activation completed. This is a race: if raft
/// resigns slightly earlier, the controller never claims the epoch.
fn is_aborted_claim(line: &str, next: &str) -> bool {
    let renounced = line.split_once(RENOUNCE_MARKER);
    renounced.is_some_and(|(node, rest)| {
        let epoch = rest.split(',').next().unwrap_or_default();
        next.starts_with(&format!("{node} is active in epoch {epoch}:"))
    })
}

fn is_same_exit(model: &str, real: &str, printed: &[String]) -> bool {
    if let Some((node, rest)) = model.split_once(EXITS_AT_STARTUP) {
        // The model omits the exception class if Kafka could throw one of several.
        return rest.starts_with(':') && real.starts_with(&format!("{node}{EXITS_AT_STARTUP}"));
    }
    if let Some((node, rest)) = model.split_once(" exits: fatal fault in ") {
        // The model names no exception class for some errors of the log, so only the thread can be compared.
        let thread = rest.split(':').next().unwrap_or_default();
        return real.starts_with(&format!("{node}{EXIT_MARKER}"))
            && real.contains(&format!(": fatal fault in {thread}:"));
    }
    // The controller and the loader can both fail at the same record, and either can be first.
    let Some((node, rest)) = model.split_once(EXIT_MARKER) else {
        return false;
    };
    let logged = format!("{node}{LOG_MARKER}");
    let faults = printed.iter().filter_map(|line| line.strip_prefix(&logged));
    let mut classes = faults.map(|fault| fault.split([' ', ':']).next());
    real.starts_with(&format!("{node}{EXIT_MARKER}"))
        && classes.clone().count() > 1
        && classes.contains(&rest.split(':').next())
}

fn without_error_message(line: &str) -> &str {
    let up_to_colon = |from: usize| line[from..].find(':').map_or(line, |at| &line[..from + at]);
    if line.contains(RESPONSE_MARKER)
        && let Some((_, outcome)) = line.split_once("`: ")
    {
        let code = outcome.split(':').next().unwrap_or_default();
        let is_code = code
            .bytes()
            .all(|byte| byte.is_ascii_uppercase() || byte == b'_');
        // The text after `NONE` is the response body and is kept, unless it only repeats the code.
        let has_message = is_code && (code != "NONE" || outcome == "NONE: NONE");
        return if has_message {
            up_to_colon(line.len() - outcome.len())
        } else {
            line
        };
    }
    EXCEPTION_MESSAGE_MARKERS
        .iter()
        .chain(&DIFFERENCE_MARKERS)
        .filter_map(|marker| line.find(marker))
        .min()
        .map_or(line, up_to_colon)
}

pub(super) fn matches_line_by_line(expected: &[String], printed: &[String]) -> bool {
    let mut pairs = expected.iter().zip(printed);
    expected.len() == printed.len()
        && pairs.all(|(line, other)| is_same_output(line.trim_end(), other.trim_end()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn agree(model: &str, real: &str) -> bool {
        let lines = |text: &str| text.lines().map(str::to_owned).collect::<Vec<_>>();
        matches_normalized(&lines(model), &lines(real))
    }

    #[test]
    fn only_different_listeners_may_be_reordered() {
        let model = "loader      a\ncontroller  a\nloader      b";
        assert!(agree(model, "controller  a\nloader      a\nloader      b"));
        assert!(!agree(model, "loader      b\ncontroller  a\nloader      a"));
    }

    #[test]
    fn exits_must_match_in_exception_and_thread() {
        let exit = |class, thread, text| {
            format!("node 1 exits with {class}: fatal fault in the {thread} thread: {text}")
        };
        let model = exit("A", "raft", "one");
        assert!(agree(&model, &exit("A", "raft", "another")));
        assert!(!agree(&model, &exit("B", "raft", "one")));
        assert!(!agree(&model, &exit("A", "loader", "one")));
        let without_class = "node 1 exits: fatal fault in the raft thread: one";
        assert!(agree(without_class, &exit("B", "raft", "another")));
        assert!(!agree(without_class, &exit("B", "loader", "one")));
        let race = |second| {
            let exit = exit("B", "loader", "one");
            format!("node 1{LOG_MARKER}B in f\nnode 1{LOG_MARKER}{second} in g\n{exit}")
        };
        assert!(agree(&model, &race("A")) && !agree(&model, &race("C")));
        let start = |rest| format!("node 1 exits at startup{rest}");
        assert!(agree(&start(": one"), &start(" with B: another")));
        assert!(!agree(&start(" with A: one"), &start(" with B: one")));
    }

    #[test]
    fn a_claim_that_is_renounced_at_once_is_a_race() {
        let claim = |epoch| {
            format!(
                "node 1 renounces epoch 3, and is a standby\nnode 1 is active in epoch {epoch}: log empty"
            )
        };
        assert!(agree("", &claim(3)) && !agree("", &claim(4)));
    }

    #[test]
    fn responses_must_match_in_code_and_body() {
        let response = |text| format!("node 1 responds to `x`: {text}");
        for (model, real, is_same) in [
            ("A_B: one", "A_B: another", true),
            ("A_B", "A_B: one", true),
            ("NONE", "NONE: NONE", true),
            ("A_B: one", "A_C: one", false),
            ("NONE: one", "NONE: another", false),
            ("voters: 1", "voters: 2", false),
        ] {
            assert_eq!(agree(&response(model), &response(real)), is_same, "{real}");
        }
    }
}
