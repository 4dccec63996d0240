//! Gives Kafka's tools the user's client settings, which they need on every listener but a PLAINTEXT one.

use std::collections::BTreeSet;

use config::{ProcessRole, ServerConfig};
use releases::KafkaCommand;
use serde_json::Value;

use crate::Plan;

/// Stands for the file with the settings in a printed remedy.
const PLACEHOLDER: &str = "CLIENT_PROPERTIES";

/// Whether a tool needs settings to connect to the controllers, as far as this node's configuration shows it.
pub(crate) fn is_controller_listener_secured(server: &ServerConfig) -> bool {
    let listener = server.controller_channel();
    listener.is_some_and(|listener| listener.security_protocol != "PLAINTEXT")
}

/// The option that takes the settings. Two tools have `--command-config` only from 4.2 on, and all releases take their older names
/// (`4.4:tools/…/LeaderElectionCommand.java` and `ClusterTool.java`).
pub(crate) fn option_of(command: KafkaCommand) -> &'static str {
    match command {
        KafkaCommand::ElectUncleanLeader | KafkaCommand::ElectUncleanLeaders => "--admin.config",
        KafkaCommand::UnregisterBroker => "--config",
        _ => "--command-config",
    }
}

/// The start of a command up to its address; `None` if it does not connect. The settings must follow it, because some tools take
/// them only before their subcommand.
fn up_to_address(command: KafkaCommand) -> Option<&'static str> {
    let text = command.text();
    let mut ends = [" BROKER", " CONTROLLER"].into_iter();
    ends.find_map(|address| Some(&text[..text.find(address)? + address.len()]))
}

/// Completes the [`KafkaCommand`]s in the remedies for one cluster.
#[derive(Clone, Debug)]
pub struct ClientSettings(BTreeSet<(&'static str, &'static str)>);

impl ClientSettings {
    /// The settings that the listeners of the nodes of `plan` call for.
    pub fn of(plan: &Plan) -> Self {
        let has_secured_controller = plan.servers().any(is_controller_listener_secured);
        let brokers = || {
            plan.servers()
                .filter(|server| server.has_role(ProcessRole::Broker))
        };
        let has_secured_listener = |server: &ServerConfig| {
            server.listeners.iter().any(|listener| {
                listener.security_protocol != "PLAINTEXT"
                    && !server.controller_listener_names.contains(&listener.name)
            })
        };
        // Those who secure the controllers have secured the brokers that are not given too.
        let has_secured_broker = brokers().any(has_secured_listener)
            || has_secured_controller && brokers().next().is_none();
        let starts = KafkaCommand::ALL.iter().filter_map(|command| {
            let start = up_to_address(*command)?;
            let is_secured = if start.ends_with("BROKER") {
                has_secured_broker
            } else {
                has_secured_controller
            };
            is_secured.then_some((start, option_of(*command)))
        });
        ClientSettings(starts.collect())
    }

    /// Adds the option for the settings to each command in `text` whose address is still a placeholder.
    pub fn add_to(&self, text: &mut String) {
        for (start, option) in &self.0 {
            let with_settings = format!("{start} {option} {PLACEHOLDER}");
            if text.contains(start) && !text.contains(&with_settings) {
                // `add-controller` reads the settings and the controller's own properties from one file.
                let two_files = format!("{with_settings} {option} FILE");
                let one_file = format!("{with_settings}_AND_SERVER_PROPERTIES");
                *text = text
                    .replace(start, &with_settings)
                    .replace(&two_files, &one_file);
            }
        }
    }

    /// Like [`Self::add_to`], for each string of a document.
    pub(crate) fn add_to_json(&self, value: &mut Value) {
        match value {
            Value::String(text) => self.add_to(text),
            Value::Array(items) => items.iter_mut().for_each(|item| self.add_to_json(item)),
            Value::Object(fields) => fields.values_mut().for_each(|item| self.add_to_json(item)),
            _ => {}
        }
    }
}
