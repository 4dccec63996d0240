//! Tests that `run --keep` writes only inside its target folder and overwrites nothing, and that `run --bless` updates
//! scenarios safely.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;

use kraftsim_tests::cli::{CliOutput, run_cli};
use tar::{Builder, EntryType, Header};

/// All paths below a folder. Links are not followed.
fn all_paths(folder: &Path) -> Vec<String> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(folder).unwrap().flatten() {
        let path = entry.path();
        paths.push(path.display().to_string());
        if path.is_dir() && !path.is_symlink() {
            paths.extend(all_paths(&path));
        }
    }
    paths.sort();
    paths
}

/// Writes a tar archive. The member names are set directly, because the `tar` crate rejects unsafe names.
fn archive(path: &Path, members: &[(&str, EntryType, &[u8])]) {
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

fn run_and_keep(scenario: &Path, keep: &Path) -> CliOutput {
    run_cli(&[
        "run",
        scenario.to_str().unwrap(),
        "--keep",
        keep.to_str().unwrap(),
    ])
}

#[test]
fn archive_members_cannot_escape() {
    let meta: (&str, EntryType, &[u8]) = ("meta.properties", EntryType::Regular, b"version=1\n");
    let file = EntryType::Regular;
    let long = format!("x\n{}\n", "a/".repeat(40));
    for (name, kind) in [
        ("../../../outside", file),
        ("a/../../../../outside", file),
        ("/tmp/kraftsim-outside", file),
        ("..", EntryType::Directory),
        ("link", EntryType::Symlink),
        ("hard", EntryType::Link),
        ("a\u{1b}[2J/../..", file),
        (long.as_str(), file),
    ] {
        let folder = tempfile::tempdir().unwrap();
        let path_of = |name: &str| folder.path().join(name);
        archive(&path_of("evil.tar"), &[meta, (name, kind, b"")]);
        fs::write(path_of("outside"), "kept").unwrap();
        fs::write(
            path_of("a.scenario"),
            "controllers 1\nload 1 from evil.tar\n| node 1: 2 files\n",
        )
        .unwrap();
        fs::create_dir(path_of("in")).unwrap();
        let before = all_paths(folder.path());
        let output = run_and_keep(&path_of("a.scenario"), &path_of("in/keep"));
        assert_eq!(fs::read_to_string(path_of("outside")).unwrap(), "kept");
        let after = all_paths(folder.path());
        let keep_dir = format!("{}/in/keep", folder.path().display());
        let new: Vec<&String> = after.iter().filter(|path| !before.contains(path)).collect();
        assert!(
            new.iter().all(|path| path.starts_with(&keep_dir)),
            "{name:?}: {new:?}"
        );
        if name != long {
            assert_eq!(output.code, 2, "{name:?}: {output:?}");
            assert!(new.is_empty(), "{name:?}: {new:?}");
        }
        assert!(!output.err.contains('\u{1b}'), "{output:?}");
        assert!(!Path::new("/tmp/kraftsim-outside").exists());
    }
}

#[test]
fn a_scenario_name_cannot_escape() {
    for name in ["...scenario", "..scenario"] {
        let folder = tempfile::tempdir().unwrap();
        let path_of = |name: &str| folder.path().join(name);
        fs::write(path_of(name), "controllers 1\n").unwrap();
        fs::create_dir(path_of("in")).unwrap();
        let output = run_and_keep(&path_of(name), &path_of("in/keep"));
        assert_eq!(output.code, 2, "{name}: {output:?}");
        assert_eq!(all_paths(&path_of("in")), Vec::<String>::new(), "{name}");
        assert!(!path_of("node-1").exists() && !path_of("in/node-1").exists());
    }
}

#[test]
fn log_dirs_cannot_escape() {
    for value in [
        "..",
        "/",
        "../../x",
        "/data/../../../x",
        ".",
        "/server.properties",
        "/a,/b",
    ] {
        let folder = tempfile::tempdir().unwrap();
        let path_of = |name: &str| folder.path().join(name);
        fs::write(
            path_of("a.scenario"),
            format!("controllers 1\nset log.dirs {value}\nstart 1\n"),
        )
        .unwrap();
        let output = run_and_keep(&path_of("a.scenario"), &path_of("keep"));
        assert_ne!(output.code, 2, "{value}: {output:?}");
        let node_dir = path_of("keep/a/node-1");
        let config = fs::read_to_string(node_dir.join("server.properties")).unwrap();
        let dirs = config
            .lines()
            .find_map(|line| line.strip_prefix("log.dirs="));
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
    let folder = tempfile::tempdir().unwrap();
    let path_of = |name: &str| folder.path().join(name);
    fs::write(path_of("a.scenario"), "controllers 1\n").unwrap();
    fs::write(path_of("file"), "kept").unwrap();
    fs::create_dir_all(path_of("full/a")).unwrap();
    fs::create_dir_all(path_of("linked")).unwrap();
    fs::create_dir_all(path_of("dangling")).unwrap();
    symlink("../elsewhere", path_of("dangling/a")).unwrap();
    fs::create_dir_all(path_of("target")).unwrap();
    symlink("../target", path_of("linked/a")).unwrap();
    for keep in ["file", "full", "linked", "dangling"] {
        let before = all_paths(folder.path());
        let output = run_and_keep(&path_of("a.scenario"), &path_of(keep));
        assert_eq!(output.code, 2, "{keep}: {output:?}");
        assert_eq!(all_paths(folder.path()), before, "{keep}");
    }
    assert_eq!(fs::read_to_string(path_of("file")).unwrap(), "kept");

    // Unrelated files in the target folder are allowed. A second run fails, because its output already exists.
    fs::write(path_of("full/other"), "kept").unwrap();
    fs::rename(path_of("full/a"), path_of("full/b")).unwrap();
    assert_eq!(
        run_and_keep(&path_of("a.scenario"), &path_of("full")).code,
        0
    );
    assert_eq!(
        run_and_keep(&path_of("a.scenario"), &path_of("full")).code,
        2
    );
    assert_eq!(fs::read_to_string(path_of("full/other")).unwrap(), "kept");
}

#[test]
fn two_scenarios_of_one_name_are_refused_before_anything_is_written() {
    let folder = tempfile::tempdir().unwrap();
    let path_of = |name: &str| folder.path().join(name);
    for dir in ["one", "two"] {
        fs::create_dir(path_of(dir)).unwrap();
        fs::write(path_of(dir).join("a.scenario"), "controllers 1\n").unwrap();
    }
    let output = run_and_keep(folder.path(), &path_of("keep"));
    assert_eq!(output.code, 2, "{output:?}");
    assert!(!path_of("keep").exists());
}

#[test]
fn a_saved_config_points_to_the_saved_directories() {
    let folder = tempfile::tempdir().unwrap();
    let path_of = |name: &str| folder.path().join(name);
    let text = "controllers 1\nset metadata.log.dir /a,b\nformat 1\n";
    for name in ["zoë", "日本 😀"] {
        let scenario = path_of(&format!("{name}.scenario"));
        fs::write(&scenario, text).unwrap();
        assert_eq!(run_and_keep(&scenario, &path_of("Kö")).code, 1, "{name}");
        let config = path_of("Kö").join(name).join("node-1/server.properties");
        assert!(fs::read(&config).unwrap().is_ascii(), "{name}");
        let config = config.to_str().unwrap();
        let info = run_cli(&["info", "-c", config, "--kafka", "4.4.0"]);
        assert_eq!(info.code, 0, "{name}: {info:?}");
        assert!(
            info.out.contains("Found log directories:"),
            "{name}: {info:?}"
        );
    }
    fs::write(path_of("a,b.scenario"), "controllers 1\n").unwrap();
    fs::write(path_of("a.scenario"), "controllers 1\n").unwrap();
    for (scenario, keep) in [("a,b.scenario", "keep"), ("a.scenario", "keep,it")] {
        let output = run_and_keep(&path_of(scenario), &path_of(keep));
        assert_eq!(output.code, 2, "{output:?}");
        assert!(output.err.contains("a comma in its name"), "{output:?}");
        assert!(!path_of(keep).exists());
    }
}

#[test]
fn blessing_respects_permissions_and_hard_links() {
    let folder = tempfile::tempdir().unwrap();
    let path_of = |name: &str| folder.path().join(name);
    let text = "controllers 1\nformat 1\n";
    fs::write(path_of("a.scenario"), text).unwrap();
    fs::hard_link(path_of("a.scenario"), path_of("other-name")).unwrap();
    let bless = || run_cli(&["run", "--bless", path_of("a.scenario").to_str().unwrap()]);
    fs::set_permissions(path_of("a.scenario"), PermissionsExt::from_mode(0o444)).unwrap();
    let output = bless();
    assert_eq!(output.code, 2, "{output:?}");
    assert_eq!(fs::read_to_string(path_of("a.scenario")).unwrap(), text);

    fs::set_permissions(path_of("a.scenario"), PermissionsExt::from_mode(0o644)).unwrap();
    assert_eq!(bless().code, 0);
    let blessed = fs::read_to_string(path_of("other-name")).unwrap();
    assert!(blessed.contains("| node 1: formatted"), "{blessed}");
    assert_eq!(all_paths(folder.path()).len(), 2);
}

#[test]
fn blessing_writes_the_scenario_whole_or_not_at_all() {
    let folder = tempfile::tempdir().unwrap();
    let scenario = folder.path().join("a.scenario");
    fs::write(&scenario, "controllers 1\nformat 1\n").unwrap();
    let link = folder.path().join("link.scenario");
    symlink("a.scenario", &link).unwrap();
    let output = run_cli(&["run", link.to_str().unwrap()]);
    for expected in [
        ":2: `format 1` printed lines that are not in the scenario\n  + node 1: formatted",
        "lines with + were printed; if they are right, `kraftsim run --bless ",
    ] {
        assert!(output.out.contains(expected), "{output:?}");
    }
    let output = run_cli(&["run", "--bless", link.to_str().unwrap()]);
    assert_eq!(output.code, 0, "{output:?}");
    assert!(link.is_symlink());
    let blessed = fs::read_to_string(&scenario).unwrap();
    assert!(blessed.contains("| node 1: formatted"), "{blessed}");
    assert_eq!(all_paths(folder.path()).len(), 2);
}
