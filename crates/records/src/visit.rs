//! [`Visitor`]: receives the named fields of a record, to print, hash or compare them.

use crate::Uuid;

/// Whether a field's value may be printed or must be redacted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Secrecy {
    #[default]
    Public,
    /// The field contains a credential, or a configuration value that may be a credential. Reports show `(redacted)`.
    Secret,
}

/// Receives the fields of a record in the order of their declaration, with Kafka's JSON names.
///
/// A struct produces these calls: `begin_struct`; then, for each field, `field` and one value; then `end_struct`. An
/// array produces `begin_array`, its values, and `end_array`. As in Kafka's JSON, some fields are left out: fields
/// that the visited version does not have, and tagged fields with their default value. Unknown tagged fields are not
/// visited.
pub trait Visitor {
    /// Begins a struct. The record itself is also a struct.
    fn begin_struct(&mut self);
    fn end_struct(&mut self);
    /// Announces the field to which the next value belongs.
    fn field(&mut self, name: &'static str, secrecy: Secrecy);
    fn begin_array(&mut self, len: usize);
    fn end_array(&mut self);
    /// A nullable value that is null.
    fn null(&mut self);
    fn boolean(&mut self, value: bool);
    /// An integer of any width.
    fn integer(&mut self, value: i64);
    fn float(&mut self, value: f64);
    fn string(&mut self, value: &str);
    /// Bytes; Kafka's JSON contains them in base64.
    fn bytes(&mut self, value: &[u8]);
    /// An id; Kafka's JSON contains its text format.
    fn uuid(&mut self, value: Uuid);
}
