//! Handles the known bugs that depend on which records share a `MetadataDelta`. Most runs with clients would trigger one,
//! so every fault profile except `limits` disables them by default.

use engine::run::BugOverrides;
use releases::Rules;
use scenario::Command;
use scenario::action::{ClientAction, Declaration, MetadataRequest};

/// The known bugs that are disabled in every fault profile except `limits`, unless the user requests them.
pub const METADATA_DELTA_BUGS: [&str; 3] = [
    "CONFIG-OF-A-DELETED-TOPIC",
    "LOST-SCRAM-USERS",
    "KAFKA-19497",
];

/// Returns the delta bugs to disable: those active in `rules` that the user did not request. Empty if any node runs Kafka jars.
pub(crate) fn bugs_to_disable(rules: &[Rules], bugs: &BugOverrides) -> Vec<String> {
    let has_jars = rules.iter().any(|rules| rules.release.runs_on_jars());
    let should_disable = |id: &&str| {
        let mut active_bugs = rules.iter().flat_map(Rules::active_bugs);
        let is_injected = bugs.with.iter().any(|bug| Rules::known_bug(bug) == Ok(id));
        !has_jars && !is_injected && active_bugs.any(|bug| bug.id == *id)
    };
    METADATA_DELTA_BUGS
        .into_iter()
        .filter(should_disable)
        .map(str::to_owned)
        .collect()
}

/// Whether the command deletes a topic or a SCRAM user, which is needed to trigger a delta bug.
pub(crate) fn is_deletion(command: &Command) -> bool {
    matches!(
        command.client_action(),
        Some(
            ClientAction::DeleteTopic(_)
                | ClientAction::Metadata(MetadataRequest::AlterCredential {
                    iterations: None,
                    ..
                })
        )
    )
}

/// Whether the command is a `without` line that disables a delta bug. A scenario with such a line cannot run on real Kafka jars.
pub(crate) fn is_removal(command: &Command) -> bool {
    matches!(command, Command::Declaration(Declaration::Without(id)) if METADATA_DELTA_BUGS.contains(&id.value.as_str()))
}
