//! Hashes the content of a Java class file, excluding debug information (JVM specification, chapter 4).
//!
//! The hash therefore stays the same if an edit only shifts line numbers, or if `javac -g` renumbers the constants.

mod members;

use std::fmt::Debug;

use cafebabe::attributes::{AttributeData, AttributeInfo};
use determinism::Digest;
pub(crate) use members::{Flow, Instruction, Local, Members, Method};

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct ClassFile {
    /// The name in internal form, such as `kafka/Kafka`.
    pub(crate) name: String,
    pub(crate) has_code: bool,
    digest: u64,
}

impl ClassFile {
    /// Returns `None` if the file is malformed.
    pub(crate) fn parse(bytes: &[u8]) -> Option<Self> {
        let class = cafebabe::parse_class(bytes).ok()?;
        let header = (class.access_flags, &class.super_class, &class.interfaces);
        let mut parts = vec![hash(&(header, effective(&class.attributes)))];
        for field in &class.fields {
            let declaration = (field.access_flags, &field.name, &field.descriptor);
            parts.push(hash(&(declaration, effective(&field.attributes))));
        }
        for method in &class.methods {
            let declaration = (method.access_flags, &method.name, &method.descriptor);
            parts.push(hash(&(declaration, effective(&method.attributes))));
        }
        let mut attributes = class.methods.iter().flat_map(|method| &method.attributes);
        Some(ClassFile {
            name: class.this_class.to_string(),
            has_code: attributes.any(|attribute| attribute.name == "Code"),
            digest: hash(&parts),
        })
    }
}

/// The qualified name of the class in `file`: `kafka.Kafka` for `kafka/Kafka.class`.
pub(crate) fn class_name(file: &str) -> String {
    file.trim_end_matches(".class").replace('/', ".")
}

/// Hashes a part of a parsed class by its debug output, because cafebabe's types do not implement `Hash`.
/// That output has the values of constants, and not their indexes.
fn hash(part: &impl Debug) -> u64 {
    let mut digest = Digest::new();
    digest.write_bytes(format!("{part:?}").as_bytes());
    digest.value()
}

/// The hashes of the attributes that affect what a class does.
fn effective(attributes: &[AttributeInfo]) -> Vec<u64> {
    let hash_of = |attribute: &AttributeInfo| match &attribute.data {
        AttributeData::Code(code) => Some(hash(&(&code.bytecode, &code.exception_table))),
        AttributeData::ConstantValue(_)
        | AttributeData::BootstrapMethods(_)
        | AttributeData::RuntimeVisibleAnnotations(_) => Some(hash(&attribute.data)),
        _ => None,
    };
    attributes.iter().filter_map(hash_of).collect()
}
