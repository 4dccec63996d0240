//! What every command says about a violation or a known bug: what happened, how bad it is, and what to do.

mod cluster_state;
mod failed_line;
mod impact;
mod lost_disks;
mod open_fault;
mod time_account;
mod trial;

use std::cmp::Reverse;

use engine::judge::{Acceptance, JudgedViolation, Judgement, KnownBugsHit, Status, explain_exit};
use invariants::Breach;
use releases::{KnownBug, Release, Severity, harm};
use summary::{Block, Summary, Tone};
use upgrade::Hazard;

pub(crate) use self::cluster_state::ClusterState;
use self::impact::exit_remedy;
pub(crate) use self::impact::impact;
pub(crate) use self::trial::FailedLine;
use crate::output::{join, strings};

/// A violation with its consequences, or the runs of a search that have the same one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Problem {
    /// What happened, as a sentence without a full stop and without an invariant's id.
    pub(crate) event: String,
    /// The invariant that was violated first, and then those that followed.
    pub(crate) invariants: Vec<String>,
    /// The known bugs behind it.
    pub(crate) causes: Vec<String>,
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

impl Problem {
    /// The problems of one run, the most severe first. A violation is a consequence of an earlier one with the same causes.
    pub(crate) fn all_of(judgement: &Judgement) -> Vec<Problem> {
        let accepted = judgement.with_status(Status::Accepted);
        let mut entries: Vec<_> = judgement.failures().chain(accepted).collect();
        entries.sort_by_key(|entry| entry.violation.at);
        let mut problems: Vec<Problem> = Vec::new();
        for entry in entries {
            let new = Problem::of(judgement, entry);
            let is_origin = |old: &&mut Problem| {
                (&old.causes, old.is_accepted) == (&new.causes, new.is_accepted)
                    && old.explanation == new.explanation
            };
            match problems.iter_mut().find(is_origin) {
                Some(old) if old.invariants.contains(&new.invariants[0]) => {}
                Some(old) => old.invariants.extend(new.invariants),
                None => problems.push(new),
            }
        }
        problems.sort_by_key(Problem::rank);
        problems
    }

    pub(crate) fn of(judgement: &Judgement, entry: &JudgedViolation) -> Problem {
        let violation = &entry.violation;
        let by_design = explain_exit(violation);
        let explanation = match &violation.breach {
            Breach::SettingDeposes { setting, .. } => Some(setting.as_str()),
            _ => by_design,
        };
        let node = violation.node.map(|node| format!(" on node {node}"));
        let is_permitted_exit = violation.breach.exit_justification().is_some();
        let advice = violation.node.filter(|_| is_permitted_exit).map(|node| {
            Block::step(
                "if intended",
                format!("Add the line `expect exited {node}`, and do not wait for this node, as `roll` does."),
            )
        });
        Problem {
            event: format!(
                "After {}{}: {}",
                violation.at,
                node.unwrap_or_default(),
                violation.message()
            ),
            invariants: vec![violation.id.to_owned()],
            causes: strings(judgement.causes_of(entry)),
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
        summary.extend(self.causes.iter().flat_map(|name| known_bug_steps(name)));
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
        let checks = violated.map(|_| format!("  # violates {}", join(&self.invariants, ", ")));
        let name = self.causes.first().or(violated);
        summary.with_all(name.map(|name| {
            let checks = checks.unwrap_or_default();
            Block::command("more", format!("kraftsim explain {name}{checks}"))
        }))
    }
}

/// The sentence of a known bug, and its workaround.
pub(crate) fn known_bug_steps(name: &str) -> impl Iterator<Item = Block> + use<> {
    let harm = harm(name).map_or(String::new(), |harm| format!(". {}", harm.sentence));
    let workaround = Hazard::named(name).and_then(|hazard| hazard.workaround);
    let remedy = match (workaround, first_fixed_release(name)) {
        (Some(text), _) => Block::step("workaround", text),
        (None, Some(release)) => Block::step("fix", format!("Upgrade to {release} or later.")),
        (None, None) => Block::step("workaround", "None is known."),
    };
    [Block::step("cause", format!("{name}{harm}")), remedy].into_iter()
}

/// The published release from which on none has the bug.
fn first_fixed_release(name: &str) -> Option<Release> {
    let bug = KnownBug::named(name).ok()?;
    let releases = Release::ALL
        .into_iter()
        .filter(|release| release.published() == *release);
    releases
        .rev()
        .take_while(|release| !bug.is_in(*release))
        .last()
        .filter(|_| !bug.affects.is_empty())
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
