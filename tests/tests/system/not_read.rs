//! An unreadable file is not a missing file. If a file in a directory or an archive is not read completely, the
//! output must name it first, and must not draw conclusions from it. No file may make the program wait or use
//! unlimited memory.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::os::unix::net::UnixListener;
use std::os::unix::process::CommandExt as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::mpsc;
use std::time::Duration;

use kraftsim_tests::cli::{Answer, Work, ask, unpack_golden};
use kraftsim_tests::repository::golden;
use serde_json::Value;

/// Maximum time, which is far more than any of these commands needs.
const TIMEOUT: Duration = Duration::from_mins(1);

/// Runs a command in its own thread, so that the test fails if the command never ends.
fn run_with_timeout(args: &[&str]) -> Answer {
    let (sender, receiver) = mpsc::channel();
    let args: Vec<String> = args.iter().map(ToString::to_string).collect();
    let shown = args.join(" ");
    std::thread::spawn(move || sender.send(ask(&args)));
    receiver
        .recv_timeout(TIMEOUT)
        .unwrap_or_else(|_| panic!("`{shown}` does not end"))
}

fn fifo(path: &Path) {
    assert!(Command::new("mkfifo").arg(path).status().unwrap().success());
}

/// An object that replaces a file, with the expected text about it.
type Obstacle = (&'static str, fn(&Path), &'static str);

const OBSTACLES: [Obstacle; 8] = [
    ("a FIFO", fifo, "a FIFO, not a regular file"),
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
        "a file without end",
        |path| {
            let file = fs::File::create(path).unwrap();
            file.set_len(5 << 30).unwrap();
        },
        "the limit of one file is",
    ),
];

/// This variable is set when root runs a test again as the user nobody.
const AS_NOBODY: &str = "KRAFTSIM_TEST_AS_NOBODY";

/// Files of a controller that are replaced by such an object.
const REPLACED_FILES: [&str; 4] = [
    "__cluster_metadata-0/00000000000000000000.log",
    "__cluster_metadata-0/00000000000000000008-0000000001.checkpoint",
    "__cluster_metadata-0/quorum-state",
    "bootstrap.checkpoint",
];

/// A node with a log, and its data directory.
fn node() -> (Work, String, PathBuf) {
    let work = unpack_golden("c-restart-static-4.4.0");
    let config = work.config("phase-2/node-1");
    let data = work.path().join("phase-2/node-1/data");
    assert!(data.join(REPLACED_FILES[0]).is_file());
    (work, config, data)
}

fn rehearse(config: &str) -> Answer {
    run_with_timeout(&["rehearse", "-c", config, "--on", "4.4.0"])
}

#[test]
fn a_node_that_cannot_be_read_whole_is_not_rehearsed() {
    let (_work, config, _) = node();
    assert_eq!(rehearse(&config).code, 0);
    for place in REPLACED_FILES {
        for (what, put, why) in OBSTACLES {
            let (_work, config, data) = node();
            let path = data.join(place);
            let _ = fs::remove_file(&path);
            put(&path);
            let answer = rehearse(&config);
            let case = format!("{what} at {place}: {answer:?}");
            assert_eq!((answer.code, answer.out.as_str()), (2, ""), "{case}");
            let first = answer.err.lines().next().unwrap_or_default();
            assert!(first.contains("could not be read completely"), "{case}");
            assert!(
                answer.err.contains(&format!("{}: ", path.display())),
                "{case}"
            );
            assert!(answer.err.contains(why), "{case}");
        }
    }
}

#[test]
fn a_metadata_log_that_leads_nowhere_is_not_an_empty_one() {
    for (what, put, _) in OBSTACLES {
        let (_work, config, data) = node();
        let partition = data.join("__cluster_metadata-0");
        fs::remove_dir_all(&partition).unwrap();
        put(&partition);
        let answer = rehearse(&config);
        // An empty directory is read completely. The root directory contains no files of a controller.
        let whole = ["a directory", "a link to the root"].contains(&what);
        let expected = if whole { 0 } else { 2 };
        assert_eq!(answer.code, expected, "{what}: {answer:?}");
    }
}

#[test]
fn inspect_names_what_it_did_not_read_first_and_fails() {
    for place in REPLACED_FILES {
        for (what, put, why) in OBSTACLES {
            let (_work, _, data) = node();
            let path = data.join(place);
            let _ = fs::remove_file(&path);
            put(&path);
            let data = data.display().to_string();
            let answer = run_with_timeout(&["inspect", &data]);
            let case = format!("{what} at {place}: {answer:?}");
            assert_eq!(answer.code, 2, "{case}");
            assert!(answer.out.starts_with("NOT READ COMPLETELY"), "{case}");
            let second = answer.out.lines().nth(1).unwrap_or_default();
            assert!(second.contains(place) && second.contains(why), "{case}");
            assert!(!answer.out.contains("no damage"), "{case}");

            let answer = run_with_timeout(&["inspect", &data, "--json"]);
            let report: Value = serde_json::from_str(&answer.out).unwrap();
            assert_eq!((answer.code, &report["whole"]), (2, &Value::Bool(false)));
            assert_eq!(report["not_read"][0]["path"], place, "{case}");

            // Even in a comparison with itself, an unread file does not count as equal.
            let answer = run_with_timeout(&["inspect", &data, "--diff", &data]);
            assert_eq!(answer.code, 2, "{case}: {answer:?}");
            assert!(answer.out.starts_with("NOT READ COMPLETELY"), "{case}");
            assert!(!answer.out.contains(&format!("{place}: same")), "{case}");
            // Named directly, this link is the whole file system.
            if what == "a link to the root" {
                continue;
            }
            let alone = run_with_timeout(&["inspect", &format!("{data}/{place}")]);
            assert!([1, 2].contains(&alone.code), "{case}: {alone:?}");
        }
    }
}

/// Root can read files of mode 000, so root runs the test again as the user nobody.
fn again_as_nobody(test: &str) {
    const NOBODY: u32 = 65_534;
    assert_eq!(std::env::var_os(AS_NOBODY), None, "nobody reads mode 000");
    let again = Command::new(std::env::current_exe().unwrap())
        .args(["--exact", test])
        .env(AS_NOBODY, "1")
        .uid(NOBODY)
        .gid(NOBODY)
        .output()
        .expect("root can run a program as nobody");
    let printed = String::from_utf8_lossy(&again.stdout).into_owned();
    let complaints = String::from_utf8_lossy(&again.stderr);
    assert!(printed.contains("1 passed"), "{printed}{complaints}");
}

/// `load` and `info` must say why they see nothing, and must not say that nothing exists.
#[test]
fn an_inaccessible_path_is_not_reported_as_missing() {
    let (work, config, data) = node();
    let scenario = work.path().join("loads.scenario");
    let text = format!("controllers 1\nload 1 from {}\n", data.display());
    fs::write(&scenario, text).unwrap();
    let closed = [data.parent().unwrap(), &data];
    let answers = closed.map(|folder| {
        let config = work.write("server.properties", &fs::read_to_string(&config).unwrap());
        fs::set_permissions(folder, PermissionsExt::from_mode(0o000)).unwrap();
        let readable = fs::read_dir(folder).is_ok();
        let answers = [
            run_with_timeout(&["run", scenario.to_str().unwrap()]),
            run_with_timeout(&["info", "-c", &config, "--kafka", "4.4.0"]),
        ];
        fs::set_permissions(folder, PermissionsExt::from_mode(0o755)).unwrap();
        (!readable).then_some(answers)
    });
    for answer in answers {
        let Some([loaded, info]) = answer else {
            return again_as_nobody("not_read::an_inaccessible_path_is_not_reported_as_missing");
        };
        assert_eq!((loaded.code, info.code), (2, 1), "{loaded:?} {info:?}");
        for printed in [loaded.err, info.out] {
            assert!(printed.contains("Permission denied"), "{printed}");
            assert!(!printed.contains("not a directory"), "{printed}");
            assert!(!printed.contains("no such directory"), "{printed}");
        }
    }
}

#[test]
fn a_file_without_the_right_to_read_it_is_not_absent() {
    let marks = ["meta.properties", "__cluster_metadata-0", ""];
    for place in REPLACED_FILES.into_iter().chain(marks) {
        let (_work, config, data) = node();
        let path = data.join(place);
        if !path.exists() {
            fs::write(&path, b"x").unwrap();
        }
        let before = fs::metadata(&path).unwrap().permissions();
        fs::set_permissions(&path, PermissionsExt::from_mode(0o000)).unwrap();
        let readable = fs::File::open(&path).is_ok();
        let data = data.display().to_string();
        let answers = (!readable).then(|| {
            [
                rehearse(&config),
                run_with_timeout(&["inspect", &data]),
                run_with_timeout(&["inspect", &data, "--json"]),
                run_with_timeout(&["inspect", &data, "--diff", &data]),
            ]
        });
        fs::set_permissions(&path, before).unwrap();
        let Some(answers) = answers else {
            return again_as_nobody("not_read::a_file_without_the_right_to_read_it_is_not_absent");
        };
        for answer in answers {
            assert_eq!(answer.code, 2, "{place}: {answer:?}");
            let printed = format!("{}{}", answer.out, answer.err);
            assert!(printed.contains("ermission denied"), "{place}: {answer:?}");
            let is_same = printed.lines().any(|line| line == format!("{place}: same"));
            assert!(!is_same, "{place}: {answer:?}");
            for conclusion in ["no damage", "no difference", "became active", "empty"] {
                assert!(!printed.contains(conclusion), "{place}: {answer:?}");
            }
        }
    }
}

#[test]
fn an_archive_that_leaves_something_out_is_not_whole() {
    let (work, _, data) = node();
    let scenario = work.path().join("loads.scenario");
    fs::write(&scenario, "controllers 1\nload 1 from packed.tar\n").unwrap();
    let packed = work.path().join("packed.tar");
    let segment = data.join(REPLACED_FILES[0]);
    let pack = |options: &[&str]| {
        let tar = Command::new("tar")
            .arg("-C")
            .arg(&data)
            .args(options)
            .arg("-cf")
            .arg(&packed)
            .arg(".")
            .output()
            .unwrap();
        assert!(tar.status.success(), "{tar:?}");
    };
    let check = |what: &str, whole: bool| {
        let inspected = run_with_timeout(&["inspect", packed.to_str().unwrap()]);
        let ran = run_with_timeout(&["run", scenario.to_str().unwrap()]);
        let codes = if whole { (0, 0) } else { (2, 2) };
        // The output contains the loaded files, which the scenario does not expect.
        let ran_code = if ran.code == 1 { 0 } else { ran.code };
        assert_eq!(
            (inspected.code, ran_code),
            codes,
            "{what}: {inspected:?} {ran:?}"
        );
        if !whole {
            assert!(
                inspected.out.starts_with("NOT READ COMPLETELY"),
                "{what}: {inspected:?}"
            );
            assert!(
                ran.err.contains("could not be read completely"),
                "{what}: {ran:?}"
            );
        }
    };
    pack(&[]);
    check("a plain archive", true);

    fs::hard_link(&segment, data.join("__cluster_metadata-0/copy.log")).unwrap();
    pack(&[]);
    check("a hard link", true);
    fs::remove_file(data.join("__cluster_metadata-0/copy.log")).unwrap();

    for (what, put, _) in OBSTACLES.into_iter().take(5) {
        let path = data.join(REPLACED_FILES[1]);
        put(&path);
        pack(&[]);
        check(what, false);
        fs::remove_file(&path).unwrap();
    }
}

#[test]
fn a_directory_that_load_cannot_read_whole_is_not_loaded() {
    for (what, put, why) in OBSTACLES {
        let (work, _, data) = node();
        let path = data.join(REPLACED_FILES[0]);
        fs::remove_file(&path).unwrap();
        put(&path);
        if path.is_dir() {
            continue;
        }
        let scenario = work.path().join("loads.scenario");
        let text = format!("controllers 1\nload 1 from {}\n", data.display());
        fs::write(&scenario, text).unwrap();
        let answer = run_with_timeout(&["run", scenario.to_str().unwrap()]);
        assert_eq!(answer.code, 2, "{what}: {answer:?}");
        assert!(answer.err.contains(why), "{what}: {answer:?}");
    }
}

#[test]
fn a_link_to_the_root_and_loops_of_links_end() {
    let folder = tempfile::tempdir().unwrap();
    let root = folder.path();
    fs::write(
        root.join("meta.properties"),
        "version=1\ncluster.id=x\nnode.id=7\n",
    )
    .unwrap();
    symlink("/", root.join("everything")).unwrap();
    symlink(".", root.join("itself")).unwrap();
    symlink("..", root.join("above")).unwrap();
    symlink(".", root.join("__cluster_metadata-0")).unwrap();
    let answer = run_with_timeout(&["inspect", root.to_str().unwrap()]);
    assert_eq!(answer.code, 2, "{answer:?}");
    for link in ["everything", "itself", "above"] {
        assert!(
            answer.out.contains(&format!("{link}: a symbolic link")),
            "{answer:?}"
        );
    }
    assert!(answer.out.contains("directories deep"), "{answer:?}");
    fs::write(root.join("a.scenario"), "controllers 1\n").unwrap();
    let answer = run_with_timeout(&["run", root.to_str().unwrap()]);
    assert_eq!(answer.code, 2, "{answer:?}");
    assert!(answer.err.contains("itself: a symbolic link"), "{answer:?}");
}

#[test]
fn configurations_and_scenarios_are_regular_files_of_a_reasonable_size() {
    let folder = tempfile::tempdir().unwrap();
    for (what, put, _) in OBSTACLES {
        let path = folder.path().join("input.scenario");
        put(&path);
        let given = path.to_str().unwrap();
        let commands: [&[&str]; 5] = [
            &["rehearse", "-c", given, "--on", "4.4.0"],
            &[
                "format",
                "-c",
                given,
                "-t",
                "a3JhZnRzaW0tb3JhY2xlMQ",
                "--kafka",
                "4.4.0",
            ],
            &["info", "-c", given, "--kafka", "4.4.0"],
            &["run", given],
            &["inspect", given],
        ];
        for command in commands {
            // Folders can be inspected and run, but this test does not read the whole root directory.
            let is_folder = path.is_dir() && ["run", "inspect"].contains(&command[0]);
            if what == "a link to the root" && is_folder {
                continue;
            }
            let answer = run_with_timeout(command);
            assert_eq!(answer.code, 2, "{what}, {command:?}: {answer:?}");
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
    let work = unpack_golden("a-static-f4.3.1-s4.4.0");
    let config = work.config("phase-1/node-1");
    let meta = work.path().join("phase-1/node-1/data/meta.properties");
    fs::remove_file(&meta).unwrap();
    fifo(&meta);
    let cluster = ["-t", "a3JhZnRzaW0tb3JhY2xlMQ", "--kafka", "4.4.0"];
    let answer = run_with_timeout(&[&["format", "-c", &config][..], &cluster].concat());
    assert_eq!(answer.code, 1, "{answer:?}");
    assert!(answer.err.contains("a FIFO"), "{answer:?}");
    let answer = run_with_timeout(&["info", "-c", &config, "--kafka", "4.4.0"]);
    assert_eq!(answer.code, 1, "{answer:?}");
    assert!(answer.out.contains("a FIFO"), "{answer:?}");
}

#[test]
fn a_small_archive_that_unpacks_to_much_is_refused_in_both_places() {
    let folder = tempfile::tempdir().unwrap();
    let at = |name: &str| folder.path().join(name);
    // 6 GiB of zeros, as a segment and as a file that no command reads.
    for name in ["00000000000000000000.log", "unknown"] {
        let script = format!(
            "truncate -s 300M {name} && tar -cf - {name} {name} {name} | gzip -1 > bomb.tar.gz && rm {name}"
        );
        let made = Command::new("sh")
            .current_dir(folder.path())
            .args(["-c", &script])
            .status();
        assert!(made.unwrap().success());
        let bomb = at("bomb.tar.gz");
        assert!(fs::metadata(&bomb).unwrap().len() < 8 << 20);
        let answer = run_with_timeout(&["inspect", bomb.to_str().unwrap()]);
        assert_eq!(answer.code, 2, "{answer:?}");
        let printed = format!("{}{}", answer.out, answer.err);
        assert!(
            printed.contains("unpacks to more than 268435456 bytes"),
            "{answer:?}"
        );
        fs::write(at("a.scenario"), "controllers 1\nload 1 from bomb.tar.gz\n").unwrap();
        let answer = run_with_timeout(&["run", at("a.scenario").to_str().unwrap()]);
        assert_eq!(answer.code, 2, "{answer:?}");
        assert!(answer.err.contains("unpacks to more than"), "{answer:?}");
    }
}

#[test]
fn every_packing_can_be_loaded() {
    let folder = tempfile::tempdir().unwrap();
    let lived = golden().with_file_name("lived/l1-old-4.4.0/controllers.tar.xz");
    let scenario = folder.path().join("a.scenario");
    let text = format!(
        "controllers 1\nload 1 from {}/final/node-1\nexpect file 1:meta.properties\n",
        lived.display()
    );
    fs::write(&scenario, text).unwrap();
    let answer = ask(&["run", scenario.to_str().unwrap()]);
    assert!(answer.out.contains("files"), "{answer:?}");
    assert!(answer.err.is_empty(), "{answer:?}");
}
