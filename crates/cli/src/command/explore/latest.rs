//! Decides whether a search uses the profile `latest`.

use campaign::{ProfileKind, has_resumable_seeds};
use invariants::known_failures::findings;
use releases::KNOWN_BUGS;
use search::explore::keeps_frozen_run;
use terminal::Diagnosis;

use super::arguments::{ExploreArgs, Latest};
use super::signatures::is_signature;

impl ExploreArgs {
    /// If `--for` has selected `latest`, the options that run and judge this seed in the same way without `--for`.
    pub(super) fn with_explicit_defaults(&self, seed: u64) -> Option<Self> {
        if self.latest != Some(Latest::Default) {
            return None;
        }
        let mut args = self.clone();
        let accepts_all_anyway =
            self.accept.is_empty() && (self.new_only || self.runs_upgrade_paths());
        if accepts_all_anyway || self.accept == ["none"] || self.accept == ["all"] {
            return None;
        } else if keeps_frozen_run(seed) {
            args.latest = None;
            if args.profile == ProfileKind::Latest {
                args.profile = ProfileKind::All;
            }
        } else if self.accepts_latest_causes() {
            args.accept.retain(|name| is_signature(name));
            if args.accept.is_empty() {
                args.accept.push("all");
            } else {
                // `all` cannot stand beside a signature.
                args.accept.extend(KNOWN_BUGS.iter().map(|bug| bug.id));
                args.accept.extend(findings().map(|(name, _)| name));
                args.accept.extend(invariants::bugs_of_real_nodes());
            }
        }
        Some(args)
    }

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

#[cfg(test)]
mod tests {
    use clap::Parser;

    use super::{ExploreArgs, keeps_frozen_run};

    #[derive(Parser)]
    struct Command {
        #[command(flatten)]
        args: ExploreArgs,
    }

    #[test]
    fn the_command_of_a_seed_names_the_defaults_of_a_time_limit() {
        let [frozen, other] = [true, false].map(|is_frozen| {
            (1..100)
                .find(|seed| keeps_frozen_run(*seed) == is_frozen)
                .unwrap()
        });
        for (options, seed, profile, accepted) in [
            ("", frozen, "all", ""),
            ("", other, "latest", " --accept all"),
            (
                "--accept KAFKA-18106",
                frozen,
                "all",
                " --accept KAFKA-18106",
            ),
            ("--accept KAFKA-18106", other, "latest", " --accept all"),
            ("--accept none", other, "latest", " --accept none"),
            ("--profile latest", frozen, "latest", ""),
        ] {
            let line = format!("explore --for 1s --kafka 3.9.2 {options}");
            let args = Command::parse_from(line.split_whitespace()).args;
            assert_eq!(
                args.resolve_profile().unwrap().repeat_command(seed),
                format!(
                    "kraftsim explore --profile {profile} --seeds {seed} --kafka 3.9.2{accepted}"
                )
            );
        }
    }
}
