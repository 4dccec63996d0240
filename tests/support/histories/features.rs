//! Replays recorded `kafka-features` calls, and compares the finalized feature levels ("there": Kafka, "here": the simulation).

use super::player::{Player, StepResult};
use super::recording::LogEffect;
use super::tools::{field, flag_value};
use crate::recorded::histories::RecordedAction;

impl Player<'_> {
    /// Sends the feature update that the tool sent for `args`. `pending` holds the recorded log effects that are not yet replayed.
    pub(super) fn update_features(
        &mut self,
        entry: &RecordedAction,
        args: &[&str],
        pending: &mut Vec<LogEffect<'_>>,
    ) -> StepResult<()> {
        if entry.output.iter().any(|line| line.starts_with("usage:")) {
            // The tool rejected its arguments, and sent nothing.
            return Ok(());
        }
        let Some(command) = update_command(args) else {
            self.report_difference("this change of features is not translated");
            return Ok(());
        };
        self.send_request(entry, &command, pending)
    }

    /// Compares the finalized feature levels that `kafka-features describe` printed with those of the simulated leader.
    pub(super) fn compare_features(&mut self, entry: &RecordedAction) {
        let Some(node) = self.sim.run.leader().and_then(|id| self.sim.node(id)) else {
            if entry.ok {
                self.report_difference("features were described there, and nobody leads here");
            }
            return;
        };
        let features = node.image().features();
        let mut differences = Vec::new();
        for line in &entry.output {
            let Some(name) = field(line, "Feature:") else {
                continue;
            };
            let finalized = field(line, "FinalizedVersionLevel:").unwrap_or_default();
            let simulated_level = match name {
                "metadata.version" => match features.metadata_version() {
                    Some(version) => version_name(version.0),
                    None => finalized.to_owned(),
                },
                // In 3.9 and 4.0, a feature record can set kraft.version without affecting raft. The tool still shows that level.
                "kraft.version" => {
                    let level = node.replica().log_kraft_version();
                    level.max(features.level(name)).to_string()
                }
                name => features.level(name).to_string(),
            };
            if simulated_level != finalized {
                differences.push(format!(
                    "{name} is {finalized} there, {simulated_level} here"
                ));
            }
        }
        self.differences.extend(differences);
    }
}

/// Translates `kafka-features` arguments into a scenario command. Returns `None` if they specify no feature level.
pub(super) fn update_command(args: &[&str]) -> Option<String> {
    let value_of = |flag| flag_value(args, flag);
    let feature = value_of("--feature");
    let (name, level) = match (value_of("--release-version"), value_of("--metadata")) {
        (Some(release), _) => ("release-version", release),
        (None, Some(version)) => ("metadata.version", version),
        (None, None) if args.contains(&"disable") => (feature?, "0"),
        (None, None) => feature?.split_once('=')?,
    };
    let verb = if args.contains(&"upgrade") {
        "upgrade"
    } else {
        "downgrade"
    };
    let mut command = format!("{verb}-feature {name} {level}");
    for (flag, word) in [("--unsafe", " unsafe"), ("--dry-run", " dry-run")] {
        if args.contains(&flag) {
            command.push_str(word);
        }
    }
    Some(command)
}

fn version_name(level: i16) -> String {
    use records::feature::{FeatureTable, MetadataVersion, ReleaseLine};
    let lookup =
        |line: &ReleaseLine| FeatureTable::for_line(*line).metadata_version(MetadataVersion(level));
    let info = ReleaseLine::ALL.iter().rev().find_map(lookup);
    info.map_or_else(|| level.to_string(), |info| info.name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn tool_arguments_become_scenario_commands() {
        let translate = |args: &str| update_command(&args.split(' ').collect::<Vec<_>>());
        for (args, expected) in [
            (
                "upgrade --release-version 4.1 --dry-run",
                Some("upgrade-feature release-version 4.1 dry-run"),
            ),
            (
                "downgrade --metadata 4.0-IV3 --unsafe",
                Some("downgrade-feature metadata.version 4.0-IV3 unsafe"),
            ),
            (
                "upgrade --feature kraft.version=1",
                Some("upgrade-feature kraft.version 1"),
            ),
            (
                "disable --feature transaction.version",
                Some("downgrade-feature transaction.version 0"),
            ),
            ("upgrade", None),
        ] {
            assert_eq!(translate(args).as_deref(), expected, "{args}");
        }
    }
}
