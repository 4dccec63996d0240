//! Decides in which version a scenario without a `version` line was written. Only a run can tell.

use scenario::{old, parse};

use super::options::{LoadFiles, Options};
use super::play::run;

/// The text to parse in place of `text`. It is marked as version 1 if it has no `version` line, and its transcript fits that version
/// better than the current one. All positions stay the same.
pub fn with_inferred_version(text: String, load: &mut LoadFiles<'_>) -> String {
    let Some(current) = differences_without_version(&text, load) else {
        return text;
    };
    let marked = old::as_version_1(&text);
    if differences(&marked, load) < current {
        marked
    } else {
        text
    }
}

/// The text with a `version` line. A transcript that matches in no version is taken for one from before version 1.
pub fn with_version_to_reseed(text: &str, load: &mut LoadFiles<'_>) -> String {
    if differences_without_version(text, load).is_some() {
        return old::with_version_line(&old::as_version_1(text));
    }
    old::with_version_line(text)
}

/// The [`differences`] in the current version; `None` unless there are some, and the text lacks a `version` line.
fn differences_without_version(text: &str, load: &mut LoadFiles<'_>) -> Option<usize> {
    let scenario = parse(text).ok()?;
    let may_be_old = old::lacks_version(&scenario) && scenario.has_transcript();
    let count = may_be_old.then(|| differences(text, load));
    count.filter(|count| *count > 0)
}

/// The number of commands whose output differs from the transcript.
fn differences(text: &str, load: &mut LoadFiles<'_>) -> usize {
    let outcome = parse(text).and_then(|scenario| run(&scenario, &Options::default(), load));
    outcome.map_or(usize::MAX, |outcome| outcome.mismatches.len())
}
