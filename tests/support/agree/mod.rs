//! Compares kraftsim with recordings of real Kafka, case by case.
//!
//! A case is a folder with `spec.json` (the steps), `result.json` (the results of real Kafka) and `input.tar.gz` (the
//! log directories before every phase, that is, every run of the servers). `tests/kafka-recordings/restarts/README.md` says which parts must agree.
//! `kraftsim rehearse` simulates each phase from its input. If a case only formats storage, kraftsim repeats the formatting.
//!
//! `case` reads a case, and `kraftsim` runs commands. `phases` and `formatting` check the two kinds of cases, using the comparisons in
//! `batches`, `exceptions` and `equivalence`. `placeholder` resolves placeholders for ids and ports. `table` renders the verdicts.
//! `causes` and `causes_page` diagnose the recorded outages.

mod batches;
mod case;
mod causes;
mod causes_page;
mod equivalence;
mod exceptions;
mod formatting;
mod kraftsim;
mod phases;
mod placeholder;
mod table;

pub use case::{RecordedCase, UnpackedCase, cases_in, files_below, node_folders, relocate_config};
pub use causes::{
    DiagnosedOutage, Diagnosis, Finding, Procedure, diagnose_outages, diagnose_phase,
};
pub use causes_page::causes_page;
pub use exceptions::ExitCounts;
pub use kraftsim::{Invocation, Kraftsim};
pub use phases::{parse_bootstrap_count, source_kind};
pub use placeholder::PlaceholderValues;
pub use table::page;

/// The result of comparing kraftsim with a recorded case.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Agreement {
    /// Everything that must agree is the same as in real Kafka.
    Agree,
    /// Describes the first difference.
    Differ(String),
    /// The case cannot be compared, for this reason.
    Skip(String),
}

impl Agreement {
    pub fn name(&self) -> &'static str {
        match self {
            Agreement::Agree => "agree",
            Agreement::Differ(_) => "differ",
            Agreement::Skip(_) => "skip",
        }
    }
}

/// Compares kraftsim with one recorded case.
pub fn compare_case(kraftsim: &Kraftsim, case: &RecordedCase) -> Agreement {
    compare_and_count_exits(kraftsim, case).0
}

/// Compares kraftsim with one recorded case, and counts the process exits whose exceptions were compared.
pub fn compare_and_count_exits(
    kraftsim: &Kraftsim,
    case: &RecordedCase,
) -> (Agreement, ExitCounts) {
    let mut exits = ExitCounts::default();
    let result = match case.unpack() {
        Err(error) => fail(error.to_string()),
        Ok(case) if case.outcome.phases.is_empty() => formatting::check(kraftsim, &case),
        Ok(case) => phases::check(kraftsim, &case, 0, &mut exits),
    };
    (result.err().unwrap_or(Agreement::Agree), exits)
}

/// Compares only the last phase of a case whose earlier phases ran a release that is not modelled.
pub fn compare_last_phase(kraftsim: &Kraftsim, case: &UnpackedCase) -> Agreement {
    let Some(last_index) = case.outcome.phases.len().checked_sub(1) else {
        return Agreement::Skip("no server was started".to_owned());
    };
    let result = phases::check(kraftsim, case, last_index, &mut ExitCounts::default());
    result.err().unwrap_or(Agreement::Agree)
}

/// The result of one check. An error holds the final verdict of the case, so that `?` skips the remaining checks.
type CheckResult<T> = Result<T, Agreement>;

fn fail<T>(difference: impl Into<String>) -> CheckResult<T> {
    Err(Agreement::Differ(difference.into()))
}
