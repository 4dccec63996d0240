//! Decides which known bugs a campaign accepts, and tells which of them it has hit.

use campaign::{AcceptedBugs, Summary};
use engine::judge::{Acceptance, KnownBugsHit};
use terminal::Diagnosis;

use super::arguments::ExploreArgs;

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
}
