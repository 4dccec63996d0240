//! The properties of a node, each with its origin.

use std::collections::BTreeMap;
use std::path::Path;

use terminal::Diagnosis;

use super::setting::Setting;
use crate::input::config_file::{byte_order_mark_problem, read_properties};

/// Property values by key, each with the [`Setting`] that locates it in the user's files. A container image's defaults have none.
#[derive(Clone, Debug, Default)]
pub(crate) struct NodeProperties {
    entries: BTreeMap<String, (String, Option<Setting>)>,
    /// The properties file that was read, if any.
    pub(crate) file: Option<String>,
    /// Notes about lines that Kafka may not read as intended.
    pub(crate) notes: Vec<String>,
}

impl NodeProperties {
    /// Reads a properties file as Kafka does.
    pub(crate) fn read(file: &str) -> Result<NodeProperties, Diagnosis> {
        let properties = read_properties(Path::new(file))?;
        let problem = byte_order_mark_problem(&properties);
        let mut result = NodeProperties {
            entries: BTreeMap::new(),
            file: Some(file.to_owned()),
            notes: Vec::from_iter(problem.map(|problem| format!("{file}: {problem}"))),
        };
        for (line, key, value) in properties.iter_with_line_numbers() {
            result.set(key, value, Some(Setting::property(key, file, Some(line))));
        }
        Ok(result)
    }

    pub(crate) fn get(&self, key: &str) -> Option<&str> {
        self.entries.get(key).map(|(value, _)| value.as_str())
    }

    pub(crate) fn setting(&self, key: &str) -> Option<&Setting> {
        self.entries.get(key)?.1.as_ref()
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = (&str, &str)> {
        self.entries
            .iter()
            .map(|(key, (value, _))| (key.as_str(), value.as_str()))
    }

    /// The keys that the user's files set, each with its source location.
    pub(crate) fn settings(&self) -> impl Iterator<Item = (&str, &Setting)> {
        self.entries
            .iter()
            .filter_map(|(key, (_, setting))| Some((key.as_str(), setting.as_ref()?)))
    }

    pub(crate) fn set(&mut self, key: &str, value: &str, setting: Option<Setting>) {
        self.entries
            .insert(key.to_owned(), (value.to_owned(), setting));
    }

    /// Sets a property that is missing or empty.
    pub(crate) fn default_to(&mut self, key: &str, value: &str) {
        if self.get(key).is_none_or(str::is_empty) {
            self.set(key, value, None);
        }
    }
}
