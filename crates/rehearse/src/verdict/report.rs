//! The value of the key `verdict` in `--json`.

use engine::judge::RunResult;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};

use super::claim::{self, Claim};
use super::{Answer, Problem, ProblemKind, Status, Verdict};
use crate::inventory::{LogStatus, Obligation, ObligationScope};

/// The serializable form of a [`Verdict`].
#[derive(Clone, Debug, Serialize)]
pub struct VerdictReport(Value);

#[derive(Serialize)]
struct WithFacts<'a> {
    #[serde(flatten)]
    answer: Answer,
    #[serde(flatten)]
    facts: &'a Value,
}

/// The state of the metadata, and the parts of it that must survive.
impl Serialize for Claim {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let obligations = Vec::from_iter(self.obligations.iter().map(obligation));
        json!({"state": self.metadata, "obligations": obligations}).serialize(serializer)
    }
}

fn obligation(obligation: &Obligation) -> Value {
    let (kind, path) = match &obligation.scope {
        ObligationScope::Log { folder: path, .. } | ObligationScope::UnloadedCopy { path, .. } => {
            ("log", Some(path))
        }
        ObligationScope::Absent(_) => ("log", None),
        ObligationScope::Image => ("image", None),
        ObligationScope::Cluster => ("cluster", None),
    };
    let differences = match &obligation.status {
        LogStatus::Kept(_) => Vec::new(),
        LogStatus::Unknown(_, entities) | LogStatus::Lost(_, entities) => Vec::from_iter(entities),
    };
    json!({
        "kind": kind,
        "node": obligation.node().map(|id| id.0),
        "path": path,
        "state": claim::metadata_state(&obligation.status),
        "reason": obligation.uncertainty(),
        "differences": differences,
    })
}

impl Verdict<'_> {
    /// What `rehearse --json` prints as `verdict`.
    pub fn report(&self) -> VerdictReport {
        self.report_with(&self.headline(), self.headline())
    }

    /// `prediction` is the text of the answer about a start.
    pub(crate) fn report_with(&self, headline: &str, prediction: String) -> VerdictReport {
        let problems = self.problems.iter().filter(|problem| {
            problem.kind.status() > Status::Passed
                || matches!(problem.kind, ProblemKind::DynamicQuorum { .. })
        });
        let missing = self.kinds().filter_map(|kind| match kind {
            ProblemKind::Loss { missing, .. } => Some(missing),
            _ => None,
        });
        let assumptions = self.assumptions().map(|assumption| {
            json!({
                "kind": assumption.name(),
                "text": assumption.to_string(),
                "decides_leader": assumption.is_needed_for_quorum(),
                "decides_answer": assumption.decides_answer(),
            })
        });
        let parts = self.not_checked.iter();
        let not_checked = parts.map(|part| json!({"kind": part.name(), "text": part.to_string()}));
        let [now, after_start, compared] = self.answers_with(prediction);
        let mut report = json!({
            "result": self.result().map(RunResult::name),
            "status": self.status(),
            "exit_status": self.exit_status(),
            "headline": headline,
            "answers": {
                "now": WithFacts { answer: now, facts: &self.recorded.facts },
                "after_start": WithFacts { answer: after_start, facts: &self.after_start },
                "compared": WithFacts { answer: compared, facts: &self.compared.facts },
            },
            "runs": self.results().count(),
            "lossless": self.is_lossless(),
            "missing": Vec::from_iter(missing.flatten()),
            "metadata": self.claim(),
            "messages": self.messages,
            "assumptions": Vec::from_iter(assumptions),
            "problems": Vec::from_iter(problems.map(|problem| self.problem_report(problem))),
            "not_checked": Vec::from_iter(not_checked),
            "notes": Vec::from_iter(self.notes.iter().chain(&self.minor_notes)),
        });
        crate::ClientSettings::of(self.plan).add_to_json(&mut report);
        VerdictReport(report)
    }

    fn problem_report(&self, problem: &Problem) -> Value {
        let kind = &problem.kind;
        let mut report = json!({
            "kind": kind.name(),
            "name": kind.accept_name(),
            "accepted": problem.is_accepted,
            "status": kind.status(),
            "step": problem.step.map(|index| index + 1),
            "runs": problem.runs,
            "text": problem.headline(self.results()),
            "details": kind.details(),
        });
        if let Some(remedy) = kind.remedy() {
            report["remedy"] = json!(remedy);
        }
        if let ProblemKind::OverriddenConfigs { overrides, .. } = kind {
            report["overrides"] = json!(overrides);
        }
        report
    }
}
