//! Differences between release lines (minor versions, such as 4.1) in the controller's requests and responses.

use records::feature::ReleaseLine::{self, V3_8, V3_9, V4_0, V4_1, V4_2, V4_3, V4_4};

use crate::rule::value_at;

/// The request and response formats of one release line.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ClientFormats {
    /// The highest error code that the release line knows (`clients/…/common/protocol/Errors.java`).
    pub highest_error_code: i16,
    /// How `ALTER_PARTITION` identifies topics.
    pub alter_partition_topics: TopicNaming,
    /// Whether a reassignment request can forbid a change of the replication factor (`ALTER_PARTITION_REASSIGNMENTS`
    /// version 1).
    pub fixed_replication_factor: FixedReplicationFactor,
    /// The `toString` format of reply objects such as `BrokerHeartbeatReply`.
    pub broker_replies: ReplyText,
    /// How `kafka-features describe` prints a feature (`tools/…/FeatureCommand.java`).
    pub feature_table: FeatureTableFormat,
}

/// How a request identifies topics.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum TopicNaming {
    /// By name, up to version 1 of the request.
    ByName,
    ById,
}

/// Whether a reassignment request can forbid a change of the replication factor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FixedReplicationFactor {
    /// Unsupported: the request has no `allowReplicationFactorChange` field.
    Unknown,
    /// Supported: the request has this field.
    Known,
}

/// The `toString` format of the controller's reply objects.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReplyText {
    /// `Name(field=value)`, for an ordinary Java class.
    Class,
    /// `Name[field=value]`, for a Java record.
    Record,
}

/// The column separator of `kafka-features describe`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FeatureTableFormat {
    Tabs,
    /// Spaces that align the columns.
    Columns,
}

impl ClientFormats {
    /// The formats of `line`.
    pub fn of(line: ReleaseLine) -> ClientFormats {
        ClientFormats {
            highest_error_code: value_at(
                line,
                119,
                &[
                    (V3_8, 120),
                    (V3_9, 127),
                    (V4_0, 129),
                    (V4_1, 133),
                    (V4_4, 136),
                ],
            ),
            alter_partition_topics: value_at(
                line,
                TopicNaming::ByName,
                &[(V4_0, TopicNaming::ById)],
            ),
            fixed_replication_factor: value_at(
                line,
                FixedReplicationFactor::Unknown,
                &[(V4_1, FixedReplicationFactor::Known)],
            ),
            broker_replies: value_at(line, ReplyText::Class, &[(V4_2, ReplyText::Record)]),
            feature_table: value_at(
                line,
                FeatureTableFormat::Tabs,
                &[(V4_3, FeatureTableFormat::Columns)],
            ),
        }
    }
}
