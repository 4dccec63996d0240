//! Groups runs by the bootstrap records that the first controller wrote, and detects rule changes (`--rule`) that affect no run.

use std::collections::BTreeMap;
use std::io;

use engine::describe::shell;
use engine::judge::{Checks, Doubt};
use engine::observer::{BootstrapOutcome, Difference};
use engine::playback::{Options, ScenarioOutcome};
use engine::run::{Answer, BugOverrides};
use files::scenarios::ScenarioText;
use itertools::Itertools as _;
use releases::{Release, RuleChange};
use scenario::Command;
use serde::{Serialize, Serializer};
use serde_json::{Value, json};
use terminal::Console;

use crate::printing::node_numbers;

/// The bootstrap outcomes of many runs, and which invariant checks ran. `Run` identifies a run, so that it can be reproduced.
#[derive(Debug)]
pub(crate) struct Tally<Run> {
    /// For each outcome, the number of runs and the first of them.
    counts: BTreeMap<BootstrapOutcome, (u64, Run)>,
    /// The same for the answers to `--observe`.
    answers: BTreeMap<Vec<Answer>, (u64, Run)>,
    pub(crate) checks: Checks,
}

impl<Run> Default for Tally<Run> {
    fn default() -> Self {
        Tally {
            counts: BTreeMap::new(),
            answers: BTreeMap::new(),
            checks: Checks::default(),
        }
    }
}

impl<Run: Clone> Tally<Run> {
    pub(crate) fn add(&mut self, outcome: &ScenarioOutcome, run: Run) {
        let answers = self.answers.entry(outcome.answers.clone());
        answers.or_insert_with(|| (0, run.clone())).0 += 1;
        let bootstrap = outcome.bootstrap.clone();
        self.counts.entry(bootstrap).or_insert((0, run)).0 += 1;
        self.checks.merge(outcome.judgement.checks());
    }

    /// Each list of answers with its number of runs, and the first of them.
    pub(crate) fn answers(&self) -> impl Iterator<Item = (&Vec<Answer>, u64, &Run)> {
        self.answers
            .iter()
            .map(|(answers, (count, run))| (answers, *count, run))
    }

    /// Each outcome with the first run that had it.
    pub(crate) fn first_runs(&self) -> impl Iterator<Item = (&BootstrapOutcome, &Run)> {
        self.counts.iter().map(|(outcome, (_, run))| (outcome, run))
    }

    pub(crate) fn rows(&self, repeat_command: impl Fn(&Run) -> String) -> Vec<Row> {
        let rows = self.counts.iter().map(|(outcome, (count, run))| Row {
            outcome: outcome.clone(),
            count: *count,
            failures: Vec::new(),
            repeat_command: repeat_command(run),
        });
        most_frequent_first(rows.collect())
    }
}

/// A group of runs that have the same outcome.
#[derive(Serialize)]
pub(crate) struct Row {
    #[serde(flatten, serialize_with = "serialize")]
    pub(crate) outcome: BootstrapOutcome,
    pub(crate) count: u64,
    /// The failed expectations and invariants. Only `exhaust` fills this.
    pub(crate) failures: Vec<String>,
    #[serde(rename = "again")]
    pub(crate) repeat_command: String,
}

pub(crate) fn most_frequent_first(mut rows: Vec<Row>) -> Vec<Row> {
    rows.sort_by_key(|row| std::cmp::Reverse(row.count));
    rows
}

fn serialize<S: Serializer>(outcome: &BootstrapOutcome, out: S) -> Result<S::Ok, S::Error> {
    document(outcome).serialize(out)
}

pub(crate) fn document(outcome: &BootstrapOutcome) -> Value {
    let (mut lost, mut replaced, mut added) = (Vec::new(), Vec::new(), Vec::new());
    for difference in &outcome.differences {
        match difference {
            Difference::Replaced(old, new) => {
                replaced
                    .push(json!({ "formatted": old.to_string(), "committed": new.to_string() }));
            }
            Difference::Added(item) => added.push(item.to_string()),
            Difference::Lost(item) => lost.push(item.to_string()),
            _ => {}
        }
    }
    json!({
        "bootstrap_source": outcome.source.map(invariants::SourceKind::name),
        "lost": lost,
        "replaced": replaced,
        "added": added,
        "exited": node_numbers(&outcome.exited),
    })
}

/// The command-line flags that reproduce `options`, each preceded by a space.
pub(crate) fn flags(options: &Options) -> String {
    let release = options
        .release
        .map_or_default(|release| format!(" --kafka {}", crate::builds::argument(release)));
    let bugs = &options.bug_overrides;
    let wire = match options.wire {
        None => "",
        Some(world::Wire::On) => " --wire on",
        Some(_) => " --wire off",
    };
    release + &crate::release_args::override_flags(&bugs.with, &bugs.without) + wire
}

/// The `kraftsim run --insert` command for these insertions. Each has the line number to insert before, or `None` to append.
pub(crate) fn insert_command(
    source: &ScenarioText,
    options: &Options,
    insertions: &[(Option<usize>, &[Command])],
) -> String {
    format!(
        "kraftsim run {}{} --transcript --insert {}",
        shell::path(&source.path),
        flags(options),
        shell::path(insert_argument(insertions))
    )
}

/// The value of `--insert` in [`insert_command`].
pub(crate) fn insert_argument(insertions: &[(Option<usize>, &[Command])]) -> String {
    let insertions = insertions
        .iter()
        .filter(|(_, commands)| !commands.is_empty());
    insertions
        .map(|(line, commands)| {
            let mut lines = commands.iter().map(|command| {
                let prefix = if command.allows_try() { "try " } else { "" };
                format!("{prefix}{command}")
            });
            let line = line.map_or_default(|line| format!("{line}:"));
            format!("{line}{}", lines.join("; "))
        })
        .join("; ")
}

/// Returns the rule overrides of `releases` (as in `4.4.0+rule=value`) and of `--with` and `--rule`.
pub(crate) fn changed_rules(
    releases: impl IntoIterator<Item = Release>,
    overrides: &BugOverrides,
) -> Vec<RuleChange> {
    let added = overrides.with.iter().filter_map(|id| id.parse().ok());
    let from_releases = releases
        .into_iter()
        .chain(added)
        .flat_map(Release::changes)
        .copied();
    from_releases
        .chain(overrides.with.iter().filter_map(|id| id.parse().ok()))
        .collect()
}

pub(crate) fn scenario_rule_changes(text: &str, options: &Options) -> Vec<RuleChange> {
    [
        scenario::rule_file::rule_changes(text),
        requested_rules(options),
    ]
    .concat()
}

/// The ids of the rule changes and of the injected bugs that can be reverted one at a time.
pub(crate) fn revertible_ids(
    mut changes: Vec<RuleChange>,
    injected: &[String],
) -> Vec<&'static str> {
    changes.sort_unstable();
    changes.dedup();
    // Coupled rules are only valid together, so neither can be switched off alone.
    let is_independent =
        |change: &&RuleChange| !changes.iter().any(|other| change.is_coupled_with(*other));
    let rules = changes.iter().filter(is_independent);
    let bugs = injected
        .iter()
        .filter(|id| id.parse::<RuleChange>().is_err())
        .filter_map(|id| releases::Rules::known_bug(id).ok());
    rules.map(|change| change.id()).chain(bugs).collect()
}

/// The ids of the rule changes and injected bugs that have no effect. `differs(id)` returns whether reverting one alters any run.
pub(crate) fn unused_rules(
    changes: Vec<RuleChange>,
    injected: &[String],
    differs: impl Fn(&'static str) -> bool,
) -> Vec<String> {
    let ids = revertible_ids(changes, injected).into_iter();
    ids.filter(|id| !differs(id)).map(str::to_owned).collect()
}

/// The [`unused_rules`] of one scenario, whose text is `text`.
pub(crate) fn unused_in_scenario(
    text: &str,
    options: &Options,
    differs: impl Fn(&'static str) -> bool,
) -> Vec<String> {
    unused_rules(
        scenario_rule_changes(text, options),
        &options.bug_overrides.with,
        differs,
    )
}

/// The doubts that the `unused` ids raise. `requested` has the rules that the options change. One that has an effect is enough, because
/// a rule set covers many situations.
pub(crate) fn doubts(unused: &[String], requested: &[RuleChange]) -> Vec<Doubt> {
    let is_unused = |change: &RuleChange| unused.iter().any(|id| id == change.id());
    let is_untested = |id: &&String| match id.parse::<RuleChange>() {
        Ok(change) => requested.contains(&change) && requested.iter().all(is_unused),
        Err(_) => true,
    };
    let untested = unused.iter().filter(is_untested);
    untested.cloned().map(Doubt::NoEffect).collect()
}

/// The [`doubts`] about the changes of `options`.
pub(crate) fn doubts_of(unused: &[String], options: &Options) -> Vec<Doubt> {
    doubts(unused, &requested_rules(options))
}

/// The doubts about the bugs and rule sets that the lines of one scenario name.
pub(crate) fn doubts_about(effects: &search::ChangeEffects) -> Vec<Doubt> {
    let unused = search::unused_changes([effects]).into_iter();
    unused
        .map(|name| Doubt::NoEffect(name.to_owned()))
        .collect()
}

/// The rules that `options` change.
fn requested_rules(options: &Options) -> Vec<RuleChange> {
    changed_rules(options.release, &options.bug_overrides)
}

/// The part of a search's first line that names the bugs and rules without effect; `None` if there is none.
pub(crate) fn describe_unused(ids: &[String]) -> Option<String> {
    (!ids.is_empty()).then(|| format!("{} changed no run", ids.join(" and ")))
}

pub(crate) fn revert_rule(options: &Options, id: &str) -> Options {
    let mut options = options.clone();
    options.bug_overrides.without.push(id.to_owned());
    options
}

pub(crate) const NEEDS_PEDANTIC: &str =
    "it loses no data, so only a run that declares `pedantic` reports it";

/// Warns that a passing result may say nothing about an injected bug, because only `pedantic` checks it.
pub(crate) fn warn_pedantic_bugs(
    console: &mut Console,
    injected: &[impl AsRef<str>],
) -> io::Result<()> {
    for bug in releases::KNOWN_BUGS.iter().filter(|bug| bug.is_pedantic()) {
        if injected
            .iter()
            .any(|id| releases::Rules::known_bug(id.as_ref()) == Ok(bug.id))
        {
            writeln!(console.err, "warning: {bug}: {NEEDS_PEDANTIC}")?;
        }
    }
    Ok(())
}

/// Warns about rule changes without effect. `subject`, such as "every run is", completes "… the same without it".
pub(crate) fn warn_unused_rules(
    console: &mut Console,
    ids: &[String],
    subject: &str,
) -> io::Result<()> {
    ids.iter().try_for_each(|id| {
        writeln!(
            console.err,
            "warning: {id} was not consulted, or changed nothing: {subject} the same \
             without it, so the result says nothing about it"
        )
    })
}
