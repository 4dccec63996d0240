//! Builds the release artifacts: a static binary, an archive with the documentation, and their checksums.

use std::error::Error;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use clap::CommandFactory as _;
use flate2::Compression;
use flate2::write::GzEncoder;

use super::TaskResult;
use crate::checksum::sha256;
use crate::repository::root;

const COMPLETIONS: [(&str, &str); 3] = [
    ("bash", "kraftsim.bash"),
    ("zsh", "_kraftsim"),
    ("fish", "kraftsim.fish"),
];

/// The standard output of a command that must succeed in the root of the repository.
fn stdout_of(command: &mut Command) -> Result<String, Box<dyn Error>> {
    let output = command
        .current_dir(root())
        .stderr(Stdio::inherit())
        .output();
    let output = output.map_err(|error| format!("{command:?} cannot be started: {error}"))?;
    if !output.status.success() {
        return Err(format!("{command:?} failed: {}", output.status).into());
    }
    Ok(String::from_utf8(output.stdout)?)
}

/// The training workload for profile-guided optimisation. Each command must succeed.
const PGO_WORKLOAD: [&str; 3] = [
    "bench activate3 idle3 chaos3 swarm raft-simulation",
    "explore --seeds 1..143 --new-only --no-failures",
    "rehearse --path simulations/upgrades/to-4.4.path",
];

/// Builds the program for the `host` target, with an optional rustc `flag`. Uses `.ci/page`, which embeds the WebAssembly simulator.
fn build(host: &str, flag: Option<String>) -> Result<(), String> {
    let mut flags = Vec::from_iter(flag);
    flags.extend(cfg!(target_os = "linux").then(|| "-Ctarget-feature=+crt-static".to_owned()));
    let mut command = Command::new(root().join(".ci/page"));
    // With an explicit target, the flags do not apply to procedural macros, which must be shared libraries.
    command.args(["--profile", "dist", "--target", host]);
    command.args(["--config", &format!("target.{host}.rustflags={flags:?}")]);
    // These variables would replace the flags above.
    command
        .env_remove("RUSTFLAGS")
        .env_remove("CARGO_ENCODED_RUSTFLAGS");
    stdout_of(&mut command).map(drop).map_err(|error| {
        format!("{error}; the in-page simulator needs `rustup target add wasm32-unknown-unknown`")
    })
}

fn rustc_print(property: &str) -> Result<String, Box<dyn Error>> {
    let mut rustc = Command::new("rustc");
    rustc.args(["--print", property]).env_remove("RUSTC");
    Ok(stdout_of(&mut rustc)?.trim().to_owned())
}

/// Builds the program with profile-guided optimisation, if `llvm-profdata` is installed.
fn build_optimised(host: &str, program: &Path) -> Result<(), Box<dyn Error>> {
    let name = format!("bin/llvm-profdata{}", std::env::consts::EXE_SUFFIX);
    let profdata = Path::new(&rustc_print("target-libdir")?).with_file_name(name);
    if !profdata.exists() {
        eprintln!(
            "warning: no profile-guided optimisation; it needs `rustup component add llvm-tools`"
        );
        return Ok(build(host, None)?);
    }
    let (raw_profiles, merged_profile) = (tempfile::tempdir()?, program.with_extension("profdata"));
    let profiles = program.with_file_name("profiles");
    let generate_flag = format!("-Cprofile-generate={}", profiles.display());
    build(host, Some(generate_flag))?;
    for line in PGO_WORKLOAD {
        stdout_of(
            Command::new(program)
                .args(line.split(' '))
                .env("LLVM_PROFILE_FILE", raw_profiles.path().join("%p.profraw")),
        )?;
    }
    stdout_of(
        Command::new(profdata)
            .args(["merge", "-o"])
            .arg(&merged_profile)
            .arg(raw_profiles.path()),
    )?;
    let use_flag = format!("-Cprofile-use={}", merged_profile.display());
    Ok(build(host, Some(use_flag))?)
}

/// Writes `FILE.sha256` in the format of `sha256sum --check`, and prints both names.
fn write_checksum(path: &Path) -> Result<(), Box<dyn Error>> {
    let name = path.file_name().unwrap_or_default().display();
    let line = format!("{}  {name}\n", sha256(&fs::read(path)?));
    let checksum = path.with_added_extension("sha256");
    fs::write(&checksum, line)?;
    println!("{}\n{}", path.display(), checksum.display());
    Ok(())
}

pub(super) fn run(out: &Path) -> TaskResult {
    let target_dir =
        std::env::var_os("CARGO_TARGET_DIR").map_or_else(|| "target".into(), PathBuf::from);
    let (target_dir, host) = (root().join(target_dir), rustc_print("host-tuple")?);
    let dist = target_dir.join(out);
    let program = format!("kraftsim{}", std::env::consts::EXE_SUFFIX);
    let kraftsim = |args: &[&str]| stdout_of(Command::new(dist.join(&program)).args(args));
    let built_program = target_dir.join(&host).join("dist").join(&program);
    build_optimised(&host, &built_program)?;
    fs::create_dir_all(&dist)?;
    fs::copy(built_program, dist.join(&program))?;
    write_checksum(&dist.join(&program))?;

    let staging_dir = tempfile::tempdir()?;
    let folder = staging_dir.path().join("content");
    fs::create_dir_all(folder.join("completions"))?;
    fs::create_dir_all(folder.join("man"))?;
    fs::copy(dist.join(&program), folder.join(&program))?;
    for name in ["LICENSE", "README.md", "CHANGELOG.md"] {
        fs::copy(root().join(name), folder.join(name))?;
    }
    for (shell, file) in COMPLETIONS {
        fs::write(
            folder.join("completions").join(file),
            kraftsim(&["completions", shell])?,
        )?;
    }
    fs::write(folder.join("man/kraftsim.1"), kraftsim(&["man"])?)?;
    for command in cli::cli::Cli::command().get_subcommands() {
        let name = command.get_name();
        fs::write(
            folder.join(format!("man/kraftsim-{name}.1")),
            kraftsim(&["man", name])?,
        )?;
    }
    // Check that the build embeds the WebAssembly simulator; `playground` fails without it.
    kraftsim(&[
        "playground",
        &staging_dir.path().join("check.html").to_string_lossy(),
        "simulations/tours",
    ])?;

    let name = format!("kraftsim-{}-{host}", env!("CARGO_PKG_VERSION"));
    let path = dist.join(format!("{name}.tar.gz"));
    let mut archive =
        tar::Builder::new(GzEncoder::new(File::create(&path)?, Compression::default()));
    archive.mode(tar::HeaderMode::Deterministic);
    archive.append_dir_all(name, folder)?;
    archive.into_inner()?.finish()?;
    write_checksum(&path)?;
    Ok(true)
}
