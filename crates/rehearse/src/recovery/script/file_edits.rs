//! The commands that copy, move and write files.

use bytes::Bytes;
use config::meta_properties::{FILE_NAME as META_FILE, MetaProperties};
use disk::{Disk, path};
use itertools::Itertools as _;
use raft_log::log::METADATA_LOG_DIR_NAME as LOG_FOLDER;
use raft_log::{legacy, quorum_state};
use records::NodeId;

use super::tools::{CLUSTER_ID_VARIABLE, escape_property};
use super::{Action, Script, Setting, Syntax, operand, quoted};
use crate::diagnose::{CreatedNode, UNKNOWN_CLUSTER_ID};
use crate::recovery::step::BackupScope;

impl Script<'_> {
    /// The name of the backup folder. It must be outside the log directories: a broker does not start if one has an unknown folder.
    pub(super) fn backup_dir(&self, id: NodeId) -> String {
        format!("backup-{:08x}-node-{id}", self.tag)
    }

    fn host_path(&self, id: NodeId, path: &str) -> String {
        operand(self.deployment.host_path(id, path))
    }

    fn exists(&self, id: NodeId, path: &str) -> bool {
        let changed = |path: &str| self.changed.get(&(id, path.to_owned())).copied();
        // A path is gone if its parent was moved away, and exists if its parent is an unpacked metadata log.
        let parent = path::parent(path);
        let inherited =
            changed(parent).filter(|exists| !exists || path::file_name(parent) == LOG_FOLDER);
        changed(path).or(inherited).unwrap_or_else(|| {
            self.real_node(id).is_some_and(|node| {
                node.disk.peek(path).is_some() || node.disk.clone().list(path).is_ok()
            })
        })
    }

    fn add_edit(&mut self, id: NodeId, text: String, shell: String) {
        self.add(Some(id), Action::Edit, text, Some(shell));
    }

    pub(super) fn back_up(&mut self, id: NodeId, scope: BackupScope) {
        let backup = self.backup_dir(id);
        let with_partitions = scope == BackupScope::WholeDirectories;
        let config = self.deployment.setting(id, "node.id");
        let copy = config
            .map_or_default(|setting| format!(" && cp -p {} {backup}/", operand(setting.file)));
        let mut commands = vec![format!("mkdir -m 700 {backup}{copy}")];
        let mut dirs = self
            .input_node(id)
            .map_or_default(|node| node.server().all_directories());
        let input = self.inputs.nodes.get(&id);
        dirs.extend(input.iter().flat_map(|node| node.other_directories.clone()));
        let has_links = input.is_some_and(|node| node.has_links);
        let link_flag = if has_links { 'L' } else { 'H' };
        for (number, dir) in (1..).zip(&dirs) {
            let files =
                [META_FILE, legacy::FILE_NAME, LOG_FOLDER].map(|name| path::join(dir, name));
            let files = files.iter().filter(|file| self.exists(id, file));
            let mut files: Vec<String> = files.map(|file| self.host_path(id, file)).collect();
            if with_partitions && self.exists(id, dir) {
                files = vec![format!("{}/.", self.host_path(id, dir))];
            }
            if !files.is_empty() {
                let into = format!("{backup}/dir-{number}");
                commands.push(format!(
                    "mkdir {into} && cp -pR{link_flag} {} {into}/",
                    files.join(" ")
                ));
            }
        }
        let contents = if with_partitions {
            "whole log directories"
        } else {
            "metadata"
        };
        for command in commands {
            let text = format!("back up the configuration and the {contents}");
            self.add(Some(id), Action::Backup, text, Some(command));
        }
    }

    pub(super) fn set(&mut self, id: NodeId, key: &str, value: Option<&str>) {
        let setting = self.deployment.setting(id, key);
        let (name, location) = setting
            .as_ref()
            .map_or((key, key), |setting| (&setting.name, &setting.location));
        let is_masked = value.is_some_and(config::preflight::has_placeholder);
        let text = match value {
            Some(value) if is_masked => format!(
                "set {name} by hand ({location}): it is {value}, with what the archive has left out in place of `redacted`"
            ),
            Some(value) if setting.is_none() => format!("set {name}={value}"),
            Some(value) => format!("set {name}={value} ({location})"),
            None => format!("remove {location}"),
        };
        let shell = setting
            .filter(|setting| setting.syntax != Syntax::Other && !is_masked)
            .map(|setting| set_property(&setting, key, value));
        self.add(Some(id), Action::Edit, text, shell);
    }

    /// Moves a file into the backup folder. Returns its new path, or `None` if the file does not exist.
    pub(super) fn move_aside(&mut self, id: NodeId, file: &str) -> Option<String> {
        self.exists(id, file).then(|| {
            let name = path::file_name(file);
            let aside = format!(
                "{}/aside-{}-{name}",
                self.backup_dir(id),
                self.instructions.len()
            );
            self.add_edit(
                id,
                format!("move {name} aside"),
                format!("mv {} {}", self.host_path(id, file), quoted(&aside)),
            );
            self.changed.insert((id, file.to_owned()), false);
            aside
        })
    }

    pub(super) fn rename(&mut self, id: NodeId, from: &str, to: &str) {
        self.move_aside(id, to);
        if self.exists(id, from) {
            let [source, dir, target] =
                [from, path::parent(to), to].map(|path| self.host_path(id, path));
            let text = format!("move {}", path::file_name(from));
            self.add_edit(id, text, format!("mkdir -p {dir} && mv {source} {target}"));
            self.changed
                .extend([((id, from.to_owned()), false), ((id, to.to_owned()), true)]);
        }
    }

    fn create_dir(&mut self, id: NodeId, dir: &str) {
        if !self.exists(id, dir) {
            let shell = format!("mkdir -p {}", self.host_path(id, dir));
            self.add_edit(id, "create the directory".to_owned(), shell);
            self.changed.insert((id, dir.to_owned()), true);
        }
    }

    pub(super) fn put(&mut self, id: NodeId, file: &str, content: &Bytes) {
        self.move_aside(id, file);
        self.create_dir(id, path::parent(file));
        let text = String::from_utf8_lossy(content);
        let lines = text.lines().filter(|line| !line.starts_with('#'));
        let mut lines = lines.map(|line| match line.split_once('=') {
            Some((key, UNKNOWN_CLUSTER_ID)) => format!("{key}={CLUSTER_ID_VARIABLE}"),
            _ => quoted(line),
        });
        let lines = lines.join(" ");
        // `set -C` refuses to overwrite a file, which protects another node if the command is run on the wrong host.
        let shell = format!(
            "(set -C; printf '%s\\n' {lines} > {})",
            self.host_path(id, file)
        );
        let name = path::file_name(file);
        self.add_edit(id, format!("write {name}"), shell);
        if name == META_FILE
            && let Ok(meta) = MetaProperties::parse(file, content)
        {
            self.written_cluster_ids.extend(meta.cluster_id);
        }
        self.changed.insert((id, file.to_owned()), true);
    }

    pub(super) fn copy_log(&mut self, from: NodeId, to: NodeId) {
        let archive = format!("log-{:08x}-node-{from}.tar", self.tag);
        let [source, target] = [from, to].map(|id| self.server(id).metadata_log_dir);
        let state_file = quorum_state::FILE_NAME;
        if self.archived_nodes.insert(from) {
            let shell = format!(
                "(umask 077; tar -chf {archive} --exclude {state_file} -C {} {LOG_FOLDER})",
                self.host_path(from, &source)
            );
            self.add_edit(from, "pack the metadata log".to_owned(), shell);
        }
        let text = format!("fetch {archive} from the host of node {from}");
        self.add(Some(to), Action::Transfer, text, None);
        let folder = path::join(&target, LOG_FOLDER);
        let has_state_file = self.exists(to, &path::join(&folder, state_file));
        let aside = self.move_aside(to, &folder);
        self.create_dir(to, &target);
        let shell = format!("tar -xf {archive} -C {}", self.host_path(to, &target));
        self.add_edit(to, "unpack the metadata log".to_owned(), shell);
        if let Some(aside) = aside.filter(|_| has_state_file) {
            let shell = format!(
                "cp -p {aside}/{state_file} {}/",
                self.host_path(to, &folder)
            );
            self.add_edit(to, "keep the node's own votes".to_owned(), shell);
        }
        self.changed.extend([
            ((to, path::join(&folder, state_file)), has_state_file),
            ((to, folder), true),
        ]);
    }

    pub(super) fn create(&mut self, created: &CreatedNode) {
        let (node, template, address) = (&created.node, &created.like, &created.address);
        let text = format!(
            "on a new host, use the configuration of node {template} with node.id={node}, the controller listener at {address}, and that host's other listeners"
        );
        self.add(Some(*node), Action::Edit, text, None);
        let dir = self.server(*node).metadata_log_dir;
        self.stopped.insert(*node);
        self.templates.insert(*node, *template);
        let meta = MetaProperties::v1(&created.cluster_id, *node, created.directory);
        self.put(*node, &path::join(&dir, META_FILE), &meta.to_bytes(""));
    }
}

/// The shell command that removes every line of a property, and appends the new one. A `value` of `None` only removes.
fn set_property(setting: &Setting, key: &str, value: Option<&str>) -> String {
    let join_lines = if setting.syntax == Syntax::PropertiesWithContinuations {
        r" -e :a -e '/^[^#!]*\\[[:cntrl:]]\{0,1\}$/{N;ba' -e '}'"
    } else {
        ""
    };
    let is_special = |c: char| !c.is_ascii_alphanumeric() && !"-_".contains(c);
    let pattern = key.replace(is_special, "[.]");
    let file = operand(&setting.file);
    // `sed -i` would replace a symbolic link, or a file that is mounted into a container.
    let remove = format!(
        "cp -p {file} {file}.kraftsim-tmp && sed{join_lines} -e '/^[[:blank:]]*{pattern}[[:blank:]=:]/d' {file}.kraftsim-tmp > {file} && rm {file}.kraftsim-tmp"
    );
    let Some(value) = value else {
        return remove;
    };
    let line = quoted(&format!("{key}={}", escape_property(value)));
    format!("{remove} && printf '\\n%s\\n' {line} >> {file}")
}
