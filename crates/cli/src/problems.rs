//! What every command says about a violation or a known bug: what happened, how bad it is, and what to do.

mod cluster_state;
mod failed_line;
mod impact;
mod open_fault;
mod relevance;
mod time_account;
mod trial;
mod workaround;

use std::cmp::Reverse;
use std::collections::BTreeMap;

use engine::judge::{Acceptance, JudgedViolation, Judgement, KnownBugsHit, Status, explain_exit};
use engine::playback::Options;
use invariants::{Breach, Violation};
use itertools::join;
use output::{Block, Summary, Tone};
use releases::{Severity, harm};
use scenario::Scenario;
use search::{InputFiles, RemedyEffect, ScenarioInputs};

pub(crate) use self::cluster_state::ClusterState;
use self::impact::exit_remedy;
pub(crate) use self::impact::impact;
pub(crate) use self::trial::FailedLine;
pub(crate) use self::workaround::known_bug_steps;
use self::workaround::{tried_steps, try_remedy};
use crate::printing::strings;

/// A violation with its consequences, or the runs of a search that have the same one.
#[derive(Clone, Debug, Default)]
pub(crate) struct ProblemDescription {
    /// What happened, as a sentence without a full stop and without an invariant's id.
    pub(crate) event: String,
    /// The invariant that was violated first, and then those that followed.
    pub(crate) invariants: Vec<String>,
    /// The first violation, if its run is at hand.
    pub(crate) violation: Option<Box<Violation>>,
    /// The known bugs behind it.
    pub(crate) causes: Vec<String>,
    /// What their remedies have done in a rerun.
    pub(crate) effects: BTreeMap<String, RemedyEffect>,
    /// The cause, if it is not a known bug.
    pub(crate) explanation: Option<String>,
    /// What removes that cause.
    pub(crate) remedy: Option<&'static str>,
    /// Whether it is an exit that Kafka intends, which violates nothing.
    pub(crate) is_by_design: bool,
    /// Whether it leaves the exit status at 0.
    pub(crate) is_accepted: bool,
    /// What the command adds, such as the number of seeds and the command that repeats one.
    pub(crate) blocks: Vec<Block>,
}

impl ProblemDescription {
    /// Tries the remedy of each known bug on the run of `inputs`, whose first violation of this problem is `violation`.
    pub(crate) fn try_remedies(&mut self, inputs: ScenarioInputs<'_>, violation: &Violation) {
        let effect = |name: &String| (name.clone(), try_remedy(name, inputs, violation));
        self.effects = self.causes.iter().map(effect).collect();
    }

    /// Like [`Self::try_remedies`], for a scenario that needs no options and no files.
    pub(crate) fn try_remedies_on(&mut self, scenario: &Scenario, violation: &Violation) {
        self.try_remedies(
            ScenarioInputs::new(scenario, &Options::default(), &InputFiles::new()),
            violation,
        );
    }

    /// The problems of one run, the most severe first. A violation is a consequence of an earlier one with the same causes.
    pub(crate) fn all_of(judgement: &Judgement) -> Vec<ProblemDescription> {
        let accepted = judgement.with_status(Status::Accepted);
        let mut entries: Vec<_> = judgement.failures().chain(accepted).collect();
        entries.sort_by_key(|entry| entry.violation.at);
        let mut problems: Vec<ProblemDescription> = Vec::new();
        for entry in entries {
            let new = ProblemDescription::of(judgement, entry);
            let is_origin = |old: &&mut ProblemDescription| {
                (&old.causes, old.is_accepted) == (&new.causes, new.is_accepted)
                    && old.explanation == new.explanation
            };
            match problems.iter_mut().find(is_origin) {
                Some(old) if old.invariants.contains(&new.invariants[0]) => {}
                Some(old) => old.invariants.extend(new.invariants),
                None => problems.push(new),
            }
        }
        // Of equally severe ones, a mistake in the scenario comes last, because it may be what exposes a bug.
        problems.sort_by_key(|problem| {
            (
                problem.rank(),
                problem.causes.is_empty() && problem.explanation.is_some() && !problem.is_by_design,
            )
        });
        problems
    }

    pub(crate) fn of(judgement: &Judgement, entry: &JudgedViolation) -> ProblemDescription {
        let violation = &entry.violation;
        let by_design = explain_exit(violation);
        let explanation = match &violation.breach {
            Breach::SettingDeposes { setting, .. } => Some(setting.as_str()),
            Breach::FormattedUserLost { .. } => {
                Some("the controllers were formatted with different users")
            }
            _ => by_design,
        };
        let node = violation
            .node
            .map_or_default(|node| format!(" on node {node}"));
        let lacks_expectation = violation.breach.exit_justification().is_some()
            && judgement.status(entry) != Status::Expected;
        let advice = violation.node.filter(|_| lacks_expectation).map(|node| {
            Block::step(
                "if intended",
                format!("Add the line `expect exited {node}`, and do not wait for this node, as `roll` does."),
            )
        });
        ProblemDescription {
            event: format!("After {}{node}: {}", violation.at, violation.message()),
            invariants: vec![violation.id.to_owned()],
            violation: Some(Box::new(violation.clone())),
            causes: strings(judgement.causes_of(entry)),
            effects: BTreeMap::new(),
            explanation: explanation.map(str::to_owned),
            remedy: exit_remedy(&violation.breach),
            is_by_design: by_design.is_some(),
            is_accepted: judgement.status(entry) == Status::Accepted,
            blocks: advice.into_iter().collect(),
        }
    }

    /// The harm of the known bugs, or else the worst impact of the violations.
    pub(crate) fn severity(&self) -> Severity {
        let harms = self
            .causes
            .iter()
            .filter_map(|name| Some(harm(name)?.severity));
        let impacts = self.invariants.iter().map(|id| impact(id).0);
        harms.max().or(impacts.max()).unwrap_or(Severity::Medium)
    }

    /// A key that sorts failures before accepted bugs, and each of them by severity.
    pub(crate) fn rank(&self) -> (bool, Reverse<Severity>) {
        (self.is_accepted, Reverse(self.severity()))
    }

    /// What the worst violation means in Kafka's terms, for a headline. Among equally severe ones, a loss comes first.
    pub(crate) fn meaning(&self) -> &'static str {
        let ids = self.invariants.iter().rev().map(String::as_str);
        let worst = ids.max_by_key(|id| (impact(id).0, ["LOG-1", "BOOT-4"].contains(id)));
        impact(worst.unwrap_or_default()).1
    }

    pub(crate) fn summary(&self) -> Summary {
        let severity = format!("{} severity", self.severity());
        let (tone, label) = match (&self.causes[..], self.is_accepted) {
            ([], _) if self.is_by_design => (Tone::Bad, "unexpected exit".to_owned()),
            ([], _) => (Tone::Bad, severity),
            (_, false) => (Tone::Bad, format!("known bug, {severity}")),
            (_, true) => (Tone::Warning, format!("accepted bug, {severity}")),
        };
        // A cause and its remedy say more than the event, so they come first.
        let mut summary = Summary::new(tone, label, self.meaning());
        let effect = |name| self.effects.get(name).copied().unwrap_or_default();
        summary.extend(
            self.causes
                .iter()
                .flat_map(|name| tried_steps(name, effect(name))),
        );
        if let ([], Some(explanation)) = (&self.causes[..], &self.explanation) {
            summary.push(Block::step("cause", sentence(explanation)));
            summary.extend(self.remedy.map(|remedy| Block::step("to fix", remedy)));
        }
        summary.push(Block::step("seen", sentence(&self.event)));
        let mut later: Vec<&str> = self.invariants.iter().map(|id| impact(id).1).collect();
        later.dedup();
        if later.len() > 1 {
            summary.push(Block::step("then", sentence(&later[1..].join("; "))));
        }
        if self.causes.is_empty() && self.explanation.is_none() {
            summary.push(Block::step("cause", "No known bug of Kafka explains it."));
        }
        summary.extend(self.blocks.iter().cloned());
        let violated = self.invariants.first().filter(|_| !self.is_by_design);
        let checks =
            violated.map_or_default(|_| format!("  # violates {}", self.invariants.join(", ")));
        let name = self.causes.first().or(violated);
        summary.with_all(
            name.map(|name| Block::command("more", format!("kraftsim explain {name}{checks}"))),
        )
    }
}

/// How to accept the bugs that fail the command.
pub(crate) fn acceptance_steps(bugs: &KnownBugsHit) -> Vec<Block> {
    let has = |wanted| bugs.iter().any(|(_, acceptance)| acceptance == wanted);
    // The line replaces the option, so it must repeat what is accepted already.
    let names = bugs.iter().filter(|(_, how)| *how != Acceptance::Injected);
    let option = format!("--accept {}", join(names.map(|(name, _)| name), ","));
    let accept = has(Acceptance::NotAccepted).then(|| Block::command("to accept", option));
    let injected = has(Acceptance::Injected)
        .then(|| Block::step("injected", "A bug that this run injects is never accepted."));
    accept.into_iter().chain(injected).collect()
}

/// Begins `text` with a capital letter unless it begins with a name, and ends it with a full stop.
pub(crate) fn sentence(text: &str) -> String {
    let first_word = text.split(' ').next().unwrap_or(text);
    let mut text = text.trim_end_matches('.').to_owned() + ".";
    if first_word.bytes().all(|byte| byte.is_ascii_lowercase()) {
        text[..1].make_ascii_uppercase();
    }
    text
}
