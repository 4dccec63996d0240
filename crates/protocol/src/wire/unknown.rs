use bytes::Bytes;
use records::TaggedFields;

/// The tagged fields of a message that its schema does not know, grouped by struct. The list is almost always empty.
///
/// A decoded [`Message`](super::Message) does not store these fields. A caller that forwards a message must keep them separately.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct UnknownTaggedFields(Vec<(String, TaggedFields)>);

impl UnknownTaggedFields {
    pub fn none() -> Self {
        UnknownTaggedFields::default()
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The structs with unknown tagged fields. Each has its path inside the message (`topics[0].partitions[0]`; empty
    /// for the message itself), and its fields in the order in which they were read.
    pub fn iter(&self) -> impl Iterator<Item = (&str, &TaggedFields)> {
        self.0
            .iter()
            .map(|(struct_path, fields)| (&struct_path[..], fields))
    }

    /// Adds a field to the struct at `struct_path`. Encoding fails unless that struct's unknown tags ascend and are not in its schema.
    pub fn push(&mut self, struct_path: &str, tag: u32, data: Bytes) {
        let index = self.0.iter().position(|(path, _)| path == struct_path);
        let index = index.unwrap_or_else(|| {
            self.0.push((struct_path.to_owned(), TaggedFields::new()));
            self.0.len() - 1
        });
        self.0[index].1.push(tag, data);
    }

    /// Adds the fields of a struct that is not in the list yet.
    pub(super) fn insert(&mut self, struct_path: String, fields: TaggedFields) {
        self.0.push((struct_path, fields));
    }
}
