//! Tells the observer about runs of the storage tool.

use super::activation::has_empty_legacy_file;
use determinism::Time;
use invariants::inspection::{Fact, Inspection, UnusedDirectory};
use invariants::known_failures::Precondition;
use records::NodeId;
use releases::storage::BootstrapFile;
use world::{Machine, SimDisk};

impl super::Observer {
    /// Records the command that has given a controller's metadata log directory its `meta.properties`. Its uninterrupted run leaves `disk`.
    pub(crate) fn record_format(
        &mut self,
        node: NodeId,
        disk: &SimDisk,
        directory: &str,
        tool: BootstrapFile,
    ) {
        self.disks.formats.insert(node, disk, directory, tool);
    }

    /// Checks a metadata log directory that has a `meta.properties` after a run of the storage tool.
    pub(crate) fn check_formatted(&mut self, now: Time, machine: &Machine, directory: &str) {
        let (node, formats) = (machine.id(), &self.disks.formats);
        let Some([found, expected]) = &formats.found_and_expected(node, machine.disk(), directory)
        else {
            return;
        };
        if has_empty_legacy_file(machine) {
            self.invariants
                .begin_precondition(now, Precondition::EmptyLegacyFile);
        }
        let directory = UnusedDirectory {
            path: directory,
            found,
            expected,
        };
        self.inspect(
            now,
            node,
            &Inspection::Fact(Fact::LooksFormatted(directory)),
        );
    }
}
