//! Builds a campaign (one randomized simulation per seed) from the arguments of `explore`.

use campaign::{AcceptedBugs, Campaign, ProfileKind};
use engine::run::BugOverrides;
use releases::raft::VoterRecords;
use releases::{KnownBug, Release};
use search::explore::{Exploration, Profile, QuorumKind, Selection};
use terminal::Diagnosis;
use upgrade::{Brokers, Error, Generator};

use super::arguments::ExploreArgs;

impl ExploreArgs {
    pub(super) fn campaign(&self) -> Result<Campaign, Diagnosis> {
        let default = if self.new_only {
            AcceptedBugs::All
        } else {
            AcceptedBugs::NONE
        };
        let accepted = self.accepted()?.unwrap_or(default);
        Ok(self.base_campaign()?.accepting(accepted))
    }

    /// The `--with` bugs that all releases already have. Empty with `--new-only`, which removes known bugs unless `--with` names them.
    pub(super) fn redundant_bugs(&self) -> Vec<&'static str> {
        let releases = self.kafka_releases();
        if self.new_only || releases.is_empty() {
            return Vec::new();
        }
        let is_in_all = |bug: &KnownBug| releases.iter().all(|release| bug.is_in(*release));
        let injected = self.overrides.injected_bugs.iter().copied();
        injected
            .filter(|id| KnownBug::named(id).is_ok_and(is_in_all))
            .collect()
    }

    fn base_campaign(&self) -> Result<Campaign, Diagnosis> {
        if let Some((from, to)) = self.upgrade.sources_and_targets() {
            return self.path_campaign(from.0, to.0);
        }
        let releases = &self.kafka_releases();
        let selection = &Selection {
            situations: self.situations.clone(),
            voters: self.voters,
            quorum: self.quorum,
        };
        let overrides = self.bug_overrides(releases)?;
        let exploration = |profile: &ProfileKind| {
            check_quorum_kind(profile, releases, selection)?;
            exploration_for_profile(profile, releases, overrides.clone())?
                .with_selection(selection.clone())
                .map_err(Diagnosis::new)
        };
        if self.profile != ProfileKind::Latest {
            return exploration(&self.profile).map(Campaign::from_exploration);
        }
        // Fail if even `bootstrap` cannot run with these releases and options. Other unsupported profiles are skipped.
        exploration(&ProfileKind::Faults(Profile::Bootstrap))?;
        let is_unusable = |profile: &ProfileKind| {
            *profile == ProfileKind::Faults(Profile::Combined) && self.has_jars()
        };
        let mix = ProfileKind::mix();
        let usable = mix.iter().filter(|(profile, _)| !is_unusable(profile));
        let profiles = usable.filter_map(|(profile, slots)| {
            Some((profile.name(), exploration(profile).ok()?, *slots))
        });
        Ok(Campaign::from_profiles(profiles.collect()))
    }

    fn path_campaign(&self, from: Vec<Release>, to: Vec<Release>) -> Result<Campaign, Diagnosis> {
        let overrides = self.bug_overrides(&[&from[..], &to].concat())?;
        let path = self.upgrade.path()?;
        if let Some(path) = &path {
            let (first, newest) = (path.setup().release, path.releases().pop());
            if !from.contains(&first) || newest.is_some_and(|newest| !to.contains(&newest)) {
                let newest = newest.unwrap_or(first);
                let advice = format!("write --from {first} --to {newest}");
                return Err(
                    Diagnosis::new("--steps has other releases than --from and --to")
                        .advice(advice),
                );
            }
        }
        let mut generator = Generator::new(from, to);
        if let Some(quorum) = self.quorum {
            generator = generator.quorum(quorum);
        }
        if let Some(voters) = self.voters {
            generator = generator.voters([voters as usize]);
        }
        if let Some(path) = path {
            generator = generator.fixed(path);
        }
        if self.unsupported {
            generator = generator.unsupported();
        }
        if self.brokers {
            generator = generator.brokers([
                Brokers::Separate(1),
                Brokers::Separate(3),
                Brokers::Combined,
            ]);
        }
        Campaign::from_upgrade_generator(generator, overrides).map_err(|error| {
            let diagnosis = Diagnosis::new(&error).at(self.title());
            match error {
                Error::UnsupportedCluster(_) => {
                    diagnosis.advice("leave out --quorum dynamic, or begin on 3.9 or later")
                }
                _ => diagnosis,
            }
        })
    }

    fn bug_overrides(&self, releases: &[Release]) -> Result<BugOverrides, Diagnosis> {
        for release in releases {
            self.overrides.rules_of(*release)?;
        }
        let mut overrides = self.overrides.overrides()?;
        if self.new_only {
            overrides = overrides.without_known_bugs(releases);
        }
        Ok(overrides)
    }
}

/// Builds the random run generator of a single fault profile.
///
/// # Panics
///
/// If `profile` is `latest`.
pub(crate) fn exploration_for_profile(
    profile: &ProfileKind,
    releases: &[Release],
    overrides: BugOverrides,
) -> Result<Exploration, Diagnosis> {
    match profile {
        ProfileKind::Recipe { recipe, .. } => {
            Exploration::from_recipe(recipe.clone(), releases, overrides).map_err(Diagnosis::new)
        }
        ProfileKind::Faults(profile) => {
            Exploration::new(*profile, releases, overrides).map_err(Diagnosis::new)
        }
        ProfileKind::Latest => unreachable!("this is not a single exploration"),
    }
}

/// Fails if the runs need a dynamic quorum (KIP-853) and a release does not support it.
fn check_quorum_kind(
    profile: &ProfileKind,
    releases: &[Release],
    selection: &Selection,
) -> Result<(), Diagnosis> {
    let quorum = match profile {
        ProfileKind::Faults(Profile::Membership) => Some(QuorumKind::Dynamic),
        ProfileKind::Recipe { recipe, .. } => selection.quorum.or(recipe.quorum),
        _ => selection.quorum,
    };
    let lacks_kip_853 =
        |release: &&Release| release.rules().raft.voter_records == VoterRecords::Unsupported;
    match releases.iter().find(lacks_kip_853) {
        Some(release) if quorum == Some(QuorumKind::Dynamic) => {
            let problem = format!("these runs need a dynamic quorum, but Kafka {release} has none");
            let advice =
                "use --quorum static and a profile other than membership, or Kafka 3.9 or later";
            Err(Diagnosis::new(problem).advice(advice))
        }
        _ => Ok(()),
    }
}
