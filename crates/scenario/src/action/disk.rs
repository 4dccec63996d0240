use records::NodeId;
use releases::Release;
use strum::{Display, IntoStaticStr, VariantArray};

use super::{NodeSelector, Nodes};
use crate::Spanned;

/// An offline modification of the disks of stopped nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DiskAction {
    /// `format …`: does the same as `kafka-storage format`.
    Format(Format),
    /// `load 1 from PATH [into DIRECTORY]`: loads a real directory, or a tar archive of one.
    Load {
        node: Spanned<NodeSelector>,
        /// The path as written, relative to the scenario file.
        path: Spanned<String>,
        /// The target directory; the rest of the disk is kept. `None` wipes the disk and loads into the metadata log directory.
        into: Option<String>,
    },
    /// `copy 1:FILE as NAME`: saves a file's content under a name.
    Copy {
        file: Spanned<FileRef>,
        name: Spanned<String>,
    },
    /// `put NAME at 2:FILE`: writes the content that `copy` saved to a file.
    Put {
        name: Spanned<String>,
        file: Spanned<FileRef>,
    },
    /// `remove 1:FILE`: removes a file, or a directory with its content.
    Remove(Spanned<FileRef>),
    /// `truncate 1:FILE to …`
    Truncate {
        file: Spanned<FileRef>,
        keep: TruncateTo,
    },
    /// `corrupt 1:FILE at byte 61`: inverts all bits of one byte.
    Corrupt {
        file: Spanned<FileRef>,
        /// Position of the byte, counted from 0.
        byte: u64,
    },
    /// `wipe 2`: replaces the disk by an empty one.
    Wipe(Nodes),
    /// `swap 1 2`: exchanges the disks of two nodes.
    Swap(Spanned<NodeSelector>, Spanned<NodeSelector>),
    /// `back-up 2 as old`: saves the whole disk for `restore`. If the node is running, only synced data is saved.
    BackUp {
        node: Spanned<NodeSelector>,
        name: Spanned<String>,
        /// `synced-only`: that also holds for a node that was killed, or has exited with an error.
        is_synced_only: bool,
    },
    /// `restore old to 2`: replaces the node's disk with the backup.
    Restore {
        name: Spanned<String>,
        node: Spanned<NodeSelector>,
    },
    /// `clone 1 to 2`: copies the disk of the first node to the second.
    Clone {
        from: Spanned<NodeSelector>,
        to: Spanned<NodeSelector>,
    },
}

/// A file on a node's disk: `1:bootstrap.checkpoint`, relative to the node's metadata log directory.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FileRef {
    pub node: NodeSelector,
    /// Path below the metadata log directory, with `/` between names.
    pub path: String,
}

/// The prefix of a file that `truncate` retains.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Display)]
pub enum TruncateTo {
    #[strum(to_string = "{0} bytes")]
    Bytes(u64),
    #[strum(to_string = "{0} batches")]
    Batches(u32),
    /// Only the Raft control batches; the metadata records are removed.
    #[strum(to_string = "control batches")]
    ControlBatches,
    /// Also the first records of the next batch, as a separate batch.
    #[strum(to_string = "{batches} batches and {records} records")]
    Records { batches: u32, records: u32 },
}

/// `format NODES [with RELEASE] [QUORUM] [cluster-id ID] [metadata-version V] [feature F=L]… [scram USER]… [again|ignore-formatted]`
///
/// The options can be in any order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Format {
    pub nodes: Nodes,
    /// The release of `kafka-storage`; `None` for the scenario's default release.
    pub release: Option<Release>,
    /// The initial voters of a dynamic quorum; `None` passes none of the `FormatVoters` flags.
    pub voters: Option<FormatVoters>,
    /// `--cluster-id`; `None` for the id of the other nodes.
    pub cluster_id: Option<String>,
    /// `--release-version`
    pub metadata_version: Option<String>,
    pub features: Vec<(String, i16)>,
    /// `--add-scram` for these users. A text such as `SCRAM-SHA-512=[name=a,password=b]` is the option's whole value.
    pub scram: Vec<String>,
    /// The policy for a directory that is already formatted; `None` passes no option.
    pub formatted: Option<ReformatPolicy>,
}

impl Format {
    /// Creates a `format` command with the defaults of `kafka-storage` for all other options.
    pub fn new(
        nodes: impl IntoIterator<Item = NodeId>,
        release: Option<Release>,
        voters: Option<FormatVoters>,
    ) -> Self {
        Format {
            nodes: Nodes::from_ids(nodes),
            release,
            voters,
            cluster_id: None,
            metadata_version: None,
            features: Vec::new(),
            scram: Vec::new(),
            formatted: None,
        }
    }

    /// The values of `--add-scram`.
    pub fn scram_arguments(&self) -> impl Iterator<Item = String> {
        self.scram.iter().map(|text| {
            if is_scram_argument(text) {
                text.clone()
            } else {
                format!("SCRAM-SHA-256=[name={text},password={text}-secret]")
            }
        })
    }

    /// A copy without the single quotes that a shell would remove from each value of `scram`.
    #[must_use]
    pub fn with_unquoted_scram(&self) -> Self {
        let unquote = |text: &String| {
            let inner = text.strip_circumfix('\'', '\'');
            inner.unwrap_or(text).to_owned()
        };
        Format {
            scram: self.scram.iter().map(unquote).collect(),
            ..self.clone()
        }
    }

    /// Whether a value of `scram` would be taken for a user name, although it has quotes or looks like a whole `--add-scram`.
    pub fn has_doubtful_scram_user(&self) -> bool {
        let mut users = self.scram.iter().filter(|text| !is_scram_argument(text));
        users.any(|user| user.starts_with(QUOTES) || user.ends_with(QUOTES) || user.contains("=["))
    }
}

const QUOTES: [char; 7] = ['\'', '"', '`', '‘', '’', '“', '”'];

fn is_scram_argument(text: &str) -> bool {
    text.starts_with("SCRAM-") && text.contains('=')
}

/// The `kafka-storage format` options that set the initial voters of a dynamic quorum.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Display)]
#[strum(serialize_all = "kebab-case")]
pub enum FormatVoters {
    Standalone,
    /// `--initial-controllers` with the controllers of the scenario.
    InitialControllers,
    NoInitialControllers,
    /// `initial-controllers with FLAW`: the list has a mistake, for which the tool must refuse it.
    #[strum(to_string = "initial-controllers with {0}")]
    FlawedControllers(VoterListFlaw),
}

/// A mistake in the value of `--initial-controllers`, whose entries have the form `ID@HOST:PORT:DIRECTORY`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Display, IntoStaticStr, VariantArray)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum VoterListFlaw {
    NoVoters,
    RepeatedId,
    NoId,
    BadId,
    NegativeId,
    NoHost,
    /// The host begins like an IPv6 address, and lacks the closing bracket.
    OpenBracket,
    NoPort,
    BadPort,
    NoDirectory,
    BadDirectory,
}

/// What happens if a directory is already formatted.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Display)]
#[strum(serialize_all = "kebab-case")]
pub enum ReformatPolicy {
    /// `again`: the directory is emptied and reformatted.
    Again,
    /// `--ignore-formatted`: the directory is skipped.
    IgnoreFormatted,
}
