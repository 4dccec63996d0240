//! `explore` with Kafka's own classes as nodes.

use std::io;

use campaign::{Counts, SeedKind, Summary};
use engine::describe::counted;
use invariants::Skip;
use releases::Release;
use search::explore::{OTHER_SCHEDULES, Profile};
use serde_json::Value;
use terminal::console::Tone;
use terminal::{Console, Diagnosis};

use super::arguments::ExploreArgs;
use crate::jars_args;
use engine::judge::describe_causes;

impl ExploreArgs {
    /// The releases of jars among `--kafka`.
    pub(super) fn jars(&self) -> Vec<Release> {
        let all = self.kafka.iter().flat_map(|set| &set.0);
        all.copied().filter(|release| release.is_jars()).collect()
    }

    pub(super) fn has_jars(&self) -> bool {
        !self.jars().is_empty()
    }

    /// Fails if a run with jars could not be simulated.
    pub(super) fn check_jars(&self) -> Result<(), Diagnosis> {
        jars_args::check(self.jars().into_iter().chain(self.baseline))
    }

    /// What is known about the cause of a failure.
    pub(super) fn describe_causes(&self, causes: &[String]) -> String {
        match self.baseline {
            Some(_) => "introduced".to_owned(),
            None if self.has_jars() => "may be a known bug, which --baseline would show".to_owned(),
            None => describe_causes(causes),
        }
    }
}

/// Refuses the options that need the model.
pub(super) fn check(args: &ExploreArgs) -> Result<(), Diagnosis> {
    if !args.has_jars() {
        return args.baseline.map_or(Ok(()), |_| {
            Err(Diagnosis::new("--baseline compares two builds of Kafka")
                .advice("name the other one with --kafka jars:DIR"))
        });
    }
    let quirks = &args.quirks;
    if args.new_only
        || !args.accept.is_empty()
        || !quirks.planted.is_empty()
        || !quirks.mended.is_empty()
        || !quirks.rules.is_empty()
    {
        let what = "known bugs and rules cannot be switched or identified in jars";
        return Err(Diagnosis::new(what).advice("leave out --new-only, --accept, --with, --without and --rule, and compare with --baseline DIR"));
    }
    let refused = [
        (
            args.profile == SeedKind::UpgradePath,
            "--profile upgrade",
            "it clones its clusters",
        ),
        (
            args.profile == SeedKind::Faults(Profile::Combined),
            "--profile combined",
            "combined nodes need the model",
        ),
        (args.table, "--table", "it compares modelled releases"),
        (
            args.counting.rules,
            "--rules",
            "it changes the rules of the model",
        ),
        (
            args.counting.resume,
            "--resume",
            "the jars may have changed since the earlier run",
        ),
        (
            args.shard.is_some(),
            "--shard",
            "the jars may differ between the shards",
        ),
    ];
    refused
        .iter()
        .find(|(is_given, ..)| *is_given)
        .map_or(Ok(()), |(_, option, why)| {
            Err(
                Diagnosis::new(format!("{option} does not take jars: {why}"))
                    .advice("leave it out, or name a modelled release"),
            )
        })
}

fn seeds_with_real_nodes(summary: &Summary) -> u64 {
    summary.skipped.times(&Skip::RealNode.name().to_owned())
}

/// Seeds in which every node drew a modelled release say nothing about the jars.
pub(super) fn check_used(args: &ExploreArgs, summary: &Summary) -> Result<(), Diagnosis> {
    if args.has_jars()
        && summary.ran() > 0
        && summary.failed == 0
        && seeds_with_real_nodes(summary) == 0
    {
        let what = "no seed had a real node, so there is no verdict on the jars";
        return Err(Diagnosis::new(what).advice("run more seeds, or give only jars to --kafka"));
    }
    Ok(())
}

/// Prints the failures that do not fail the campaign, and what does not apply to real nodes.
pub(super) fn print(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &Summary,
) -> io::Result<()> {
    let lines = |heading: &str, counts: &Counts<String>| {
        let each = counts.each().map(|(name, count)| {
            format!(
                "{heading}: {name}, {}, first {}",
                counted(count.times, "seed"),
                count.first_seed
            )
        });
        each.collect::<Vec<_>>()
    };
    for line in [
        lines("fixed", &summary.fixed),
        lines("shared", &summary.shared),
    ]
    .concat()
    {
        writeln!(console.out, "{line}")?;
    }
    let is_compared = summary.failed > 0 || summary.fixed.each().next().is_some();
    let method = args.baseline.filter(|_| is_compared).map(|_| {
        format!("introduced or fixed: the other build has the failure in none of {} schedules of that seed", OTHER_SCHEDULES + 1)
    });
    let limits = args.has_jars().then(|| {
        format!(
            "real nodes ran in {} of {}. {}",
            seeds_with_real_nodes(summary),
            counted(summary.ran(), "seed"),
            jars_args::not_applied().join(" ")
        )
    });
    for line in method.into_iter().chain(limits) {
        writeln!(console.out, "{}", console.paint(Tone::Faint, &line))?;
    }
    Ok(())
}

/// Adds the same to the JSON document.
pub(super) fn document(args: &ExploreArgs, summary: &Summary, document: &mut Value) {
    if args.has_jars() {
        document["not_on_real_nodes"] = jars_args::not_applied().to_vec().into();
        document["seeds_with_real_nodes"] = seeds_with_real_nodes(summary).into();
        document["jars_notes"] = jars_args::notes(args.jars()).into();
    }
    if args.baseline.is_some() {
        document["introduced"] = summary.failed.into();
        document["fixed"] = super::verdict::document(&summary.fixed);
        document["shared"] = super::verdict::document(&summary.shared);
    }
}
