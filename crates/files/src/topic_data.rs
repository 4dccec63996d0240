//! Recognises the files of topics by their paths, so that they are neither read nor counted against limits.

use disk::tree::Candidate;
use disk::{EntryKind, path};
use raft_log::FileKind;
pub(crate) use world::unloaded_copies::is_partition_name;

/// Whether kraftsim does not model how a broker handles this top-level entry of a log directory: either a `-future` folder (an
/// unfinished move between log directories), or a non-directory that has the name of a partition folder.
pub fn is_unmodelled_entry(entry: &Candidate) -> bool {
    path::parent(entry.path).is_empty()
        && is_partition_name(entry.path)
        && (entry.kind != EntryKind::Directory || entry.path.ends_with("-future"))
}

/// Whether a path refers to a file in a topic partition's folder, as opposed to the metadata log.
pub(crate) fn is_topic_file(file: &str) -> bool {
    let folder = path::file_name(path::parent(file));
    is_partition_name(folder)
        && !world::is_metadata_log(folder)
        && is_partition_file_name(path::file_name(file))
}

/// Whether `name` is one of the file names that a broker uses in a partition folder.
pub fn is_partition_file_name(name: &str) -> bool {
    use FileKind::{Index, LeaderEpochs, PartitionMetadata, Producers, Segment};
    matches!(
        FileKind::from_name(name),
        Segment | Index | Producers | LeaderEpochs | PartitionMetadata
    ) || name.contains(".txnindex")
}
