//! Validates the options and reports the results of `explore` when it runs real Kafka jars instead of the model.

use campaign::{Change, ProfileKind, Summary};
use engine::describe::counted;
use invariants::Skip;
use output::{Block, Tone};
use releases::Release;
use search::explore::Profile;
use serde_json::{Value, json};
use terminal::Diagnosis;

use super::arguments::ExploreArgs;
use super::document::seed_counts;
use super::{changed_lines, comparison};
use crate::accept::is_signature;
use crate::builds::Builds;
use crate::command::run::kafka_logs::printable;
use crate::jars_args;
use crate::printing::joined;

impl ExploreArgs {
    /// The releases in `--kafka`, `--from` and `--to` that run real jars.
    pub(super) fn jars(&self) -> Vec<Release> {
        let lists = self.upgrade.from.iter().chain(&self.upgrade.to);
        let path_releases = lists.flat_map(|list| list.0.clone());
        let releases = self.kafka_releases().into_iter().chain(path_releases);
        releases.filter(|release| release.runs_on_jars()).collect()
    }

    pub(super) fn has_jars(&self) -> bool {
        !self.jars().is_empty()
    }

    /// The builds of [`Self::jars`], and the baseline.
    pub(super) fn builds(&self) -> Builds {
        Builds::new(self.jars().into_iter().chain(self.baseline))
    }

    /// Fails if the JVM driver of any build has failed.
    pub(super) fn check_jars(&self) -> Result<(), Diagnosis> {
        jars_args::check_drivers(self.jars().into_iter().chain(self.baseline))
    }
}

/// Rejects model-only options if jars are used, and jars-only options otherwise.
pub(super) fn check(args: &ExploreArgs) -> Result<(), Diagnosis> {
    let has_patched_build = args
        .upgrade
        .sources_and_targets()
        .map_or(args.has_jars(), |(_, to)| {
            to.0.iter().all(|release| release.runs_on_jars())
        });
    if args.baseline.is_some() && !has_patched_build {
        return Err(
            Diagnosis::new("--baseline compares two builds of Kafka").advice(
                "name the other one with --kafka jars:DIR, or with \
                 --to jars:DIR and no modelled release",
            ),
        );
    }
    if !args.has_jars() {
        if let Some(name) = args.accept.iter().find(|name| is_signature(name)) {
            return Err(Diagnosis::new(format!("--accept {name} is for jars"))
                .advice("on the model, accept a known bug"));
        }
        return Ok(());
    }
    let overrides = &args.overrides;
    if args.new_only || !overrides.added_ids().is_empty() || !overrides.fixed_bugs.is_empty() {
        let message = "known bugs and rules cannot be switched in jars";
        return Err(Diagnosis::new(message).advice(
            "leave out --new-only, --with, --without and --rule, and compare with --baseline DIR",
        ));
    }
    let (option, reason) = if args.profile == ProfileKind::Faults(Profile::Combined) {
        ("--profile combined", "combined nodes need the model")
    } else if args.table {
        ("--table", "it compares modelled releases")
    } else if args.counting.rules {
        ("--rules", "it changes the rules of the model")
    } else if args.counting.resume {
        (
            "--resume",
            "the jars may have changed since the earlier run",
        )
    } else {
        return Ok(());
    };
    Err(
        Diagnosis::new(format!("{option} does not take jars: {reason}"))
            .advice("leave it out, or name a modelled release"),
    )
}

pub(super) fn seeds_with_real_nodes(summary: &Summary) -> u64 {
    summary.skipped.times(&Skip::RealNode.name().to_owned())
}

/// Fails if the campaign passed without ever starting a real node (one that runs the jars), because the jars were then not tested.
pub(super) fn check_jars_ran(args: &ExploreArgs, summary: &Summary) -> Result<(), Diagnosis> {
    if args.has_jars()
        && summary.seed_count() > 0
        && summary.failed == 0
        && seeds_with_real_nodes(summary) == 0
    {
        let message = "no seed had a real node, so there is no verdict on the jars";
        return Err(Diagnosis::new(message).advice("run more seeds, or give only jars to --kafka"));
    }
    Ok(())
}

/// The faults that Kafka has logged, and the checks and faults that do not apply to real nodes. Empty on the model.
pub(super) fn blocks(args: &ExploreArgs, summary: &Summary) -> Vec<Block> {
    let (mut blocks, mut shared) = (Vec::new(), Vec::new());
    for (signature, fault) in &summary.logged_faults {
        let (seeds, seed) = (counted(fault.count, "seed"), fault.earliest);
        let cause = comparison::describe_likely_causes(&fault.violation.likely_causes);
        let cause = cause.map_or_default(|cause| format!("; {cause}"));
        let headline = format!("Kafka logs {signature} in {seeds}, such as {seed}{cause}");
        let warning = output::Summary::new(Tone::Warning, "warning", headline).with(Block::lines(
            printable(&fault.violation.stack_trace).lines(),
        ));
        // A fault that the baseline shares is already listed as such.
        if comparison::change_of(summary, signature) == Some(Change::Shared) {
            shared.push(warning);
        } else {
            blocks.push(warning.into());
        }
    }
    blocks.push(Block::details("the faults that both builds log", shared));
    if args.has_jars() {
        let (real, all) = (
            seeds_with_real_nodes(summary),
            counted(summary.seed_count(), "seed"),
        );
        blocks.push(Block::note(format!("Real nodes ran in {real} of {all}.")));
        blocks.push(Block::details(
            "the limits of real nodes",
            jars_args::limitations().map(Block::text),
        ));
    }
    blocks
}

/// The keys for real nodes; `null` on the model.
pub(super) fn document(args: &ExploreArgs, summary: &Summary) -> Value {
    if !args.has_jars() {
        return Value::Null;
    }
    let faults = summary.logged_faults.iter().map(|(signature, fault)| {
        json!({
            "signature": signature,
            "seeds": fault.count,
            "example_seed": fault.earliest,
            "stack_trace": fault.violation.stack_trace,
        })
    });
    let real_nodes = json!({
        "not_on_real_nodes": jars_args::limitations(),
        "seeds_with_real_nodes": seeds_with_real_nodes(summary),
        "jars_notes": jars_args::notes(args.jars()),
        "logged_faults": faults.collect::<Value>(),
    });
    let comparison = args.baseline.map(|_| {
        json!({
            "introduced": summary.failed,
            "comparison": summary.compared,
            "compared_seeds": summary.compared_seed_count(),
            "diverged": summary.diverged,
            "differences": summary.differences,
            "changed_classes": summary.changed_classes.len(),
            "classes_not_loaded": comparison::unloaded_classes(summary),
            "changed_lines": changed_lines::document(summary),
            "fixed": seed_counts(summary.fixed.iter()),
            "shared": seed_counts(summary.shared.iter()),
        })
    });
    joined([real_nodes, comparison.into()])
}
