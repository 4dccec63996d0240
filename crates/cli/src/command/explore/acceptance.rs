//! Decides which known bugs a campaign accepts, and tells which of them it has hit.

use campaign::{AcceptedBugs, Summary};
use engine::judge::{Acceptance, KnownBugsHit};
use summary::Block;
use terminal::Diagnosis;

use super::arguments::{ExploreArgs, Latest};

impl ExploreArgs {
    /// The known bugs that the options accept; `None` for the default of the campaign.
    pub(super) fn accepted(&self) -> Result<Option<AcceptedBugs>, Diagnosis> {
        let injected = self.override_args().injected_bugs();
        if let Some(bug) = self.accept.iter().find(|cause| injected.contains(cause)) {
            let message = format!("--with injects {bug}, and an injected bug is never accepted");
            return Err(Diagnosis::new(message).advice("remove it from --with or from --accept"));
        }
        crate::accept::resolve(&self.accept)
    }

    /// Whether the seeds that only `latest` has accept every known bug. With a baseline, known failures fail nothing, and accepting
    /// them could hide an introduced one.
    pub(super) fn accepts_latest_causes(&self) -> bool {
        self.latest == Some(Latest::Default) && self.baseline.is_none()
    }

    /// The known bugs of all seeds. The summary of a shard does not say why one was accepted, so this follows from the options.
    pub(super) fn known_bugs(&self, summary: &Summary) -> KnownBugsHit {
        let option = crate::accept::resolve(&self.accept).ok().flatten();
        let option = option.or(self.new_only.then_some(AcceptedBugs::All));
        let accepted = summary
            .excused
            .iter()
            .map(|(name, _)| (name, Acceptance::ByDefault));
        let others = summary.failed_for.iter().flat_map(|(names, _)| names);
        let bugs = accepted.chain(others.map(|name| (name, Acceptance::NotAccepted)));
        // Mutants and the signatures of failures on jars are no known bugs.
        let bugs = bugs.filter(|(name, _)| releases::harm(name).is_some());
        bugs.map(|(name, acceptance)| {
            if self
                .override_args()
                .injected_bugs()
                .contains(&name.as_str())
            {
                (name, Acceptance::Injected)
            } else if option.as_ref().is_some_and(|option| option.names(name)) {
                (name, Acceptance::Explicitly)
            } else {
                (name, acceptance)
            }
        })
        .collect()
    }

    /// How to accept the known bugs that fail the campaign, and how to fail the others.
    pub(super) fn acceptance_blocks(&self, bugs: &KnownBugsHit) -> Vec<Block> {
        let mut blocks = crate::problems::acceptance_steps(bugs);
        let is_default = self.accepts_latest_causes() && self.accept.is_empty() && !self.new_only;
        if is_default && !self.runs_upgrade_paths() && !bugs.is_empty() {
            blocks.push(Block::note("Without --profile, --for accepts every known bug in five of six seeds; --accept all or none judges all seeds alike."));
        }
        blocks
    }
}
