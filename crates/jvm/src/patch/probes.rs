//! [`Probes`]: copies of the changed classes that record which changed lines they execute.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

use determinism::Digest;
use node::external::DriverError;

use super::class_diff::Probe;
use super::{Patch, PatchCoverage};
use crate::jdk::{compile, join_class_path, run_helper};
use crate::jvm::failure_reason;
use crate::jvm_logs::JvmLogs;
use crate::process::lock;
use crate::{cache, maven};

const SOURCES: &[(&str, &str)] = &[
    (
        "Instrument.java",
        include_str!("../../java/probes/Instrument.java"),
    ),
    ("Probes.java", include_str!("../../java/probes/Probes.java")),
];

pub(crate) struct Probes {
    patch: Patch,
    /// The directories that must precede the build's class path. Empty if the patch needs no probe.
    pub(crate) directories: Vec<PathBuf>,
    logs: Mutex<JvmLogs<usize>>,
}

/// The semicolon keeps a line that is still being written from counting as another probe.
fn parse_hit(line: &str) -> Option<usize> {
    line.strip_suffix(';')?.parse().ok()
}

impl Probes {
    /// Instruments the classes of `patch`, unless the cache has them. `bridge` is the directory of the compiled bridge.
    pub(crate) fn new(patch: Patch, bridge: &Path) -> Result<Self, DriverError> {
        let directories = if patch.probes.is_empty() {
            Vec::new()
        } else {
            instrument(&patch, bridge)?
        };
        Ok(Probes {
            patch,
            directories,
            logs: Mutex::new(JvmLogs::new(parse_hit)),
        })
    }

    /// Creates a log in the directory of a new JVM. Returns the JVM's options, and an `Arc` to hold while it runs.
    pub(crate) fn add_log(&self, directory: &Path) -> std::io::Result<([String; 2], Arc<()>)> {
        let path = directory.join("probes");
        let options = [
            format!("-Dkraftsim.probes.log={}", path.display()),
            format!("-Dkraftsim.probes.count={}", self.patch.probes.len()),
        ];
        Ok((options, lock(&self.logs).add(&path)?))
    }

    pub(crate) fn coverage(&self) -> Result<PatchCoverage, DriverError> {
        let hits = lock(&self.logs).entries();
        let hits = hits.map_err(|error| {
            DriverError(format!(
                "it is unknown which lines the JVM has executed: {error}"
            ))
        })?;
        Ok(self.patch.coverage(&hits.unwrap_or_default()))
    }
}

/// Returns the directories of the instrumented classes, and of the class that they call.
fn instrument(patch: &Patch, bridge: &Path) -> Result<Vec<PathBuf>, DriverError> {
    let asm = maven::fetch_asm()?.join("*");
    let mut digest = Digest::new();
    digest.write_bytes(bridge.as_os_str().as_encoded_bytes());
    for (_, source) in SOURCES {
        digest.write_bytes(source.as_bytes());
    }
    let tools = cache::get_or_create(&format!("probes-{:016x}", digest.value()), |folder| {
        compile(SOURCES, &[bridge, &asm], folder)
    })?;
    let line = |probe: &Probe| {
        let (file, method, instruction) = (&probe.file, probe.method, probe.instruction);
        format!("{file}\t{method}\t{instruction}\t{:?}\n", probe.position)
    };
    let plan: String = patch.probes.iter().map(line).collect();
    digest.write_bytes(plan.as_bytes());
    for content in patch.files.values() {
        digest.write_bytes(content);
    }
    let classes =
        cache::get_or_create(&format!("instrumented-{:016x}", digest.value()), |folder| {
            fs::write(folder.join("plan"), plan).map_err(cache::write_error)?;
            for (name, content) in &patch.files {
                let file = folder.join(name);
                let written = fs::create_dir_all(file.with_file_name(""))
                    .and_then(|()| fs::write(file, content));
                written.map_err(cache::write_error)?;
            }
            let class_path = join_class_path([tools.as_path(), &asm])?;
            let reason = match run_helper(class_path, "kraftsim.Instrument", &[folder]) {
                Ok(output) if output.status.success() => return Ok(()),
                Ok(output) => failure_reason(&String::from_utf8_lossy(&output.stderr)),
                Err(error) => format!("java does not start: {error}"),
            };
            Err(DriverError(format!(
                "the changed classes cannot be instrumented: {reason}"
            )))
        })?;
    Ok(vec![classes, tools])
}
