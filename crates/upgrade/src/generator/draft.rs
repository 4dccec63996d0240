//! Draws the steps of a path.

use determinism::Rng;
use engine::operator::RollOrder;
use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use releases::Release;
use scenario::action::RELEASE_VERSION;
use search::workload::{Draw, Fault, supports};

use crate::expected::{ExpectedState, finalization};
use crate::path::{Brokers, UpgradePath};
use crate::step::{FeatureLevel, Mistake, Step};

/// An upgrade path under construction. A method that returns `bool` reports whether it added its steps, unless noted.
pub(super) struct Draft<'a> {
    pub(super) path: UpgradePath,
    pub(super) state: ExpectedState,
    pub(super) rng: &'a mut Rng,
    /// The release to which the path upgrades.
    pub(super) target: Release,
}

impl Draft<'_> {
    /// Adds `step` if the current state supports it.
    fn add(&mut self, step: Step) -> bool {
        let Ok(next) = self.state.after(step) else {
            return false;
        };
        self.state = next;
        self.path.push(step);
        true
    }

    /// Adds an update that comes in the middle of a roll, or that would lose metadata.
    fn add_refused(&mut self, update: FeatureLevel) -> bool {
        self.state.refuses(update) && self.add(Step::Mistake(self.state.as_mistake(update)))
    }

    /// Sometimes switches to one of the `older` releases that can run, from which the upgrade then begins.
    pub(super) fn visit_older_release(&mut self, older: &[Release]) {
        let mut older = older.to_vec();
        older.retain(|release| self.state.check_can_run(*release).is_ok());
        if !older.is_empty() && self.rng.chance(1, 3) {
            let release = self.rng.choose(&older);
            self.switch_release(release);
        }
    }

    pub(super) fn add_upgrade_steps(&mut self, intermediate: Option<Release>) {
        let to = self.target;
        let (from, version) = (self.state.release, self.state.level(METADATA_VERSION));
        let latest = from.features().latest_production.0;
        if version < latest && (self.rng.chance(1, 3) || !supports(to, METADATA_VERSION, version)) {
            self.add(Step::Upgrade(FeatureLevel::new(METADATA_VERSION, latest)));
        }
        self.add_maintenance(1, 2);
        // A network partition interrupts the upgrade, and the operator rolls back with a full restart.
        if self.rng.chance(1, 10) && self.switch_release(to) {
            let last = self.path.steps.len() - 1;
            self.path.steps[last].fault = Some(Fault::Partition);
            self.add(Step::Restart(from));
            return;
        }
        if let Some(release) = intermediate {
            self.switch_release(release);
            if self.rng.chance(1, 2) {
                self.finalize();
            }
        }
        if self.rng.chance(1, 3)
            && self.roll_partly(to)
            && self.rng.chance(1, 2)
            && self.try_final_rollback()
        {
            return;
        }
        self.switch_release(to);
        self.add_maintenance(2, 3);
        if self.rng.chance(1, 4) && self.try_final_rollback() {
            return;
        }
        if self.state.release != to {
            self.switch_release(to);
        }
        self.finalize();
        self.add_maintenance(1, 2);
        let has_rolled_back = self.rng.chance(1, 2) && self.roll_back();
        // Only a restart shows whether the nodes can read what they have written at the new levels.
        if !has_rolled_back && self.rng.chance(1, 3) {
            self.switch_release(to);
        }
    }

    fn random_order(&mut self) -> RollOrder {
        use RollOrder::{BrokersFirst, LeaderFirst, LeaderLast, Random};
        let extra_order = match self.state.setup.brokers {
            Brokers::Separate(_) => BrokersFirst,
            _ => LeaderLast,
        };
        self.rng
            .choose(&[LeaderLast, LeaderFirst, Random, extra_order])
    }

    fn switch_release(&mut self, release: Release) -> bool {
        let step = if self.rng.chance(1, 6) {
            Step::Restart(release)
        } else {
            Step::Roll(release, self.random_order())
        };
        self.add(step)
    }

    fn roll_partly(&mut self, to: Release) -> bool {
        let nodes = self
            .rng
            .range(1, (self.state.nodes().len() as u64 - 1).max(1));
        let step = Step::PartialRoll(to, self.random_order(), nodes as usize);
        let is_added = self.add(step);
        if self.rng.chance(1, 3) {
            self.add_refused(finalization(to));
        } else if self.rng.chance(2, 3) {
            let updates: [_; 10] = std::array::from_fn(|_| self.random_level(to));
            let mut mistakes = updates.into_iter().map(Mistake::UpgradeWhileOldNodeIsDown);
            mistakes.any(|mistake| self.add(Step::Mistake(mistake)));
        }
        is_added
    }

    fn finalize(&mut self) {
        // Some operators raise the levels one at a time, so the cluster also runs at those in between.
        for _ in 0..self.rng.choose(&[0, 0, 1, 3]) {
            let levels: [_; 10] = std::array::from_fn(|_| self.random_level(self.state.release));
            let mut higher = levels.into_iter();
            higher.any(|update| {
                update.level > self.state.level(update.feature) && self.add(Step::Upgrade(update))
            });
        }
        let mut update = finalization(self.state.release);
        if self.rng.chance(1, 3) {
            update.feature = METADATA_VERSION;
        }
        self.add(Step::Upgrade(update));
    }

    fn roll_back(&mut self) -> bool {
        let downgrades = self.state.downgrades_for_rollback();
        downgrades.is_some_and(|steps| steps.into_iter().all(|step| self.add(step)))
            && self.switch_release(self.state.setup.release)
    }

    /// Tries a rollback, and returns whether the path ends with it. Otherwise the operator continues with the upgrade.
    fn try_final_rollback(&mut self) -> bool {
        self.roll_back() && self.rng.chance(2, 3)
    }

    /// Adds up to three feature or voter changes. Before each one, it continues with probability `numerator / denominator`.
    fn add_maintenance(&mut self, numerator: u64, denominator: u64) {
        for _ in 0..3 {
            if !self.rng.chance(numerator, denominator) || !(0..10).any(|_| self.add_change()) {
                break;
            }
        }
    }

    fn add_change(&mut self) -> bool {
        let voters: Vec<NodeId> = self.state.voters.iter().copied().collect();
        let voter = self.rng.choose(&voters);
        let controller = self.rng.below(self.state.highest_controller_id as u64);
        let controller = NodeId(1 + controller as i32);
        match self.rng.below(26) {
            0 | 1 => self.make_dynamic(),
            2 => self.add(Step::AddController),
            3 => self.add(Step::RetireController(voter)),
            4..7 => self.add(Step::AddController) || self.add(Step::ReplaceController(voter)),
            7..9 => self.add(Step::AddVoter(controller)) || self.add(Step::RemoveVoter(voter)),
            9..13 => self.make_mistake(voter, controller),
            13..17 => {
                let update = self.random_level(self.target);
                self.add(Step::Upgrade(update)) || self.add(Step::Downgrade(update))
            }
            17..19 if self.add(Step::ReplaceController(controller)) => {
                if self.rng.chance(1, 2) {
                    self.make_dynamic();
                }
                true
            }
            _ => self.change_feature(),
        }
    }

    fn make_mistake(&mut self, voter: NodeId, controller: NodeId) -> bool {
        let update = self.random_level(self.target);
        let mistakes = [
            Mistake::Upgrade(update),
            Mistake::Upgrade(update),
            Mistake::Downgrade(update),
            Mistake::UnsafeDowngrade(update),
            Mistake::AddVoter(voter),
            Mistake::RemoveVoter(controller),
        ];
        let mistake = self.rng.choose(&mistakes);
        self.add(Step::Mistake(mistake))
    }

    /// Any production level of any feature of `release`. Half of them are of metadata.version, and near the finalized one.
    fn random_level(&mut self, release: Release) -> FeatureLevel {
        let table = release.features();
        let mut features = Vec::from_iter(table.features);
        features.retain(|feature| feature.name != KRAFT_VERSION);
        let newest = table.latest_production.0;
        let near =
            (self.state.level(METADATA_VERSION) - 3).clamp(table.minimum_bootstrap.0, newest);
        let feature = self.rng.pick(&features).filter(|_| self.rng.chance(1, 2));
        let (name, lowest, highest) = feature.map_or((METADATA_VERSION, near, newest), |feature| {
            (feature.name, 0, feature.latest_production)
        });
        let level = self.rng.range(lowest as u64, highest as u64 + 1);
        FeatureLevel::new(name, level as i16)
    }

    fn make_dynamic(&mut self) -> bool {
        let is_upgraded = self.state.level(KRAFT_VERSION) == 0
            && self.add(Step::Upgrade(FeatureLevel::new(KRAFT_VERSION, 1)));
        self.add(Step::UseBootstrapServers) || is_upgraded
    }

    fn change_feature(&mut self) -> bool {
        let table = self.state.release.features();
        let mut features: Vec<_> = table.features.iter().map(|feature| feature.name).collect();
        features.extend([METADATA_VERSION, METADATA_VERSION, RELEASE_VERSION]);
        let feature = self.rng.choose(&features);
        let difference = self.rng.choose(&[-2, -1, -1, -1, 1, 1, 1, 2]);
        let update = FeatureLevel::new(feature, self.state.level(feature) + difference);
        if difference > 0 {
            self.add(Step::Upgrade(update))
        } else {
            self.add(Step::Downgrade(update)) || self.rng.chance(1, 3) && self.add_refused(update)
        }
    }
}
