//! Compares the expected output of an earlier version with what is printed today.
//!
//! Both pass through the same filter, so a transcript that `--bless` has renewed below an old `version` line matches too.

use super::tokens::needs_quotes;
use super::{current_keyword, earlier_version};
use crate::Scenario;

const VIOLATION: &str = "VIOLATION of ";

/// The words of refused configurations and formats up to version 4, and today's.
const RENAMED_UP_TO_4: [(&str, &str); 6] = [
    (" holds ", " contains "),
    (" was asked for, but ", " was requested, but "),
    (" must be told of its first ", " must know its first "),
    (" stands twice among ", " appears twice among "),
    ("` is no node id;", "` is not a node id;"),
    ("` is no port;", "` is not a port;"),
];

/// What follows `node N` in version 1, and today.
const RENAMED_IN_1: [(&str, &str); 5] = [
    (" does not start: ", " exits at startup: "),
    (" ends: ", " exits: "),
    (" cuts its log ", " truncates its log "),
    ("'s log gains offsets ", " appends offsets "),
    (" answers `", " responds to `"),
];

/// The expected and the printed output of each statement, in forms that are equal if they tell of the same events.
pub fn comparable_output(scenario: &Scenario, printed: &[Vec<String>]) -> Vec<[Vec<String>; 2]> {
    let version = earlier_version(scenario);
    // There are more checks today, and some report earlier. A violation that the file does not expect fails it anyway.
    let reported: Vec<&str> = printed
        .iter()
        .flatten()
        .filter_map(|line| violated_id(line))
        .collect();
    let filter = |lines: &Vec<String>| {
        let Some(version) = version else {
            return lines.clone();
        };
        let lines = lines.iter();
        let kept = lines.filter(|line| violated_id(line).is_none_or(|id| !reported.contains(&id)));
        kept.filter_map(|line| comparable_line(version, line))
            .collect()
    };
    let pairs = scenario.statements().zip(printed);
    pairs
        .map(|(statement, printed)| [&statement.expected.value, printed].map(filter))
        .collect()
}

fn violated_id(line: &str) -> Option<&str> {
    let rest = split_time(line).1.strip_prefix(VIOLATION)?;
    rest.split(':').next()
}

/// Splits a row of `timeline` into its time and its event. Other lines have no time.
fn split_time(line: &str) -> (Option<&str>, &str) {
    let is_time =
        |word: &str| word.starts_with(|c: char| c.is_ascii_digit()) && word.ends_with('s');
    match line.trim_start().split_once("  ") {
        Some((time, event)) if is_time(time) => (Some(time), event),
        _ => (None, line),
    }
}

/// A line of either wording, reduced to what `version` has printed of it; `None` if that version or the current one omits it.
pub fn comparable_line(version: u32, line: &str) -> Option<String> {
    let (time, event) = split_time(line);
    let mut event = match (violated_id(event), event.strip_prefix("when: ")) {
        (Some(id), _) => format!("{VIOLATION}{id}"),
        // The conversion may have changed the arguments of the command.
        (_, Some(command)) => {
            let verb = command.split(' ').next()?;
            format!("when: {}", current_keyword(verb).unwrap_or(verb))
        }
        _ => event.replace("`meet-bug`", "`inject-error`"),
    };
    if version < 5 {
        event = (RENAMED_UP_TO_4.iter()).fold(event, |text, (old, new)| text.replace(old, new));
    }
    // A name that ends in a quote or has a `$` was printed without double quotes.
    for name in line.split('"').filter(|part| needs_quotes(part)) {
        event = event.replace(&format!("\"{name}\""), name);
    }
    if version < 4 {
        event = without_details(&event, time.is_some())?;
    }
    if version < 2 {
        event = without_exceptions(&event)?;
    }
    Some(time.map_or(String::new(), |time| format!("{time}  ")) + &event)
}

/// Splits `node 3 leads epoch 1` after the id.
fn split_subject<'a>(noun: &str, event: &'a str) -> Option<(&'a str, &'a str)> {
    let id = event.strip_prefix(noun)?.strip_prefix(' ')?;
    let rest = id.trim_start_matches(|c: char| c.is_ascii_digit());
    Some(event.split_at(event.len() - rest.len()))
}

/// Version 4 added fencing, restarts, skipped nodes and kraft.version. A `timeline` had most of these rows, but shorter.
fn without_details(event: &str, is_in_timeline: bool) -> Option<String> {
    let is_fencing = |rest: &str| {
        [" is fenced", " is no longer fenced"]
            .iter()
            .any(|text| rest.starts_with(text))
    };
    if split_subject("broker", event).is_some_and(|(_, rest)| is_fencing(rest)) {
        let (_, shorter) = event.strip_suffix(')')?.split_once(" (")?;
        return Some(shorter.to_owned());
    }
    if let Some((node, rest)) = split_subject("node", event)
        && let Some(releases) = rest.strip_prefix(" restarts on ")
    {
        let release = releases.split(", after running ").next()?;
        return is_in_timeline.then(|| format!("{node} starts on {release}"));
    }
    if event.starts_with("the roll skips ") {
        return None;
    }
    let shorter = match event.rsplit_once("; kraft.version ") {
        Some((shorter, level)) if level.parse::<i16>().is_ok() => shorter,
        _ => event,
    };
    Some(shorter.to_owned())
}

/// Version 1 had other verbs, named no exception and no loaded snapshot, and printed a warning for a command without effect.
fn without_exceptions(event: &str) -> Option<String> {
    if event.starts_with("warning: ") {
        return None;
    }
    let Some((node, rest)) = split_subject("node", event) else {
        return Some(event.to_owned());
    };
    if rest.starts_with(" loads snapshot ") {
        return None;
    }
    if let Some(epoch) = rest.strip_prefix(" is no longer active, which it was in epoch ") {
        return Some(format!("{node} renounces epoch {epoch}, and is a standby"));
    }
    for exit in [" exits at startup", " exits"] {
        if let Some(exception) = rest
            .strip_prefix(exit)
            .and_then(|rest| rest.strip_prefix(" with "))
        {
            let (_, reason) = exception.split_once(": ")?;
            return Some(format!("{node}{exit}: {reason}"));
        }
    }
    if let Some(command) = rest.strip_circumfix(" answers `", DISCONNECTED_IN_1) {
        return Some(format!(
            "{node} does not respond to `{command}`: the connection is closed"
        ));
    }
    let renamed = (RENAMED_IN_1.iter())
        .find_map(|(old, new)| Some([node, new, rest.strip_prefix(old)?].concat()));
    Some(renamed.unwrap_or_else(|| event.to_owned()))
}

const DISCONNECTED_IN_1: &str = "`: no answer, the connection is gone";
