//! Recovery procedures, each tried on copies.

use std::collections::BTreeSet;

use records::NodeId;
use rehearse::diagnose::{Finding, ProcedureKind, RecoveryProcedure, Trial};
use rehearse::{Edit, Plan, Timings};

use super::lost_brokers::without_disks;
use crate::command::rehearse::timings::Runner;
use crate::command::rehearse::verdict::Given;

/// A procedure for several faults has at most so many parts.
const MAX_PARTS: usize = 12;
/// So many runs tell whether a part of a procedure helps.
const FEW_SEEDS: u64 = 4;

/// A procedure after which every run has a leader, and every node that it touches is healthy.
pub(super) struct Remedy {
    pub(super) way: RecoveryProcedure,
    /// What came of it.
    pub(super) trial: Trial,
    /// Brokers whose replicas are gone, whatever becomes of the metadata.
    pub(super) lost_brokers: Vec<NodeId>,
}

/// The search for the procedures of one cluster.
pub(super) struct Search<'a> {
    pub(super) runner: &'a Runner<'a>,
    pub(super) given: &'a Given,
    pub(super) plan: &'a Plan,
    /// The cluster without any procedure.
    pub(super) now: &'a Trial,
    pub(super) seeds: u64,
    /// Whether all nodes have the same undamaged log, so that it does not matter which of them elect the leader.
    pub(super) logs_agree: bool,
}

/// What is wrong at the end of any run.
pub(super) fn findings_of(timings: &Timings) -> impl Iterator<Item = &Finding> {
    let last = timings
        .endings
        .iter()
        .filter_map(|ending| ending.example.phases.last());
    last.flat_map(|phase| &phase.findings)
}

impl Search<'_> {
    /// The least destructive first. Where one is lossless, no lossy one is returned.
    pub(super) fn remedies(&self, findings: &[Finding]) -> Vec<Remedy> {
        let singles = distinct(findings.iter().flat_map(|finding| &finding.ways_out));
        let mut remedies: Vec<Remedy> = Vec::new();
        for kind in singles
            .iter()
            .map(RecoveryProcedure::kind)
            .collect::<BTreeSet<_>>()
        {
            // Several nodes can have the same fault, and then one procedure should repair all of them.
            let each = findings
                .iter()
                .filter_map(|finding| finding.ways_out.iter().find(|way| way.kind() == kind));
            let each = distinct(each);
            let touched: Vec<_> = each.iter().flat_map(|way| way.touched(self.plan)).collect();
            let are_disjoint = touched.iter().collect::<BTreeSet<_>>().len() == touched.len();
            let all = joined(&each)
                .filter(|_| each.len() > 1 && are_disjoint && kind != ProcedureKind::StartLater);
            if let Some(remedy) = all.and_then(|way| self.tried(&way)) {
                remedies.push(remedy);
            } else {
                let own = singles.iter().filter(|way| way.kind() == kind);
                remedies.extend(own.filter_map(|way| self.tried(way)));
            }
        }
        let is_mild =
            |one: &Remedy| one.trial.is_well() && one.way.kind() < ProcedureKind::ShrinkQuorum;
        if !remedies.iter().any(is_mild) {
            // A rare fault can escape the few seeds, and then fail the whole procedure.
            let all_seeds = (self.seeds > FEW_SEEDS).then_some(self.seeds);
            let mut ways = [FEW_SEEDS]
                .into_iter()
                .chain(all_seeds)
                .map_while(|seeds| self.step_by_step(findings, seeds));
            let new = ways.find_map(|way| self.tried(&way));
            let new = new.filter(|new| remedies.iter().all(|one| one.way != new.way));
            remedies.extend(new);
        }
        prefer(&mut remedies, |one| !one.trial.has_losses());
        prefer(&mut remedies, |one| {
            one.way.kind() != ProcedureKind::Reformat
        });
        prefer(&mut remedies, |one| one.trial.left_out.is_empty());
        remedies.sort_by_key(|one| (one.trial.missing.len(), one.way.kind()));
        remedies
    }

    /// What comes of a procedure, if it helps. A single run sorts most of those out that do not.
    fn tried(&self, way: &RecoveryProcedure) -> Option<Remedy> {
        self.run(way, 1)
            .filter(|one| Trial::of(one).always_leads())?;
        let trial = self.works(way, self.seeds)?;
        // A cluster that has a leader and all its metadata is not helped by losing some of it.
        let is_worse = self.now.always_leads()
            && self.now.without_version == 0
            && (trial.missing.len(), trial.has_losses())
                > (self.now.missing.len(), self.now.has_losses());
        let helps = trial.is_well() || (trial.helps_after(self.now) && !is_worse);
        helps.then(|| Remedy {
            way: way.clone(),
            trial,
            lost_brokers: without_disks(self.given, way),
        })
    }

    fn works(&self, way: &RecoveryProcedure, seeds: u64) -> Option<Trial> {
        let (timings, touched) = (self.run(way, seeds)?, way.touched(self.plan));
        let mut trial = Trial::of(&timings);
        let mut last = timings
            .endings
            .iter()
            .filter_map(|ending| ending.example.phases.last());
        let is_healthy = last.all(|phase| {
            phase.audit.is_compared && phase.replaced.iter().all(|id| !touched.contains(id))
        });
        let phases = timings
            .endings
            .iter()
            .flat_map(|ending| &ending.example.phases);
        let mut responses = phases.filter_map(|phase| phase.codes.last());
        let works = is_healthy
            && responses.all(|code| *code == engine::observer::ResponseCode::NONE)
            && trial.left_out.is_disjoint(&touched)
            && trial.left_out.is_subset(&self.now.left_out);
        if works && !self.logs_agree && !trial.has_losses() {
            for plan in way.with_each_majority_first(self.plan) {
                let worst = Trial::of(&self.runner.trial(&plan, 1)?);
                trial.losses.extend(worst.losses);
                trial.missing.extend(worst.missing);
            }
            // A log with a higher epoch wins in the end, but until then such a majority is a second cluster.
            let voters = &timings.endings[0].example.phases[0].facts.as_ref()?.voters;
            let mut behind = self.given.behind(voters);
            behind.retain(|id| way.lets_vote_as_it_is(*id));
            if behind.len() > voters.len() / 2 && !trial.has_losses() {
                return None;
            }
        }
        works.then_some(trial)
    }

    fn run(&self, way: &RecoveryProcedure, seeds: u64) -> Option<Timings> {
        let plan = way
            .is_possible_on(self.plan)
            .then(|| way.tried_on(self.plan))?;
        self.runner.trial(&plan, seeds.min(self.seeds))
    }

    /// Repairs one fault after the other, because a node shows only the first of its faults. Then drops the parts that are not needed.
    fn step_by_step(&self, findings: &[Finding], seeds: u64) -> Option<RecoveryProcedure> {
        let (mut parts, mut open) = (Vec::new(), findings.to_vec());
        let is_enough = |parts: &[RecoveryProcedure]| {
            let trial = joined(parts).and_then(|way| self.works(&way, seeds));
            trial.is_some_and(|trial| trial.is_well())
        };
        while !is_enough(&parts) {
            let (way, left) = self
                .next_part(&parts, &open)
                .filter(|_| parts.len() < MAX_PARTS)?;
            open.retain(|finding| !finding.ways_out.contains(&way) && findings.contains(finding));
            open.extend(left);
            parts.push(way);
        }
        for at in (0..parts.len()).rev() {
            let fewer = [&parts[..at], &parts[at + 1..]].concat();
            if is_enough(&fewer) {
                parts = fewer;
            }
        }
        joined(&parts)
    }

    /// The least destructive procedure that removes its own finding, and the findings after it.
    fn next_part(
        &self,
        parts: &[RecoveryProcedure],
        open: &[Finding],
    ) -> Option<(RecoveryProcedure, Vec<Finding>)> {
        let candidates = open
            .iter()
            .flat_map(|finding| finding.ways_out.iter().map(move |way| (finding, way)));
        let mut candidates: Vec<_> = candidates
            .filter(|(_, way)| !parts.contains(way) && way.kind() != ProcedureKind::Reformat)
            .collect();
        candidates.sort_by_key(|(_, way)| way.kind());
        candidates.dedup();
        candidates.into_iter().find_map(|(finding, way)| {
            let timings = self.run(&joined(&[parts, std::slice::from_ref(way)].concat())?, 1)?;
            let left: Vec<Finding> = findings_of(&timings).cloned().collect();
            // A node that waits for a leader in vain never shows its fault.
            let waits = way
                .edits
                .iter()
                .any(|edit| matches!(edit, Edit::StartLast(_)));
            let is_gone = !left.iter().any(|one| one.sentence == finding.sentence)
                && (!waits || Trial::of(&timings).always_leads());
            is_gone.then(|| (way.clone(), left))
        })
    }
}

/// Keeps only the better remedies, if there are any.
fn prefer(remedies: &mut Vec<Remedy>, is_better: impl Fn(&Remedy) -> bool) {
    if remedies.iter().any(&is_better) {
        remedies.retain(is_better);
    }
}

fn distinct<'a>(ways: impl Iterator<Item = &'a RecoveryProcedure>) -> Vec<RecoveryProcedure> {
    let mut distinct: Vec<RecoveryProcedure> = Vec::new();
    for way in ways {
        let is_same = |known: &RecoveryProcedure| {
            (&known.edits, known.first, &known.steps) == (&way.edits, way.first, &way.steps)
        };
        if !distinct.iter().any(is_same) {
            distinct.push(way.clone());
        }
    }
    distinct
}

fn joined(ways: &[RecoveryProcedure]) -> Option<RecoveryProcedure> {
    ways.iter().cloned().reduce(|all, way| all.and(&way))
}
