use std::cell::RefCell;

use records::NodeId;
use scenario::nearest;
use serde_json::{Map, Value};

use crate::drive::exception::Exception;

/// The fields of all commands. As in the Java harness for real Kafka, a field that belongs to another command is ignored.
const COMMAND_FIELDS: [&str; 52] = [
    "api",
    "body",
    "clock",
    "cluster_id",
    "cmd",
    "controller",
    "draws",
    "drop",
    "epoch",
    "error",
    "features",
    "fence",
    "hex",
    "id",
    "incarnation",
    "keep_below",
    "levels",
    "ms",
    "name",
    "new_directory",
    "node",
    "node_props",
    "nodes",
    "noops",
    "observers",
    "offset",
    "op",
    "partitions",
    "previous_epoch",
    "props",
    "quorum",
    "records",
    "release_version",
    "replicas",
    "request",
    "resource",
    "seed",
    "set",
    "shutdown",
    "start",
    "step",
    "timeout",
    "trace",
    "type",
    "unstable",
    "until",
    "user_bytes",
    "users",
    "validate_only",
    "values",
    "version",
    "wipe",
];

/// Reads the fields of a JSON object in a command. A getter returns `Ok(None)` for a missing field, and an error for a wrong type.
/// The getters record the names that they read, so that [`Fields::check_no_unknown`] can report misspelled fields.
pub(super) struct Fields<'a> {
    /// Describes the object in error messages, such as "the command".
    location: String,
    object: &'a Map<String, Value>,
    known_names: RefCell<Vec<&'static str>>,
}

impl<'a> Fields<'a> {
    pub(super) fn from_command(command: &'a Value) -> Result<Self, Exception> {
        let fields = Self::from_object("the command", command)?;
        fields.known_names.borrow_mut().extend(COMMAND_FIELDS);
        Ok(fields)
    }

    pub(super) fn from_object(location: &str, value: &'a Value) -> Result<Self, Exception> {
        let object = value.as_object();
        let object = object.ok_or_else(|| type_error(location, "an object", value))?;
        Ok(Fields::new(location.to_owned(), object))
    }

    pub(super) fn get(&self, name: &'static str) -> Option<&'a Value> {
        self.known_names.borrow_mut().push(name);
        self.object.get(name)
    }

    fn read<T>(
        &self,
        name: &'static str,
        type_name: &str,
        read: impl FnOnce(&'a Value) -> Option<T>,
    ) -> Result<Option<T>, Exception> {
        let Some(value) = self.get(name) else {
            return Ok(None);
        };
        let location = || format!("field `{name}` of {}", self.location);
        let error = || type_error(&location(), type_name, value);
        read(value).map(Some).ok_or_else(error)
    }

    pub(super) fn integer(&self, name: &'static str) -> Result<Option<i64>, Exception> {
        self.read(name, "an integer", Value::as_i64)
    }

    /// Reads an integer that must fit into `T`.
    pub(super) fn number<T: TryFrom<i64>>(
        &self,
        name: &'static str,
    ) -> Result<Option<T>, Exception> {
        let bits = 8 * size_of::<T>();
        self.read(name, &format!("an integer of {bits} bits"), |value| {
            T::try_from(value.as_i64()?).ok()
        })
    }

    /// Reads a required field. If it is missing, the Java harness throws a `NullPointerException`.
    pub(super) fn required<T>(
        &self,
        name: &'static str,
        read: impl FnOnce(&Self, &'static str) -> Result<Option<T>, Exception>,
    ) -> Result<T, Exception> {
        read(self, name)?.ok_or(Exception::NullPointer(name))
    }

    /// Reads the `node` field. A missing field gives the id -1, which no node has.
    pub(super) fn node(&self) -> Result<NodeId, Exception> {
        Ok(NodeId(self.number("node")?.unwrap_or(-1)))
    }

    pub(super) fn flag(&self, name: &'static str) -> Result<Option<bool>, Exception> {
        self.read(name, "true or false", Value::as_bool)
    }

    pub(super) fn text(&self, name: &'static str) -> Result<Option<&'a str>, Exception> {
        self.read(name, "a string", Value::as_str)
    }

    /// Reads a field that must be one of the keywords in `choices`. Returns the value paired with the keyword.
    pub(super) fn keyword<T: Copy>(
        &self,
        name: &'static str,
        choices: &[(&'static str, T)],
    ) -> Result<Option<T>, Exception> {
        let Some(text) = self.text(name)? else {
            return Ok(None);
        };
        if let Some((_, value)) = choices.iter().find(|(keyword, _)| *keyword == text) {
            return Ok(Some(*value));
        }
        let hint = spelling_hint(text, choices.iter().map(|(keyword, _)| *keyword));
        Err(Exception::malformed(format!(
            "field `{name}` of {}: unknown word `{text}`{hint}",
            self.location
        )))
    }

    pub(super) fn list<T>(
        &self,
        name: &'static str,
        type_name: &str,
        read: impl Fn(&'a Value) -> Option<T>,
    ) -> Result<Option<Vec<T>>, Exception> {
        self.read(name, &format!("a list of {type_name}"), |value| {
            value.as_array()?.iter().map(read).collect()
        })
    }

    pub(super) fn integers(&self, name: &'static str) -> Result<Option<Vec<i32>>, Exception> {
        self.list(name, "integers of 32 bits", as_i32)
    }

    /// Reads an object field as a map that preserves the order of its keys.
    pub(super) fn entries(
        &self,
        name: &'static str,
    ) -> Result<Option<&'a Map<String, Value>>, Exception> {
        self.read(name, "an object", Value::as_object)
    }

    pub(super) fn nested(&self, name: &'static str) -> Result<Option<Fields<'a>>, Exception> {
        let location = format!("`{name}` of {}", self.location);
        let object = self.entries(name)?;
        Ok(object.map(|object| Fields::new(location, object)))
    }

    /// Reads a list of objects. A missing field gives an empty list.
    pub(super) fn objects(&self, name: &'static str) -> Result<Vec<Fields<'a>>, Exception> {
        let objects = self.list(name, "objects", Value::as_object)?;
        let location = |index: usize| format!("`{name}[{index}]` of {}", self.location);
        let objects = objects.into_iter().flatten().enumerate();
        Ok(objects
            .map(|(index, object)| Fields::new(location(index), object))
            .collect())
    }

    fn new(location: String, object: &'a Map<String, Value>) -> Self {
        Fields {
            location,
            object,
            known_names: RefCell::default(),
        }
    }

    /// Fails if the object has a field that no getter has read and, for a command, that is not in [`COMMAND_FIELDS`].
    pub(super) fn check_no_unknown(&self) -> Result<(), Exception> {
        let known_names = self.known_names.borrow();
        let mut names = self.object.keys();
        let Some(unknown) = names.find(|name| !known_names.contains(&name.as_str())) else {
            return Ok(());
        };
        let hint = spelling_hint(unknown, known_names.iter().copied());
        Err(Exception::malformed(format!(
            "{} has no field `{unknown}`{hint}",
            self.location
        )))
    }
}

pub(super) fn as_i32(value: &Value) -> Option<i32> {
    value.as_i64()?.try_into().ok()
}

/// Suggests the most similar known word, as a suffix for an error message. Returns an empty string if no word is similar.
pub(super) fn spelling_hint<'a>(word: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    nearest(word, known).map_or_else(String::new, |suggestion| {
        format!("; did you mean `{suggestion}`?")
    })
}

pub(super) fn type_error(location: &str, type_name: &str, actual: &Value) -> Exception {
    const MAX_SHOWN_CHARS: usize = 60;
    let text = actual.to_string();
    let excerpt: String = text.chars().take(MAX_SHOWN_CHARS).collect();
    let is_truncated = excerpt.len() < text.len();
    let ellipsis = if is_truncated { "…" } else { "" };
    Exception::malformed(format!(
        "{location}: expected {type_name}, found {excerpt}{ellipsis}"
    ))
}
