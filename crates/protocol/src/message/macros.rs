//! `rpc!` and `response!` describe a message once. They generate the message, its wire struct (Kafka's `*Data` class), and the
//! conversions between them.

/// `struct Name in Data` defines a message and its wire struct, with the same fields. `as` specifies the wire type of a field, if it is
/// different. Fields after a `-` exist only in the wire struct, because Raft does not use them.
///
/// The fields in a `+ topics` block belong to the only partition of the only topic. The block specifies the structs
/// of the topic and the partition, and the schema's names for the topic name and the partition index.
/// In the macro, `$in_*` matches the fields inside that block, and `$last*` the fields after it.
macro_rules! rpc {
    (
        $(#[$meta:meta])*
        pub struct $name:ident in $data:ident {
            $(- $unused:ident: $unused_type:ty = $unused_json:literal;)*
            $($(#[$doc:meta])* $field:ident: $type:ty $(as $as:ty)? = $($ignorable:ident)? $json:literal
                $(, since $since:literal)? $(, default $default:expr)? $(, tag $tag:literal)?;)*
        }
    ) => {
        $(#[$meta])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct $name {
            $($(#[$doc])* pub $field: $type,)*
        }

        ::records::wire::message! {
            $(#[$meta])*
            pub struct $data {
                $(/// Unused by Raft.
                $unused: $unused_type = $unused_json;)*
                $($(#[$doc])* $field: $crate::message::macros::rpc!(@data $type $(, $as)?) = $($ignorable)? $json
                    $(, since $since)? $(, default $default)? $(, tag $tag)?;)*
            }
        }

        impl $crate::message::rpc::Rpc for $name {
            type Data = $data;

            fn to_data(&self, _: i16) -> $data {
                $data {
                    $($field: $crate::message::rpc::WireField::to_field(&self.$field),)*
                    ..$data::default()
                }
            }

            fn from_data(data: $data, _: i16) -> Result<Self, $crate::message::rpc::ContentError> {
                Ok($name {
                    $($field: $crate::message::rpc::WireField::from_field(data.$field),)*
                })
            }
        }
    };

    (
        $(#[$meta:meta])*
        pub struct $name:ident in $data:ident {
            $($(#[$doc:meta])* $field:ident: $type:ty $(as $as:ty)? = $($ignorable:ident)? $json:literal
                $(, since $since:literal)? $(, default $default:expr)? $(, tag $tag:literal)?;)*
            + topics: $topic:ident $topic_name:literal, $partition:ident $index:literal {
                $($(#[$in_doc:meta])* $in_field:ident: $in_type:ty $(as $in_as:ty)? = $($in_ignorable:ident)? $in_json:literal
                    $(, since $in_since:literal)? $(, default $in_default:expr)? $(, tag $in_tag:literal)?;)*
            }
            $($(#[$last_doc:meta])* $last:ident: $last_type:ty $(as $last_as:ty)? = $($last_ignorable:ident)? $last_json:literal
                $(, since $last_since:literal)?;)*
        }
    ) => {
        $(#[$meta])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        #[allow(unreachable_pub, reason = "only some of these messages are exported")]
        pub struct $name {
            $($(#[$doc])* pub $field: $type,)*
            $($(#[$in_doc])* pub $in_field: $in_type,)*
            $($(#[$last_doc])* pub $last: $last_type,)*
        }

        ::records::wire::message! {
            $(#[$meta])*
            pub struct $data {
                $($(#[$doc])* $field: $crate::message::macros::rpc!(@data $type $(, $as)?) = $($ignorable)? $json
                    $(, since $since)? $(, default $default)? $(, tag $tag)?;)*
                topics: Vec<$topic> = "topics";
                $($(#[$last_doc])* $last: $crate::message::macros::rpc!(@data $last_type $(, $last_as)?) = $($last_ignorable)? $last_json
                    $(, since $last_since)?;)*
            }

            /// The topic of the metadata log.
            pub struct $topic {
                /// `__cluster_metadata`.
                name: std::sync::Arc<str> = $topic_name;
                partitions: Vec<$partition> = "partitions";
            }

            /// The partition of the metadata log.
            pub struct $partition {
                /// Always 0.
                index: i32 = $index;
                $($(#[$in_doc])* $in_field: $crate::message::macros::rpc!(@data $in_type $(, $in_as)?) = $($in_ignorable)? $in_json
                    $(, since $in_since)? $(, default $in_default)? $(, tag $in_tag)?;)*
            }
        }

        impl $crate::message::rpc::Rpc for $name {
            type Data = $data;

            fn to_data(&self, _: i16) -> $data {
                let partition = $partition {
                    index: $crate::message::rpc::METADATA_PARTITION,
                    $($in_field: $crate::message::rpc::WireField::to_field(&self.$in_field),)*
                    ..$partition::default()
                };
                let topic = $topic {
                    name: $crate::message::rpc::metadata_topic(),
                    partitions: vec![partition],
                    ..$topic::default()
                };
                $data {
                    $($field: $crate::message::rpc::WireField::to_field(&self.$field),)*
                    topics: vec![topic],
                    $($last: $crate::message::rpc::WireField::to_field(&self.$last),)*
                    ..$data::default()
                }
            }

            fn from_data(data: $data, _: i16) -> Result<Self, $crate::message::rpc::ContentError> {
                use $crate::message::rpc::{check_partition, check_topic, exactly_one};
                let topic = exactly_one(data.topics, "topics")?;
                check_topic(&topic.name, concat!("topics[0].", $topic_name))?;
                let partition = exactly_one(topic.partitions, "topics[0].partitions")?;
                check_partition(partition.index, concat!("topics[0].partitions[0].", $index))?;
                Ok($name {
                    $($field: $crate::message::rpc::WireField::from_field(data.$field),)*
                    $($in_field: $crate::message::rpc::WireField::from_field(partition.$in_field),)*
                    $($last: $crate::message::rpc::WireField::from_field(data.$last),)*
                })
            }
        }
    };

    (@data $type:ty) => { $type };
    (@data $type:ty, $as:ty) => { $as };
}

/// Describes a response for the metadata partition. It has a top-level error code, the partition's result (unless that code is an error)
/// and, from version 1 on, the leader's endpoint.
macro_rules! response {
    (
        $(#[$meta:meta])*
        pub struct $name:ident in $data:ident, $topic:ident;

        $(#[$partition_meta:meta])*
        pub struct $typed_partition:ident in $partition:ident {
            $($(#[$doc:meta])* $field:ident: $type:ty = $json:literal;)*
        }
    ) => {
        $(#[$meta])*
        #[derive(Clone, Debug, PartialEq, Eq)]
        pub struct $name {
            pub error_code: Errors,
            /// `None` if there is a top-level error.
            pub partition: Option<$typed_partition>,
            /// The leader's endpoint, if it is known (v1+).
            pub node_endpoint: Option<$crate::message::node::NodeEndpoint>,
        }

        impl $name {
            /// A response that contains only a top-level error.
            pub fn failed(error_code: Errors) -> Self {
                $name { error_code, partition: None, node_endpoint: None }
            }
        }

        $(#[$partition_meta])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub struct $typed_partition {
            $($(#[$doc])* pub $field: $type,)*
        }

        ::records::wire::message! {
            $(#[$meta])*
            pub struct $data {
                error_code: Errors = "errorCode";
                /// The topic of the metadata log; empty if there is a top-level error.
                topics: Vec<$topic> = "topics";
                /// Endpoint of the leader; empty if unknown.
                node_endpoints: Vec<$crate::message::rpc::NodeEndpointData> = "nodeEndpoints", since 1, tag 0;
            }

            /// The topic of the metadata log.
            pub struct $topic {
                /// `__cluster_metadata`.
                name: std::sync::Arc<str> = "topicName";
                partitions: Vec<$partition> = "partitions";
            }

            $(#[$partition_meta])*
            pub struct $partition {
                /// Always 0.
                index: i32 = "partitionIndex";
                $($(#[$doc])* $field: $type = $json;)*
            }
        }

        impl $crate::message::rpc::Rpc for $name {
            type Data = $data;

            fn to_data(&self, version: i16) -> $data {
                let endpoint = self.node_endpoint.as_ref();
                let topic = |partition: &$typed_partition| $topic {
                    name: $crate::message::rpc::metadata_topic(),
                    partitions: vec![$partition {
                        index: $crate::message::rpc::METADATA_PARTITION,
                        $($field: partition.$field,)*
                        ..$partition::default()
                    }],
                    ..$topic::default()
                };
                $data {
                    error_code: self.error_code,
                    topics: self.partition.iter().map(topic).collect(),
                    node_endpoints: $crate::message::rpc::NodeEndpointData::for_version(endpoint, 1, version),
                    ..$data::default()
                }
            }

            fn from_data(data: $data, _: i16) -> Result<Self, $crate::message::rpc::ContentError> {
                use $crate::message::rpc::{at_most_one, check_partition, check_topic, exactly_one, leader_endpoint};
                let mut partition = None;
                if let Some(topic) = at_most_one(data.topics, "topics")? {
                    check_topic(&topic.name, "topics[0].topicName")?;
                    let decoded = exactly_one(topic.partitions, "topics[0].partitions")?;
                    check_partition(decoded.index, "topics[0].partitions[0].partitionIndex")?;
                    partition = Some($typed_partition { $($field: decoded.$field,)* });
                }
                let leader_id = partition.map(|partition| partition.leader_id);
                Ok($name {
                    error_code: data.error_code,
                    partition,
                    node_endpoint: leader_endpoint(leader_id, data.node_endpoints),
                })
            }
        }
    };
}

pub(super) use response;
pub(super) use rpc;
