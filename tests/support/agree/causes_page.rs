//! Generates `docs/generated/causes.md`, which lists the recorded outages by diagnosed cause.

use std::fmt::Write as _;

use rehearse::diagnose::Cause;

use super::causes::DiagnosedOutage;

const INTRODUCTION: &str = "\
# Diagnosed failures

This page lists every state in the recordings of real Kafka in which there was no leader or a server had crashed, with the cause and the
first recovery procedure that `kraftsim diagnose` reports. Each procedure was simulated on copies of the directories, and led to a leader
in every run. The last column marks those that were also applied to real Kafka. The page is generated, and a test checks that it is
current:

    cargo xtask agree --causes --table tests/kafka-recordings/restarts tests/kafka-recordings/histories tests/kafka-recordings/repairs
";

pub fn causes_page(outages: &[DiagnosedOutage]) -> String {
    let mut page = INTRODUCTION.to_owned();
    let count =
        |predicate: &dyn Fn(&&DiagnosedOutage) -> bool| outages.iter().filter(predicate).count();
    let [diagnosed_count, procedure_count, recovered_count] = [
        count(&|outage| outage.has_cause()),
        count(&|outage| !outage.diagnosis.procedures.is_empty()),
        count(&|outage| outage.recovered_in_kafka),
    ];
    let total = outages.len();
    let summary = format!(
        "\n{diagnosed_count} of {total} states have a cause, and {procedure_count} a recovery procedure; {recovered_count} procedures were applied to real Kafka.\n\n\
         | cause | meaning | states | with a procedure |\n|---|---|--:|--:|\n"
    );
    page.push_str(&summary);
    let groups = Cause::all().map(|cause| (cause, outages_with_cause(outages, cause.name())));
    let groups: Vec<_> = groups.filter(|(_, group)| !group.is_empty()).collect();
    let groups = groups.iter();
    for (cause, group) in groups.clone() {
        let procedure_count = group
            .iter()
            .filter(|outage| !outage.diagnosis.procedures.is_empty())
            .count();
        let (name, meaning) = (cause.name(), cause.description());
        let total = group.len();
        writeln!(
            page,
            "| `{name}` | {meaning} | {total} | {procedure_count} |"
        )
        .expect("writing to a String cannot fail");
    }
    for (cause, group) in groups {
        write_section(&mut page, cause.name(), group);
    }
    write_section(&mut page, "no cause", &outages_with_cause(outages, ""));
    page
}

/// The outages whose first finding has this cause. An empty name selects those without a finding.
fn outages_with_cause<'a>(outages: &'a [DiagnosedOutage], cause: &str) -> Vec<&'a DiagnosedOutage> {
    let first_cause = |outage: &DiagnosedOutage| {
        let finding = outage.diagnosis.findings.first();
        finding.map_or_else(String::new, |finding| finding.cause.clone())
    };
    outages
        .iter()
        .filter(|outage| first_cause(outage) == cause)
        .collect()
}

fn write_section(page: &mut String, title: &str, group: &[&DiagnosedOutage]) {
    if group.is_empty() {
        return;
    }
    let table_header =
        "| cases | Kafka | diagnosis | procedure | real Kafka after it |\n|---|---|---|---|---|\n";
    write!(page, "\n## {title}\n\n{table_header}").expect("writing to a String cannot fail");
    // Outages with the same diagnosis share a row.
    let mut rows: Vec<(Vec<String>, String)> = Vec::new();
    for outage in group {
        let finding = outage.diagnosis.findings.first();
        let explanation = finding.map_or("", |finding| finding.description.as_str());
        let procedure = outage.diagnosis.procedures.first();
        let procedure = procedure.map_or_else(String::new, |procedure| match &procedure.only_if {
            Some(condition) => format!("only if {condition}: {}", procedure.description),
            None => procedure.description.clone(),
        });
        let kafka_result = if outage.recovered_in_kafka {
            "a leader"
        } else {
            ""
        };
        let (outcome, label) = (
            &outage.outcome,
            format!("`{}`, {}", outage.case_id, outage.stage),
        );
        let columns = format!(
            "{outcome} | {} | {} | {kafka_result}",
            escape_pipes(explanation),
            escape_pipes(&procedure)
        );
        match rows.iter_mut().find(|(_, other)| *other == columns) {
            Some((cases, _)) => cases.push(label),
            None => rows.push((vec![label], columns)),
        }
    }
    for (cases, columns) in rows {
        writeln!(page, "| {} | {columns} |", cases.join("; "))
            .expect("writing to a String cannot fail");
    }
}

fn escape_pipes(text: &str) -> String {
    text.replace('|', "\\|")
}
