//! Decides in which version a scenario without a `version` line was written. Only a run can tell.

use scenario::{old, parse};

use super::executor::{LoadFiles, Options, run};

/// The text to parse in place of `text`. It is marked as version 1 if it has no `version` line, and its transcript matches only in that
/// version. All positions stay the same.
pub fn with_inferred_version(text: String, load: &mut LoadFiles<'_>) -> String {
    if !may_be_old(&text, load) {
        return text;
    }
    let marked = old::as_version_1(&text);
    if matches_transcript(&marked, load) {
        marked
    } else {
        text
    }
}

/// The text with a `version` line, for a conversion. A transcript that matches in no version is taken for one from before version 1.
pub fn with_version_to_migrate(text: &str, load: &mut LoadFiles<'_>) -> String {
    if may_be_old(text, load) {
        return old::with_version_line(&old::as_version_1(text));
    }
    old::with_version_line(text)
}

fn may_be_old(text: &str, load: &mut LoadFiles<'_>) -> bool {
    parse(text).is_ok_and(|scenario| old::lacks_version(&scenario) && scenario.has_transcript())
        && !matches_transcript(text, load)
}

fn matches_transcript(text: &str, load: &mut LoadFiles<'_>) -> bool {
    let outcome = parse(text).and_then(|scenario| run(&scenario, &Options::default(), load));
    outcome.is_ok_and(|outcome| outcome.mismatches.is_empty())
}
