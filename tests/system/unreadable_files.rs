//! Tests that unreadable files are not treated as missing. The output must list them first and claim nothing about their content.
//! No file may block the program or cause unbounded memory use.
#![cfg(feature = "full-tests")]

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::os::unix::net::UnixListener;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::mpsc;
use std::time::Duration;

use kraftsim_tests::cli::{CliOutput, GoldenDir, run_cli, unpack_golden};
use kraftsim_tests::repository::golden;
use serde_json::Value;

use crate::support::{Workdir, assert_contains, split_args, write_file};

const TIMEOUT: Duration = Duration::from_mins(1);

/// Runs a command in its own thread, so that the test fails if the command never ends.
fn run_with_timeout(args: &[&str]) -> CliOutput {
    let (sender, receiver) = mpsc::channel();
    let args: Vec<String> = args.iter().map(ToString::to_string).collect();
    let command_line = args.join(" ");
    std::thread::spawn(move || sender.send(run_cli(&args)));
    receiver
        .recv_timeout(TIMEOUT)
        .unwrap_or_else(|_| panic!("`{command_line}` does not end"))
}

fn create_fifo(path: &Path) {
    assert!(Command::new("mkfifo").arg(path).status().unwrap().success());
}

/// An unreadable file system object: its description, a function that creates it, and the expected error text.
type UnreadableEntry = (&'static str, fn(&Path), &'static str);

const UNREADABLE_ENTRIES: [UnreadableEntry; 8] = [
    ("a FIFO", create_fifo, "a FIFO, not a regular file"),
    (
        "/dev/zero behind a link",
        |path| symlink("/dev/zero", path).unwrap(),
        "a character device, not a regular file",
    ),
    (
        "a link to nothing",
        |path| symlink("no-such-file", path).unwrap(),
        "a symbolic link to nothing",
    ),
    (
        "a link to itself",
        |path| symlink(path.file_name().unwrap(), path).unwrap(),
        "a symbolic link that cannot be followed",
    ),
    (
        "a link to the root",
        |path| symlink("/", path).unwrap(),
        "a directory, not a regular file",
    ),
    (
        "a directory",
        |path| fs::create_dir(path).unwrap(),
        "a directory, not a regular file",
    ),
    (
        "a socket",
        |path| drop(UnixListener::bind(path).unwrap()),
        "a socket, not a regular file",
    ),
    (
        "a huge file",
        |path| {
            let file = fs::File::create(path).unwrap();
            file.set_len(5 << 30).unwrap();
        },
        "the limit of one file is",
    ),
];

const AS_NOBODY_ENV_VAR: &str = "KRAFTSIM_TEST_AS_NOBODY";

/// The files of a data directory that the tests replace with each of `UNREADABLE_ENTRIES`.
const REPLACED_FILES: [&str; 4] = [
    "__cluster_metadata-0/00000000000000000000.log",
    "__cluster_metadata-0/00000000000000000008-0000000001.checkpoint",
    "__cluster_metadata-0/quorum-state",
    "bootstrap.checkpoint",
];

/// Unpacks a recorded node. Returns the temporary folder, the config path and the data directory.
fn unpack_node() -> (GoldenDir, String, PathBuf) {
    let tmp = unpack_golden("c-restart-static-4.4.0");
    let config = tmp.config("phase-2/node-1");
    let data = tmp.path().join("phase-2/node-1/data");
    assert!(data.join(REPLACED_FILES[0]).is_file());
    (tmp, config, data)
}

fn rehearse(config: &str) -> CliOutput {
    run_with_timeout(&["rehearse", "-c", config, "--on", "4.4.0"])
}

/// Whether the text of `inspect --diff` calls this file equal on both sides.
fn is_listed_as_same(text: &str, file_name: &str) -> bool {
    let lines = text.lines().skip_while(|line| !line.starts_with("same "));
    let mut entry = lines
        .enumerate()
        .take_while(|(at, line)| *at == 0 || line.starts_with(' '));
    entry.any(|(_, line)| line.contains(file_name))
}

#[test]
fn rehearse_rejects_a_node_with_unreadable_files() {
    let (_tmp, config, _) = unpack_node();
    assert_eq!(rehearse(&config).code, 0);
    for file_name in REPLACED_FILES {
        for (description, create_entry, expected_error) in UNREADABLE_ENTRIES {
            let (_tmp, config, data) = unpack_node();
            let path = data.join(file_name);
            let _ = fs::remove_file(&path);
            create_entry(&path);
            let output = rehearse(&config);
            let case = format!("{description} at {file_name}: {output:?}");
            crate::support::assert_bad_input(&output, &case);
            let first = output.err.lines().next().unwrap_or_default();
            assert!(first.contains("could not be read completely"), "{case}");
            assert_contains(&output.err, &format!("{}: ", path.display()));
            assert_contains(&output.err, expected_error);
        }
    }
}

#[test]
fn an_unreadable_metadata_log_is_not_treated_as_empty() {
    for (description, create_entry, _) in UNREADABLE_ENTRIES {
        let (_tmp, config, data) = unpack_node();
        let partition = data.join("__cluster_metadata-0");
        fs::remove_dir_all(&partition).unwrap();
        create_entry(&partition);
        let output = rehearse(&config);
        // Only an empty directory counts as an empty log.
        let expected = if description == "a directory" { 0 } else { 2 };
        assert_eq!(output.code, expected, "{description}: {output:?}");
    }
}

#[test]
fn inspect_lists_unreadable_files_first_and_fails() {
    for file_name in REPLACED_FILES {
        for (description, create_entry, expected_error) in UNREADABLE_ENTRIES {
            let (_tmp, _, data) = unpack_node();
            let path = data.join(file_name);
            let _ = fs::remove_file(&path);
            create_entry(&path);
            let data = data.display().to_string();
            let output = run_with_timeout(&["inspect", &data]);
            let case = format!("{description} at {file_name}: {output:?}");
            assert_eq!(output.code, 2, "{case}");
            assert!(output.out.starts_with("NOT READ COMPLETELY"), "{case}");
            let opening = output.out.split("\n\n").next().unwrap_or_default();
            assert_contains(opening, file_name);
            assert_contains(opening, expected_error);
            assert!(!output.out.contains("no damage"), "{case}");

            let output = run_with_timeout(&["inspect", &data, "--json"]);
            let report = output.json();
            // `whole` means that all input was read.
            assert_eq!((output.code, &report["whole"]), (2, &Value::Bool(false)));
            assert_eq!(report["not_read"][0]["path"], file_name, "{case}");

            // An unreadable file does not compare equal, even to itself.
            let output = run_with_timeout(&["inspect", &data, "--diff", &data]);
            assert_eq!(output.code, 2, "{case}: {output:?}");
            assert!(output.out.starts_with("NOT READ COMPLETELY"), "{case}");
            assert!(!is_listed_as_same(&output.out, file_name), "{case}");
            // Inspecting this link directly would read the whole file system.
            if description == "a link to the root" {
                continue;
            }
            let single_file_output = run_with_timeout(&["inspect", &format!("{data}/{file_name}")]);
            assert!(
                [1, 2].contains(&single_file_output.code),
                "{case}: {single_file_output:?}"
            );
        }
    }
}

/// Reruns `test` in a child process as the user `nobody`. Needed when running as root, which can read files of mode 000.
fn rerun_as_nobody(test: &str) {
    const NOBODY_ID: u32 = 65_534;
    assert_eq!(
        std::env::var_os(AS_NOBODY_ENV_VAR),
        None,
        "already rerun as nobody"
    );
    let rerun = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", test])
        .env(AS_NOBODY_ENV_VAR, "1")
        .uid(NOBODY_ID)
        .gid(NOBODY_ID)
        .output()
        .expect("root can run a program as nobody");
    let printed = String::from_utf8_lossy(&rerun.stdout).into_owned();
    let stderr = String::from_utf8_lossy(&rerun.stderr);
    assert!(printed.contains("1 passed"), "{printed}{stderr}");
}

#[test]
fn an_inaccessible_path_is_not_reported_as_missing() {
    let (tmp, config, data) = unpack_node();
    let text = format!("controllers 1\nload 1 from {}\n", data.display());
    let scenario = tmp.write("loads.scenario", &text);
    let inaccessible_dirs = [data.parent().unwrap(), &data];
    let outputs = inaccessible_dirs.map(|folder| {
        let config = tmp.write("server.properties", &fs::read_to_string(&config).unwrap());
        fs::set_permissions(folder, PermissionsExt::from_mode(0o000)).unwrap();
        let is_readable = fs::read_dir(folder).is_ok();
        let outputs = [
            run_with_timeout(&["run", &scenario]),
            run_with_timeout(&["info", "-c", &config, "--kafka", "4.4.0"]),
        ];
        fs::set_permissions(folder, PermissionsExt::from_mode(0o755)).unwrap();
        (!is_readable).then_some(outputs)
    });
    for output in outputs {
        let Some([load, info]) = output else {
            return rerun_as_nobody(
                "unreadable_files::an_inaccessible_path_is_not_reported_as_missing",
            );
        };
        assert_eq!((load.code, info.code), (2, 1), "{load:?} {info:?}");
        for printed in [load.err, info.out] {
            assert_contains(&printed, "Permission denied");
            assert!(!printed.contains("not a directory"), "{printed}");
            assert!(!printed.contains("no such directory"), "{printed}");
        }
    }
}

#[test]
fn a_file_without_read_permission_is_an_error() {
    let other_paths = ["meta.properties", "__cluster_metadata-0", ""];
    for file_name in REPLACED_FILES.into_iter().chain(other_paths) {
        let (_tmp, config, data) = unpack_node();
        let path = data.join(file_name);
        if !path.exists() {
            write_file(&path, b"x");
        }
        let before = fs::metadata(&path).unwrap().permissions();
        fs::set_permissions(&path, PermissionsExt::from_mode(0o000)).unwrap();
        let is_readable = fs::File::open(&path).is_ok();
        let data = data.display().to_string();
        let outputs = (!is_readable).then(|| {
            [
                rehearse(&config),
                run_with_timeout(&["inspect", &data]),
                run_with_timeout(&["inspect", &data, "--json"]),
                run_with_timeout(&["inspect", &data, "--diff", &data]),
            ]
        });
        fs::set_permissions(&path, before).unwrap();
        let Some(outputs) = outputs else {
            return rerun_as_nobody("unreadable_files::a_file_without_read_permission_is_an_error");
        };
        for output in outputs {
            assert_eq!(output.code, 2, "{file_name}: {output:?}");
            let printed = format!("{}{}", output.out, output.err);
            assert!(
                kraftsim_tests::cli::unwrapped(&printed).contains("ermission denied"),
                "{file_name}: {output:?}"
            );
            let is_same = is_listed_as_same(&printed, file_name);
            assert!(!is_same, "{file_name}: {output:?}");
            for conclusion in ["no damage", "no difference", "became active", "empty"] {
                assert!(!printed.contains(conclusion), "{file_name}: {output:?}");
            }
        }
    }
}

#[test]
fn an_archive_with_unreadable_members_is_incomplete() {
    let (tmp, _, data) = unpack_node();
    let scenario = tmp.write("loads.scenario", "controllers 1\nload 1 from packed.tar\n");
    let tar_path = tmp.path().join("packed.tar");
    let segment = data.join(REPLACED_FILES[0]);
    let pack = |options: &[&str]| {
        let tar = Command::new("tar")
            .arg("-C")
            .arg(&data)
            .args(options)
            .arg("-cf")
            .arg(&tar_path)
            .arg(".")
            .output()
            .unwrap();
        assert!(tar.status.success(), "{tar:?}");
    };
    let check = |description: &str, is_complete: bool| {
        let inspect_output = run_with_timeout(&["inspect", tar_path.to_str().unwrap()]);
        let run_output = run_with_timeout(&["run", &scenario]);
        let codes = if is_complete { (0, 0) } else { (2, 2) };
        // The scenario lists no expected output for `load`, so a successful load exits with status 1. Treat that as 0.
        let run_code = if run_output.code == 1 {
            0
        } else {
            run_output.code
        };
        assert_eq!(
            (inspect_output.code, run_code),
            codes,
            "{description}: {inspect_output:?} {run_output:?}"
        );
        if !is_complete {
            assert!(
                inspect_output.out.starts_with("NOT READ COMPLETELY"),
                "{description}: {inspect_output:?}"
            );
            assert!(
                kraftsim_tests::cli::unwrapped(&run_output.err)
                    .contains("could not be read completely"),
                "{description}: {run_output:?}"
            );
        }
    };
    pack(&[]);
    check("a plain archive", true);

    fs::hard_link(&segment, data.join("__cluster_metadata-0/copy.log")).unwrap();
    pack(&[]);
    check("a hard link", true);
    fs::remove_file(data.join("__cluster_metadata-0/copy.log")).unwrap();

    for (description, create_entry, _) in UNREADABLE_ENTRIES.into_iter().take(5) {
        let path = data.join(REPLACED_FILES[1]);
        create_entry(&path);
        pack(&[]);
        check(description, false);
        fs::remove_file(&path).unwrap();
    }
}

#[test]
fn load_rejects_a_directory_with_unreadable_files() {
    for (description, create_entry, expected_error) in UNREADABLE_ENTRIES {
        let (tmp, _, data) = unpack_node();
        let path = data.join(REPLACED_FILES[0]);
        fs::remove_file(&path).unwrap();
        create_entry(&path);
        if path.is_dir() {
            continue;
        }
        let text = format!("controllers 1\nload 1 from {}\n", data.display());
        let scenario = tmp.write("loads.scenario", &text);
        let output = run_with_timeout(&["run", &scenario]);
        assert_eq!(output.code, 2, "{description}: {output:?}");
        assert_contains(&output.err, expected_error);
    }
}

#[test]
fn traversal_terminates_on_root_links_and_link_loops() {
    let folder = Workdir::new();
    let root = folder.path();
    folder.write("meta.properties", "version=1\ncluster.id=x\nnode.id=7\n");
    symlink("/", root.join("everything")).unwrap();
    symlink(".", root.join("itself")).unwrap();
    symlink("..", root.join("above")).unwrap();
    symlink(".", root.join("__cluster_metadata-0")).unwrap();
    let output = run_with_timeout(&["inspect", root.to_str().unwrap()]);
    output.assert_code(2);
    for link in ["everything", "itself", "above"] {
        assert_contains(&output.out, &format!("{link}: a symbolic link"));
    }
    assert_contains(&output.out, "directories deep");
    folder.write("a.scenario", "controllers 1\n");
    run_with_timeout(&["run", root.to_str().unwrap()]).assert_err(2, "itself: a symbolic link");
}

#[test]
fn special_or_huge_config_and_scenario_files_are_rejected() {
    let folder = tempfile::tempdir().unwrap();
    for (description, create_entry, _) in UNREADABLE_ENTRIES {
        let path = folder.path().join("input.scenario");
        create_entry(&path);
        let path_arg = path.to_str().unwrap();
        let commands: [&[&str]; 5] = [
            &["rehearse", "-c", path_arg, "--on", "4.4.0"],
            &split_args(
                "format -t a3JhZnRzaW0tb3JhY2xlMQ --kafka 4.4.0",
                &["-c", path_arg],
            ),
            &["info", "-c", path_arg, "--kafka", "4.4.0"],
            &["run", path_arg],
            &["inspect", path_arg],
        ];
        for command in commands {
            // Folders can be inspected and run, but this test does not read the whole root directory.
            let is_folder = path.is_dir() && ["run", "inspect"].contains(&command[0]);
            if description == "a link to the root" && is_folder {
                continue;
            }
            let output = run_with_timeout(command);
            assert_eq!(output.code, 2, "{description}, {command:?}: {output:?}");
        }
        if path.is_dir() && !path.is_symlink() {
            fs::remove_dir(&path).unwrap();
        } else {
            fs::remove_file(&path).unwrap();
        }
    }
}

#[test]
fn formatting_never_blocks() {
    let tmp = unpack_golden("a-static-f4.3.1-s4.4.0");
    let config = tmp.config("phase-1/node-1");
    let meta = tmp.path().join("phase-1/node-1/data/meta.properties");
    fs::remove_file(&meta).unwrap();
    create_fifo(&meta);
    let options = ["-t", "a3JhZnRzaW0tb3JhY2xlMQ", "--kafka", "4.4.0"];
    run_with_timeout(&[&["format", "-c", &config][..], &options].concat()).assert_err(1, "a FIFO");
    run_with_timeout(&["info", "-c", &config, "--kafka", "4.4.0"]).assert_out(1, "a FIFO");
}

#[test]
fn inspect_and_load_refuse_a_decompression_bomb() {
    let folder = Workdir::new();
    // Hundreds of MiB of zeros, first named as a segment and then as a file that no command reads.
    for name in ["00000000000000000000.log", "unknown"] {
        let script = format!(
            "truncate -s 300M {name} && tar -cf - {name} {name} {name} | gzip -1 > bomb.tar.gz && rm {name}"
        );
        let status = Command::new("sh")
            .current_dir(folder.path())
            .args(["-c", &script])
            .status();
        assert!(status.unwrap().success());
        let bomb = folder.join("bomb.tar.gz");
        assert!(fs::metadata(&bomb).unwrap().len() < 8 << 20);
        let output = run_with_timeout(&["inspect", bomb.to_str().unwrap()]);
        output.assert_code(2);
        let printed = format!("{}{}", output.out, output.err);
        assert_contains(&printed, "unpacks to more than 268435456 bytes");
        folder.write("a.scenario", "controllers 1\nload 1 from bomb.tar.gz\n");
        run_with_timeout(&["run", &folder.arg("a.scenario")]).assert_err(2, "unpacks to more than");
    }
}

#[test]
fn an_xz_archive_can_be_loaded() {
    let folder = Workdir::new();
    let archive = golden().with_file_name("histories/l1-old-4.4.0/controllers.tar.xz");
    let text = format!(
        "controllers 1\nload 1 from {}/final/node-1\nexpect file 1:meta.properties\n",
        archive.display()
    );
    let scenario = folder.write("a.scenario", text);
    let output = run_cli(&["run", &scenario, "--transcript"]);
    assert_contains(&output.out, "node 1: 11 files");
    assert!(output.err.is_empty(), "{output:?}");
}
