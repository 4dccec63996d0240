//! Measures which of the differences from the baseline the runs of the patched Kafka builds execute.

use std::collections::BTreeSet;

use campaign::{ChangedLine, ChangedLines, Summary};
use engine::playback::Options;
use jvm::{Jars, PatchCoverage};
use terminal::Diagnosis;

use super::arguments::ExploreArgs;
use super::changed_lines::ExecutedMethods;
use super::failures::SHRUNK_NAME;
use super::stored_options::jars_read_error;
use crate::builds::Builds;
use crate::command::run::report::unsaved;
use crate::command::run::run_scenario_without_causes;

fn stored_form(build: usize, coverage: PatchCoverage) -> ChangedLines {
    let lines = coverage.lines.into_iter().map(|line| ChangedLine {
        build,
        class: line.class,
        method: line.method,
        file: line.file,
        line: line.line,
        is_removed: line.is_removed,
        places: line.places,
        reached: line.reached,
        guard_places: 0,
    });
    ChangedLines {
        lines: lines.collect(),
        unmeasured: coverage.unmeasured,
        ..ChangedLines::default()
    }
}

/// Adds the places of each removed guard to the line that stands for its removal.
fn add_guards(changes: &mut ChangedLines, guards: PatchCoverage) {
    for guard in guards.lines {
        let is_same = |line: &&mut ChangedLine| {
            (&line.class, &line.method) == (&guard.class, &guard.method)
                && (line.line, line.is_removed) == (guard.line, guard.is_removed)
        };
        if let Some(line) = changes.lines.iter_mut().find(is_same) {
            let first = line.places;
            line.reached
                .extend(guard.reached.iter().map(|place| first + place));
            (line.places, line.guard_places) = (first + guard.places, guard.places);
        }
    }
}

impl ExploreArgs {
    /// The baseline and the builds that are compared with it; `None` without `--baseline`.
    fn compared_builds(&self) -> Option<(&'static Jars, Vec<&'static Jars>)> {
        let baseline = Jars::for_release(self.baseline?)?;
        let mut args = self.clone();
        let patched = args
            .patched_releases()
            .filter_map(|release| Jars::for_release(*release));
        Some((baseline, patched.collect()))
    }

    /// Begins the measurement, which must precede the first run.
    pub(super) fn measure_patch(&self) {
        if let Some((baseline, patched)) = self.compared_builds() {
            for jars in &patched {
                jars.measure_patch(baseline);
            }
            if let Some(first) = patched.first() {
                baseline.measure_removed_guards(first);
            }
        }
    }

    /// Whether the patch removes a guard. Only runs of the baseline can show that its condition holds.
    pub(super) fn removes_guard(&self) -> bool {
        let baseline = self.baseline.and_then(Jars::for_release);
        let guards = baseline.and_then(|jars| jars.patch_coverage().ok());
        guards.is_some_and(|guards| !guards.lines.is_empty())
    }

    /// Adds what the runs so far have executed to `summary`, which must have exactly the seeds of this process.
    pub(super) fn record_patch(&self, summary: &mut Summary) -> Result<(), Diagnosis> {
        let Some((baseline, patched)) = self.compared_builds() else {
            return Ok(());
        };
        let mut changes = ChangedLines::default();
        let mut problems = BTreeSet::new();
        for (build, jars) in patched.into_iter().enumerate() {
            // The exit status depends on the loaded classes, which the JVM reports even if no line can be measured.
            let read_error = |error| jars_read_error(jars, &error);
            let loaded = jars.loaded_classes().map_err(read_error)?;
            for class in jars.changed_classes(baseline).map_err(read_error)? {
                let is_loaded = loaded.contains(&class);
                *summary.changed_classes.entry(class).or_default() |= is_loaded;
            }
            let measured = jars.patch_coverage().and_then(|coverage| {
                let mut lines = stored_form(build, coverage);
                add_guards(&mut lines, baseline.patch_coverage()?);
                Ok(lines)
            });
            match measured {
                Ok(lines) => changes.merge(lines),
                Err(problem) => _ = problems.insert(problem.to_string()),
            }
        }
        if problems.is_empty() {
            changes.seeds = summary.seed_count();
        } else {
            changes = ChangedLines::default();
            changes.problems = problems;
        }
        summary.changed_lines = changes;
        Ok(())
    }

    /// Runs a scenario, and returns the methods of which it executes a changed line. `None` without a baseline, or if that is unknown.
    ///
    /// The run has JVMs of its own, because those of the search have already initialized their classes.
    pub(super) fn executed_methods(&self, scenario: String) -> Option<ExecutedMethods> {
        let (baseline, patched) = self.compared_builds()?;
        let (mut releases, mut copies) = (self.jars(), Vec::new());
        for release in &mut releases {
            let jars = Jars::for_release(*release)?;
            if patched.iter().any(|other| std::ptr::eq(*other, jars)) {
                let copy = Jars::open(jars.path()).ok()?;
                copy.measure_patch(baseline);
                copy.patch_coverage().ok()?;
                *release = copy.bind(*release);
                copies.push(*release);
            }
        }
        let _builds = Builds::new(copies.iter().copied());
        let source = unsaved(SHRUNK_NAME, scenario);
        run_scenario_without_causes(source, &releases, &Options::default()).ok()?;
        let mut methods = BTreeSet::new();
        for copy in copies.into_iter().filter_map(Jars::for_release) {
            let lines = copy
                .check()
                .and(copy.patch_coverage())
                .ok()?
                .lines
                .into_iter();
            let executed = lines.filter(|line| !line.reached.is_empty());
            methods.extend(executed.map(|line| format!("{}.{}", line.class, line.method)));
        }
        Some(methods)
    }

    /// Like [`Self::executed_methods`], for the shrunk scenario in a folder that an earlier search has written.
    pub(super) fn executed_methods_in(&self, folder: &std::path::Path) -> Option<ExecutedMethods> {
        self.baseline?;
        let text =
            files::text_file::read(&folder.join(SHRUNK_NAME), files::limits::MAX_SCENARIO_BYTES);
        self.executed_methods(text.ok()?)
    }
}
