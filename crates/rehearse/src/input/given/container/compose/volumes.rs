//! Reads the mounts of a Compose service: `volumes`, `tmpfs`, `configs` and `secrets`.

use disk::path;

use super::merge::MAX_HISTORY;
use super::reader::Reader;
use super::yaml::Node;
use crate::input::given::container::mounts::Mount;

struct MountSpec {
    kind: String,
    source: Option<String>,
    target: String,
    is_read_only: bool,
}

fn has_drive_letter(text: &str) -> bool {
    matches!(text.as_bytes(), [letter, b':', ..] if letter.is_ascii_alphabetic())
}

/// Parses `[SOURCE:]TARGET[:OPTIONS]` (`compose-spec/compose-go`: `format/volume.go`).
fn parse_short_syntax(text: &str) -> Option<MountSpec> {
    let (mut parts, mut rest) = (Vec::new(), Some(text));
    while let Some(text) = rest {
        let from = if has_drive_letter(text) { 2 } else { 0 };
        let end = text[from..].find(':').map(|at| from + at);
        parts.push(&text[..end.unwrap_or(text.len())]);
        rest = end.map(|end| &text[end + 1..]);
    }
    let (source, target, options) = match parts[..] {
        _ if parts.contains(&"") => return None,
        [target] => (None, target, ""),
        [source, target] => (Some(source), target, ""),
        [source, target, options] => (Some(source), target, options),
        _ => return None,
    };
    // Assume that a source starting with an unresolved variable is a path, not a volume name.
    let is_path =
        |source: &str| source.starts_with(['.', '/', '~', '$', '\\']) || has_drive_letter(source);
    let is_bind = source.is_some_and(is_path);
    let mode = options
        .split(',')
        .rfind(|option| matches!(*option, "ro" | "rw"));
    Some(MountSpec {
        kind: if is_bind { "bind" } else { "volume" }.to_owned(),
        source: source.map(str::to_owned),
        target: target.to_owned(),
        is_read_only: mode == Some("ro"),
    })
}

impl Reader<'_> {
    fn add_mount(&mut self, key: &str, raw_target: &str, mount: Mount, is_read_only: bool) {
        let target = path::normalize(raw_target);
        // Compose reliably overrides a mount only if both declarations use the same Compose key (such as `volumes`) and a
        // normalized target, and the new mount does not repeat an overridden one. Report all other cases as unsupported.
        let normalized_key = format!("{key} {target}");
        let entry = (format!("{key} {raw_target}"), mount.clone(), is_read_only);
        let history = self.mount_history.entry(target.clone()).or_default();
        let repeats_overridden_value = history.len() == MAX_HISTORY
            || history.last() != Some(&entry) && history.contains(&entry);
        history.truncate(MAX_HISTORY - 1);
        history.push(entry);
        let is_normalized = history.iter().all(|(key, ..)| *key == normalized_key);
        if repeats_overridden_value || history.len() > 1 && !is_normalized {
            let part = format!("which of several mounts is at {target}");
            self.service.unsupported.push(part);
        }
        self.service.read_only_targets.remove(&target);
        if is_read_only {
            self.service.read_only_targets.insert(target.clone());
        }
        self.service.mounts.insert(target, mount);
    }

    pub(super) fn read_volume(&mut self, node: &Node) {
        let spec = match self.field(node, "target") {
            Some(target) => Some(MountSpec {
                kind: self.field(node, "type").unwrap_or_default(),
                source: self
                    .field(node, "source")
                    .filter(|source| !source.is_empty()),
                target,
                is_read_only: self.flag(node, "read_only") == Some(true),
            }),
            None => parse_short_syntax(&self.text(node)),
        };
        let Some(spec) = spec else {
            return self.fail(node, "a volume must be [SOURCE:]TARGET[:OPTIONS]");
        };
        let mount = match (spec.kind.as_str(), spec.source) {
            ("tmpfs", _) => Mount::Tmpfs,
            ("bind", Some(source)) if has_drive_letter(&source) => Mount::Bind(source),
            ("bind", Some(source)) => Mount::Bind(self.project.resolve_path(node, &source)),
            ("volume", Some(name)) => self.named_volume(&name, node),
            ("volume", None) => Mount::Anonymous,
            _ => {
                self.report_unsupported("type", node);
                Mount::Anonymous
            }
        };
        // Docker refuses a relative target.
        if !spec.target.starts_with('/') {
            self.report_unsupported("volumes", node);
        }
        self.add_mount("volumes", &spec.target, mount, spec.is_read_only);
    }

    fn named_volume(&mut self, key: &str, node: &Node) -> Mount {
        let declaration = self.project.resource("volumes", key);
        if declaration.is_none() {
            let location = node.location();
            let part = format!("the volume {key} in {location}, which is not declared");
            self.service.unsupported.push(part);
        }
        let subpath = node
            .get("volume")
            .and_then(|options| self.field(options, "subpath"));
        // Only Docker Engine 26 and later interpret `subpath`.
        if subpath.is_some() {
            self.report_unsupported("subpath", node);
        }
        let with_subpath =
            |root: &str| path::normalize(&path::join(root, subpath.as_deref().unwrap_or_default()));
        if let Some(options) = declaration.and_then(|node| node.get("driver_opts")) {
            let flags = self.field(options, "o").unwrap_or_default();
            let is_bind = flags
                .split(',')
                .any(|flag| matches!(flag, "bind" | "rbind"));
            if flags.split(',').any(|flag| flag == "ro") {
                self.report_unsupported("driver_opts", options);
            }
            match self.field(options, "device") {
                Some(device) if is_bind => {
                    return Mount::Bind(with_subpath(&self.project.resolve_path(options, &device)));
                }
                _ if self.field(options, "type").as_deref() == Some("tmpfs") => {
                    return Mount::Tmpfs;
                }
                _ => {}
            }
        }
        Mount::Volume {
            name: self.resource_name(key, declaration),
            path: with_subpath("/"),
        }
    }

    pub(super) fn read_tmpfs(&mut self, node: &Node) {
        let text = self.text(node);
        let (target, options) = text.split_once(':').unwrap_or((&text, ""));
        let is_read_only = options.split(',').any(|option| option == "ro");
        self.add_mount("tmpfs", target, Mount::Tmpfs, is_read_only);
    }

    pub(super) fn read_config_or_secret(&mut self, kind: &str, node: &Node) {
        let name = self.text(node.get("source").unwrap_or(node));
        let target = self.field(node, "target").unwrap_or_else(|| name.clone());
        let target = match kind {
            "secrets" if !target.starts_with('/') => format!("/run/secrets/{target}"),
            _ => format!("/{target}"),
        };
        let declaration = self.project.resource(kind, &name);
        if let Some(file) = declaration.and_then(|node| node.get("file")) {
            let raw_path = self.text(file);
            let mount = Mount::Bind(self.project.resolve_path(file, &raw_path));
            return self.add_mount(kind, &target, mount, true);
        }
        // A secret in `/run/secrets` is not reported: it can reach Kafka only through a config provider or as a key store.
        if declaration.is_none() || !target.starts_with("/run/secrets/") {
            self.report_unsupported(kind, node);
        }
        let path = "/".to_owned();
        self.add_mount(kind, &target, Mount::Volume { name, path }, true);
    }
}
