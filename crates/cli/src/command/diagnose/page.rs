//! The report as a page for people: the causes, what helps, the nodes side by side.

use std::io;

use engine::describe::visible;
use records::NodeId;
use rehearse::diagnose::{Cause, Finding, NodeFacts, Trial, majority_end};
use rehearse::{entity_list, level_name};

use super::remedy::Remedy;
use super::report::Report;
use super::script::Instruction;
use crate::command::rehearse::verdict::{COUNTS_NOTE, Kind, Status};
use crate::command::rehearse::words::{self, LostRange};
use crate::command::rehearse::{summary, text, tool_outputs};
use terminal::Console;
use terminal::console::Tone;

/// So many causes and ways out are shown unless all are asked for.
const MAX_FINDINGS: usize = 6;
const MAX_REMEDIES: usize = 3;

pub(super) fn print(console: &mut Console, report: &Report, verbose: bool) -> io::Result<()> {
    let verdict = &report.verdict;
    headline(console, report)?;
    let details = summary::details(verdict);
    for line in &details {
        text::painted(console, "  ", line)?;
    }
    // Damage is both a problem of the verdict and a cause.
    let is_new = |finding: &&Finding| {
        details
            .iter()
            .all(|line| line.text != visible(&finding.sentence))
    };
    let findings: Vec<&Finding> = report.findings.iter().filter(is_new).collect();
    let most = |few: usize| if verbose { usize::MAX } else { few };
    for finding in findings.iter().take(most(MAX_FINDINGS)) {
        writeln!(console.out, "  why: {}", visible(&finding.sentence))?;
        if let Some(place) = finding.evidence.as_ref().filter(|_| verbose) {
            writeln!(console.out, "       see {}", visible(&place.to_string()))?;
        }
    }
    hidden(console, findings.len(), most(MAX_FINDINGS), "causes")?;
    for line in summary::notes(verdict) {
        text::painted(console, "  ", &line)?;
    }
    text::not_checked(console, &summary::not_checked(verdict))?;
    if verdict.status() >= Status::Unhealthy {
        ways_out(console, report, verbose)?;
    }
    writeln!(console.out)?;
    let mut clusters: Vec<_> = report.facts.iter().map(|facts| &facts.cluster_id).collect();
    clusters.dedup();
    let ids = verbose || clusters.len() > 1;
    for facts in &report.facts {
        node(console, facts, ids, verbose)?;
    }
    if report.facts.len() > 1 && report.facts.iter().any(|facts| facts.log.1 > 0) {
        let held = match majority_end(&report.facts) {
            0 => "no offset".to_owned(),
            1 => "offset 0".to_owned(),
            end => format!("offsets 0 to {}", end - 1),
        };
        writeln!(
            console.out,
            "known to be held by a majority of the voters: {held}"
        )?;
    }
    if verbose {
        tool_outputs::print(console, &report.tools)?;
    }
    if report.now.runs > 1 {
        writeln!(console.out, "{}", console.paint(Tone::Faint, COUNTS_NOTE))?;
    }
    Ok(())
}

fn headline(console: &mut Console, report: &Report) -> io::Result<()> {
    let verdict = &report.verdict;
    let title = console.paint(verdict.status().tone(), &visible(&report.headline()));
    if verdict.has(|kind| matches!(kind, Kind::EntryPoint(..))) {
        return writeln!(console.out, "{title}");
    }
    let is_safe = verdict.is_lossless() && verdict.status() < Status::Failed;
    let loss = if is_safe { "; nothing is lost" } else { "" };
    writeln!(console.out, "{title}: {}{loss}", leaders(&report.now))
}

/// `node 2 leads in 32 of 32 timings`
fn leaders(trial: &Trial) -> String {
    let all = trial.runs;
    let led: usize = trial.led_by.values().sum();
    let ids: Vec<String> = trial.led_by.keys().map(ToString::to_string).collect();
    let mut parts = vec![match ids.split_last() {
        None => format!("no node leads in any of {all} timings"),
        Some((one, [])) => format!("node {one} leads in {led} of {all} timings"),
        Some((last, others)) => format!(
            "node {} or {last} leads in {led} of {all} timings",
            others.join(", ")
        ),
    }];
    if !trial.left_out.is_empty() && trial.always_leads() {
        let out: Vec<_> = trial.left_out.iter().copied().collect();
        let verb = if out.len() == 1 { "stays" } else { "stay" };
        parts.push(format!("{} {verb} without a leader", words::nodes(&out)));
    }
    parts.join("; ")
}

/// What a procedure costs.
fn cost(
    Remedy {
        way,
        trial,
        lost_brokers,
    }: &Remedy,
) -> (Tone, String) {
    let mut ranges = Vec::new();
    for loss in &trial.losses {
        LostRange::add(&mut ranges, loss);
    }
    let entities = trial.missing.first().map(|_| entity_list(&trial.missing));
    let lost: Vec<String> = entities
        .into_iter()
        .chain(ranges.iter().map(ToString::to_string))
        .collect();
    match (lost.as_slice(), &way.only_if) {
        ([], _) if !lost_brokers.is_empty() => (
            Tone::Warning,
            format!(
                "the given metadata is kept; messages that only {} had are not recovered",
                words::nodes(lost_brokers)
            ),
        ),
        ([], None) => (Tone::Good, "nothing is lost".to_owned()),
        ([], Some(_)) => (
            Tone::Warning,
            "everything in the given directories is kept".to_owned(),
        ),
        _ => (Tone::Bad, format!("LOST: {}", lost.join("; "))),
    }
}

const WHERE_TO_RUN: &str = "Run commands as Kafka's user, in a folder on persistent storage outside the log directories, and stop at the first error.";

fn ways_out(console: &mut Console, report: &Report, verbose: bool) -> io::Result<()> {
    if report.remedies.is_empty() {
        let is_given = |id: &NodeId| report.facts.iter().any(|facts| facts.node == *id);
        let why = if report.verdict.has(|kind| matches!(kind, Kind::Interrupted)) {
            "the search for a recovery procedure was interrupted"
        } else if report
            .findings
            .iter()
            .any(|one| one.cause == Cause::Configuration)
            || report
                .verdict
                .has(|kind| matches!(kind, Kind::EntryPoint(..)))
        {
            "what helps: change the configuration as said above, and diagnose again; that change was not tried on copies"
        } else if report
            .facts
            .iter()
            .all(|facts| facts.voter_ids().iter().all(is_given))
        {
            "no recovery procedure was found in the given directories"
        } else {
            "no recovery procedure was found: give the other voters too"
        };
        writeln!(console.out, "\n{why}")?;
        if report
            .verdict
            .has(|kind| matches!(kind, Kind::Loss { .. } | Kind::Damage(_)))
        {
            writeln!(
                console.out,
                "Copy them before any start. Then look for a whole __cluster_metadata-0 in a backup or on a broker.\n{WHERE_TO_RUN}"
            )?;
            script(console, &report.backup)?;
        }
        return Ok(());
    }
    writeln!(
        console.out,
        "\nwhat helps, as tried on copies; take one, the least destructive is first.\n{WHERE_TO_RUN}"
    )?;
    let most = if verbose { usize::MAX } else { MAX_REMEDIES };
    for (remedy, instructions) in report.remedies.iter().take(most) {
        let (tone, cost) = cost(remedy);
        let outcome = console.paint(
            tone,
            &visible(&format!("{}; {cost}", leaders(&remedy.trial))),
        );
        let condition = remedy.way.only_if.as_ref();
        let condition = condition.map_or_else(String::new, |what| format!("only if {what}: "));
        writeln!(
            console.out,
            "  * {}{}\n    {outcome}",
            visible(&condition),
            visible(&remedy.way.words)
        )?;
        script(console, instructions)?;
    }
    hidden(console, report.remedies.len(), most, "recovery procedures")
}

/// Everything but the commands is a comment of the shell.
fn script(console: &mut Console, instructions: &[Instruction]) -> io::Result<()> {
    let is_same = |a: &Instruction, b: &Instruction| {
        a.text == b.text && (a.node == b.node || a.shell.is_none())
    };
    for group in instructions.chunk_by(is_same) {
        let mut nodes: Vec<_> = group.iter().filter_map(|one| one.node).collect();
        nodes.dedup();
        let place = nodes
            .first()
            .map(|_| format!("on {}: ", words::nodes(&nodes)));
        writeln!(
            console.out,
            "      # {}{}",
            place.unwrap_or_default(),
            visible(&group[0].text)
        )?;
        for shell in group.iter().filter_map(|one| one.shell.as_ref()) {
            writeln!(
                console.out,
                "      {}",
                console.paint(Tone::Strong, &visible(shell))
            )?;
        }
    }
    Ok(())
}

fn hidden(console: &mut Console, all: usize, shown: usize, what: &str) -> io::Result<()> {
    match all.checked_sub(shown) {
        None | Some(0) => Ok(()),
        Some(rest) => writeln!(console.out, "  {rest} more {what} with --verbose"),
    }
}

/// A node in a line, with its ids where they tell something.
fn node(console: &mut Console, facts: &NodeFacts, ids: bool, verbose: bool) -> io::Result<()> {
    let mut parts = vec![match (facts.log, facts.last_epoch) {
        ((_, 0), _) | (_, None) => "log empty".to_owned(),
        ((start, end), Some(epoch)) => {
            format!("log {start} to {}, last epoch {epoch}", end - 1)
        }
    }];
    if let Some((_, level)) = facts.finalized() {
        parts.push(format!(
            "metadata.version {}",
            level_name("metadata.version", *level)
        ));
    }
    parts.push(format!("kraft.version {}", facts.kraft_version));
    let voters = facts.voter_ids();
    if !voters.is_empty() {
        let ids: Vec<String> = voters.iter().map(ToString::to_string).collect();
        parts.push(format!("voters {}", ids.join(", ")));
    }
    if let Some((key, epoch)) = &facts.vote {
        parts.push(format!("voted for {} in epoch {epoch}", key.id));
    }
    if let Some(id) = facts.cluster_id.as_ref().filter(|_| ids) {
        parts.push(format!("cluster {}", visible(id)));
    }
    if let Some(id) = facts.directory_id.filter(|_| ids) {
        parts.push(format!("directory {id}"));
    }
    let name = console.paint(Tone::Strong, &format!("node {}", facts.node));
    writeln!(console.out, "{name}: {}", parts.join("; "))?;
    for (place, why) in facts.damage.iter().filter(|_| verbose) {
        writeln!(
            console.out,
            "  {}: {}",
            visible(&place.to_string()),
            visible(why)
        )?;
    }
    Ok(())
}
