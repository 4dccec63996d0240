//! [`Control`]: shows whether an injected bug or a changed rule makes any difference to a campaign.

use std::sync::atomic::{AtomicBool, Ordering};

use search::explore::CoverageEvent;

use crate::campaign::Campaign;
use crate::result::SeedResult;

/// A campaign without one injected bug or changed rule. Seeds also run in it, until one of them differs.
#[derive(Debug)]
pub struct Control {
    pub id: &'static str,
    campaign: Campaign,
    has_differed: AtomicBool,
}

impl Control {
    /// `campaign` is the one without the bug or the rule change `id`.
    pub fn new(id: &'static str, campaign: Campaign) -> Self {
        Control {
            id,
            campaign,
            has_differed: AtomicBool::new(false),
        }
    }

    /// Whether this seed, and every other one so far, has the same run in the control.
    pub(crate) fn agrees_with(&self, result: &SeedResult) -> bool {
        if self.has_differed.load(Ordering::Relaxed) {
            return false;
        }
        let control = self.campaign.run_seed(result.seed, &[]);
        // Only the original run can have rule coverage.
        let rule_kinds: Vec<_> = self
            .campaign
            .rules()
            .into_iter()
            .map(|rule| CoverageEvent::from(rule).kind)
            .collect();
        let mut reached = result.reached.clone();
        reached.retain(|point| !rule_kinds.contains(&&*point.kind));
        // A hash covers neither the disks, nor the source of the bootstrap records, nor all violations.
        let agrees = (
            (control.hash, control.other_hash),
            &control.reached,
            &control.excused,
            control.has_failed(),
        ) == (
            (result.hash, result.other_hash),
            &reached,
            &result.excused,
            result.has_failed(),
        );
        self.has_differed.fetch_or(!agrees, Ordering::Relaxed);
        agrees
    }
}
