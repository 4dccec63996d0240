//! The command that fails on every host but that of one node.
//!
//! Hosts often have the same paths, so it compares the node ids in two files. The configuration identifies a node whose disk is empty, and
//! `meta.properties` one whose configuration is on every host. If neither has an id, the operator names the node in `THIS_NODE`.
//! The cluster id in `meta.properties` tells the node from the one with its id in another cluster. Relative log directories also need
//! the right working directory.

use std::collections::BTreeSet;

use config::meta_properties::FILE_NAME as META_FILE;
use disk::path;
use itertools::Itertools as _;
use records::NodeId;

use super::{HostCheck, HostState, Script, Syntax, operand, quoted};
use crate::diagnose::UNKNOWN_CLUSTER_ID;
use crate::edits::NODE_ID;
use crate::plan::PlannedNode;
use crate::stored::meta_property_in;

const CLUSTER_ID: &str = "cluster.id";

/// An awk program that prints the `node.id` of a Java properties file, or else its `broker.id`. It prints nothing unless that is a number.
/// If the variable `key` is set, it prints that property instead.
const ID_IN_PROPERTIES: &str = concat!(
    // Replaces escape sequences. Only printable ASCII can be part of these keys and of a number.
    r#"function u(s,r,c,j){while(match(s,/\\./)){r=r substr(s,1,RSTART-1);c=substr(s,RSTART+1,1);s=substr(s,RSTART+2);"#,
    r#"if(c=="u"){c=0;for(j=1;j<5;j++)c=c*16+index("123456789abcdef",tolower(substr(s,j,1)));s=substr(s,5);"#,
    r#"c=c>32&&c<127?sprintf("%c",c):" "}else if(c~/[tnrf]/)c=" ";r=r c}return r s}"#,
    // Splits the lines at CR, LF or both, and skips comments.
    r#"{t=t $0 "\n"}END{gsub(/\r\n?/,"\n",t);n=split(t,a,"\n");for(i=1;i<=n;i++){s=a[i];sub(/^[ \t\f]+/,"",s);if(l==""&&s~/^[#!]/)continue;"#,
    // An odd number of backslashes continues the line.
    r#"l=l s;if(match(s,/\\+$/)&&RLENGTH%2){sub(/.$/,"",l);continue}"#,
    // The last value of a key wins.
    r#"match(l,/^([^\\=: \t\f]|\\.)*/);k=substr(l,1,RLENGTH);v=substr(l,RLENGTH+1);sub(/^[ \t\f]*[=:]?/,"",v);p[u(k)]=u(v);l=""}"#,
    r#"if(key!=""){v=p[key];gsub(/^[ \t\f]+|[ \t\f]+$/,"",v);print v;exit}"#,
    r#"v=("node.id" in p)?p["node.id"]:p["broker.id"];if(v~/^[ \t\f]*[+]?[0-9]+[ \t\f]*$/)print v+0}"#,
);

/// An awk program that prints the value of the variables `names` in an environment or Compose file, if it is the same number everywhere.
const ID_IN_VARIABLES: &str = concat!(
    r#"{sub(/(^|[ \t])#.*/,"");n=split($0,a,names);for(i=2;i<=n;i++){v=a[i];if(v~/^[A-Za-z0-9_]/)continue;"#,
    r#"sub(/^["\047 \t]*[=:]["\047 \t]*/,"",v);sub(/[]"\047 \t\r,}].*/,"",v);if(!(v in p))c++;p[v];id=v}}"#,
    r"END{if(c==1&&id~/^[0-9]+$/)print id+0}",
);

/// Defines a shell function that runs awk on the file `$1`, if that exists.
fn reader(name: &str, options: &str, program: &str) -> String {
    format!(r#"{name}() {{ [ ! -e "$1" ] || LC_ALL=C awk {options}'{program}' <"$1"; }}; "#)
}

impl Script<'_> {
    /// The check for the next instruction.
    pub(super) fn host_check(&mut self, id: NodeId) -> HostCheck {
        let stored = self.stored_id(id);
        let state = HostState {
            node: id,
            is_meta_file_changed: stored
                .is_some_and(|(dir, _)| self.is_meta_file_changed(id, &dir)),
            written_cluster_ids: self.written_cluster_ids.clone(),
        };
        if let Some(check) = self.host_checks.get(&state) {
            return check.clone();
        }
        let check = self.new_host_check(id);
        self.host_checks.insert(state, check.clone());
        check
    }

    fn new_host_check(&self, id: NodeId) -> HostCheck {
        let mut functions = reader("id_in", r#"-v key="${2-}" "#, ID_IN_PROPERTIES);
        let template = self.template(id);
        let setting = |key| self.deployment.setting(template, key);
        let (mut files, mut read_config) = (Vec::new(), String::new());
        if let Some(config) = setting(NODE_ID) {
            let file = operand(&config.file);
            read_config = if config.syntax == Syntax::Other {
                let alias = setting("broker.id").map(|alias| format!("|{}", alias.name));
                let names = quoted(&format!(
                    "names={}{}",
                    config.name,
                    alias.unwrap_or_default()
                ));
                functions += &reader("id_in_env", &format!("-v {names} "), ID_IN_VARIABLES);
                format!("$(id_in_env {file})")
            } else if self.templates.contains_key(&id) {
                files.push("$SERVER_PROPERTIES".to_owned());
                format!(r#"$(file={file}; id_in "${{SERVER_PROPERTIES:-$file}}")"#)
            } else {
                format!("$(id_in {file})")
            };
            files.push(config.file);
        }
        let (meta_file, stored_ids) = self.expected_meta_properties(id);
        let meta_file = self.deployment.host_path(template, &meta_file);
        let read_meta = format!("$(id_in {})", operand(&meta_file));
        let cluster_check = self.cluster_check(id, &meta_file);
        let relative_directory = self.relative_directory(id);
        // A `meta.properties` that must exist at a relative path already shows that the folder is right.
        let is_folder_shown = !meta_file.starts_with('/') && !stored_ids.contains(&None);
        let unchecked_dir = relative_directory.as_deref().filter(|_| !is_folder_shown);
        let folder_check = unchecked_dir.map(|dir| self.folder_check(id, dir));
        let omits_cluster_id = cluster_check.is_none();
        let other_checks: String = cluster_check.into_iter().chain(folder_check).collect();
        files.push(meta_file);
        let patterns = self.accepted_ids(id, &stored_ids).join("|");
        let message = quoted(&format!(
            "nothing was changed: this block is for the host of node {id}, and these files do not identify it: {}. If they have no node id, and this is that host, type THIS_NODE={id}",
            files.join(", ")
        ));
        let command = format!(
            r#"({functions}case "{read_config}/{read_meta}/${{THIS_NODE-}}" in {patterns}) ;; *) printf '%s\n' {message} >&2; exit 1;; esac{other_checks})"#
        );
        HostCheck {
            command: Some(command),
            omits_cluster_id,
            relative_directory,
        }
    }

    /// The command that fails unless the relative log directory `dir` starts from the current folder. If the directory is missing, a
    /// relative configuration file, the backup of an earlier block, or the operator can show that.
    fn folder_check(&self, id: NodeId, dir: &str) -> String {
        let config = self
            .deployment
            .setting(self.template(id), NODE_ID)
            .map(|setting| setting.file);
        let paths = [dir.to_owned(), self.backup_dir(id)].into_iter();
        let paths = paths.chain(config.filter(|file| !file.starts_with('/')));
        let mut tests = paths.map(|path| format!("[ -e {} ]", operand(path)));
        let message = quoted(&format!(
            "nothing was changed: this block is for the folder from which {dir} is the log directory of node {id}. If this is that folder, and the directory is missing, type THIS_FOLDER=$PWD"
        ));
        format!(
            r#"; {} || [ "${{THIS_FOLDER-}}" = "$PWD" ] || {{ printf '%s\n' {message} >&2; exit 1; }}"#,
            tests.join(" || ")
        )
    }

    /// The command that compares the cluster id in `meta_file`; `None` if the id is unknown.
    fn cluster_check(&self, id: NodeId, meta_file: &str) -> Option<String> {
        let accepted = self.accepted_cluster_ids(id);
        // The awk program reads only printable ASCII exactly.
        let is_known = |path: &String| {
            path != UNKNOWN_CLUSTER_ID && path.bytes().all(|byte| byte.is_ascii_graphic())
        };
        let mut named = Vec::from_iter(accepted.clone());
        named.retain(|id| !id.is_empty());
        if named.is_empty() || !named.iter().all(is_known) {
            return None;
        }
        // The prefix keeps an id from being a reserved word of the shell.
        let mut patterns = accepted.iter().map(|part| format!("/{}", quoted(part)));
        let message = quoted(&format!(
            "nothing was changed: this block is for the host of node {id}, with the cluster id {}, which {meta_file} does not have",
            named.join(" or ")
        ));
        Some(format!(
            r#"; case "/$(id_in {} {CLUSTER_ID})" in {}) ;; *) printf '%s\n' {message} >&2; exit 1;; esac"#,
            operand(meta_file),
            patterns.join("|")
        ))
    }

    /// The cluster ids that the node's `meta.properties` can have after the instructions so far. An empty one stands for no id or no file.
    fn accepted_cluster_ids(&self, id: NodeId) -> BTreeSet<String> {
        let stored = |node: &PlannedNode, dir: &str| {
            Some(
                meta_property_in(&node.disk, dir, CLUSTER_ID)?
                    .trim()
                    .to_owned(),
            )
        };
        if let Some((node, (dir, _))) = self.input_node(id).zip(self.stored_id(id))
            && !self.is_meta_file_changed(id, &dir)
        {
            return stored(node, &dir).into_iter().collect();
        }
        let mut accepted = self.written_cluster_ids.clone();
        accepted.insert(String::new());
        let nodes = self.inputs.plans[0].nodes.iter();
        for node in nodes.filter(|node| self.stored_id(node.id()).is_some()) {
            let files = node
                .disk
                .files_in("")
                .filter(|file| path::file_name(file.name) == META_FILE);
            accepted.extend(files.filter_map(|file| stored(node, path::parent(file.name))));
        }
        accepted
    }

    fn is_meta_file_changed(&self, id: NodeId, dir: &str) -> bool {
        let paths = [path::join(dir, META_FILE), dir.to_owned()];
        paths
            .into_iter()
            .any(|path| self.changed.contains_key(&(id, path)))
    }

    fn relative_directory(&self, id: NodeId) -> Option<String> {
        let dirs = self.server(id).all_directories().into_iter();
        dirs.map(|dir| self.deployment.host_path(self.template(id), &dir))
            .find(|dir| !dir.starts_with('/'))
    }

    /// The `case` patterns for `CONFIGURED/STORED/THIS_NODE` that identify a node.
    fn accepted_ids(&self, id: NodeId, stored_ids: &BTreeSet<Option<NodeId>>) -> Vec<String> {
        let others = || self.plan.node_ids().filter(|other| *other != id);
        // Swapped ids, or a cloned or swapped disk, make an id appear on another host too.
        let is_configured_elsewhere = |found: NodeId| {
            others().any(|other| [other, self.plan.renumbered(other)].contains(&found))
        };
        let is_stored_elsewhere = |found: NodeId| {
            others().any(|other| match self.stored_id(other) {
                Some((_, stored)) if stored == found => true,
                _ => self.plan.renumbered(other) == found,
            })
        };
        // The operator may change the id in an environment before or after pasting a block.
        let configured_ids = BTreeSet::from([None, Some(id), Some(self.plan.renumbered(id))]);
        let text = |id: Option<NodeId>| id.map_or_default(|id| id.to_string());
        let mut patterns = Vec::new();
        for configured in configured_ids {
            for stored in stored_ids {
                let is_proof = configured.is_some_and(|found| !is_configured_elsewhere(found))
                    || stored.is_some_and(|found| !is_stored_elsewhere(found));
                let named = if is_proof { "*" } else { &id.to_string() };
                patterns.push(format!("{}/{}/{named}", text(configured), text(*stored)));
            }
        }
        patterns
    }

    /// The first directory of a given node whose `meta.properties` has a node id, and that id.
    fn stored_id(&self, id: NodeId) -> Option<(String, NodeId)> {
        let node = self.real_node(id)?;
        node.server().all_directories().into_iter().find_map(|dir| {
            let property = |key| meta_property_in(&node.disk, &dir, key);
            let stored = property(NODE_ID).or_else(|| property("broker.id"))?;
            Some((dir, NodeId(stored.trim().parse().ok()?)))
        })
    }

    /// A `meta.properties` of the node, and the ids that it can have after the instructions so far. `None` stands for no id or no file.
    fn expected_meta_properties(&self, id: NodeId) -> (String, BTreeSet<Option<NodeId>>) {
        let later_ids = BTreeSet::from([None, Some(self.plan.renumbered(id))]);
        let Some((dir, stored)) = self.stored_id(id) else {
            let dir = self.server(id).metadata_log_dir;
            return (path::join(&dir, META_FILE), later_ids);
        };
        let file = path::join(&dir, META_FILE);
        if self.is_meta_file_changed(id, &dir) {
            (file, later_ids)
        } else {
            (file, BTreeSet::from([Some(stored)]))
        }
    }
}
