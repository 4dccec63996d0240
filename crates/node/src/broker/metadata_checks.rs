//! Validates the topic configs and dynamic broker configs in the metadata against the broker's release.

use config::{ConfigError, ServerConfig};
use image::MetadataImage;
use image::parts::configs::{BROKER, TOPIC};
use quorum_controller::is_valid_config;
use records::NodeId;
use releases::Rules;
use releases::topic_configs::{ConfigKind, TopicConfig};

use super::fault::BrokerFault;

/// Fails on an invalid topic config. At startup, the log manager parses the configs of all topics, even without a local replica
/// (`fetchTopicConfigOverrides` in `4.4:storage/…/log/LogManager.java`). It ignores unknown keys.
pub(super) fn check_topic_configs(image: &MetadataImage, rules: &Rules) -> Result<(), BrokerFault> {
    for (resource_type, topic, key, value) in image.configs().iter() {
        let config = TopicConfig::named_in(rules.release, key).filter(|_| resource_type == TOPIC);
        let Some(kind) = config.map(|config| config.kind) else {
            continue;
        };
        if is_valid_config(kind, value) || image.topics().by_name(topic).is_none() {
            continue;
        }
        let reason = match (kind, value.trim().parse::<i64>()) {
            (ConfigKind::Number(min, _), Ok(number)) if number < min => {
                format!("below the minimum of {min}")
            }
            _ => format!("which {} does not accept", rules.release),
        };
        let [topic, key, value] = [topic, key, value].map(str::to_owned);
        return Err(BrokerFault::TopicConfig {
            topic,
            key,
            value,
            why: reason,
        });
    }
    Ok(())
}

/// Returns a warning for each invalid dynamic config. A broker logs such a config and runs without it (`fromPersistentProps` in
/// `4.4:core/…/server/DynamicBrokerConfig.scala`).
pub(super) fn ignored_broker_configs(
    image: &MetadataImage,
    id: NodeId,
    config: &ServerConfig,
    rules: &Rules,
) -> Vec<String> {
    let broker_id = id.to_string();
    let dynamic_configs = image
        .configs()
        .for_resource(BROKER, "")
        .chain(image.configs().for_resource(BROKER, &broker_id));
    let warnings = dynamic_configs.filter_map(|(name, value)| {
        let mut properties = config.lines.clone();
        properties.insert(name.to_owned(), value.to_owned());
        let error = ServerConfig::parse(rules, properties).err()?;
        matches!(&error, ConfigError::Value { key, .. } if key == name)
            .then(|| format!("{} ignores a dynamic broker config: {error}", rules.release))
    });
    warnings.collect()
}
