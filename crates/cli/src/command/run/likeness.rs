//! What `run --baseline` says about two builds, apart from their failures.

use engine::playback::ScenarioOutcome;
use invariants::outputs::Difference;
use summary::{Block, Tone};

/// How the tool's files, the committed records and the responses compare with the baseline's.
#[derive(Clone, Debug)]
pub(crate) enum Likeness {
    Same,
    OtherTiming,
    Different(Difference),
}

impl Likeness {
    pub(super) fn of(ours: &ScenarioOutcome, theirs: &ScenarioOutcome) -> Self {
        let outputs = [ours, theirs].map(|run| run.judgement.check_summary().outputs.as_deref());
        match outputs[0]
            .zip(outputs[1])
            .and_then(|(a, b)| a.difference_from(b))
        {
            Some(difference) => Likeness::Different(difference),
            None if ours.hash == theirs.hash => Likeness::Same,
            None => Likeness::OtherTiming,
        }
    }

    pub(super) fn block(&self, scenario: &str) -> Block {
        match self {
            Likeness::Same => Block::text(format!("{scenario}: the builds did exactly the same")),
            Likeness::OtherTiming => Block::text(format!(
                "{scenario}: the builds differ, first in a way that timing can explain"
            )),
            Likeness::Different(Difference { at, what, .. }) => Block::Text(
                Some(Tone::Warning),
                format!("{scenario}: your build differs from the baseline after {at}: {what}"),
            ),
        }
    }
}
