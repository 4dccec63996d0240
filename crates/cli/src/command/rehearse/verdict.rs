//! The one verdict of `rehearse` and `diagnose`. Text, JSON, `JUnit`, Markdown, the HTML report and the exit status show it.

mod brokers;
mod given;
mod problem;
mod status;
mod unchecked;

use std::cmp::Reverse;

use rehearse::{Entity, Plan, Timings};
use serde_json::{Value, json};

pub(super) use self::brokers::named as named_brokers;
pub(in crate::command) use self::given::Given;
pub(in crate::command) use self::problem::{Kind, Problem};
pub(in crate::command) use self::status::Status;
use self::unchecked::Unchecked;
use super::args::Requirement;
use super::words;
use terminal::Exit;

/// Printed once below all counts.
pub(in crate::command) const COUNTS_NOTE: &str =
    "counts are possibilities, not probabilities: real timing differs";

/// What the runs of one plan come to.
pub(in crate::command) struct Verdict<'a> {
    pub(in crate::command) plan: &'a Plan,
    pub(in crate::command) timings: &'a Timings,
    /// The worst first.
    pub(in crate::command) problems: Vec<Problem>,
    pub(in crate::command) not_checked: Vec<Unchecked>,
    /// How the input was understood.
    pub(in crate::command) notes: Vec<String>,
    /// From this status on, the exit status is 1.
    pub(in crate::command) fails_from: Status,
}

impl<'a> Verdict<'a> {
    pub(in crate::command) fn of(given: &Given, plan: &'a Plan, timings: &'a Timings) -> Self {
        let mut verdict = Verdict {
            plan,
            timings,
            problems: Vec::new(),
            not_checked: unchecked::all(given, timings),
            notes: notes(given),
            fails_from: Status::Failed,
        };
        verdict.add(problem::of_runs(plan, timings));
        verdict.add(problem::of_input(given).into_iter().map(Problem::from));
        if verdict.is_lossless() {
            verdict.add(problem::majority_behind(given, timings).map(Problem::from));
        }
        verdict
    }

    pub(in crate::command) fn add(&mut self, problems: impl IntoIterator<Item = Problem>) {
        self.problems.extend(problems);
        self.problems
            .sort_by_key(|one| (Reverse(one.kind.status()), one.kind.rank()));
    }

    pub(super) fn require(&mut self, requirement: Requirement) {
        let broken = self.problems.iter().find(|one| match requirement {
            Requirement::Active => matches!(one.kind, Kind::NoController | Kind::RollStopped),
            // Without a controller at the end, nobody can say that nothing is lost.
            Requirement::NoLoss => matches!(one.kind, Kind::Loss { .. }) || self.hides_loss(one),
            Requirement::WayBack => matches!(one.kind, Kind::NoRollback(_) | Kind::NoController),
            Requirement::Available => matches!(
                one.kind,
                Kind::Partitions(_) | Kind::NoController | Kind::NotCompared | Kind::RollStopped
            ),
            Requirement::Healthy => {
                one.kind.status() >= Status::Unhealthy && !matches!(one.kind, Kind::Unmet(..))
            }
        });
        let unmet = broken.map(|one| Problem {
            kind: Kind::Unmet(requirement, one.headline(self.timings)),
            ..*one
        });
        self.add(unmet);
    }

    fn hides_loss(&self, problem: &Problem) -> bool {
        match problem.kind {
            Kind::NoController | Kind::NotCompared => problem.step == Some(self.plan.steps.len()),
            Kind::MajorityBehind(_) => true,
            _ => false,
        }
    }

    pub(in crate::command) fn status(&self) -> Status {
        self.problems
            .first()
            .map_or(Status::Passed, |one| one.kind.status())
    }

    pub(in crate::command) fn has(&self, is_meant: impl Fn(&Kind) -> bool) -> bool {
        self.problems.iter().any(|one| is_meant(&one.kind))
    }

    /// Whether every run was made and compared with the input, and lost nothing.
    pub(in crate::command) fn is_lossless(&self) -> bool {
        !self.has(|kind| {
            matches!(
                kind,
                Kind::Loss { .. } | Kind::Interrupted | Kind::EntryPoint(..)
            )
        }) && !self.problems.iter().any(|one| self.hides_loss(one))
    }

    pub(in crate::command) fn exit(&self) -> Exit {
        if self.status() >= self.fails_from {
            Exit::Failed
        } else {
            Exit::interrupted_if(self.has(|kind| matches!(kind, Kind::Interrupted)))
        }
    }

    /// The problem that the first line names. An unmet requirement is explained by the problem behind it.
    pub(in crate::command) fn worst(&self) -> Option<&Problem> {
        let is_cause = |one: &&Problem| {
            one.kind.status() >= Status::Unhealthy && !matches!(one.kind, Kind::Unmet(..))
        };
        let worst = self
            .problems
            .iter()
            .find(is_cause)
            .or(self.problems.first())?;
        let last = self
            .problems
            .iter()
            .find(|one| self.hides_loss(one) && worst.kind.status() == Status::Unhealthy);
        Some(last.unwrap_or(worst)).filter(|one| one.kind.status() > Status::Passed)
    }

    pub(in crate::command) fn headline(&self) -> String {
        let times = words::times(self.timings.count(), self.timings);
        let well = format!("a controller is active at the end{times}, and nothing is lost");
        match self.worst() {
            None => well,
            Some(one) if one.kind.status() == Status::Warning => {
                format!("{well}; but {}", one.headline(self.timings))
            }
            Some(one) => one.headline(self.timings),
        }
    }

    /// The value of the key `verdict`.
    pub(in crate::command) fn json(&self, headline: &str) -> Value {
        let problems = self
            .problems
            .iter()
            .filter(|one| one.kind.status() > Status::Passed);
        let problems = problems.map(|one| {
            json!({
                "kind": one.kind.name(),
                "status": one.kind.status().name(),
                "step": one.step.map(|at| at + 1),
                "runs": one.runs,
                "text": one.headline(self.timings),
                "details": one.kind.details(),
            })
        });
        let missing = self.problems.iter().filter_map(|one| match &one.kind {
            Kind::Loss { missing, .. } => Some(missing),
            _ => None,
        });
        let not_checked = self.not_checked.iter();
        json!({
            "status": self.status().name(),
            "exit_status": self.exit().code(),
            "headline": headline,
            "runs": self.timings.count(),
            "lossless": self.is_lossless(),
            "missing": missing.flatten().map(entity).collect::<Vec<_>>(),
            "problems": problems.collect::<Vec<_>>(),
            "not_checked": not_checked.map(|one| json!({ "kind": one.name, "text": one.to_string() })).collect::<Vec<_>>(),
            "notes": self.notes,
        })
    }
}

pub(in crate::command) fn entity(entity: &Entity) -> Value {
    json!({ "kind": entity.kind(), "name": entity.name() })
}

fn notes(given: &Given) -> Vec<String> {
    let skew = given.inventory.skew();
    let skew = skew.filter(|_| given.is_live || !given.inventory.differences().is_empty());
    let mut notes: Vec<String> = Vec::new();
    notes.extend(skew.map(|skew| match words::nodes(&skew.behind) {
        behind if given.is_live => format!(
            "{skew}: --live-copies lets {behind} catch up with node {} first",
            skew.ahead
        ),
        _ => format!(
            "{skew}: if they were copied from running nodes one after the other, add --live-copies"
        ),
    }));
    if given.is_live && notes.is_empty() {
        notes.push(
            "--live-copies changes nothing: no undamaged log is a shorter prefix of the others"
                .to_owned(),
        );
    }
    for note in given
        .subjects
        .iter()
        .flat_map(|subject| subject.notes.iter().chain(&subject.loaded.notes))
    {
        if !notes.contains(note) {
            notes.push(note.clone());
        }
    }
    notes
}
