//! Generates `docs/generated/releases.md`, which lists each rule (a point at which Kafka releases differ) in each release.

use std::fmt::{self, Write as _};

use itertools::join;
use records::feature::MetadataVersion;
use releases::known_bugs::PATCHES;
use releases::{KNOWN_BUGS, Release, RuleRow, RuleSet, Rules, history};

use crate::printing::release_names;

const INTRODUCTION: &str = "\
# Differences between releases

Each difference between the simulated releases is a *rule* with named behaviours. `kraftsim explain --page` generates this page, and a
test checks that it is current. `kraftsim explain RULE` prints one rule, and `kraftsim explain RELEASE` one release.

The patch releases of a line share their rules, and differ only in their [known bugs](known-bugs.md).
A known bug overrides one rule, and is listed with that rule below. `--with BUG` adds it to any release, and
`--without BUG` removes it.

`kip-1170` is not a published release. It follows the first drafts of KIP-1170, and 4.4 where the drafts are silent.

Sources are paths in Kafka's source tree, on the branch of the release. Each change of a rule is listed with its commit, as intended or
as the fix of a known bug. This division is model-labelled, from the commits' messages, diffs and tests.
";

pub(super) fn page() -> String {
    let mut page = INTRODUCTION.to_owned();
    write_page(&mut page).expect("writing into a string does not fail");
    page
}

fn write_page(page: &mut String) -> fmt::Result {
    writeln!(
        page,
        "\n## Release lines\n\n| line | releases | minimum metadata.version | latest production | latest testing |"
    )?;
    writeln!(page, "|---|---|---|---|---|")?;
    for release_line in RuleSet::ALL {
        let rules = rules_without_bugs(release_line);
        let features = rules.features;
        let name = |version| version_name(&rules, version);
        let releases = Release::ALL
            .into_iter()
            .filter(|release| release.rule_set() == release_line);
        writeln!(
            page,
            "| {release_line} | {} | {} | {} | {} |",
            join(releases.map(Release::name), ", "),
            name(features.minimum_supported),
            name(features.latest_production),
            name(features.latest_testing)
        )?;
    }
    let columns = RuleSet::ALL.map(|release_line| rules_without_bugs(release_line).rows());
    write_overview(page, &columns)?;
    let mut component = "";
    for (at, row) in columns[0].iter().enumerate() {
        if row.component != component {
            component = row.component;
            writeln!(page, "\n## Rules of {}", component_title(component))?;
        }
        let active_behaviours: Vec<&'static str> =
            columns.iter().map(|rows| rows[at].behaviour.name).collect();
        write_rule(page, row, &active_behaviours)?;
    }
    writeln!(page, "\n## Differences that cannot be overridden\n")?;
    for entry in history::entries() {
        if columns[0].iter().all(|row| row.full_name() != entry.rule) {
            writeln!(page, "* `{}`: {entry}", entry.rule)?;
        }
    }
    Ok(())
}

/// Writes a table of rules by release line. A cell is blank if the behaviour is unchanged from the previous column.
fn write_overview(page: &mut String, columns: &[Vec<RuleRow>]) -> fmt::Result {
    let names = RuleSet::ALL.map(RuleSet::name);
    writeln!(
        page,
        "\n## Overview\n\nAn empty cell has the behaviour of the previous column.\n"
    )?;
    writeln!(
        page,
        "| rule | {} |\n|---|{}",
        names.join(" | "),
        "---|".repeat(names.len())
    )?;
    for at in 0..columns[0].len() {
        write!(page, "| {} |", columns[0][at].full_name())?;
        let mut previous = "";
        for rows in columns {
            let name = rows[at].behaviour.name;
            write!(page, " {} |", if name == previous { "" } else { name })?;
            previous = name;
        }
        writeln!(page)?;
    }
    Ok(())
}

fn write_rule(page: &mut String, row: &RuleRow, active_behaviours: &[&str]) -> fmt::Result {
    writeln!(
        page,
        "\n### {}\n\n{} Source: `{}`.\n",
        row.full_name(),
        row.question,
        row.source
    )?;
    writeln!(
        page,
        "| behaviour | lines and bugs | description |\n|---|---|---|"
    )?;
    let bugs = || KNOWN_BUGS.iter().filter(|bug| bug.field == row.full_name());
    for behaviour in row.behaviours {
        let release_lines = RuleSet::ALL
            .iter()
            .zip(active_behaviours)
            .filter(|(_, name)| **name == behaviour.name)
            .map(|(release_line, _)| release_line.name());
        let bug_ids = bugs()
            .map(|bug| bug.id)
            .filter(|id| behaviour_set_by(id, row) == behaviour.name);
        let lines_and_bugs = join(release_lines.chain(bug_ids), ", ");
        let (name, description) = (behaviour.name, behaviour.description);
        writeln!(page, "| {name} | {lines_and_bugs} | {description} |")?;
    }
    for bug in bugs().filter(|bug| !bug.affects.is_empty()) {
        let releases = release_names(bug.affects).join(", ");
        writeln!(
            page,
            "\nReleases with {}: {releases}. It has {}",
            bug.id, bug.harm
        )?;
    }
    for (index, entry) in history::of_rule(&row.full_name()).iter().enumerate() {
        writeln!(page, "{}* {entry}", if index == 0 { "\n" } else { "" })?;
    }
    for patch in PATCHES
        .iter()
        .filter(|patch| patch.field == row.full_name())
    {
        let rows = patch.release.rules().rows();
        for patched in rows.iter().filter(|rule| rule.full_name() == patch.field) {
            let (release, name, source) = (patch.release, patched.behaviour.name, patch.source);
            writeln!(page, "\nUnlike its line, {release} has {name} ({source}).")?;
        }
    }
    Ok(())
}

fn behaviour_set_by(bug: &str, row: &RuleRow) -> &'static str {
    let rules = rules_without_bugs(RuleSet::V4_4)
        .with(bug)
        .expect("the bug is in the list");
    let rows = rules.rows();
    rows.iter()
        .find(|other| other.full_name() == row.full_name())
        .expect("every rule is in every release")
        .behaviour
        .name
}

/// The rules of a release line, such as 4.0.x, without known bugs. Releases in `PATCHES` are skipped, as they deviate from their line.
fn rules_without_bugs(release_line: RuleSet) -> Rules {
    let newest = Release::ALL
        .into_iter()
        .filter(|release| PATCHES.iter().all(|patch| patch.release != *release))
        .rfind(|release| release.rule_set() == release_line);
    let mut rules = newest.expect("every line has a release").rules();
    let bugs: Vec<&str> = rules.active_bugs().map(|bug| bug.id).collect();
    for bug in bugs {
        rules = rules.without(bug).expect("an enabled bug is known");
    }
    rules
}

fn component_title(component: &str) -> &str {
    match component {
        "config" => "the configuration",
        "storage" => "the storage tool",
        "bootstrap" => "the bootstrap records",
        "listener" => "the listener callbacks",
        "controller" => "the quorum controller",
        "loader" => "the metadata loader and the snapshot generator",
        "safeguards" => "the safeguards added by bug fixes",
        other => other,
    }
}

/// The name of a metadata.version, or `?` if the release does not know the version.
pub(super) fn version_name(rules: &Rules, version: MetadataVersion) -> &'static str {
    let info = rules.features.metadata_version(version);
    info.map_or("?", |info| info.name)
}
