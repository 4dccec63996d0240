//! `rehearse` must not change the real directories that it reads, and must warn if a `.lock` file shows that they may be in use.

use std::fs;
use std::path::Path;
use std::time::SystemTime;

use kraftsim_tests::cli::{Session, run_cli, unpack_golden};

use crate::support::{all_paths, assert_contains};

/// All paths below a folder with their modification times and contents.
fn read_tree(folder: &Path) -> Vec<(String, SystemTime, Option<Vec<u8>>)> {
    let read = |path: String| {
        let metadata = fs::metadata(&path).unwrap();
        let content = metadata.is_file().then(|| fs::read(&path).unwrap());
        (path, metadata.modified().unwrap(), content)
    };
    all_paths(folder).into_iter().map(read).collect()
}

#[test]
fn rehearse_does_not_modify_its_input() {
    for case in ["b4-static-s4.4.0", "c-downgrade-static-4.4.0-4.3.1"] {
        let tmp = unpack_golden(case);
        let config = tmp.config("phase-1/node-1");
        let before = read_tree(tmp.path());
        let mut session = Session::in_folder(&tmp);
        session.run(&[
            "rehearse", "-c", &config, "--on", "4.4.0", "--then", "4.4.0",
        ]);
        assert!(session.finish().ends_with("exit 0\n\n"));
        assert_eq!(before, read_tree(tmp.path()), "{case}");
    }
}

#[test]
fn a_locked_directory_is_read_with_a_note() {
    let tmp = unpack_golden("a-static-f4.3.1-s4.4.0");
    let config = tmp.config("phase-1/node-1");
    let lock = tmp.write("phase-1/node-1/data/.lock", "");
    let mut session = Session::in_folder(&tmp);
    session.run(&["rehearse", "-c", &config, "--on", "4.4.0", "--verbose"]);
    let printed = session.finish();
    assert_contains(&printed, "note <work>/phase-1/node-1/data/.lock");
    assert!(Path::new(&lock).is_file());
    assert!(printed.ends_with("exit 0\n\n"), "{printed}");
}

#[test]
fn a_missing_directory_requires_the_unformatted_flag() {
    let tmp = unpack_golden("a-static-f4.3.1-s4.4.0");
    let config = tmp.config("phase-1/node-1");
    let data = tmp.path().join("phase-1/node-1/data");
    let rehearse = ["rehearse", "-c", &config, "--on", "4.4.0", "--json"];
    let unformatted = [&rehearse[..], &["--unformatted", "1"]].concat();
    run_cli(&unformatted).assert_err(2, "is named by --unformatted"); // The node is formatted.

    fs::remove_dir_all(&data).unwrap();
    let output = run_cli(&rehearse);
    crate::support::assert_bad_input(&output, rehearse);
    assert_contains(&output.err, "does not exist");
    assert_contains(&output.err, "--unformatted 1");

    let output = run_cli(&unformatted);
    output.assert_code(1);
    let document = output.json();
    assert_eq!(document["phases"][0]["outcome"], "exited");
    assert!(document["phases"][0]["nodes"]["1"]["refusal"].is_string());
    let unknown_node_args = [&rehearse[..], &["--unformatted", "7"]].concat();
    assert_eq!(run_cli(&unknown_node_args).code, 2);
}
