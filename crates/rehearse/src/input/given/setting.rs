//! The source location of a property in the user's files.

use std::fmt;

/// Where a property is set, or would have to be set.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Setting {
    /// The name of the property, or of the variable that sets it.
    pub name: String,
    pub file: String,
    /// `None` if the file does not set it.
    pub line: Option<usize>,
    /// The service, if the node comes from a Compose file.
    pub service: Option<String>,
    pub(super) is_property: bool,
}

impl Setting {
    pub(super) fn property(key: &str, file: &str, line: Option<usize>) -> Self {
        Setting {
            name: key.to_owned(),
            file: file.to_owned(),
            line,
            service: None,
            is_property: true,
        }
    }

    /// Whether `name` is a key in a Java properties file, as opposed to an environment variable.
    pub fn is_property(&self) -> bool {
        self.is_property
    }

    /// The file, with the line number if there is one.
    pub fn location(&self) -> String {
        match self.line {
            Some(line) => format!("{}:{line}", self.file),
            None => self.file.clone(),
        }
    }
}

impl fmt::Display for Setting {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.name)?;
        if let Some(service) = &self.service {
            write!(f, " of service {service}")?;
        }
        write!(f, " in {}", self.location())
    }
}
