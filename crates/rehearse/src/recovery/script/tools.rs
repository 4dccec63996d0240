//! The commands that call Kafka's own tools.

use itertools::Itertools as _;
use records::NodeId;
use records::feature::METADATA_VERSION;
use releases::{KafkaCommand, with_commands};
use scenario::action::{Format, FormatVoters};

use super::Condition;
use super::connection::Connection;
use super::{Action, Script, Syntax, operand, quoted};
use crate::client_settings::is_controller_listener_secured;
use crate::configs::all_listeners;
use crate::diagnose::{NodeFacts, UNKNOWN_CLUSTER_ID, is_blank, voter_directory};
use crate::{Step, level_name};

/// A shell expansion that fails until the operator has set the variable.
pub(super) const CLUSTER_ID_VARIABLE: &str =
    "\"${CLUSTER_ID:?set it to the cluster.id of a broker}\"";
const NEW_CLUSTER_ID_VARIABLE: &str = with_commands!(
    "\"${{CLUSTER_ID:?for a new cluster, run {} once, and use that id on all nodes}}\"",
    RandomUuid
);
const BROKER_VARIABLE: &str = "\"${BOOTSTRAP_SERVER:?set it to a running broker}\"";
const CONTROLLER_VARIABLE: &str =
    "\"${BOOTSTRAP_CONTROLLER:?set it to the host and port of a running controller}\"";
const OWN_ADDRESS_VARIABLE: &str =
    "\"${ADDRESS:?set it to the host and port at which the others reach this controller}\"";
/// 3.7-IV0.
const FIRST_LEVEL_FOR_TOOLS: i16 = 15;
const PROPERTIES_VARIABLE: &str =
    "\"${SERVER_PROPERTIES:?set it to the file that Kafka starts with}\"";

impl Script<'_> {
    fn properties_path(&self, id: NodeId) -> String {
        let file = self
            .deployment
            .setting(id, "node.id")
            .filter(|setting| setting.syntax != Syntax::Other);
        file.map_or(PROPERTIES_VARIABLE.to_owned(), |setting| {
            operand(setting.file)
        })
    }

    /// The address at which the others reach a controller. A listener without a host of its own does not tell.
    fn endpoint(&self, id: NodeId) -> Option<String> {
        let server = self.server(id);
        let name = server.controller_listener_names.first()?;
        let mut listeners = all_listeners(&server);
        let own =
            listeners.find(|listener| listener.name == *name && !listener.binds_all_interfaces());
        let own = own.and_then(|listener| Some(address(listener.host.as_deref()?, listener.port)));
        let configured = server.quorum_voter(id).map(ToString::to_string);
        own.or(configured).or_else(|| {
            let newest = self.facts.iter().max_by_key(|facts| facts.position())?;
            let stored = newest.stored_voter(id)?.endpoints.first()?;
            let is_routable = !["", "localhost", "0.0.0.0"].contains(&&*stored.host);
            is_routable.then(|| address(&stored.host, stored.port.into()))
        })
    }

    /// The addresses at which a tool reaches the quorum of these controllers.
    fn quorum_addresses(&self, controllers: &[NodeId]) -> String {
        let own: Option<Vec<String>> = controllers.iter().map(|id| self.endpoint(*id)).collect();
        let servers = || {
            let servers = self.server(controllers[0]).quorum_bootstrap_servers;
            servers.iter().map(ToString::to_string).collect()
        };
        let addresses = own.unwrap_or_else(servers).join(",");
        if addresses.is_empty() {
            CONTROLLER_VARIABLE.to_owned()
        } else {
            quoted(&addresses)
        }
    }

    /// `add-controller` has its own reader of properties, which knows neither `log.dir` nor spaces after a value, and takes a listener's host
    /// as it is (`4.4:tools/…/MetadataQuorumCommand.java`). So it gets a file of its own. The tool keeps only the last
    /// `--command-config`, so that file begins with the user's client settings.
    ///
    /// Returns the commands that write the file, connect with it if it has settings, and call the tool.
    fn add_controller(&self, id: NodeId, quorum: &Connection) -> String {
        let server = self.server(id);
        let name = server.controller_listener_names.first();
        let name = name.map_or("", String::as_str);
        let keys = ["metadata.log.dir", "log.dirs", "log.dir"];
        let directories = keys.iter().find_map(|key| server.lines.get(*key));
        let directory = directories.map_or(&*server.metadata_log_dir, |all| {
            all.split(',').next().unwrap_or(all).trim()
        });
        let listener = |key: &str| match self.endpoint(id) {
            Some(address) => quoted(&format!("{key}={name}://{address}")),
            None => format!(
                "{}{OWN_ADDRESS_VARIABLE}",
                quoted(&format!("{key}={name}://"))
            ),
        };
        let lines = [
            format!("node.id={}", server.node_id),
            "process.roles=controller".to_owned(),
            format!("metadata.log.dir={}", escape_property(directory)),
            format!("controller.listener.names={name}"),
        ];
        let lines = lines.map(|line| quoted(&line)).join(" ");
        let file = format!("add-{:08x}-{id}.properties", self.tag);
        let values = [("CONTROLLER", &*quorum.address), ("FILE", &file)];
        let command = KafkaCommand::AddController.with(&values);
        let lines = format!("{lines} {}", listener("listeners"));
        let Some(settings) = quorum.settings() else {
            return format!("printf '%s\\n' {lines} > {file} && {command}");
        };
        // The empty lines end a last line without a newline, or with a backslash. Ours replace any of the user's with the same key.
        let (advertised, probe) = (listener("advertised.listeners"), quorum.probe(Some(&file)));
        format!(
            ": > {file} && chmod 600 {file} && cat < {settings} >> {file} && printf '%s\\n' '' '' {lines} {advertised} >> {file} && {probe}{command}"
        )
    }

    /// Below 3.7-IV0, a controller refuses the request with which a client of `--bootstrap-controller` begins
    /// (`handleDescribeCluster` in `4.4:core/…/ControllerApis.scala`).
    fn needs_broker_for_tools(&self) -> bool {
        let levels = self
            .facts
            .iter()
            .filter_map(NodeFacts::finalized_metadata_version);
        levels.map(|(_, level)| *level).max() < Some(FIRST_LEVEL_FOR_TOOLS)
    }

    fn raise_level_through_broker(&mut self, step: &Step, version: &str, controller: NodeId) {
        let is_broker = |id: &NodeId| self.server(*id).has_role(config::ProcessRole::Broker);
        let broker = self.releases.keys().copied().find(is_broker);
        let connection = self.broker_connection(broker);
        if let Some(id) = broker.filter(|id| !self.serving.contains(id)) {
            self.wait(Condition::Unfenced, &[id]);
        }
        let text = format!("{step}; below 3.7-IV0, this needs a running broker");
        let command = KafkaCommand::RaiseMetadataVersion;
        let shell = connection.change(command, &[("VERSION", version)]);
        let instruction = self.add(
            broker.or(Some(controller)),
            Action::Admin,
            text,
            Some(shell),
        );
        connection.add_needs(instruction, Some(command.script()));
    }

    fn broker_connection(&self, broker: Option<NodeId>) -> Connection {
        match broker.and_then(|id| client_address(&self.server(id))) {
            Some((address, is_secured)) => {
                Connection::to_broker(quoted(&address), Some(is_secured))
            }
            None => Connection::to_broker(BROKER_VARIABLE.to_owned(), None),
        }
    }

    pub(super) fn format(&mut self, id: NodeId, format: &Format) {
        let is_new_cluster = self.plan.nodes.iter().all(|node| is_blank(&node.disk));
        let variable = if is_new_cluster {
            NEW_CLUSTER_ID_VARIABLE
        } else {
            CLUSTER_ID_VARIABLE
        };
        let cluster = format
            .cluster_id
            .as_deref()
            .map_or_else(|| variable.to_owned(), quoted);
        let (command, file) = (KafkaCommand::Format, self.properties_path(id));
        let mut arguments = vec![command.with(&[("FILE", &file), ("CLUSTER_ID", &cluster)])];
        if let Some(version) = &format.metadata_version {
            arguments.push(format!("--release-version {}", quoted(version)));
        }
        arguments.extend(format.voters.map(|voters| match voters {
            FormatVoters::Standalone => "--standalone".to_owned(),
            _ => "--no-initial-controllers".to_owned(),
        }));
        let text = "format the directories that have no meta.properties";
        let written = format.cluster_id.as_deref().unwrap_or(UNKNOWN_CLUSTER_ID);
        self.add(Some(id), Action::Edit, text, Some(arguments.join(" ")))
            .tool = Some(command.script());
        self.written_cluster_ids.insert(written.to_owned());
    }

    pub(super) fn request(&mut self, step: &Step) {
        let mut controllers: Vec<NodeId> = self.releases.keys().copied().collect();
        controllers.retain(|id| self.server(*id).has_role(config::ProcessRole::Controller));
        let is_secured = |id: &NodeId| is_controller_listener_secured(&self.server(*id));
        let addresses = self.quorum_addresses(&controllers);
        let quorum = Connection::to_controllers(addresses, controllers.iter().any(is_secured));
        let call_of = |command: KafkaCommand, values: &[(&str, &str)]| {
            (command.script(), quorum.change(command, values))
        };
        let call = match step {
            Step::UpdateFeature { feature, level, .. } if feature == METADATA_VERSION => {
                let version = level_name(feature, *level);
                if self.needs_broker_for_tools() {
                    return self.raise_level_through_broker(step, &version, controllers[0]);
                }
                Some(call_of(
                    KafkaCommand::RaiseMetadataVersionOnController,
                    &[("VERSION", &version)],
                ))
            }
            Step::UpdateFeature { feature, level, .. } => Some(call_of(
                KafkaCommand::RaiseFeature,
                &[("NAME", feature), ("NUMBER", &level.to_string())],
            )),
            Step::AddVoter(id) => Some((
                KafkaCommand::AddController.script(),
                self.add_controller(*id, &quorum),
            )),
            Step::RemoveVoter(id) => voter_directory(self.facts, *id).map(|directory| {
                let voter = [
                    ("ID", &*id.to_string()),
                    ("DIRECTORY_ID", &directory.to_string()),
                ];
                let command = KafkaCommand::RemoveController;
                // The voter stays if it could not be added again.
                let returns = self.plan.steps.contains(&Step::AddVoter(*id))
                    && controllers.contains(id)
                    && !self.stopped.contains(id);
                if !returns {
                    return call_of(command, &voter);
                }
                let trial = self.add_controller(*id, &quorum);
                let removal = quorum.call_with(quorum.settings().as_deref(), command, &voter);
                (command.script(), format!("{trial} --dry-run && {removal}"))
            }),
            _ => None,
        };
        let node = match step {
            Step::AddVoter(id) | Step::RemoveVoter(id) => *id,
            _ => controllers[0],
        };
        let (tool, shell) = call.unzip();
        quorum.add_needs(
            self.add(Some(node), Action::Admin, step.to_string(), shell),
            tool,
        );
    }

    /// Adds an unclean election. The tool connects through a broker, so it runs on the host of a serving broker.
    pub(super) fn elect(&mut self, partitions: &[(String, i32)]) {
        let mut serving = self.serving.iter().copied();
        let broker = serving.find(|id| self.releases.contains_key(id));
        let connection = self.broker_connection(broker);
        // A legal topic name needs no escaping in JSON.
        let mut entries = partitions
            .iter()
            .map(|(topic, number)| format!(r#"{{"topic":{topic:?},"partition":{number}}}"#));
        let list = quoted(&format!(r#"{{"partitions":[{}]}}"#, entries.join(",")));
        let file = format!("elect-{:08x}-{}.json", self.tag, self.instructions.len());
        let command = KafkaCommand::ElectUncleanLeaders;
        let election = connection.change(command, &[("FILE", &file)]);
        let shell = format!("printf '%s\\n' {list} > {file} && {election}");
        let node = broker.or(self.releases.keys().next().copied());
        let text = "elect a running replica where a partition has no leader";
        let instruction = self.add(node, Action::Admin, text, Some(shell));
        connection.add_needs(instruction, Some(command.script()));
    }
}

/// The address of a broker's first PLAINTEXT client listener, or else of its first client listener, and whether it is secured.
fn client_address(server: &config::ServerConfig) -> Option<(String, bool)> {
    let all = server
        .advertised_listeners
        .as_ref()
        .unwrap_or(&server.listeners)
        .iter();
    let all = all.filter(|listener| !server.controller_listener_names.contains(&listener.name));
    let listener = all.min_by_key(|listener| listener.security_protocol != "PLAINTEXT")?;
    let host = listener.host.as_deref();
    let host = host.filter(|_| !listener.binds_all_interfaces());
    let is_secured = listener.security_protocol != "PLAINTEXT";
    Some((
        address(host.unwrap_or("localhost"), listener.port),
        is_secured,
    ))
}

fn address(host: &str, port: i32) -> String {
    if host.contains(':') {
        format!("[{host}]:{port}")
    } else {
        format!("{host}:{port}")
    }
}

/// Kafka reads a properties file as Latin-1, with backslash escapes.
pub(super) fn escape_property(value: &str) -> String {
    let mut escaped = String::new();
    for c in value.chars() {
        if c == ' ' || c.is_ascii_graphic() && c != '\\' {
            escaped.push(c);
        } else {
            determinism::push_escape(&mut escaped, c);
        }
    }
    escaped
}
