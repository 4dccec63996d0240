//! Compares the Java exceptions that the simulator predicts with those that real servers logged when they exited.

use std::fmt;
use std::path::Path;

use rehearse::input::given::NodesArgs;
use rehearse::{Plan, PlannedNode, rehearse};
use releases::Release;

use super::case::{node_folders, relocate_config};
use super::phases::newest_record_time;
use crate::recorded::golden::{LoggedError, Phase, PhaseSpec};

/// Counts the processes that exited both in Kafka and in the simulator, by whether the simulator predicted an exception.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct ExitCounts {
    pub with_exception: usize,
    pub without_exception: usize,
}

impl ExitCounts {
    /// Counts an exit. Fails unless the simulated exception is the root cause of a recorded error.
    pub(crate) fn compare<'a>(
        &mut self,
        simulated: Option<&str>,
        recorded: impl IntoIterator<Item = &'a LoggedError>,
    ) -> Result<(), String> {
        let Some(simulated) = simulated else {
            self.without_exception += 1;
            return Ok(());
        };
        self.with_exception += 1;
        let recorded: Vec<&str> = recorded.into_iter().filter_map(root_cause).collect();
        if recorded.contains(&simulated) {
            return Ok(());
        }
        Err(format!("exceptions {recorded:?}, got {simulated}"))
    }

    /// Simulates a phase (one run of the servers) from the directories in `base`, and compares the exceptions of those that exited.
    pub(super) fn compare_phase(
        &mut self,
        base: &Path,
        expected: &Phase,
        spec: &PhaseSpec,
    ) -> Result<(), String> {
        if !expected.nodes.values().any(|node| node.exited) {
            return Ok(());
        }
        let rehearsal = rehearse(&phase_plan(base, expected, spec)?);
        for (id, simulated_node) in &rehearsal.phases[0].nodes {
            let node = &expected.nodes[&id.to_string()];
            let exit_message = &simulated_node.refusal;
            if node.exited && exit_message.is_some() {
                // Several threads can fail, and the first error may be only a symptom, so any fatal error may match.
                let errors = node.errors.iter().filter(|error| error.is_fatal());
                self.compare(simulated_node.exception, node.fatal.iter().chain(errors))
                    .map_err(|difference| format!("node {id}: {difference}"))?;
            }
        }
        Ok(())
    }
}

impl std::iter::Sum for ExitCounts {
    fn sum<I: Iterator<Item = Self>>(all: I) -> Self {
        all.fold(ExitCounts::default(), |sum, exits| ExitCounts {
            with_exception: sum.with_exception + exits.with_exception,
            without_exception: sum.without_exception + exits.without_exception,
        })
    }
}

impl fmt::Display for ExitCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ExitCounts {
            with_exception,
            without_exception,
        } = self;
        write!(
            f,
            "exceptions of {with_exception} exits compared, {without_exception} exits name none"
        )
    }
}

/// The simple class name of the innermost exception.
fn root_cause(error: &LoggedError) -> Option<&str> {
    let class = error.exceptions.last()?.split(':').next()?;
    class.rsplit('.').next()
}

fn phase_plan(base: &Path, expected: &Phase, spec: &PhaseSpec) -> Result<Plan, String> {
    let (mut config, mut releases) = (Vec::new(), Vec::new());
    for (id, folder) in node_folders(base) {
        let Some(node) = expected.nodes.get(&id) else {
            continue;
        };
        let name = node.version.as_deref().or(spec.version.for_node(&id));
        let release = name.and_then(|name| name.parse::<Release>().ok());
        releases.push(release.ok_or_else(|| format!("node {id}: unknown release {name:?}"))?);
        config.push(relocate_config(&folder, base).map_err(|error| error.to_string())?);
    }
    let args = NodesArgs {
        config,
        image: None,
        data: Vec::new(),
        unformatted: Vec::new(),
        new_cluster: false,
        cluster_id: None,
        now: newest_record_time(base)
            .map(|now| scenario::moment::parse(&now).ok_or("the time of a record is invalid"))
            .transpose()?,
    };
    let rules: Vec<_> = releases.iter().map(|release| release.rules()).collect();
    let inputs = args.read(&rules).map_err(|error| format!("{error:?}"))?;
    let nodes = inputs.into_iter().zip(releases);
    let nodes = nodes.map(|(input, release)| PlannedNode {
        config: input.loaded.config,
        disk: input.loaded.disk,
        release,
    });
    let mut plan = Plan::new(nodes.collect());
    plan.clock_ms = args.clock_ms();
    Ok(plan)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_root_cause_matches() {
        let fatal = LoggedError {
            message: String::new(),
            exceptions: vec![
                "java.io.UncheckedIOException: a.b".to_owned(),
                "java.io.EOFException: c.d".to_owned(),
            ],
        };
        let agrees = |name| ExitCounts::default().compare(Some(name), [&fatal]).is_ok();
        assert!(agrees("EOFException"));
        assert!(!agrees("UncheckedIOException"));
        assert!(!agrees("IOException"));
    }
}
