//! Dynamic configs of topics, of brokers and of the cluster (KIP-339).

use std::collections::BTreeMap;

use image::parts::configs::{BROKER, TOPIC};
use protocol::api_error::ErrorCode;
use protocol::controller::{
    ConfigChange, ConfigForm, ConfigOperation, ConfigResource, ResourceKind,
};
use records::NodeId;
use records::feature::Capability;
use releases::Release;
use releases::definitions::{Definitions, ValueKind};
use releases::replication::{ConfigurableNodes, CordonedLogDirs, LongConfigValues};
use releases::topic_configs::{ConfigKind, TopicConfig};

use super::allowed::check_config_update;
use super::handler::RequestHandler;
use super::plain_image::Configs;
use super::response::ModelError::{NotModelled, Unknown};
use super::response::{Outcome, Response, require};
use super::topic_configs;
use crate::Skip;
use crate::metadata::MIN_ISR;

const CORDONED: &str = "cordoned.log.dirs";

/// The value after a change; `None` if the change deletes the key.
fn new_value(
    release: Release,
    change: &ConfigChange,
    current: Option<&str>,
) -> Outcome<Option<String>> {
    let default = match (
        change.operation,
        TopicConfig::named_in(release, &change.name),
    ) {
        (ConfigOperation::Set, _) => return Ok(change.value.clone()),
        (ConfigOperation::Delete, _) => return Ok(None),
        (_, Some(config))
            if matches!(
                config.kind,
                ConfigKind::ListOf(_) | ConfigKind::ThrottledReplicas
            ) =>
        {
            config.default.unwrap_or_default()
        }
        _ => return Err(ErrorCode::InvalidConfig.into()),
    };
    let mut items: Vec<&str> = current
        .unwrap_or(default)
        .split(',')
        .filter(|item| !item.is_empty())
        .collect();
    for item in change.value.as_deref().ok_or(NotModelled)?.split(',') {
        require(
            !item.is_empty() && items.iter().filter(|other| **other == item).count() < 2,
            NotModelled,
        )?;
        if change.operation == ConfigOperation::Subtract {
            items.retain(|other| *other != item);
        } else if !items.contains(&item) {
            items.push(item);
        }
    }
    Ok(Some(items.join(",")))
}

impl RequestHandler<'_> {
    /// The value of `key` from the topic, the node, the cluster or the static config, in that order of precedence.
    pub(super) fn effective_config(&self, topic: &str, key: &str) -> Option<&str> {
        let config = self.exchange.config;
        let resources = [
            (TOPIC, topic.to_owned()),
            (BROKER, config.node_id.to_string()),
            (BROKER, String::new()),
        ];
        let dynamic = resources
            .into_iter()
            .find_map(|(kind, name)| self.before.configs.get(&(kind, name, key.to_owned())));
        let static_properties = &config.lines;
        let value = dynamic.or_else(|| static_properties.get(key))?;
        let is_trimmed = self
            .rules()
            .safeguards
            .config_values_are_trimmed
            .is_present();
        Some(if is_trimmed { value.trim() } else { value })
    }

    /// Validates the configs that a topic would have. If the model does not know one of them, it adopts the controller's decision.
    pub(super) fn check_topic_configs(&mut self, configs: &Configs) -> Outcome<()> {
        match topic_configs::check(configs, self.exchange.config.release) {
            Err(Unknown(reason)) => self.assume(ErrorCode::InvalidConfig, reason),
            result => result,
        }
    }

    /// Only the broker knows its directories, so a request that it has not forwarded may only uncordon (KIP-1066).
    fn check_cordoned(&self, broker: &str, value: &str) -> Outcome<()> {
        if self.rules().replication.cordoned_log_dirs == CordonedLogDirs::Unknown {
            return Ok(());
        }
        let current = self
            .before
            .configs
            .get(&(BROKER, broker.to_owned(), CORDONED.to_owned()));
        let is_cordoned = |path: &str| {
            current.is_some_and(|paths| paths.split(',').any(|other| other.trim() == path.trim()))
        };
        require(
            self.supports(Capability::CordonedLogDirs)
                && (value.trim().is_empty() || value.split(',').all(is_cordoned)),
            ErrorCode::InvalidConfig,
        )
    }

    fn check_broker_resource(&self, name: &str, changes: &[ConfigChange]) -> Outcome<()> {
        let definitions = Definitions::of(self.exchange.config.release);
        for change in changes {
            let is_list = || {
                definitions
                    .get(&change.name)
                    .is_some_and(|(_, definition)| definition.kind == ValueKind::List)
            };
            let is_list_operation = matches!(
                change.operation,
                ConfigOperation::Append | ConfigOperation::Subtract
            );
            require(!is_list_operation || is_list(), ErrorCode::InvalidConfig)?;
            require(!is_list_operation, Unknown(Skip::UnknownConfig))?;
            if change.name == CORDONED {
                self.check_cordoned(name, change.value.as_deref().unwrap_or_default())?;
            }
            // Kafka stores an invalid value; the invariant EXIT-2 reports the resulting controller error (KAFKA-13503).
            let is_positive_int =
                |value: &String| value.trim().parse().is_ok_and(|count: i32| count > 0);
            require(
                change.name != MIN_ISR || change.value.as_ref().is_none_or(is_positive_int),
                Unknown(Skip::UnknownConfig),
            )?;
            // With ELR, all brokers must agree on `min.insync.replicas`, so that eligible replicas have every committed record.
            let is_unsafe = change.name == MIN_ISR && (!name.is_empty() || change.value.is_none());
            require(!(is_unsafe && self.has_elr()), ErrorCode::InvalidConfig)?;
        }
        if name.is_empty() {
            return Ok(());
        }
        let id = NodeId(name.parse().ok().filter(|id| *id >= 0).ok_or(NotModelled)?);
        let is_registered = self.rules().replication.configurable_nodes
            == ConfigurableNodes::RegisteredControllersToo
            && self.image().cluster().controller(id).is_some();
        let is_voter = self
            .exchange
            .config
            .quorum_voters
            .iter()
            .any(|(voter, _)| *voter == id);
        require(
            is_registered || is_voter || self.before.brokers.contains_key(&id.0),
            ErrorCode::BrokerIdNotRegistered,
        )
    }

    /// Since 4.1, a value has at most 32,767 characters (`validateAlterConfig` in `4.1:metadata/…/ConfigurationControlManager.java`).
    fn check_lengths(&self, configs: &Configs) -> Outcome<()> {
        let fits = |length: usize| i16::try_from(length).is_ok();
        let is_limited = self.rules().replication.long_config_values == LongConfigValues::Refused;
        require(
            !is_limited
                || configs
                    .values()
                    .all(|value| fits(value.encode_utf16().count())),
            ErrorCode::InvalidConfig,
        )?;
        require(configs.values().all(|value| fits(value.len())), NotModelled)
    }

    pub(super) fn alter_config(
        &mut self,
        form: ConfigForm,
        ConfigResource { kind, name }: &ConfigResource,
        changes: &[ConfigChange],
    ) -> Outcome {
        let old_configs = self.before.configs_of(*kind as i8, name);
        // A legacy request deletes every key that it does not set. Of several changes of one key, the last one applies.
        let stored = old_configs.keys().filter(|_| form == ConfigForm::Legacy);
        let deletions = stored.map(|key| ConfigChange::new(key, ConfigOperation::Delete, None));
        let by_key: BTreeMap<String, ConfigChange> = deletions
            .chain(changes.iter().cloned())
            .map(|change| (change.name.clone(), change))
            .collect();
        let changes: &[ConfigChange] = &by_key.values().cloned().collect::<Vec<_>>();
        let is_topic = *kind == ResourceKind::Topic;
        require(
            *kind == ResourceKind::Broker || (is_topic && !name.is_empty()),
            NotModelled,
        )?;
        if !is_topic {
            self.check_broker_resource(name, changes)?;
        }
        let mut new_configs = old_configs.clone();
        for change in changes {
            match new_value(
                self.exchange.config.release,
                change,
                old_configs.get(&change.name).map(String::as_str),
            )? {
                Some(value) => new_configs.insert(change.name.clone(), value),
                None => new_configs.remove(&change.name),
            };
        }
        self.check_lengths(&new_configs)?;
        if is_topic {
            let stored = old_configs.get(topic_configs::REMOTE_STORAGE);
            let (stored, release) = (stored.map(String::as_str), self.exchange.config.release);
            let validity = topic_configs::check_end_of_tiering(stored, &new_configs, release)
                .and_then(|()| self.check_topic_configs(&new_configs));
            check_config_update(name, self.before.topics.contains_key(name), validity)?;
        }
        let writes_min_isr = if is_topic {
            old_configs.get(MIN_ISR) != new_configs.get(MIN_ISR)
        } else {
            by_key.contains_key(MIN_ISR)
        };
        if writes_min_isr && self.has_elr() {
            self.after.clear_elr(is_topic.then_some(name));
        }
        self.after.set_configs(*kind as i8, name, new_configs);
        Ok(Response::Done)
    }
}
