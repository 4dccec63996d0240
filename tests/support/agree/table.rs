//! Generates `docs/generated/agreement.md` from the verdicts of the cases recorded from real Kafka.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use super::Agreement;
use crate::recorded::KnownDifferences;

impl KnownDifferences {
    /// The accepted differences of the cases in `tests/kafka-recordings/restarts`.
    pub fn golden() -> Self {
        Self::parse(include_str!(
            "../../kafka-recordings/restart-differences.tsv"
        ))
    }

    /// Fails if an unlisted case differs from Kafka, or if a listed case does not.
    pub fn check_verdict(&self, id: &str, verdict: &Agreement) -> Result<(), String> {
        match (verdict, self.reason(id)) {
            (Agreement::Agree | Agreement::Skip(_), None) | (Agreement::Differ(_), Some(_)) => {
                Ok(())
            }
            (Agreement::Differ(description), None) => Err(description.clone()),
            (_, Some(_)) => Err(
                "stands in tests/kafka-recordings/restart-differences.tsv and does not differ"
                    .to_owned(),
            ),
        }
    }
}

/// The groups of cases, as (prefix of the case id, description).
const GROUPS: [(&str, &str); 13] = [
    (
        "a",
        "formatter release × server release, static and standalone quorum",
    ),
    ("b0", "KIP-1170, state 0: neither file"),
    ("b1", "KIP-1170, state 1: the legacy file only"),
    (
        "b2",
        "KIP-1170, state 2: the legacy file, and a zero checkpoint with control records only",
    ),
    ("b3", "KIP-1170, state 3: the zero checkpoint only"),
    (
        "b4",
        "KIP-1170, state 4: both, with different metadata.version",
    ),
    (
        "c",
        "restarts, upgrades, downgrades, added, stale or missing files",
    ),
    ("d", "format options; metadata.version below the minimum"),
    (
        "e",
        "corrupt and leftover files, meta.properties, reformatting, roles, multiple directories",
    ),
    (
        "f",
        "three controllers: same or different content, mixed releases, rolling upgrade, auto-join",
    ),
    ("g", "truncated bootstrap transactions, SCRAM, mixed states"),
    ("h", "patch releases"),
    (
        "x",
        "edge cases: boundary epochs, swap files, gaps between segments, renamed checkpoints",
    ),
];

#[derive(Clone, Copy, Default)]
struct VerdictCounts {
    cases: usize,
    agree: usize,
    differ: usize,
    skip: usize,
}

impl VerdictCounts {
    fn add(&mut self, verdict: &Agreement) {
        self.cases += 1;
        match verdict {
            Agreement::Agree => self.agree += 1,
            Agreement::Differ(_) => self.differ += 1,
            Agreement::Skip(_) => self.skip += 1,
        }
    }
}

/// Renders the Markdown page from (case id, verdict) pairs.
pub fn page(verdicts: &[(String, Agreement)], differences: &KnownDifferences) -> String {
    let mut groups: BTreeMap<&str, VerdictCounts> = BTreeMap::new();
    let mut all = VerdictCounts::default();
    for (id, verdict) in verdicts {
        let group = id.split('-').next().unwrap_or_default();
        groups.entry(group).or_default().add(verdict);
        all.add(verdict);
    }
    let mut page = String::from(INTRODUCTION);
    page.push_str(
        "\n| group | subject | cases | agree | differ | skipped |\n|---|---|--:|--:|--:|--:|\n",
    );
    for (group, count) in &groups {
        let description = GROUPS
            .iter()
            .find(|(name, _)| name == group)
            .map_or("", |(_, description)| description);
        write_row(&mut page, group, description, *count);
    }
    write_row(&mut page, "all", "", all);
    let (mut differing, mut skipped) = (Vec::new(), Vec::new());
    for (id, verdict) in verdicts {
        match verdict {
            Agreement::Agree => {}
            Agreement::Differ(description) => {
                let reason = differences.reason(id).unwrap_or("no reason known");
                differing.push(format!(
                    "* `{id}`: {reason}. First difference: `{description}`\n"
                ));
            }
            Agreement::Skip(reason) => skipped.push(format!("* `{id}`: {reason}\n")),
        }
    }
    write_section(&mut page, "Differences", &differing);
    write_section(&mut page, "Skipped", &skipped);
    page
}

const INTRODUCTION: &str = "\
# Agreement: golden cases

Each case in `tests/kafka-recordings/restarts` is a set of log directories, with the recorded behaviour of Kafka's servers and tools on it.
[Comparisons](../../oracle/COMPARISONS.md#golden-cases) describes the comparison. This page is generated, and a test checks that it is current:

    cargo xtask agree --table tests/kafka-recordings/restarts
";

fn write_row(page: &mut String, group: &str, description: &str, count: VerdictCounts) {
    writeln!(
        page,
        "| {group} | {description} | {} | {} | {} | {} |",
        count.cases, count.agree, count.differ, count.skip
    )
    .expect("writing to a String cannot fail");
}

fn write_section(page: &mut String, title: &str, lines: &[String]) {
    if !lines.is_empty() {
        write!(page, "\n## {title}\n\n{}", lines.concat())
            .expect("writing to a String cannot fail");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn exactly_the_listed_cases_may_differ() {
        let differences = KnownDifferences::parse("case\treason\na-1\tchance\n");
        let differ = Agreement::Differ("x".to_owned());
        assert!(differences.check_verdict("a-1", &differ).is_ok());
        assert!(differences.check_verdict("a-1", &Agreement::Agree).is_err());
        assert!(differences.check_verdict("a-2", &differ).is_err());
        assert!(differences.check_verdict("a-2", &Agreement::Agree).is_ok());
    }

    #[test]
    fn the_page_counts_by_group_and_lists_each_difference() {
        let verdicts = [
            ("a-1".to_owned(), Agreement::Differ("log[1]".to_owned())),
            ("a-2".to_owned(), Agreement::Agree),
            ("d-1".to_owned(), Agreement::Skip("edits".to_owned())),
        ];
        let page = page(
            &verdicts,
            &KnownDifferences::parse("case\treason\na-1\tchance\n"),
        );
        assert!(
            page.contains("static and standalone quorum | 2 | 1 | 1 | 0 |"),
            "{page}"
        );
        assert!(page.contains("| all |  | 3 | 1 | 1 | 1 |"), "{page}");
        assert!(
            page.contains("* `a-1`: chance. First difference: `log[1]`"),
            "{page}"
        );
        assert!(page.contains("* `d-1`: edits"), "{page}");
    }
}
