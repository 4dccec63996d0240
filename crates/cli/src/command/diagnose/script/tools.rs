//! The commands that call Kafka's own tools.

use records::NodeId;
use records::feature::METADATA_VERSION;
use rehearse::diagnose::new_directory_id;
use rehearse::{Step, level_name};
use scenario::action::{Format, FormatVoters};

use super::{Action, Script, operand, quoted};

/// The shell refuses the command until the operator has set the variable.
pub(super) const CLUSTER_ID_VARIABLE: &str =
    "\"${CLUSTER_ID:?set it to the cluster.id of a broker}\"";
const PROPERTIES_VARIABLE: &str =
    "\"${SERVER_PROPERTIES:?set it to the file that Kafka starts with}\"";

impl Script<'_> {
    fn properties(&self, id: NodeId) -> String {
        let setting = self.subject(id).map(|subject| subject.setting("node.id"));
        let file = setting.filter(files::given::Setting::is_property);
        file.map_or_else(
            || PROPERTIES_VARIABLE.to_owned(),
            |setting| operand(&setting.file),
        )
    }

    fn address(&self, id: NodeId) -> String {
        let config = self.config(id);
        let first = config.endpoints().iter().next();
        first
            .map(|(_, address)| address.to_string())
            .unwrap_or_default()
    }

    pub(super) fn format(&mut self, id: NodeId, format: &Format) {
        let cluster = format
            .cluster_id
            .as_deref()
            .map_or_else(|| CLUSTER_ID_VARIABLE.to_owned(), quoted);
        // Joined by `=`, an id may begin with a dash.
        let mut words = vec![format!(
            "kafka-storage.sh format --ignore-formatted -c {} --cluster-id={cluster}",
            self.properties(id)
        )];
        words.extend(
            format
                .metadata_version
                .iter()
                .map(|version| format!("--release-version {}", quoted(version))),
        );
        words.extend(format.voters.map(|voters| match voters {
            FormatVoters::Standalone => "--standalone".to_owned(),
            FormatVoters::NoInitialControllers => "--no-initial-controllers".to_owned(),
            FormatVoters::InitialControllers => {
                let each = self
                    .started()
                    .into_iter()
                    .map(|id| format!("{id}@{}:{}", self.address(id), new_directory_id(id)));
                format!(
                    "--initial-controllers {}",
                    quoted(&each.collect::<Vec<_>>().join(","))
                )
            }
        }));
        self.add(
            Some(id),
            Action::Edit,
            "format the directories that have no meta.properties",
            Some(words.join(" ")),
        );
    }

    /// A request to the running quorum.
    pub(super) fn request(&mut self, step: &Step) {
        let started = self.started();
        let addresses: Vec<String> = started.iter().map(|id| self.address(*id)).collect();
        let to = format!("--bootstrap-controller {}", quoted(&addresses.join(",")));
        let (node, shell) = match step {
            Step::UpdateFeature { feature, level, .. } if feature == METADATA_VERSION => (
                started[0],
                Some(format!(
                    "kafka-features.sh {to} upgrade --metadata {}",
                    level_name(feature, *level)
                )),
            ),
            Step::UpdateFeature { feature, level, .. } => (
                started[0],
                Some(format!(
                    "kafka-features.sh {to} upgrade --feature {feature}={level}"
                )),
            ),
            Step::AddVoter(id) => (
                *id,
                Some(format!(
                    "kafka-metadata-quorum.sh {to} --command-config {} add-controller",
                    self.properties(*id)
                )),
            ),
            Step::RemoveVoter(id) => {
                let directory = rehearse::diagnose::voter_directory(self.facts, *id);
                let remove = |directory| {
                    format!(
                        "kafka-metadata-quorum.sh {to} remove-controller --controller-id {id} --controller-directory-id={directory}"
                    )
                };
                (*id, directory.map(remove))
            }
            _ => (started[0], None),
        };
        self.add(Some(node), Action::Admin, step.to_string(), shell);
        if matches!(step, Step::UpdateFeature { feature, .. } if feature == METADATA_VERSION) {
            self.add(
                None,
                Action::Wait,
                "wait until each node has a new checkpoint",
                None,
            );
        }
    }
}
