//! What the documentation of every modelled release says about topic configs. It does not depend on the release that runs.

use records::feature::ReleaseLine;
use releases::topic_configs::{ConfigKind, TopicConfig};

/// Whether one release has this topic config, and a later one does not.
pub(crate) fn was_removed(key: &str) -> bool {
    let has_key = ReleaseLine::ALL.map(|line| TopicConfig::named(line, key).is_some());
    has_key.windows(2).any(|pair| pair[0] && !pair[1])
}

/// Whether some releases have this topic config, and others do not. Those may drop it from their state, although it stays in the log.
pub(crate) fn is_in_some_releases(key: &str) -> bool {
    let has_key = ReleaseLine::ALL.map(|line| TopicConfig::named(line, key).is_some());
    has_key.contains(&true) && has_key.contains(&false)
}

/// Whether every release accepts this value, whatever the topic's other configs are. `false` can also mean undecided.
pub(crate) fn is_always_valid(key: &str, value: &str) -> bool {
    let depends_on_others = ["compaction.lag", "remote.", "local."]
        .iter()
        .any(|part| key.contains(part));
    let is_valid = |config: &TopicConfig| match config.kind {
        ConfigKind::Number(min, max) => value
            .parse()
            .is_ok_and(|number| (min..=max).contains(&number)),
        ConfigKind::Boolean => ["true", "false"].contains(&value),
        ConfigKind::OneOf(allowed) | ConfigKind::ListOf(allowed) => allowed.contains(&value),
        _ => false,
    };
    !depends_on_others
        && ReleaseLine::ALL
            .iter()
            .all(|line| TopicConfig::named(*line, key).is_some_and(is_valid))
}
