//! What `run --baseline` says about two builds, apart from their failures.

use engine::playback::ScenarioOutcome;
use invariants::outputs::{Difference, Outputs};
use output::{Block, Summary, Tone};

/// How the tool's files, the committed records and the responses compare with the baseline's.
#[derive(Clone, Debug)]
pub(crate) enum Likeness {
    Same,
    OtherTiming,
    /// The hashes differ, and a run has no outputs.
    NotCompared,
    Different(Difference),
}

impl Likeness {
    pub(super) fn of(ours: &ScenarioOutcome, theirs: &ScenarioOutcome) -> Self {
        let outputs = [ours, theirs].map(|run| run.judgement.check_summary().outputs.as_deref());
        Likeness::of_outputs(outputs, ours.hash == theirs.hash)
    }

    fn of_outputs([ours, theirs]: [Option<&Outputs>; 2], has_same_hash: bool) -> Self {
        match ours.zip(theirs).map(|(a, b)| a.difference_from(b)) {
            Some(Some(difference)) => Likeness::Different(difference),
            _ if has_same_hash => Likeness::Same,
            Some(None) => Likeness::OtherTiming,
            None => Likeness::NotCompared,
        }
    }

    /// What the first line must say, because it would otherwise read as a plain success.
    fn caveat(&self) -> Option<&'static str> {
        match self {
            Likeness::Same | Likeness::OtherTiming => None,
            Likeness::NotCompared => Some("not compared with the baseline"),
            Likeness::Different(_) => Some("differs from the baseline"),
        }
    }

    /// Adds the caveat of these comparisons to the label of a verdict that has not failed. A difference precedes a missing comparison.
    pub(super) fn mark<'a>(verdict: &mut Summary, all: impl IntoIterator<Item = &'a Likeness>) {
        let all = all
            .into_iter()
            .filter(|likeness| likeness.caveat().is_some());
        let worst = all.max_by_key(|likeness| matches!(likeness, Likeness::Different(_)));
        if let Some(caveat) = worst.and_then(Likeness::caveat)
            && verdict.tone != Tone::Bad
        {
            verdict.tone = Tone::Warning;
            verdict.label = format!("{}, but {caveat}", verdict.label);
        }
    }

    pub(super) fn block(&self, scenario: &str) -> Block {
        match self {
            Likeness::Same => Block::text(format!("{scenario}: the builds did exactly the same")),
            Likeness::OtherTiming => Block::text(format!(
                "{scenario}: the builds differ, first in a way that timing can explain"
            )),
            Likeness::NotCompared => Block::Text(
                Some(Tone::Warning),
                format!(
                    "{scenario}: not compared: the run on one of the builds has left no outputs"
                ),
            ),
            Likeness::Different(Difference { at, what, .. }) => Block::Text(
                Some(Tone::Warning),
                format!("{scenario}: your build differs from the baseline after {at}: {what}"),
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use determinism::Time;
    use invariants::outputs::Output;

    use super::*;

    fn different() -> Likeness {
        let mut ours = Outputs::default();
        ours.records = vec![Output::new(Time::ZERO, "a".to_owned(), "a".to_owned())];
        Likeness::of_outputs([Some(&ours), Some(&Outputs::default())], false)
    }

    #[test]
    fn timing_is_blamed_only_if_both_runs_have_outputs() {
        let outputs = Outputs::default();
        let (some, of) = (Some(&outputs), Likeness::of_outputs);
        assert!(matches!(of([some, some], false), Likeness::OtherTiming));
        assert!(matches!(of([some, None], false), Likeness::NotCompared));
        assert!(matches!(of([None, some], false), Likeness::NotCompared));
        assert!(matches!(of([some, some], true), Likeness::Same));
        assert!(matches!(different(), Likeness::Different(_)));
    }

    #[test]
    fn a_verdict_is_not_green_if_the_builds_differ() {
        use Likeness::{NotCompared, OtherTiming, Same};
        let differs = "passed, but differs from the baseline";
        let not_compared = "passed, but not compared with the baseline";
        let (passed, failed) = ((Tone::Good, "passed"), (Tone::Bad, "failed"));
        for ((tone, label), all, expected) in [
            (passed, vec![Same, OtherTiming], passed),
            (
                passed,
                vec![different(), NotCompared],
                (Tone::Warning, differs),
            ),
            (passed, vec![NotCompared], (Tone::Warning, not_compared)),
            (failed, vec![different()], failed),
        ] {
            let mut verdict = Summary::new(tone, label, "");
            Likeness::mark(&mut verdict, &all);
            assert_eq!((verdict.tone, &*verdict.label), expected);
        }
    }
}
