//! The kept files of a run must be below the given folder, and must not overwrite anything.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::path::Path;

use kraftsim_tests::cli::{Answer, ask};
use tar::{Builder, EntryType, Header};

/// All paths below a folder. Links are not followed.
fn all_paths(folder: &Path) -> Vec<String> {
    let mut found = Vec::new();
    for entry in fs::read_dir(folder).unwrap().flatten() {
        let path = entry.path();
        found.push(path.display().to_string());
        if path.is_dir() && !path.is_symlink() {
            found.extend(all_paths(&path));
        }
    }
    found.sort();
    found
}

/// An archive with these member names. The library itself would refuse to write them.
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

fn run_and_keep(scenario: &Path, keep: &Path) -> Answer {
    ask(&[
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
        let at = |name: &str| folder.path().join(name);
        archive(&at("evil.tar"), &[meta, (name, kind, b"")]);
        fs::write(at("outside"), "kept").unwrap();
        fs::write(
            at("a.scenario"),
            "controllers 1\nload 1 from evil.tar\n| node 1: 2 files\n",
        )
        .unwrap();
        fs::create_dir(at("in")).unwrap();
        let before = all_paths(folder.path());
        let answer = run_and_keep(&at("a.scenario"), &at("in/keep"));
        assert_eq!(fs::read_to_string(at("outside")).unwrap(), "kept");
        let after = all_paths(folder.path());
        let below = format!("{}/in/keep", folder.path().display());
        let new: Vec<&String> = after.iter().filter(|path| !before.contains(path)).collect();
        assert!(
            new.iter().all(|path| path.starts_with(&below)),
            "{name:?}: {new:?}"
        );
        if name != long {
            assert_eq!(answer.code, 2, "{name:?}: {answer:?}");
            assert!(new.is_empty(), "{name:?}: {new:?}");
        }
        assert!(!answer.err.contains('\u{1b}'), "{answer:?}");
        assert!(!Path::new("/tmp/kraftsim-outside").exists());
    }
}

#[test]
fn a_scenario_name_cannot_escape() {
    for name in ["...scenario", "..scenario"] {
        let folder = tempfile::tempdir().unwrap();
        let at = |name: &str| folder.path().join(name);
        fs::write(at(name), "controllers 1\n").unwrap();
        fs::create_dir(at("in")).unwrap();
        let answer = run_and_keep(&at(name), &at("in/keep"));
        assert_eq!(answer.code, 2, "{name}: {answer:?}");
        assert_eq!(all_paths(&at("in")), Vec::<String>::new(), "{name}");
        assert!(!at("node-1").exists() && !at("in/node-1").exists());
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
        let at = |name: &str| folder.path().join(name);
        fs::write(
            at("a.scenario"),
            format!("controllers 1\nset log.dirs {value}\nstart 1\n"),
        )
        .unwrap();
        let answer = run_and_keep(&at("a.scenario"), &at("keep"));
        assert_ne!(answer.code, 2, "{value}: {answer:?}");
        let kept = at("keep/a/node-1");
        let config = fs::read_to_string(kept.join("server.properties")).unwrap();
        let dirs = config
            .lines()
            .find_map(|line| line.strip_prefix("log.dirs="));
        for dir in dirs.unwrap().split(',') {
            let name = dir
                .strip_prefix(&format!("{}/", kept.display()))
                .expect(dir);
            assert!(
                !name.contains('/') && name != ".." && !name.is_empty(),
                "{dir}"
            );
            assert!(kept.join(name).is_dir(), "{dir}");
        }
    }
}

#[test]
fn nothing_that_exists_is_touched() {
    let folder = tempfile::tempdir().unwrap();
    let at = |name: &str| folder.path().join(name);
    fs::write(at("a.scenario"), "controllers 1\n").unwrap();
    fs::write(at("file"), "kept").unwrap();
    fs::create_dir_all(at("full/a")).unwrap();
    fs::create_dir_all(at("linked")).unwrap();
    fs::create_dir_all(at("dangling")).unwrap();
    symlink("../elsewhere", at("dangling/a")).unwrap();
    fs::create_dir_all(at("target")).unwrap();
    symlink("../target", at("linked/a")).unwrap();
    for keep in ["file", "full", "linked", "dangling"] {
        let before = all_paths(folder.path());
        let answer = run_and_keep(&at("a.scenario"), &at(keep));
        assert_eq!(answer.code, 2, "{keep}: {answer:?}");
        assert_eq!(all_paths(folder.path()), before, "{keep}");
    }
    assert_eq!(fs::read_to_string(at("file")).unwrap(), "kept");

    // Other files in the folder do not matter. A second run finds the files of the first one.
    fs::write(at("full/other"), "kept").unwrap();
    fs::rename(at("full/a"), at("full/b")).unwrap();
    assert_eq!(run_and_keep(&at("a.scenario"), &at("full")).code, 0);
    assert_eq!(run_and_keep(&at("a.scenario"), &at("full")).code, 2);
    assert_eq!(fs::read_to_string(at("full/other")).unwrap(), "kept");
}

#[test]
fn two_scenarios_of_one_name_are_refused_before_anything_is_written() {
    let folder = tempfile::tempdir().unwrap();
    let at = |name: &str| folder.path().join(name);
    for dir in ["one", "two"] {
        fs::create_dir(at(dir)).unwrap();
        fs::write(at(dir).join("a.scenario"), "controllers 1\n").unwrap();
    }
    let answer = run_and_keep(folder.path(), &at("keep"));
    assert_eq!(answer.code, 2, "{answer:?}");
    assert!(!at("keep").exists());
}

/// A kept configuration must refer to the directories next to it, with exactly the same paths.
#[test]
fn a_configuration_that_is_kept_names_its_own_directories() {
    let folder = tempfile::tempdir().unwrap();
    let at = |name: &str| folder.path().join(name);
    let text = "controllers 1\nset metadata.log.dir /a,b\nformat 1\n";
    for name in ["zoë", "日本 😀"] {
        let scenario = at(&format!("{name}.scenario"));
        fs::write(&scenario, text).unwrap();
        assert_eq!(run_and_keep(&scenario, &at("Kö")).code, 1, "{name}");
        let config = at("Kö").join(name).join("node-1/server.properties");
        assert!(fs::read(&config).unwrap().is_ascii(), "{name}");
        let config = config.to_str().unwrap();
        let info = ask(&["info", "-c", config, "--kafka", "4.4.0"]);
        assert_eq!(info.code, 0, "{name}: {info:?}");
        assert!(
            info.out.contains("Found log directories:"),
            "{name}: {info:?}"
        );
    }
    fs::write(at("a,b.scenario"), "controllers 1\n").unwrap();
    fs::write(at("a.scenario"), "controllers 1\n").unwrap();
    for (scenario, keep) in [("a,b.scenario", "keep"), ("a.scenario", "keep,it")] {
        let answer = run_and_keep(&at(scenario), &at(keep));
        assert_eq!(answer.code, 2, "{answer:?}");
        assert!(answer.err.contains("a comma in its name"), "{answer:?}");
        assert!(!at(keep).exists());
    }
}

#[test]
fn blessing_respects_permissions_and_hard_links() {
    let folder = tempfile::tempdir().unwrap();
    let at = |name: &str| folder.path().join(name);
    let text = "controllers 1\nformat 1\n";
    fs::write(at("a.scenario"), text).unwrap();
    fs::hard_link(at("a.scenario"), at("other-name")).unwrap();
    let bless = || ask(&["run", "--bless", at("a.scenario").to_str().unwrap()]);
    fs::set_permissions(at("a.scenario"), PermissionsExt::from_mode(0o444)).unwrap();
    let answer = bless();
    assert_eq!(answer.code, 2, "{answer:?}");
    assert_eq!(fs::read_to_string(at("a.scenario")).unwrap(), text);

    fs::set_permissions(at("a.scenario"), PermissionsExt::from_mode(0o644)).unwrap();
    assert_eq!(bless().code, 0);
    let blessed = fs::read_to_string(at("other-name")).unwrap();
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
    let answer = ask(&["run", link.to_str().unwrap()]);
    for expected in [
        ":2: `format 1` printed lines that are not in the scenario\n  + node 1: formatted",
        "lines with + were printed; if they are right, `kraftsim run --bless ",
    ] {
        assert!(answer.out.contains(expected), "{answer:?}");
    }
    let answer = ask(&["run", "--bless", link.to_str().unwrap()]);
    assert_eq!(answer.code, 0, "{answer:?}");
    assert!(link.is_symlink());
    let blessed = fs::read_to_string(&scenario).unwrap();
    assert!(blessed.contains("| node 1: formatted"), "{blessed}");
    assert_eq!(all_paths(folder.path()).len(), 2);
}
