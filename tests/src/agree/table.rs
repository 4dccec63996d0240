//! The page `docs/generated/agreement.md` with all verdicts.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use super::Verdict;

/// Cells that cannot agree, with the reasons.
#[derive(Clone, Debug, Default)]
pub struct Differences {
    reasons: BTreeMap<String, String>,
}

impl Differences {
    /// Reads tab-separated lines `cell, reason`, after a header line.
    pub fn parse(text: &str) -> Differences {
        let lines = text
            .lines()
            .skip(1)
            .filter_map(|line| line.split_once('\t'));
        Differences {
            reasons: lines
                .map(|(id, reason)| (id.to_owned(), reason.to_owned()))
                .collect(),
        }
    }

    /// The accepted differences in this repository.
    pub fn known() -> Differences {
        Differences::parse(include_str!("../../differences.tsv"))
    }

    /// The reason why a cell cannot agree.
    pub fn reason(&self, id: &str) -> Option<&str> {
        self.reasons.get(id).map(String::as_str)
    }

    /// Whether a verdict is accepted: the cell agrees, its difference has a known reason, or it is not judged.
    pub fn check_verdict(&self, id: &str, verdict: &Verdict) -> Result<(), String> {
        match (verdict, self.reason(id)) {
            (Verdict::Agree | Verdict::Skip(_), None) | (Verdict::Differ(_), Some(_)) => Ok(()),
            (Verdict::Differ(what), None) => Err(what.clone()),
            (_, Some(_)) => Err("stands in tests/differences.tsv and does not differ".to_owned()),
        }
    }
}

/// The meaning of the first word in the name of a cell.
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
struct Count {
    cells: usize,
    agree: usize,
    differ: usize,
    skip: usize,
}

impl Count {
    fn add(&mut self, verdict: &Verdict) {
        self.cells += 1;
        match verdict {
            Verdict::Agree => self.agree += 1,
            Verdict::Differ(_) => self.differ += 1,
            Verdict::Skip(_) => self.skip += 1,
        }
    }
}

/// Makes the page from the verdicts of all cells.
pub fn page(verdicts: &[(String, Verdict)], differences: &Differences) -> String {
    let mut groups: BTreeMap<&str, Count> = BTreeMap::new();
    let mut all = Count::default();
    for (id, verdict) in verdicts {
        let group = id.split('-').next().unwrap_or_default();
        groups.entry(group).or_default().add(verdict);
        all.add(verdict);
    }
    let mut page = String::from(OPENING);
    page.push_str(
        "\n| group | subject | cases | agree | differ | skipped |\n|---|---|--:|--:|--:|--:|\n",
    );
    for (group, count) in &groups {
        let what = GROUPS
            .iter()
            .find(|(name, _)| name == group)
            .map_or("", |(_, what)| what);
        line(&mut page, group, what, *count);
    }
    line(&mut page, "all", "", all);
    let reason = |id: &str| {
        differences
            .reason(id)
            .unwrap_or("no reason known")
            .to_owned()
    };
    section(
        &mut page,
        "Differences",
        verdicts,
        |id, verdict| match verdict {
            Verdict::Differ(what) => Some(format!("{}. First difference: `{what}`", reason(id))),
            _ => None,
        },
    );
    section(&mut page, "Skipped", verdicts, |_, verdict| match verdict {
        Verdict::Skip(why) => Some(why.clone()),
        _ => None,
    });
    page
}

const OPENING: &str = "\
# Agreement: golden cases

Each case in `tests/golden` is a set of log directories, with the recorded behaviour of Kafka's servers and tools on it.
[Validation](../validation.md#golden-cases) describes the comparison. This page is generated, and a test checks that it is current:

    cargo xtask agree --table tests/golden
";

fn line(page: &mut String, group: &str, what: &str, count: Count) {
    let Count {
        cells,
        agree,
        differ,
        skip,
    } = count;
    writeln!(
        page,
        "| {group} | {what} | {cells} | {agree} | {differ} | {skip} |"
    )
    .expect("text takes any writing");
}

fn section(
    page: &mut String,
    title: &str,
    verdicts: &[(String, Verdict)],
    describe: impl Fn(&str, &Verdict) -> Option<String>,
) {
    let lines: Vec<String> = verdicts
        .iter()
        .filter_map(|(id, verdict)| describe(id, verdict).map(|text| format!("* `{id}`: {text}\n")))
        .collect();
    if !lines.is_empty() {
        write!(page, "\n## {title}\n\n{}", lines.concat()).expect("text takes any writing");
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_needs_a_reason_and_a_reason_a_difference() {
        let differences = Differences::parse("cell\treason\na-1\tchance\n");
        let differ = Verdict::Differ("x".to_owned());
        assert!(differences.check_verdict("a-1", &differ).is_ok());
        assert!(differences.check_verdict("a-1", &Verdict::Agree).is_err());
        assert!(differences.check_verdict("a-2", &differ).is_err());
        assert!(differences.check_verdict("a-2", &Verdict::Agree).is_ok());
    }

    #[test]
    fn the_page_counts_by_group_and_names_each_difference() {
        let verdicts = [
            ("a-1".to_owned(), Verdict::Differ("log[1]".to_owned())),
            ("a-2".to_owned(), Verdict::Agree),
            ("d-1".to_owned(), Verdict::Skip("edits".to_owned())),
        ];
        let page = page(
            &verdicts,
            &Differences::parse("cell\treason\na-1\tchance\n"),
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
