//! Repeats each `kafka-storage format` run in `tests/kafka-recordings/tables/format_matrix.tsv`. The outcome, the metadata.version, the kinds of
//! directories, the files with their sizes, and the reason for a refusal must be the same.

use std::fmt::Write as _;
use std::fs;
use std::path::Path;

use kraftsim_tests::agree::files_below;
use kraftsim_tests::cli::{CliOutput, run_cli};

use crate::format_bytes::{Files, salts};
use crate::support::read_repo_file;

const CLUSTER_ID: &str = "a3JhZnRzaW0tb3JhY2xlMQ";

struct Case<'a> {
    release: &'a str,
    name: &'a str,
    flags: Vec<&'a str>,
    outcome: &'a str,
    metadata_version: &'a str,
    directory_kinds: &'a str,
    files: &'a str,
    refusal: &'a str,
}

/// Pairs of a phrase in the table's refusal reason and the corresponding phrase in kraftsim's error message.
const REASONS: [(&str, &str); 18] = [
    ("directory already formatted", "is formatted already"),
    ("cluster id differs", "belongs to another cluster"),
    (
        "static voters configured together",
        "controller.quorum.voters is set",
    ),
    (
        "needs one of the three quorum flags",
        "--no-initial-controllers",
    ),
    (
        "--standalone on a node without",
        "process.roles has no controller",
    ),
    ("kraft.version > 0 asked for", "static voters need 0"),
    ("kraft.version 0 asked for", "a dynamic quorum needs 1"),
    (
        "metadata.version too old",
        "too old to start a cluster with",
    ),
    (
        "metadata.version not production-ready",
        "is not stable in this release",
    ),
    (
        "metadata.version predates KRaft",
        "unknown metadata.version",
    ),
    ("release name unknown", "unknown metadata.version"),
    (
        "no metadata.version has that level",
        "unknown metadata.version level",
    ),
    (
        "metadata.version given both ways",
        "both name a metadata.version",
    ),
    ("feature name unknown", "has no such feature"),
    ("feature level unknown", "expected one of the levels"),
    ("feature dependency not met", "at level"),
    ("SCRAM records need", "has no SCRAM credentials"),
    ("process.roles missing", "process.roles is "),
];

#[test]
fn every_case_matches_its_recorded_result() {
    let table = read_repo_file("tests/kafka-recordings/tables/format_matrix.tsv");
    let mut work_dir = None;
    let mut differences = String::new();
    let mut count = 0;
    for line in table.lines().skip(1) {
        let case = parse_case(line);
        // A case named `NAME#2`, `NAME#3`, ... runs in the directories that the previous case left.
        if !case.name.contains('#') {
            work_dir = Some(tempfile::tempdir().unwrap());
        }
        let folder = work_dir.as_ref().unwrap().path();
        if let Err(difference) = check(&case, folder) {
            writeln!(differences, "{} {}: {difference}", case.release, case.name).unwrap();
        }
        count += 1;
    }
    assert!(differences.is_empty(), "{differences}");
    assert_eq!(count, 510);
}

fn parse_case(line: &str) -> Case<'_> {
    let columns: Vec<&str> = line.split('\t').collect();
    assert_eq!(columns.len(), 9, "{line}");
    Case {
        release: columns[1],
        name: columns[2],
        flags: match columns[3] {
            "-" => Vec::new(),
            flags => flags.split(' ').collect(),
        },
        outcome: columns[4],
        metadata_version: columns[5],
        directory_kinds: columns[6],
        files: columns[7],
        refusal: columns[8],
    }
}

fn check(case: &Case, folder: &Path) -> Result<(), String> {
    let config = folder.join("server.properties");
    fs::write(&config, server_properties(case, folder)).map_err(|error| error.to_string())?;
    let output = format(case, &config);
    let exit = match case.outcome {
        "ok" => 0,
        "refused" | "usage-error" => 1,
        other => return Err(format!("outcome {other}?")),
    };
    if output.code != exit {
        return Err(format!(
            "exit {exit} expected, got {}: {}",
            output.code, output.err
        ));
    }
    if case.files != "-" || case.outcome == "ok" {
        check_equal("files", case.files, &describe_files(case, folder))?;
    }
    if case.outcome == "ok" && case.metadata_version != "-" {
        check_equal(
            "directories",
            case.directory_kinds,
            &directory_kinds(&output, case.metadata_version)?,
        )?;
    }
    if case.outcome == "refused" {
        let reason = REASONS
            .iter()
            .find(|(reason, _)| case.refusal.contains(reason));
        let (_, phrase) = reason.ok_or_else(|| format!("no phrase for `{}`", case.refusal))?;
        if !output.err.contains(phrase) {
            return Err(format!(
                "refused for `{}`, but: {}",
                case.refusal, output.err
            ));
        }
    }
    Ok(())
}

fn check_equal(label: &str, expected: &str, actual: &str) -> Result<(), String> {
    if expected == actual {
        Ok(())
    } else {
        Err(format!("{label} {expected} expected, got {actual}"))
    }
}

fn format(case: &Case, config: &Path) -> CliOutput {
    let cluster_id = match case.name {
        "static-badcluster" => "x",
        "static-controller-again#4" => "b3RoZXItY2x1c3Rlci0wMQ",
        _ => CLUSTER_ID,
    };
    let config = config.display().to_string();
    let mut args = vec![
        "format",
        "-c",
        &config,
        "-t",
        cluster_id,
        "--kafka",
        case.release,
    ];
    args.extend(&case.flags);
    run_cli(&args)
}

/// Builds the `server.properties` of a case from the tags in the case name, such as `dyn` (dynamic quorum) or `mld` (metadata.log.dir).
fn server_properties(case: &Case, folder: &Path) -> String {
    let folder = folder.display();
    if case.name == "zk" {
        return format!("zookeeper.connect=localhost:2181\nbroker.id=1\nlog.dirs={folder}/data\n");
    }
    let has_tag = |tag: &str| case.name.split(['-', '#']).any(|part| part == tag);
    let (roles, listeners, node) = if has_tag("broker") {
        ("broker", "PLAINTEXT://127.0.0.1:19192", 2)
    } else if has_tag("combined") {
        (
            "broker,controller",
            "PLAINTEXT://127.0.0.1:19192,CONTROLLER://127.0.0.1:19193",
            1,
        )
    } else {
        ("controller", "CONTROLLER://127.0.0.1:19193", 1)
    };
    let quorum = if has_tag("dyn") {
        "controller.quorum.bootstrap.servers=127.0.0.1:19193"
    } else {
        "controller.quorum.voters=1@127.0.0.1:19193"
    };
    let dirs = if has_tag("combined") {
        format!("{folder}/x,{folder}/y")
    } else {
        format!("{folder}/data")
    };
    let extra_properties = if has_tag("mld") {
        format!("metadata.log.dir={folder}/y")
    } else if has_tag("unstable") {
        "unstable.feature.versions.enable=true".to_owned()
    } else if has_tag("zkmig") {
        "zookeeper.metadata.migration.enable=true\nzookeeper.connect=localhost:2181".to_owned()
    } else {
        String::new()
    };
    format!(
        "process.roles={roles}\nnode.id={node}\ncontroller.listener.names=CONTROLLER\nlisteners={listeners}\n{quorum}\n\
         log.dirs={dirs}\n{extra_properties}\n"
    )
}

/// Lists the written files as `name=size;…`, like the table.
fn describe_files(case: &Case, folder: &Path) -> String {
    let mut files = Files::new();
    for (name, path) in files_below(folder) {
        let Some((directory, file)) = name.split_once('/') else {
            continue;
        };
        let file = file.rsplit('/').next().unwrap();
        let file = if file.starts_with("00000000000000000000-0000000000.") {
            "0-0.checkpoint"
        } else {
            file
        };
        let name = if directory == "data" {
            file.to_owned()
        } else {
            format!("{directory}/{file}")
        };
        files.insert(name, fs::read(&path).unwrap().into());
    }
    let mut entries = Vec::new();
    for (name, bytes) in &files {
        let mut size = bytes.len();
        // A random salt varies in length, so it counts with the 25 or 26 digits that Kafka's salt had.
        if case.name == "static-scram" && name.ends_with(".checkpoint") {
            let salt = &salts(&files)[0];
            assert!(salt.len() > 16, "{salt:?} is too short for 130 random bits");
            size = size - salt.len() + 25;
            size += usize::from(case.files.contains(&format!("{name}={};", size + 1)));
        }
        entries.push(format!("{name}={size}"));
    }
    if entries.is_empty() {
        "-".to_owned()
    } else {
        entries.join(";")
    }
}

/// The kinds of the formatted directories in the output, such as `metadata directory`, sorted and joined with `;`.
fn directory_kinds(output: &CliOutput, metadata_version: &str) -> Result<String, String> {
    let mut kinds = Vec::new();
    for line in output
        .out
        .lines()
        .filter_map(|line| line.strip_prefix("formatted "))
    {
        let (directory, version) = line
            .split_once(" at metadata.version ")
            .ok_or_else(|| format!("no version in `{line}`"))?;
        check_equal("metadata.version", metadata_version, version)?;
        kinds.push(
            directory
                .rsplit_once(' ')
                .map_or(directory, |(kind, _)| kind),
        );
    }
    kinds.sort_unstable();
    Ok(kinds.join(";"))
}
