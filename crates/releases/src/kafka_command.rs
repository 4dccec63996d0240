//! The command lines of Kafka's tools that kraftsim prints. The long tests give each to the real tool.

use std::fmt;

macro_rules! commands {
    ($($name:ident $text:literal,)+) => {
        /// A complete command line. A word in capitals stands for a value, such as `BROKER` for the host and port of a broker.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        #[non_exhaustive]
        pub enum KafkaCommand {
            $(#[doc = concat!("`", $text, "`")] $name,)+
        }

        impl KafkaCommand {
            pub const ALL: &[Self] = &[$(Self::$name),+];

            /// The line with all its placeholders.
            pub const fn text(self) -> &'static str {
                match self {
                    $(Self::$name => $text,)+
                }
            }
        }
    };
}

commands! {
    RandomUuid "kafka-storage.sh random-uuid",
    // The `=` is needed because an id may begin with a dash.
    Format "kafka-storage.sh format --ignore-formatted -c FILE --cluster-id=CLUSTER_ID",
    DescribeQuorum "kafka-metadata-quorum.sh --bootstrap-controller CONTROLLER describe --status",
    DescribeReplication "kafka-metadata-quorum.sh --bootstrap-controller CONTROLLER describe --replication",
    AddController "kafka-metadata-quorum.sh --bootstrap-controller CONTROLLER --command-config FILE add-controller",
    RemoveController "kafka-metadata-quorum.sh --bootstrap-controller CONTROLLER remove-controller --controller-id ID --controller-directory-id=DIRECTORY_ID",
    RaiseMetadataVersion "kafka-features.sh --bootstrap-server BROKER upgrade --metadata VERSION",
    RaiseMetadataVersionOnController "kafka-features.sh --bootstrap-controller CONTROLLER upgrade --metadata VERSION",
    RaiseFeature "kafka-features.sh --bootstrap-controller CONTROLLER upgrade --feature NAME=NUMBER",
    RaiseFeaturesByName "kafka-features.sh --bootstrap-server BROKER upgrade --metadata VERSION --feature NAME=NUMBER",
    DescribeTopics "kafka-topics.sh --bootstrap-server BROKER --describe",
    ListOfflinePartitions "kafka-topics.sh --bootstrap-server BROKER --describe --unavailable-partitions",
    SetClusterConfig "kafka-configs.sh --bootstrap-server BROKER --alter --entity-type brokers --entity-default --add-config KEY=VALUE",
    SetTopicConfig "kafka-configs.sh --bootstrap-server BROKER --alter --topic TOPIC --add-config KEY=VALUE",
    DeleteTopicConfig "kafka-configs.sh --bootstrap-server BROKER --alter --topic TOPIC --delete-config KEY",
    ElectUncleanLeader "kafka-leader-election.sh --bootstrap-server BROKER --election-type unclean --topic TOPIC --partition N",
    ElectUncleanLeaders "kafka-leader-election.sh --bootstrap-server BROKER --election-type unclean --path-to-json-file FILE",
    UnregisterBroker "kafka-cluster.sh unregister --bootstrap-server BROKER --id ID",
    UnregisterController "kafka-cluster.sh unregister-controller --bootstrap-server BROKER --id ID",
}

impl KafkaCommand {
    /// The name of the tool's script.
    pub fn script(self) -> &'static str {
        self.text().split(' ').next().unwrap_or_default()
    }

    /// The line with these placeholders replaced. The caller quotes a value for the shell.
    pub fn with(self, values: &[(&str, &str)]) -> String {
        let mut line = String::new();
        for part in self.text().split_inclusive([' ', '=']) {
            let word = part.trim_end_matches([' ', '=']);
            let value = values.iter().find(|(name, _)| *name == word);
            line.extend([value.map_or(word, |(_, value)| value), &part[word.len()..]]);
        }
        line
    }
}

impl fmt::Display for KafkaCommand {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.text())
    }
}

/// Constant text in which each `{}` stands for the next of these [`KafkaCommand`]s.
#[macro_export]
macro_rules! with_commands {
    ($text:literal, $($command:ident),+) => {
        $crate::formatcp!($text, $($crate::KafkaCommand::$command.text()),+)
    };
}

#[cfg(test)]
mod tests {
    #[test]
    fn a_value_is_not_taken_for_a_placeholder() {
        let line = super::KafkaCommand::SetTopicConfig.with(&[("TOPIC", "KEY"), ("KEY", "a")]);
        assert!(line.ends_with("BROKER --alter --topic KEY --add-config a=VALUE"));
    }
}
