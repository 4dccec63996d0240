//! A stable, `Debug`-like text of values for hashing, such as `ReplicaKey { id: NodeId(1), directory_id: None }`.
//!
//! Stored hashes depend on the exact text and on how it is split into tokens (calls of the sink). `Debug` guarantees neither.

use std::fmt::{self, Write as _};
use std::sync::Arc;

use bytes::Bytes;

use crate::metadata::{
    AccessControlEntryRecord, BrokerEndpoint, BrokerFeature, ControllerEndpoint, ControllerFeature,
    DelegationTokenRecord, PartitionRecord, RegisterBrokerRecord, RegisterControllerRecord,
    UserScramCredentialRecord,
};
use crate::{NodeId, ReplicaKey, TaggedField, TaggedFields, Uuid};

/// Receives the text token by token.
pub type TokenSink<'a> = &'a mut dyn FnMut(&str);

/// A value with a stable text representation for hashing.
pub trait Text {
    fn write(&self, out: TokenSink);

    /// The tokens as one string.
    fn to_text(&self) -> String {
        let mut text = String::new();
        self.write(&mut |token| text.push_str(token));
        text
    }
}

/// Implements [`Text`] for structs with the listed fields, or for other types with an expression.
#[doc(hidden)]
#[macro_export]
macro_rules! digest_text {
    ($($name:ident { $first:ident $(, $field:ident)* })+) => {
        $crate::digest_text! {$(
            $name => |value, out| {
                // Destructure exhaustively, so that a field missing from the list is a compile error.
                let $name { $first: _ $(, $field: _)* } = value;
                out(stringify!($name));
                $crate::digest_text::field(" { ", stringify!($first), &value.$first, out);
                $($crate::digest_text::field(", ", stringify!($field), &value.$field, out);)*
                out(" }");
            };
        )+}
    };
    ($($($type:ty),+ => |$value:ident, $out:ident| $body:expr;)+) => {$($(
        impl $crate::digest_text::Text for $type {
            fn write(&self, $out: $crate::digest_text::TokenSink) {
                let $value = self;
                $body;
            }
        }
    )+)+};
}

/// Writes the separator, and then `name: value`.
pub fn field(separator: &str, name: &str, value: &dyn Text, out: TokenSink) {
    out(separator);
    out(name);
    out(": ");
    value.write(out);
}

/// Writes `name(value)`.
pub fn tuple(name: &str, value: &(impl Text + ?Sized), out: TokenSink) {
    out(name);
    out("(");
    value.write(out);
    out(")");
}

fn write_display(value: &dyn fmt::Display, out: TokenSink) {
    struct Sink<'a>(TokenSink<'a>);
    impl fmt::Write for Sink<'_> {
        fn write_str(&mut self, token: &str) -> fmt::Result {
            (self.0)(token);
            Ok(())
        }
    }
    write!(Sink(out), "{value}").expect("the sink never fails");
}

digest_text! {
    bool, u16, u32, i8, i16, i32, i64, Uuid => |value, out| write_display(value, out);
    String, Arc<str> => |text, out| str::write(text, out);
    NodeId => |id, out| tuple("NodeId", &id.0, out);
    TaggedFields => |fields, out| tuple("TaggedFields", fields.as_slice(), out);
    Bytes => |bytes, out| {
        out("b\"");
        for byte in bytes {
            match byte {
                0 => out("\\0"),
                b'\'' => out("'"),
                _ => write_display(&byte.escape_ascii(), out),
            }
        }
        out("\"");
    };
}

digest_text! {
    ReplicaKey { id, directory_id }
    TaggedField { tag, data }
    AccessControlEntryRecord { id, resource_type, resource_name, pattern_type, principal, host, operation,
        permission_type, unknown_tagged_fields }
    BrokerEndpoint { name, host, port, security_protocol, unknown_tagged_fields }
    BrokerFeature { name, min_supported_version, max_supported_version, unknown_tagged_fields }
    ControllerEndpoint { name, host, port, security_protocol, unknown_tagged_fields }
    ControllerFeature { name, min_supported_version, max_supported_version, unknown_tagged_fields }
    DelegationTokenRecord { owner, requester, renewers, issue_timestamp, max_timestamp, expiration_timestamp, token_id,
        unknown_tagged_fields }
    PartitionRecord { partition_id, topic_id, replicas, isr, removing_replicas, adding_replicas, leader,
        leader_recovery_state, leader_epoch, partition_epoch, directories, eligible_leader_replicas, last_known_elr,
        unknown_tagged_fields }
    RegisterBrokerRecord { broker_id, is_migrating_zk_broker, incarnation_id, broker_epoch, end_points, features, rack,
        fenced, in_controlled_shutdown, log_dirs, cordoned_log_dirs, unknown_tagged_fields }
    RegisterControllerRecord { controller_id, incarnation_id, zk_migration_ready, end_points, features,
        unknown_tagged_fields }
    UserScramCredentialRecord { name, mechanism, salt, stored_key, server_key, iterations, unknown_tagged_fields }
}

impl Text for str {
    fn write(&self, out: TokenSink) {
        out("\"");
        let mut start = 0;
        for (position, character) in self.char_indices() {
            let is_plain = matches!(character, ' '..='~') && !matches!(character, '"' | '\\');
            if !is_plain && character.escape_debug().len() > 1 {
                out(&self[start..position]);
                write_display(&character.escape_debug(), out);
                start = position + character.len_utf8();
            }
        }
        out(&self[start..]);
        out("\"");
    }
}

impl<T: Text> Text for Option<T> {
    fn write(&self, out: TokenSink) {
        match self {
            Some(value) => tuple("Some", value, out),
            None => out("None"),
        }
    }
}

impl<T: Text> Text for [T] {
    fn write(&self, out: TokenSink) {
        out("[");
        for (index, item) in self.iter().enumerate() {
            if index > 0 {
                out(", ");
            }
            item.write(out);
        }
        out("]");
    }
}

impl<T: Text> Text for Vec<T> {
    fn write(&self, out: TokenSink) {
        self.as_slice().write(out);
    }
}

impl<A: Text, B: Text> Text for (A, B) {
    fn write(&self, out: TokenSink) {
        // A tuple has an empty type name, which is hashed as a token of its own.
        out("");
        out("(");
        self.0.write(out);
        out(", ");
        self.1.write(out);
        out(")");
    }
}
