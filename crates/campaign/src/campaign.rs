use std::collections::BTreeSet;

use std::sync::Arc;

use engine::judge::AcceptedBugs;
use engine::run::BugOverrides;
use releases::{ActiveRule, Release};
use search::explore::{CoverageEvent, Exploration};
use upgrade::{Checker, Generator};

use crate::replay::Replay;
use crate::result::{CoveragePoint, SeedResult, to_strings};
use crate::upgrades::GeneratedPaths;

/// A family of randomized runs: maps each seed to a fault-injection run or to an upgrade path.
#[derive(Clone, Debug)]
pub struct Campaign {
    kind: Kind,
    pub(crate) accepted: AcceptedBugs,
}

#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "a campaign has one")]
enum Kind {
    /// A round-robin of profiles. The seed selects one slot.
    Faults(Vec<Slot>),
    Upgrades(GeneratedPaths),
}

#[derive(Clone, Debug)]
struct Slot {
    /// The prefix of each seed's description, which identifies the profile.
    label: String,
    exploration: Arc<Exploration>,
}

fn slot_of(slots: &[Slot], seed: u64) -> &Slot {
    &slots[(seed % slots.len() as u64) as usize]
}

/// Spreads the slots of each profile over the round, so that even a few seeds are a fair sample.
fn round_robin(profiles: Vec<(&str, Exploration, usize)>) -> Vec<Slot> {
    let mut positioned_slots = Vec::new();
    for (name, exploration, count) in profiles {
        let slot = Slot {
            label: format!("profile {name}: "),
            exploration: Arc::new(exploration),
        };
        positioned_slots
            .extend((0..count).map(|number| ((2 * number + 1) * 1_000 / count, slot.clone())));
    }
    assert!(!positioned_slots.is_empty(), "some profile has a slot");
    positioned_slots.sort_by_key(|(position, _)| *position);
    positioned_slots.into_iter().map(|(_, slot)| slot).collect()
}

impl Campaign {
    fn of(kind: Kind) -> Self {
        let accepted = AcceptedBugs::NONE;
        Campaign { kind, accepted }
    }

    /// A campaign that injects faults into clusters.
    pub fn from_exploration(exploration: Exploration) -> Self {
        Campaign::of(Kind::Faults(vec![Slot {
            label: String::new(),
            exploration: Arc::new(exploration),
        }]))
    }

    /// A campaign over several profiles, each with its name and its number of slots in the round-robin. A seed produces
    /// the same run as it does when its profile runs alone.
    ///
    /// # Panics
    ///
    /// Panics if no profile has a slot.
    pub fn from_profiles(profiles: Vec<(&str, Exploration, usize)>) -> Self {
        Campaign::of(Kind::Faults(round_robin(profiles)))
    }

    /// Sets the known causes whose failures do not fail the campaign.
    #[must_use]
    pub fn accepting(self, accepted: AcceptedBugs) -> Self {
        Campaign { accepted, ..self }
    }

    /// The generator of the seed's fault-injection run; `None` if the campaign runs upgrade paths.
    pub(crate) fn exploration(&self, seed: u64) -> Option<&Exploration> {
        match &self.kind {
            Kind::Faults(slots) => Some(&slot_of(slots, seed).exploration),
            Kind::Upgrades(_) => None,
        }
    }

    pub(crate) fn upgrades(&self) -> Option<&GeneratedPaths> {
        match &self.kind {
            Kind::Upgrades(paths) => Some(paths),
            Kind::Faults(_) => None,
        }
    }

    /// Whether the JVM driver of a real node has failed, which invalidates all later runs.
    pub(crate) fn has_driver_failure(&self) -> bool {
        let has_failed = |release| {
            node::external::Runner::for_release(release)
                .is_some_and(|driver| driver.failure().is_some())
        };
        match &self.kind {
            Kind::Faults(slots) => slots[0].exploration.releases().any(has_failed),
            Kind::Upgrades(paths) => paths.releases.iter().copied().any(has_failed),
        }
    }

    /// A campaign that runs the upgrade paths of `generator`. Fails if its releases or the bug overrides are invalid.
    pub fn from_upgrade_generator(
        generator: Generator,
        bug_overrides: BugOverrides,
    ) -> Result<Self, upgrade::Error> {
        let releases: BTreeSet<Release> = generator
            .pairs()?
            .into_iter()
            .flat_map(<[Release; 2]>::from)
            .collect();
        Checker::of(AcceptedBugs::All, bug_overrides.clone()).validate(releases.clone())?;
        Ok(Campaign::of(Kind::Upgrades(GeneratedPaths {
            generator,
            bug_overrides,
            releases,
        })))
    }

    /// The coverage points that a sufficiently long campaign must reach.
    pub fn coverage_targets(&self) -> BTreeSet<CoveragePoint> {
        let goals = self
            .exploration(0)
            .map_or_default(Exploration::coverage_goals);
        goals.into_iter().map(CoveragePoint::from).collect()
    }

    /// The release-specific behaviors (rules) that [`Self::run_seed`] can vary to test whether they affect a run.
    pub fn rules(&self) -> Vec<ActiveRule> {
        self.exploration(0)
            .map_or_default(Exploration::active_rules)
    }

    /// Runs a seed and attributes its failures to known causes. Each of `rules` counts as covered if varying it changes the run.
    pub fn run_seed(&self, seed: u64, rules: &[ActiveRule]) -> SeedResult {
        match &self.kind {
            Kind::Faults(slots) => self.fault_result(slot_of(slots, seed), seed, rules),
            Kind::Upgrades(paths) => paths.result(seed, &self.accepted),
        }
    }

    fn fault_result(&self, slot: &Slot, seed: u64, rules: &[ActiveRule]) -> SeedResult {
        let Slot { label, exploration } = slot;
        let mut outcome = exploration.run_seed(seed);
        let covered_rules = outcome.effective_rules(rules);
        outcome
            .reached
            .extend(covered_rules.into_iter().map(CoverageEvent::from));
        let judgement = outcome.verdict(self.accepted.clone());
        let mut result = SeedResult {
            seed,
            hash: outcome.hash,
            description: format!("{label}{}", outcome.drawn), // `drawn` describes the generated cluster.
            switched_off: to_strings(outcome.switched_off.iter().copied()),
            reached: outcome
                .reached
                .into_iter()
                .map(CoveragePoint::from)
                .collect(),
            events: outcome.events,
            messages: outcome.messages,
            faults: outcome.faults,
            simulated_us: outcome.simulated.as_micros(),
            recovery_us: outcome.recovered_in.map(determinism::Time::as_micros),
            ..SeedResult::of(&judgement)
        };
        result.mark_injected(&exploration.bug_overrides().with);
        result.record_jar_violations(
            &judgement,
            &Vec::from_iter(exploration.releases()),
            &self.accepted,
        );
        result
    }

    /// Runs a seed and returns the hash of the run, without attributing failures to known bugs.
    pub(crate) fn run_and_hash(&self, seed: u64) -> u64 {
        match &self.kind {
            Kind::Faults(slots) => slot_of(slots, seed).exploration.run_seed(seed).hash,
            Kind::Upgrades(paths) => paths.verdict(seed, &self.accepted).hash,
        }
    }

    /// Reruns a seed, and returns its full run with a scenario that reproduces it.
    pub fn replay(&self, seed: u64) -> Replay {
        self.shrink_path((seed, None), 0, &|| true)
    }

    /// Shrinks the upgrade path of a seed for about `event_budget` events, or until `should_stop` returns true. Fault campaigns are only
    /// replayed. With real nodes, `signature` selects the failure to preserve.
    #[doc(hidden)]
    pub fn shrink_path(
        &self,
        (seed, signature): (u64, Option<&str>),
        event_budget: u64,
        should_stop: &dyn Fn() -> bool,
    ) -> Replay {
        match &self.kind {
            Kind::Faults(slots) => slot_of(slots, seed).replay(seed),
            Kind::Upgrades(paths) => {
                paths.shrink((seed, signature), &self.accepted, event_budget, should_stop)
            }
        }
    }
}

impl Slot {
    fn replay(&self, seed: u64) -> Replay {
        let outcome = self.exploration.run_seed(seed);
        let recovery = outcome
            .recovered_in
            .map(|took| format!("recovered {took} after the last fault"));
        let lines = outcome
            .script
            .iter()
            .map(ToString::to_string)
            .chain(recovery);
        let heading = format!("seed {seed}: {}{}\n", self.label, outcome.drawn);
        let description = lines.fold(heading, |text, line| text + "  " + &line + "\n");
        Replay {
            seed,
            hash: outcome.hash,
            scenario: outcome.scenario(),
            repeats: outcome.check_summary().repeats().to_vec(),
            violations: outcome.violations,
            description,
            steps: Vec::new(),
            decisive: None,
        }
    }
}
