//! The environment of a container.

use std::collections::{BTreeMap, BTreeSet};

use files::limits::MAX_CONFIG_BYTES;
use files::misplaced_secret::masked_name;
use terminal::Diagnosis;

/// Looks a variable up outside the file that is being read.
pub(crate) type Lookup<'a> = dyn Fn(&str) -> Option<String> + 'a;

#[derive(Clone, Debug)]
pub(crate) struct Variable {
    pub(crate) value: String,
    pub(crate) file: String,
    pub(crate) line: usize,
}

/// Variables by name, and the notes for the user that were collected while they were read.
#[derive(Clone, Debug, Default)]
pub(crate) struct Environment {
    pub(crate) variables: BTreeMap<String, Variable>,
    /// The names of referenced variables that are not set. Their references stay unexpanded.
    pub(crate) unset: BTreeSet<String>,
    pub(crate) notes: Vec<String>,
    assigned_bytes: u64,
}

impl Environment {
    /// The value of a variable; `None` if it is empty, because the images' start scripts treat an empty variable as unset.
    pub(crate) fn get(&self, name: &str) -> Option<&str> {
        let value = self.variables.get(name)?.value.as_str();
        (!value.is_empty()).then_some(value)
    }

    /// The value of a variable, even if the value is empty.
    pub(crate) fn raw_value(&self, name: &str) -> Option<String> {
        Some(self.variables.get(name)?.value.clone())
    }

    /// Counts `bytes` against the size limit. Without a limit, references could double the size with each line.
    pub(crate) fn charge(
        &mut self,
        bytes: usize,
        file: &str,
        line: usize,
    ) -> Result<(), Diagnosis> {
        self.assigned_bytes += bytes as u64;
        if self.assigned_bytes > MAX_CONFIG_BYTES {
            let message = format!(
                "the variables have more than {MAX_CONFIG_BYTES} bytes, which is the limit"
            );
            return Err(Diagnosis::new(message).at(format!("{file}:{line}")));
        }
        Ok(())
    }

    /// Like [`Self::set`], but adds a note if this overrides a `KAFKA_*` value from an earlier line of the same file.
    pub(crate) fn assign(
        &mut self,
        name: &str,
        value: String,
        file: &str,
        line: usize,
    ) -> Result<(), Diagnosis> {
        if let Some(earlier) = self.variables.get(name)
            && name.starts_with("KAFKA_")
            && earlier.file == file
            && earlier.line != line
            && earlier.value != value
        {
            let name = masked_name(name);
            self.notes.push(format!(
                "{file}:{line} replaces the {name} of line {}",
                earlier.line
            ));
        }
        self.set(name, value, file, line)
    }

    /// Records a variable that would be inherited from the process environment, but is not set there.
    pub(crate) fn record_unset(&mut self, name: &str, file: &str, line: usize) {
        // A name without `_` may be a line of a private key that `env` printed, so only its location is recorded.
        self.unset.insert(if name.contains('_') {
            masked_name(name)
        } else {
            format!("{file}:{line}")
        });
    }

    pub(crate) fn set(
        &mut self,
        name: &str,
        value: String,
        file: &str,
        line: usize,
    ) -> Result<(), Diagnosis> {
        self.charge(name.len() + value.len(), file, line)?;
        let file = file.to_owned();
        self.variables
            .insert(name.to_owned(), Variable { value, file, line });
        Ok(())
    }
}
