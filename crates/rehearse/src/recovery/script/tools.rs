//! The commands that call Kafka's own tools.

use std::fmt;

use records::NodeId;
use records::feature::METADATA_VERSION;
use scenario::action::{Format, FormatVoters};

use super::{Action, Script, Syntax, operand, quoted};
use crate::diagnose::{UNKNOWN_CLUSTER_ID, is_blank, voter_directory};
use crate::{Step, level_name};

/// A shell expansion that fails until the operator has set the variable.
pub(super) const CLUSTER_ID_VARIABLE: &str =
    "\"${CLUSTER_ID:?set it to the cluster.id of a broker}\"";
const NEW_CLUSTER_ID_VARIABLE: &str = "\"${CLUSTER_ID:?for a new cluster, run kafka-storage.sh random-uuid once, and use that id on all nodes}\"";
const BROKER_VARIABLE: &str = "\"${BOOTSTRAP_SERVER:?set it to a running broker}\"";
const PROPERTIES_VARIABLE: &str =
    "\"${SERVER_PROPERTIES:?set it to the file that Kafka starts with}\"";

/// A command-line tool of Kafka. It is displayed as the name of its script.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum Tool {
    Storage,
    Features,
    MetadataQuorum,
    LeaderElection,
}

impl fmt::Display for Tool {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Tool::Storage => "kafka-storage.sh",
            Tool::Features => "kafka-features.sh",
            Tool::MetadataQuorum => "kafka-metadata-quorum.sh",
            Tool::LeaderElection => "kafka-leader-election.sh",
        })
    }
}

impl Script<'_> {
    fn properties_path(&self, id: NodeId) -> String {
        let file = self
            .deployment
            .setting(id, "node.id")
            .filter(|setting| setting.syntax != Syntax::Other);
        file.map_or_else(
            || PROPERTIES_VARIABLE.to_owned(),
            |setting| operand(&setting.file),
        )
    }

    fn endpoint(&self, id: NodeId) -> String {
        let config = self.config(id);
        let first = config.endpoints().iter().next();
        first
            .map(|(_, address)| address.to_string())
            .unwrap_or_default()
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
        let tool = Tool::Storage;
        // The `=` is needed because an id may begin with a dash.
        let mut arguments = vec![format!(
            "{tool} format --ignore-formatted -c {} --cluster-id={cluster}",
            self.properties_path(id)
        )];
        if let Some(version) = &format.metadata_version {
            arguments.push(format!("--release-version {}", quoted(version)));
        }
        arguments.extend(format.voters.map(|voters| match voters {
            FormatVoters::Standalone => "--standalone".to_owned(),
            _ => "--no-initial-controllers".to_owned(),
        }));
        let text = "format the directories that have no meta.properties";
        let written = format.cluster_id.as_deref().unwrap_or(UNKNOWN_CLUSTER_ID);
        let instruction = self.add(Some(id), Action::Edit, text, Some(arguments.join(" ")));
        instruction.tool = Some(tool);
        instruction.written_cluster_id = Some(written.to_owned());
    }

    pub(super) fn request(&mut self, step: &Step) {
        let mut controllers: Vec<NodeId> = self.releases.keys().copied().collect();
        controllers.retain(|id| self.server(*id).has_role(config::ProcessRole::Controller));
        let addresses: Vec<String> = controllers.iter().map(|id| self.endpoint(*id)).collect();
        let bootstrap = format!("--bootstrap-controller {}", quoted(&addresses.join(",")));
        let node = match step {
            Step::AddVoter(id) | Step::RemoveVoter(id) => *id,
            _ => controllers[0],
        };
        let call = match step {
            Step::UpdateFeature { feature, level, .. } if feature == METADATA_VERSION => {
                let version = level_name(feature, *level);
                Some((Tool::Features, format!("upgrade --metadata {version}")))
            }
            Step::UpdateFeature { feature, level, .. } => Some((
                Tool::Features,
                format!("upgrade --feature {feature}={level}"),
            )),
            Step::AddVoter(id) => {
                let file = self.properties_path(*id);
                Some((
                    Tool::MetadataQuorum,
                    format!("--command-config {file} add-controller"),
                ))
            }
            Step::RemoveVoter(id) => voter_directory(self.facts, *id).map(|directory| {
                let voter = format!("--controller-id {id} --controller-directory-id={directory}");
                (Tool::MetadataQuorum, format!("remove-controller {voter}"))
            }),
            _ => None,
        };
        let (tool, shell) = call
            .map(|(tool, arguments)| (tool, format!("{tool} {bootstrap} {arguments}")))
            .unzip();
        self.add(Some(node), Action::Admin, step.to_string(), shell)
            .tool = tool;
    }

    /// Adds an unclean election. The tool connects through a broker, so it runs on the host of a serving broker.
    pub(super) fn elect(&mut self, partitions: &[(String, i32)]) {
        let broker = self
            .serving
            .iter()
            .copied()
            .find(|id| self.releases.contains_key(id));
        let address = broker.and_then(|id| client_address(&self.server(id)));
        let address = address.map_or(BROKER_VARIABLE.to_owned(), |address| quoted(&address));
        // A legal topic name needs no escaping in JSON.
        let entries = partitions
            .iter()
            .map(|(topic, number)| format!(r#"{{"topic":{topic:?},"partition":{number}}}"#));
        let list = quoted(&format!(
            r#"{{"partitions":[{}]}}"#,
            entries.collect::<Vec<_>>().join(",")
        ));
        let file = format!("elect-{:08x}-{}.json", self.tag, self.instructions.len());
        let tool = Tool::LeaderElection;
        let shell = format!(
            "printf '%s\\n' {list} > {file} && {tool} --bootstrap-server {address} --election-type unclean --path-to-json-file {file}"
        );
        let node = broker.or(self.releases.keys().next().copied());
        let text = "elect a running replica where a partition has no leader";
        self.add(node, Action::Admin, text, Some(shell)).tool = Some(tool);
    }
}

/// The address of a broker's first PLAINTEXT client listener, or else of its first client listener.
fn client_address(server: &config::ServerConfig) -> Option<String> {
    let all = server
        .advertised_listeners
        .as_ref()
        .unwrap_or(&server.listeners)
        .iter();
    let all = all.filter(|listener| !server.controller_listener_names.contains(&listener.name));
    let listener = all.min_by_key(|listener| listener.security_protocol != "PLAINTEXT")?;
    let host = listener.host.as_deref();
    Some(match host.filter(|_| !listener.binds_all_interfaces()) {
        Some(host) if host.contains(':') => format!("[{host}]:{}", listener.port),
        host => format!("{}:{}", host.unwrap_or("localhost"), listener.port),
    })
}
