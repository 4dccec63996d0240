//! Generates `docs/generated/causes.md`.

use std::fmt::Write as _;

use simulator::rehearse::diagnose::Cause;

use super::causes::DiagnosedOutage;

const OPENING: &str = "\
# Diagnosed failures

This page lists every state in the recordings of real Kafka in which there was no leader or a server had crashed, with the cause and the
first recovery procedure that `kraftsim diagnose` reports. Each procedure was simulated on copies of the directories, and led to a leader
in every run. The last column marks those that were also applied to real Kafka. The page is generated, and a test checks that it is
current:

    cargo xtask agree --causes --table tests/golden tests/lived tests/ways-out
";

/// The page that lists all outages.
pub fn causes_page(explained: &[DiagnosedOutage]) -> String {
    let mut page = OPENING.to_owned();
    let count =
        |predicate: &dyn Fn(&&DiagnosedOutage) -> bool| explained.iter().filter(predicate).count();
    let [with_finding, with_procedure, real] = [
        count(&|outage| outage.has_cause()),
        count(&|outage| !outage.diagnosis.ways_out.is_empty()),
        count(&|outage| outage.recovered_in_kafka),
    ];
    let all = explained.len();
    let line = format!(
        "\n{with_finding} of {all} states have a cause, and {with_procedure} a recovery procedure; {real} procedures were applied to real Kafka.\n\n\
         | cause | meaning | states | with a procedure |\n|---|---|--:|--:|\n"
    );
    page.push_str(&line);
    let groups = Cause::all().map(|cause| (cause, with_cause(explained, cause.name())));
    let groups: Vec<_> = groups.filter(|(_, group)| !group.is_empty()).collect();
    let groups = groups.iter();
    for (cause, group) in groups.clone() {
        let with_procedure = group
            .iter()
            .filter(|outage| !outage.diagnosis.ways_out.is_empty());
        let (name, what) = (cause.name(), cause.meaning());
        let (all, with_procedure) = (group.len(), with_procedure.count());
        writeln!(page, "| `{name}` | {what} | {all} | {with_procedure} |")
            .expect("text takes any writing");
    }
    for (cause, group) in groups {
        section(&mut page, cause.name(), group);
    }
    section(&mut page, "no cause", &with_cause(explained, ""));
    page
}

/// The outages whose first finding has this cause. An empty name selects those without a finding.
fn with_cause<'a>(explained: &'a [DiagnosedOutage], cause: &str) -> Vec<&'a DiagnosedOutage> {
    let first = |outage: &DiagnosedOutage| {
        let found = outage.diagnosis.findings.first();
        found.map_or_else(String::new, |found| found.cause.clone())
    };
    explained
        .iter()
        .filter(|outage| first(outage) == cause)
        .collect()
}

fn section(page: &mut String, title: &str, group: &[&DiagnosedOutage]) {
    if group.is_empty() {
        return;
    }
    let head =
        "| cases | Kafka | diagnosis | procedure | real Kafka after it |\n|---|---|---|---|---|\n";
    write!(page, "\n## {title}\n\n{head}").expect("text takes any writing");
    // States with the same diagnosis share a row.
    let mut rows: Vec<(Vec<String>, String)> = Vec::new();
    for outage in group {
        let found = outage.diagnosis.findings.first();
        let why = found.map_or("", |found| found.sentence.as_str());
        let procedure = outage.diagnosis.ways_out.first();
        let procedure = procedure.map_or_else(String::new, |procedure| match &procedure.only_if {
            Some(condition) => format!("only if {condition}: {}", procedure.words),
            None => procedure.words.clone(),
        });
        let real = if outage.recovered_in_kafka {
            "a leader"
        } else {
            ""
        };
        let DiagnosedOutage {
            cell,
            moment,
            outcome,
            ..
        } = outage;
        let case = format!("`{cell}`, {moment}");
        let rest = format!(
            "{outcome} | {} | {} | {real}",
            escaped(why),
            escaped(&procedure)
        );
        match rows.iter_mut().find(|(_, other)| *other == rest) {
            Some((cases, _)) => cases.push(case),
            None => rows.push((vec![case], rest)),
        }
    }
    for (cases, rest) in rows {
        writeln!(page, "| {} | {rest} |", cases.join("; ")).expect("text takes any writing");
    }
}

fn escaped(text: &str) -> String {
    text.replace('|', "\\|")
}
