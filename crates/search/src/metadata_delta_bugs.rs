//! Handles the known bugs that depend on which records share a `MetadataDelta`. Most runs with clients would trigger one,
//! so every fault profile except `limits` disables them by default.

use engine::run::BugOverrides;
use releases::{BugProperty, KnownBug, Rules};
use scenario::Command;
use scenario::action::{ClientAction, Declaration, MetadataRequest};

/// The bugs with [`BugProperty::DependsOnDelta`], in the order in which saved scenarios list them.
pub const METADATA_DELTA_BUGS: [&str; 3] = [
    KnownBug::CONFIG_OF_A_DELETED_TOPIC.id,
    KnownBug::LOST_SCRAM_USERS.id,
    KnownBug::KAFKA_19497.id,
];

/// Returns the delta bugs to disable: those active in `rules` that the user did not request. Empty if any node runs Kafka jars.
pub(crate) fn bugs_to_disable(rules: &[Rules], bugs: &BugOverrides) -> Vec<String> {
    if rules.iter().any(|rules| rules.release.runs_on_jars()) {
        return Vec::new();
    }
    let active_bugs = rules.iter().flat_map(Rules::active_bugs);
    let mut ids: Vec<&str> = active_bugs
        .filter(|bug| bug.has(BugProperty::DependsOnDelta))
        .map(|bug| bug.id)
        .collect();
    ids.retain(|id| bugs.with.iter().all(|bug| Rules::known_bug(bug) != Ok(id)));
    ids.sort_by_key(|id| {
        (
            METADATA_DELTA_BUGS.iter().position(|listed| listed == id),
            *id,
        )
    });
    ids.dedup();
    ids.into_iter().map(str::to_owned).collect()
}

/// Whether the command deletes a topic or a SCRAM user, which is needed to trigger a delta bug.
pub(crate) fn is_deletion(command: &Command) -> bool {
    let mut items = command
        .client_action()
        .into_iter()
        .flat_map(ClientAction::items);
    items.any(|item| {
        matches!(
            item,
            ClientAction::DeleteTopic(_)
                | ClientAction::Metadata(
                    MetadataRequest::DeleteTopicById(_)
                        | MetadataRequest::AlterCredential {
                            iterations: None,
                            ..
                        }
                )
        )
    })
}

/// Whether the command is a `without` line that disables a delta bug. A scenario with such a line cannot run on real Kafka jars.
pub(crate) fn is_removal(command: &Command) -> bool {
    matches!(command, Command::Declaration(Declaration::Without(id))
        if KnownBug::named(&id.value).is_ok_and(|bug| bug.has(BugProperty::DependsOnDelta)))
}
