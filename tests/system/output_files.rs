//! Tests that `run --keep`, which saves the nodes' files, writes only inside its target folder and overwrites nothing, and that
//! `run --bless` safely updates a scenario's expected output.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;

use kraftsim_tests::cli::{CliOutput, run_cli};
use tar::{Builder, EntryType, Header};

use crate::support::{Workdir, all_paths, get_property};

/// Writes a tar archive. The member names are set directly, because the `tar` crate rejects unsafe names.
fn write_archive(path: &Path, members: &[(&str, EntryType, &[u8])]) {
    let mut builder = Builder::new(Vec::new());
    for (name, kind, content) in members {
        let mut header = Header::new_gnu();
        header.as_gnu_mut().unwrap().name[..name.len()].copy_from_slice(name.as_bytes());
        header.set_size(content.len() as u64);
        header.set_mode(0o644);
        header.set_entry_type(*kind);
        header.set_cksum();
        builder.append(&header, *content).unwrap();
    }
    fs::write(path, builder.into_inner().unwrap()).unwrap();
}

fn run_and_keep(folder: &Workdir, scenario: &str, target: &str) -> CliOutput {
    run_cli(&["run", &folder.arg(scenario), "--keep", &folder.arg(target)])
}

#[test]
fn archive_members_cannot_escape_the_keep_folder() {
    let meta: (&str, EntryType, &[u8]) = ("meta.properties", EntryType::Regular, b"version=1\n");
    let file = EntryType::Regular;
    let long_name = format!("x\n{}\n", "a/".repeat(40));
    for (name, kind) in [
        ("../../../outside", file),
        ("a/../../../../outside", file),
        ("/tmp/kraftsim-outside", file),
        ("..", EntryType::Directory),
        ("link", EntryType::Symlink),
        ("hard", EntryType::Link),
        ("a\u{1b}[2J/../..", file),
        (long_name.as_str(), file),
    ] {
        let folder = Workdir::new();
        write_archive(&folder.join("evil.tar"), &[meta, (name, kind, b"")]);
        folder.write("outside", "kept");
        folder.write(
            "a.scenario",
            "controllers 1\nload 1 from evil.tar\n| node 1: 2 files\n",
        );
        fs::create_dir(folder.join("in")).unwrap();
        let before = all_paths(folder.path());
        let output = run_and_keep(&folder, "a.scenario", "in/keep");
        assert_eq!(folder.read("outside"), "kept");
        let after = all_paths(folder.path());
        let keep_dir = format!("{}/in/keep", folder.path().display());
        let new_paths: Vec<&String> = after.iter().filter(|path| !before.contains(path)).collect();
        assert!(
            new_paths.iter().all(|path| path.starts_with(&keep_dir)),
            "{name:?}: {new_paths:?}"
        );
        if name != long_name {
            assert_eq!(output.code, 2, "{name:?}: {output:?}");
            assert!(new_paths.is_empty(), "{name:?}: {new_paths:?}");
        }
        assert!(!output.err.contains('\u{1b}'), "{output:?}");
        assert!(!Path::new("/tmp/kraftsim-outside").exists());
    }
}

#[test]
fn a_scenario_name_cannot_escape_the_keep_folder() {
    for name in ["...scenario", "..scenario"] {
        let folder = Workdir::new();
        folder.write(name, "controllers 1\n");
        fs::create_dir(folder.join("in")).unwrap();
        let output = run_and_keep(&folder, name, "in/keep");
        assert_eq!(output.code, 2, "{name}: {output:?}");
        assert_eq!(all_paths(&folder.join("in")), [""; 0], "{name}");
        assert!(!folder.join("node-1").exists() && !folder.join("in/node-1").exists());
    }
}

#[test]
fn log_dirs_cannot_escape_the_keep_folder() {
    for value in [
        "..",
        "/",
        "../../x",
        "/data/../../../x",
        ".",
        "/server.properties",
        "/a,/b",
    ] {
        let folder = Workdir::new();
        folder.write(
            "a.scenario",
            format!("controllers 1\nset log.dirs {value}\nstart 1\n"),
        );
        let output = run_and_keep(&folder, "a.scenario", "keep");
        assert_ne!(output.code, 2, "{value}: {output:?}");
        let node_dir = folder.join("keep/a/node-1");
        let dirs = get_property(node_dir.join("server.properties"), "log.dirs");
        for dir in dirs.unwrap().split(',') {
            let name = dir
                .strip_prefix(&format!("{}/", node_dir.display()))
                .expect(dir);
            assert!(
                !name.contains('/') && name != ".." && !name.is_empty(),
                "{dir}"
            );
            assert!(node_dir.join(name).is_dir(), "{dir}");
        }
    }
}

#[test]
fn existing_files_are_not_overwritten() {
    let folder = Workdir::new();
    folder.write("a.scenario", "controllers 1\n");
    folder.write("file", "kept");
    fs::create_dir_all(folder.join("full/a")).unwrap();
    fs::create_dir_all(folder.join("linked")).unwrap();
    fs::create_dir_all(folder.join("dangling")).unwrap();
    symlink("../elsewhere", folder.join("dangling/a")).unwrap();
    fs::create_dir_all(folder.join("target")).unwrap();
    symlink("../target", folder.join("linked/a")).unwrap();
    for target in ["file", "full", "linked", "dangling"] {
        let before = all_paths(folder.path());
        let output = run_and_keep(&folder, "a.scenario", target);
        assert_eq!(output.code, 2, "{target}: {output:?}");
        assert_eq!(all_paths(folder.path()), before, "{target}");
    }
    assert_eq!(folder.read("file"), "kept");

    // Unrelated files in the target folder are allowed. A second run fails, because its output already exists.
    folder.write("full/other", "kept");
    fs::rename(folder.join("full/a"), folder.join("full/b")).unwrap();
    assert_eq!(run_and_keep(&folder, "a.scenario", "full").code, 0);
    assert_eq!(run_and_keep(&folder, "a.scenario", "full").code, 2);
    assert_eq!(folder.read("full/other"), "kept");
}

#[test]
fn two_scenarios_of_one_name_are_refused_before_anything_is_written() {
    let folder = Workdir::new();
    for dir in ["one", "two"] {
        fs::create_dir(folder.join(dir)).unwrap();
        fs::write(folder.join(dir).join("a.scenario"), "controllers 1\n").unwrap();
    }
    run_and_keep(&folder, "", "keep").assert_code(2);
    assert!(!folder.join("keep").exists());
}

#[test]
fn a_saved_config_points_to_the_saved_directories() {
    let folder = Workdir::new();
    let text = "controllers 1\nset metadata.log.dir /a,b\nformat 1\n";
    for name in ["zoë", "日本 😀"] {
        let scenario = format!("{name}.scenario");
        folder.write(&scenario, text);
        assert_eq!(run_and_keep(&folder, &scenario, "Kö").code, 0, "{name}");
        let config = folder.arg(&format!("Kö/{name}/node-1/server.properties"));
        assert!(fs::read(&config).unwrap().is_ascii(), "{name}");
        let info = run_cli(&["info", "-c", &config, "--kafka", "4.4.0"]);
        info.assert_out(0, "Found log directories:");
    }
    folder.write("a,b.scenario", "controllers 1\n");
    folder.write("a.scenario", "controllers 1\n");
    for (scenario, target) in [("a,b.scenario", "keep"), ("a.scenario", "keep,it")] {
        run_and_keep(&folder, scenario, target).assert_err(2, "a comma in its name");
        assert!(!folder.join(target).exists());
    }
}

#[test]
fn blessing_respects_permissions_and_hard_links() {
    let folder = Workdir::new();
    let text = "controllers 1\nformat 1\n";
    folder.write("a.scenario", text);
    fs::hard_link(folder.join("a.scenario"), folder.join("other-name")).unwrap();
    let bless = || run_cli(&["run", "--bless", &folder.arg("a.scenario")]);
    fs::set_permissions(folder.join("a.scenario"), PermissionsExt::from_mode(0o444)).unwrap();
    bless().assert_code(2);
    assert_eq!(folder.read("a.scenario"), text);

    fs::set_permissions(folder.join("a.scenario"), PermissionsExt::from_mode(0o644)).unwrap();
    assert_eq!(bless().code, 0);
    let blessed = folder.read("other-name");
    assert!(blessed.contains("| node 1: formatted"), "{blessed}");
    assert_eq!(all_paths(folder.path()).len(), 2);
}

#[test]
fn blessing_follows_a_symlink_and_leaves_no_temp_file() {
    let folder = Workdir::new();
    let scenario = folder.write("a.scenario", "version 5\ncontrollers 1\nformat 1\n| x\n");
    let link = folder.join("link.scenario");
    symlink("a.scenario", &link).unwrap();
    let output = run_cli(&["run", link.to_str().unwrap()]);
    for expected in [
        ":3: format 1",
        "lines with + were printed",
        "+ node 1: formatted",
        "kraftsim run --bless ",
    ] {
        crate::support::assert_contains(&output.out, expected);
    }
    run_cli(&["run", "--bless", link.to_str().unwrap()]).assert_code(0);
    assert!(link.is_symlink());
    let blessed = fs::read_to_string(&scenario).unwrap();
    assert!(blessed.contains("| node 1: formatted"), "{blessed}");
    assert_eq!(all_paths(folder.path()).len(), 2);
}
