//! Reads what earlier releases stored in shards and resume files.

use engine::judge::ResultCounts;
use serde_json::Value;

use crate::path_result::PathOutcome;
use crate::result::is_injected;
use crate::summary::Summary;

/// Rises with each release in which a seed gets another run. Stored results record it, because their seeds mean nothing under another.
pub const REVISION: u32 = 10;

/// The release that wrote a shard with this version.
pub(crate) fn writer_of_shard(version: &str) -> &str {
    match version {
        // That release had no shards, but its successor had the same version number.
        "0.1.0" => "0.1.1",
        other => other,
    }
}

/// The program that can repeat the seeds of a resume file's line. Up to 0.1.5, only the profile `latest` had a revision.
pub(crate) fn program_of_revision(revision: Option<u32>) -> String {
    match revision {
        None | Some(6) => "kraftsim 0.1.5".to_owned(),
        Some(9) => "kraftsim 0.2.0".to_owned(),
        Some(3) => "kraftsim 0.1.4".to_owned(),
        Some(revision) => format!("a kraftsim with revision {revision}"),
    }
}

/// Derives the results of a shard that has none. It counts each accepted cause, but not the seeds that have any, so the number of known
/// bugs can be too high. `options` are those of the shard.
pub(crate) fn add_missing_results(summary: &mut Summary, options: &Value) {
    if summary.results.total() > 0 {
        return;
    }
    let injected: Vec<String> = serde_json::from_value(options["with"].clone()).unwrap_or_default();
    for result in &mut summary.failures {
        result.mark_injected(&injected);
    }
    let of_injected = summary
        .failed_for
        .iter()
        .filter(|(causes, _)| causes.iter().any(|cause| is_injected(cause, &injected)));
    let failed = of_injected
        .fold(summary.new, |sum, (_, count)| {
            sum.saturating_add(count.times)
        })
        .min(summary.failed);
    let seeds = summary
        .seed_count()
        .saturating_sub(summary.pending.len() as u64);
    let rest = seeds.saturating_sub(summary.failed);
    let as_expected = summary.ends.times(&PathOutcome::Documented).min(rest);
    let accepted = if summary.ends.iter().next().is_some() {
        (rest - as_expected).saturating_sub(summary.ends.times(&PathOutcome::Completed))
    } else {
        let counts = || summary.excused.iter().map(|(_, count)| count.times);
        let at_most = counts()
            .fold(0, u64::saturating_add)
            .max(summary.hidden)
            .min(rest);
        let at_least = counts()
            .fold(summary.hidden, u64::max)
            .saturating_sub(summary.failed);
        summary.has_estimated_results = at_least < at_most;
        at_most
    };
    summary.results = ResultCounts {
        passed: rest - as_expected - accepted,
        as_expected,
        no_verdict: 0,
        known_bug: summary.failed - failed + accepted,
        failed,
    };
}

#[cfg(test)]
mod tests {
    use crate::SeedResult;
    use crate::tests::summary_of;

    #[test]
    fn a_shard_without_results_counts_no_seed_with_an_accepted_bug_as_passed() {
        let derive = |accepted: &[&[&str]]| {
            let mut summary = summary_of((1..).zip(accepted).map(|(seed, names)| SeedResult {
                seed,
                excused: crate::result::to_strings(names.iter().copied()),
                ..SeedResult::default()
            }));
            let exact = std::mem::take(&mut summary.results).known_bug;
            super::add_missing_results(&mut summary, &serde_json::Value::Null);
            assert_eq!(summary.results.total(), summary.seed_count());
            (
                exact,
                summary.results.known_bug,
                summary.has_estimated_results,
            )
        };
        assert_eq!(derive(&[&["a"], &[], &["a"]]), (2, 2, false));
        assert_eq!(derive(&[&["a", "b"], &[], &[]]), (1, 2, true));
    }
}
