//! What an operator should do after a rehearsal.

use rehearse::verdict::{Problem, ProblemKind, Status, Verdict};

pub(super) fn advice(verdict: &Verdict) -> Vec<String> {
    let mut advice = Vec::new();
    let is_data_loss = |problem: &&Problem| {
        problem.kind.is_loss()
            || matches!(problem.kind, ProblemKind::Damage(_))
                && problem.kind.status() == Status::Failed
    };
    let is_unhealthy_start = |problem: &Problem| {
        problem.step.unwrap_or(0) == 0 && problem.kind.status() == Status::Unhealthy
    };
    let diagnose = "`kraftsim diagnose` looks for a recovery procedure";
    let backup = "copy every node's directories";
    let losses = verdict.problems.iter().filter(is_data_loss);
    match losses.map(|problem| problem.step.unwrap_or(0) + 1).min() {
        Some(1) => advice.push(format!("{backup} before any start; {diagnose}")),
        Some(step) => advice.push(format!(
            "do not take step {step} unless you can do without what it loses; {backup} before it"
        )),
        None if verdict.problems.iter().any(is_unhealthy_start) => advice.push(diagnose.to_owned()),
        None => {}
    }
    advice.extend(verdict.remedies());
    let blocked = verdict
        .problems
        .iter()
        .find(|problem| matches!(problem.kind, ProblemKind::NoRollback(_)));
    if let Some(index) = blocked.and_then(|problem| problem.step) {
        advice.push(format!(
            "copy every node's directories before step {}: there is no other rollback from it",
            index + 1
        ));
    }
    advice
}
