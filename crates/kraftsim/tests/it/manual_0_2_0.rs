//! Tests that what the manual of 0.2.0 shows still works: see `tests/inputs/manual-0.2.0/README.md`.
#![cfg(all(unix, feature = "cli", feature = "mutants", feature = "proptest"))]
#![allow(unreachable_pub, reason = "each program also stands alone")]

#[path = "../../../../tests/inputs/manual-0.2.0/programs/clusters.rs"]
mod clusters;
#[path = "../../../../tests/inputs/manual-0.2.0/programs/environments.rs"]
mod environments;
// It runs 256 paths.
#[cfg(feature = "long-tests")]
#[path = "../../../../tests/inputs/manual-0.2.0/programs/first_property.rs"]
mod first_property;
#[path = "../../../../tests/inputs/manual-0.2.0/programs/names.rs"]
mod names;
#[path = "../../../../tests/inputs/manual-0.2.0/programs/own_invariant.rs"]
mod own_invariant;
#[path = "../../../../tests/inputs/manual-0.2.0/programs/proposal.rs"]
mod proposal;
#[path = "../../../../tests/inputs/manual-0.2.0/programs/scenario.rs"]
mod scenario;
#[path = "../../../../tests/inputs/manual-0.2.0/programs/upgrade_property.rs"]
mod upgrade_property;

use serde_json::Value;

use crate::stored_files::files_of;
use crate::workdir::{Workdir, list, repo_file, repo_root};

const PROFILES: &str = "latest bootstrap quorum membership brokers combined setup admin storage metadata voters directories limits \
    chaos3 swarm disk snapshot tiny calm";

fn read(name: &str) -> String {
    repo_file(&format!("tests/inputs/manual-0.2.0/{name}"))
}

#[test]
fn the_programs_pass() {
    clusters::main().unwrap();
    environments::main().unwrap();
    names::main().unwrap();
    own_invariant::main().unwrap();
    proposal::main().unwrap();
    scenario::main().unwrap();
    if cfg!(feature = "full-tests") {
        upgrade_property::main().unwrap();
    }
}

#[test]
fn each_command_has_its_flags() {
    let folder = Workdir::new();
    for line in read("flags.txt").lines() {
        let (command, flags) = line.split_once(' ').unwrap_or((line, ""));
        let help = folder.stdout_ok(&format!("{command} --help"));
        let lines = help
            .lines()
            .filter(|line| line.trim_start().starts_with('-'));
        let listed: Vec<_> = lines
            .flat_map(|line| line.trim().split([' ', '[', '.']).take(2))
            .collect();
        for flag in flags.split_whitespace() {
            assert!(listed.contains(&flag), "{command} {flag}");
        }
    }
}

#[test]
fn every_name_is_known() {
    let index = Workdir::new().json("explain");
    for line in read("names.txt").lines() {
        let (kind, names) = line.split_once(' ').unwrap();
        for name in names.split(' ') {
            assert!(list(&index[kind]).contains(&name.into()), "{kind}: {name}");
        }
    }
    for name in PROFILES.split(' ') {
        campaign::ProfileKind::named(name).unwrap();
    }
}

/// The files that the manual takes for granted, or tells its reader to save.
fn readers_files() -> Workdir {
    let files = files_of("0.2.0");
    let saved = repo_root().join("tests/inputs/manual-0.2.0/files");
    files.shell(&format!(
        "cp '{}'/* . && rm -r host-?.tar.gz failures small.scenario && for node in 1 2 3; do
             cp simulations/upgrades/three-controllers/node-$node/server.properties $node.properties
         done",
        saved.display()
    ));
    files
}

/// Whether a command needs jars, a terminal or a socket, takes long, or writes a file that another line writes too.
fn is_only_parsed(line: &str) -> bool {
    let parts = "jars|step |live |drive |exhaust |matrix |bench |sweep |examples |test-plan|-c server.properties|/workarounds";
    !cfg!(feature = "full-tests") || parts.split('|').any(|part| line.contains(part))
}

/// Limits a command to two seeds, and to no shrinking.
fn shortened(mut words: Vec<String>) -> Vec<String> {
    if let Some(at) = words.iter().position(|word| word == "--for") {
        "1ms".clone_into(&mut words[at + 1]);
    }
    if let Some(at) = words.iter().position(|word| word == "--seeds") {
        if words[at + 1].contains("..") {
            "1..3".clone_into(&mut words[at + 1]);
        } else if words[1] != "explore" {
            "2".clone_into(&mut words[at + 1]);
        }
    } else if ["explore", "rehearse", "diagnose"].contains(&&*words[1])
        && !words.contains(&"--seed".into())
    {
        words.extend(["--seeds", "1"].map(String::from));
    }
    if ["explore", "shrink", "merge"].contains(&&*words[1]) && !words.contains(&"--shard".into()) {
        words.extend(["--effort", "1"].map(String::from));
    }
    words
}

#[test]
fn no_command_line_is_bad_input() {
    use clap::error::ErrorKind::ValueValidation;
    let files = readers_files();
    for line in read("commands.txt").lines() {
        let without_input = line.split(" < ").next().unwrap();
        // Parsing the name of a published release would fetch its jars.
        let plain = without_input.replace("jars:4.4.0", "jars:missing");
        let plain = plain.replace("$release", "4.4.0");
        let words = shlex::split(&plain.replace("-on-*", "-on-4.4.0")).unwrap();
        if !is_only_parsed(line) {
            let words = shortened(words);
            let result = files.command("").args(&words[1..]).output().unwrap();
            assert!(
                matches!(result.status.code(), Some(0 | 1))
                    // Seeds have other runs, and a shortened search has few, so they may not reach a changed rule or an injected bug.
                    || line.contains("--seed") && result.stdout.starts_with(b"no verdict"),
                "{line}: {result:?}"
            );
        } else if let Err(error) = <cli::cli::Cli as clap::Parser>::try_parse_from(words) {
            // The values that name files or jars cannot be read here.
            let names_file = ["jars", ".toml"].iter().any(|part| line.contains(part));
            let is_excused = error.kind() == ValueValidation && names_file;
            assert!(is_excused, "{line}: {error}");
        }
    }
}

/// Whether the document has this path of keys. An empty list has every path, because its items are unknown.
fn has_path(value: &Value, path: &[&str]) -> bool {
    match (path, value) {
        ([], _) => true,
        (["*", rest @ ..], Value::Array(items)) => {
            items.is_empty() || items.iter().any(|item| has_path(item, rest))
        }
        (["*", rest @ ..], Value::Object(items)) => {
            items.is_empty() || items.values().any(|item| has_path(item, rest))
        }
        ([key, rest @ ..], _) => value.get(key).is_some_and(|child| has_path(child, rest)),
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn each_command_prints_its_json_keys() {
    let (files, text) = (files_of("0.2.0"), read("json-keys.txt"));
    // The changelog has this step for a file without a version and a transcript.
    let versioned = format!("version 1\n{}", files.read("small.scenario"));
    files.write("small.scenario", versioned);
    let (mut command, mut document, mut missing) = ("", Value::Null, Vec::new());
    for line in text.lines() {
        match line.strip_prefix("  ") {
            None => (command, document) = (line, files.json(line)),
            Some(path) if has_path(&document, &path.split('.').collect::<Vec<_>>()) => {}
            Some(path) => missing.push(format!("{command}: {path}")),
        }
    }
    assert!(missing.is_empty(), "{}", missing.join("\n"));
    assert!(!has_path(&document, &["difference", "*", "no_such_key"]));
}

// Its tests need Java. In a block, they are only compiled.
#[allow(unnameable_test_items, dead_code, reason = "they are not run")]
const _: () = {
    #[path = "../../../../tests/inputs/manual-0.2.0/programs/jars.rs"]
    mod jars;
};
