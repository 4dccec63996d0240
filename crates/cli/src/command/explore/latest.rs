//! Decides whether a search uses the profile `latest`.

use campaign::{ProfileKind, has_resumable_seeds};
use terminal::Diagnosis;

use super::arguments::{ExploreArgs, Latest};

impl ExploreArgs {
    /// Like [`Self::resolve_releases`], and applies the default profile of `--for`, unless the search resumes one with the earlier default.
    pub(super) fn resolve_profile(&self) -> Result<Self, Diagnosis> {
        let is_default = |option| self.defaulted.contains(option);
        let has_paths = self.upgrade.sources_and_targets().is_some();
        if has_paths && !is_default("profile") && self.profile != ProfileKind::Latest {
            let message = format!(
                "--from and --to cannot be used with --profile {}",
                self.profile
            );
            return Err(
                Diagnosis::new(message).advice("leave out --profile, or use --profile latest")
            );
        }
        let frozen = self.resolve_releases()?;
        let is_resumed =
            || self.counting.resume && has_resumable_seeds(&self.failures, &frozen.resume_key());
        if self.length.is_none()
            || self.upgrade.steps.is_some()
            || !is_default("profile")
            || !is_default("seeds")
            || is_resumed()
        {
            return Ok(frozen);
        }
        let mut args = self.clone();
        (args.profile, args.latest) = (ProfileKind::Latest, Some(Latest::Default));
        args.resolve_releases()
    }
}
