//! The version of path files.

use rehearse::planning::PathLine;

pub(super) const VERSION: u64 = 2;

/// How a file without a `version` line was read.
#[derive(Debug)]
pub(crate) struct MissingVersion {
    pub(crate) version: u64,
    /// The steps in the other version, if the file is valid in both, and they differ.
    pub(crate) other_lines: Option<Vec<PathLine>>,
    /// The locations of the lines that differ.
    pub(crate) locations: Vec<String>,
}

impl MissingVersion {
    pub(crate) fn describe(&self) -> String {
        let meaning = match self.version {
            _ if self.other_lines.is_none() => "",
            VERSION => ", in which `crash`, `wipe` and `format` leave their nodes down",
            _ => {
                ", in which `crash`, `wipe` and `format` also start their nodes, and `roll RELEASE` leaves out the brokers"
            }
        };
        format!("The path is read as `version {}`{meaning}.", self.version)
    }
}
