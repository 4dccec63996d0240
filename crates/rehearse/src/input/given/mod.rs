//! Reads the nodes that the user passes to a command: their configurations, their log directories and their initial clock time.
//!
//! Reading order: [`NodesArgs`] (the arguments), `formats` and `container` (the user's files), `node_source`, `node_properties` and
//! `setting` (the properties in them), `validation`, `directories`, `collect_archive`, `host_copy`, `metadata_logs`, `neighbours` and
//! `subfolders` (where the data is), `entry_point` and `storage` (what a container or start script does to it), `InputNode` (a node with
//! its data), [`node_files`] (the content of the directories). `collect` writes what `collect_archive` reads, with `collect_format`,
//! `redaction` (of the configuration) and `masking` (of the files).

pub(crate) mod collect;
mod collect_archive;
pub(crate) mod collect_format;
mod conflicts;
mod container;
mod directories;
mod entry_point;
mod entry_point_exit;
mod formats;
mod host_copy;
mod log_recovery;
mod masked_alike;
pub(crate) mod masking;
mod metadata_logs;
mod neighbours;
pub mod node_files;
mod node_properties;
mod node_source;
mod not_checked;
mod old;
mod ownership;
mod pattern;
mod redaction;
mod segments;
mod setting;
mod sharing;
mod storage;
mod subfolders;
pub mod subject;
mod validation;
mod value_forms;

use std::str::FromStr;

use crate::planning::Setup;
use clap::Args;
use disk::tree::{Budget, SkippedEntry};
use itertools::Itertools as _;
use records::NodeId;
use releases::Rules;
use scenario::limits::MAX_NODES;
use scenario::moment;
use storage_tool::ValueSource as _;
use terminal::Diagnosis;

pub use self::collect_archive::missing_from_archive;
pub use self::container::image::Image;
use self::directories::{Directories, Node};
use self::node_files::NodeFile;
use self::node_source::{NodeSource, Participation};
pub use self::setting::Setting;
pub use self::subject::InputNode;
use crate::input::system_draws::SystemEntropy;
use crate::stored::meta_properties_in;

/// The arguments that select the nodes and their data.
#[derive(Clone, Debug, Default, Args)]
pub struct NodesArgs {
    /// A node's server.properties or environment file, once per node; or a Compose file, or FILE#SERVICE (docs/inputs.md)
    #[arg(short, long = "config", value_name = "FILE", required = true)]
    pub config: Vec<String>,
    /// The container image whose rules apply to environment files and Compose services [default: detected]
    #[arg(long, value_name = "IMAGE")]
    pub image: Option<Image>,
    /// Where a node's directories are now: a directory or an archive (.tar, .tar.gz, .tar.xz) with the log directory, one
    /// above it, or a copy of the host's tree. Without it they are read under the paths of the configuration
    #[arg(long, value_name = "ID=DIR|TAR")]
    pub data: Vec<DataLocation>,
    /// A node that was never formatted: directories of its configuration may be missing, which is otherwise an error
    #[arg(long, value_name = "ID", allow_negative_numbers = true, value_delimiter = ',', value_parser = parse_node_id)]
    pub unformatted: Vec<i32>,
    /// Read no directories: format all nodes in memory, to rehearse the configurations alone
    #[arg(long, conflicts_with_all = ["data", "unformatted"])]
    pub new_cluster: bool,
    /// The id with which a start script or an image runs `kafka-storage format` before each start
    #[arg(long, value_name = "ID", allow_hyphen_values = true, value_parser = parse_cluster_id)]
    pub cluster_id: Option<String>,
    /// The initial time of the nodes' clocks, such as 2026-12-17 or 2026-12-17T08:00:00Z. Archives of collect bring their own [default: today]
    #[arg(long, value_name = "TIME", value_parser = parse_time)]
    pub now: Option<i64>,
}

fn parse_node_id(text: &str) -> Result<i32, &'static str> {
    text.trim()
        .parse()
        .map_err(|_| "this is not a node id; --new-cluster formats all nodes in memory")
}

/// Parses `--cluster-id`. Kafka accepts any text, but a value that does not look like base64 is probably a path or an option.
fn parse_cluster_id(text: &str) -> Result<String, &'static str> {
    let is_id_char = |ch: char| ch.is_ascii_alphanumeric() || "-_=+".contains(ch);
    let is_option = text.starts_with("--") && text.len() != BASE64_UUID_LEN;
    if text.is_empty() || is_option || !text.chars().all(is_id_char) {
        return Err("expected the id itself, as `kafka-storage random-uuid` prints it");
    }
    Ok(text.to_owned())
}

/// A `--data` argument: a node id, and the directory or archive with a copy of that node's data.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DataLocation {
    pub node: NodeId,
    pub path: String,
}

impl FromStr for DataLocation {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let (id, path) = text
            .split_once('=')
            .ok_or_else(|| format!("`{text}` has no node id: write ID={text}"))?;
        let id = id.parse().map_err(|_| format!("`{id}` is not a node id"))?;
        if path.is_empty() {
            return Err("no directory or archive is named".to_owned());
        }
        Ok(DataLocation {
            node: NodeId(id),
            path: path.to_owned(),
        })
    }
}

/// Parses a calendar time into ms since 1970.
fn parse_time(text: &str) -> Result<i64, String> {
    moment::parse(text).ok_or_else(|| format!("`{text}` is not {}", moment::FORMAT_HINT))
}

const BASE64_UUID_LEN: usize = 22;
const DAY_MS: i64 = 86_400_000;

impl NodesArgs {
    /// The initial clock time in Unix milliseconds. It defaults to the last midnight in UTC, so that results are stable all day.
    pub fn clock_ms(&self) -> i64 {
        self.now
            .unwrap_or_else(|| SystemEntropy.now_ms() / DAY_MS * DAY_MS)
    }

    /// Reads the configurations of the nodes, and the files in their directories that a controller needs. At least one of `releases`
    /// must accept each configuration. Missing directories, and files that were not read completely, are errors. Warnings are dropped.
    pub fn read(&self, releases: &[Rules]) -> Result<Vec<InputNode>, Diagnosis> {
        self.read_nodes(&[], releases, &Setup::default(), &mut Vec::new())
    }

    pub(crate) fn read_nodes(
        &self,
        archives: &[String],
        releases: &[Rules],
        setup: &Setup,
        warnings: &mut Vec<String>,
    ) -> Result<Vec<InputNode>, Diagnosis> {
        let (sources, mut known_ids) = self.sources(archives)?;
        let mut nodes = Vec::new();
        warnings.extend(validation::typo_warnings(&sources));
        for mut source in sources {
            let config = validation::validate(&mut source, releases)?;
            let copy = self.data.iter().find(|data| data.node == config.node_id);
            let directories = if self.new_cluster {
                Directories::unformatted(&config)
            } else {
                Directories::find(&source, &config, copy.map(|data| data.path.as_str()))?
            };
            directories.check_is_no_part_of_archive()?;
            known_ids.push(config.node_id);
            nodes.push(Node {
                source,
                config,
                directories,
            });
        }
        self.check_node_options(&known_ids)?;
        drop_incomplete_nodes(&mut nodes);
        if !self.new_cluster {
            directories::add_siblings(&mut nodes);
        }
        // Check the sizes of all nodes before loading any, so that oversized input is rejected early.
        let mut size_budget = Budget::default();
        for node in &nodes {
            let oversized = node.directories.oversized_files(&mut size_budget);
            check_fully_read([(node.config.node_id, &oversized)])?;
        }
        conflicts::check(&mut nodes)?;
        if self.new_cluster {
            storage::plan_new_cluster(&mut nodes, setup);
        }
        let mut budget = Budget::default();
        let read = |node| InputNode::read(node, &mut budget, self.clock_ms());
        let mut inputs: Vec<InputNode> = nodes.into_iter().map(read).collect();
        check_fully_read(
            inputs
                .iter()
                .map(|input| (input.node(), &input.loaded.not_read)),
        )?;
        if !self.new_cluster {
            check_directories_exist(&self.unformatted, &inputs)?;
        }
        for input in &inputs {
            let may_set_id = input.source.may_get_cluster_id_from_command();
            if input.source.may_format_storage()
                || may_set_id && have_different_cluster_ids(&inputs)
            {
                check_formatted(input)?;
            }
        }
        masked_alike::mask_alike(&mut inputs);
        sharing::share_files(&mut inputs);
        Ok(inputs)
    }

    /// Returns the nodes to simulate, and the node ids of the Compose services that have no container.
    fn sources(&self, archives: &[String]) -> Result<(Vec<NodeSource>, Vec<NodeId>), Diagnosis> {
        check_node_count(self.config.len() + archives.len())?;
        let sources = archives.iter().map(|file| NodeSource::from_archive(file));
        let mut all = sources.collect::<Result<Vec<_>, _>>()?;
        let is_simulated = |source: &&NodeSource| source.participation == Participation::Always;
        for path in &self.config {
            all.extend(formats::read(path, self.image)?);
            check_node_count(all.iter().filter(is_simulated).count())?;
        }
        let id = NodeSource::node_id;
        let is_stopped = |source: &&NodeSource| source.participation == Participation::NoContainer;
        let stopped = all.iter().filter(is_stopped).filter_map(id).collect();
        // Skip a Compose broker if a non-Compose file already describes the same node.
        let non_compose = all.iter().filter(|node| node.compose_service().is_none());
        let non_compose_ids = non_compose.filter(is_simulated).map(id).collect_vec();
        let has_option = |id: NodeId| {
            self.unformatted.contains(&id.0) || self.data.iter().any(|data| data.node == id)
        };
        let mut sources = formats::select(all, |broker| {
            !non_compose_ids.contains(&id(broker))
                && (self.new_cluster || id(broker).is_some_and(has_option))
        });
        check_node_count(sources.len())?;
        let has_archive = sources.iter().any(|source| source.archive.is_some());
        for source in &mut sources {
            source.hashes_jaas_passwords = has_archive;
            source.cluster_id.clone_from(&self.cluster_id);
        }
        Ok((sources, stopped))
    }

    /// Rejects options for unknown nodes, and more than one `--data` for a node.
    fn check_node_options(&self, nodes: &[NodeId]) -> Result<(), Diagnosis> {
        let unformatted = self.unformatted.iter().copied().map(NodeId);
        let mut requested = unformatted.chain(self.data.iter().map(|data| data.node));
        if let Some(unknown) = requested.find(|id| !nodes.contains(id)) {
            return Err(no_such_node(nodes, unknown));
        }
        for (index, data) in self.data.iter().enumerate() {
            let id = data.node;
            if let Some(other) = self.data[..index].iter().find(|other| other.node == id) {
                let error = Diagnosis::new(format!("two places for the directories of node {id}"))
                    .found(&other.path)
                    .found(&data.path);
                return Err(
                    error.advice("put them into one directory, each under its path on the host")
                );
            }
        }
        Ok(())
    }
}

fn check_node_count(count: usize) -> Result<(), Diagnosis> {
    if count > MAX_NODES {
        return Err(Diagnosis::new(format!(
            "{count} configurations, and at most {MAX_NODES} nodes are rehearsed"
        )));
    }
    Ok(())
}

/// Drops the nodes for which `collect` could not read an essential file, as if the user had not passed them.
fn drop_incomplete_nodes(nodes: &mut Vec<Node>) {
    let first_unreadable = |node: &Node| {
        let unreadable = node.directories.archive()?.unreadable();
        unreadable.into_iter().next()
    };
    // If every node is incomplete, keep them all, so that `check_fully_read` reports the error.
    if nodes.iter().all(|node| first_unreadable(node).is_some()) {
        return;
    }
    let mut warnings = Vec::new();
    nodes.retain(|node| {
        let Some(file) = first_unreadable(node) else {
            return true;
        };
        let id = node.config.node_id;
        warnings.push(format!(
            "node {id} counts as not given, because collect could not read {file}"
        ));
        false
    });
    nodes[0].source.notes.extend(warnings);
}

/// Fails if any file could not be read. Treating such a file as missing would give a wrong result.
fn check_fully_read<'a>(
    skipped_by_node: impl IntoIterator<Item = (NodeId, &'a Vec<SkippedEntry>)>,
) -> Result<(), Diagnosis> {
    let (mut nodes, mut not_read) = (Vec::new(), Vec::new());
    for (node, entries) in skipped_by_node {
        if !entries.is_empty() {
            nodes.push(node.to_string());
            not_read.extend_from_slice(entries);
        }
    }
    let node_label = match nodes.as_slice() {
        [] => return Ok(()),
        [id] => format!("node {id}"),
        several => format!("nodes {}", several.join(", ")),
    };
    Err(Diagnosis::new(format!(
        "the directories of {node_label} could not be read completely, so nothing is rehearsed"
    ))
    .with_unreadable(&not_read)
    .advice("rehearse on a copy that can be read; docs/limits.md lists the main limits"))
}

/// Rejects missing directories, except with `--unformatted` or a `collect` archive. Also rejects `--unformatted` for a formatted node.
fn check_directories_exist(unformatted: &[i32], inputs: &[InputNode]) -> Result<(), Diagnosis> {
    for input in inputs {
        let missing = &input.loaded.missing;
        let (id, path) = (input.node(), input.config_path.as_str());
        let is_unformatted = unformatted.contains(&id.0);
        if !missing.is_empty() && !is_unformatted && !input.is_collected() {
            let reasons = missing.iter().map(|dir| SkippedEntry {
                path: dir.clone(),
                why: input.missing_dir_reason(dir),
            });
            return Err(Diagnosis::new(format!(
                "a directory of node {id} does not exist, so nothing is rehearsed"
            ))
            .at(path)
            .with_unreadable(&reasons.collect::<Vec<_>>())
            .advice(format!(
                "correct the path, or name a copy with --data {id}=DIR|TAR; if node {id} was never formatted, say so with --unformatted {id}; --new-cluster needs no directories"
            )));
        }
        // `input.found` lists the node's files as they were before any start script ran.
        let formatted = input.found.iter().find(|file| file.is_meta_properties());
        if let Some(file) = formatted.filter(|_| is_unformatted) {
            return Err(Diagnosis::new(format!(
                "node {id} is named by --unformatted, but it is formatted"
            ))
            .at(path)
            .found(&file.name)
            .advice(format!("remove --unformatted {id}")));
        }
    }
    Ok(())
}

/// Whether the nodes have several cluster ids, once their entry points have run.
fn have_different_cluster_ids(inputs: &[InputNode]) -> bool {
    let mut ids = inputs.iter().filter_map(|input| {
        meta_properties_in(&input.loaded.disk, &input.server().metadata_log_dir)?.cluster_id
    });
    !ids.all_equal()
}

/// Rejects an unformatted node, unless it exits before Kafka starts. Only for nodes that an unknown command or image may format.
fn check_formatted(input: &InputNode) -> Result<(), Diagnosis> {
    if input.facts.exit.is_some() || input.found.iter().any(NodeFile::is_meta_properties) {
        return Ok(());
    }
    Err(Diagnosis::new(format!(
        "node {} is not formatted, and kraftsim cannot tell whether its command or its image formats it, and with which id",
        input.node()
    ))
    .at(&input.config_path)
    .advice("if it does, give its id with --cluster-id, use --new-cluster, or name the base image with --image; if not, add --image other"))
}

/// The error for a `requested` node id that is not among the configured `nodes`.
pub fn no_such_node(nodes: &[NodeId], requested: NodeId) -> Diagnosis {
    Diagnosis::new(format!("no configuration is given for node {requested}"))
        .expected(format!("one of the nodes {}", nodes.iter().join(", ")))
        .found(requested)
        .advice("name its server.properties with -c")
}
