//! Tests that the scenario command `load` either reads the whole requested directory or fails with an error.

use std::fs;
use std::path::Path;

use kraftsim_tests::cli::{CliOutput, run_cli, unpack_golden};
use tar::Builder;

use crate::support::{assert_bad_input, write_file};

fn load(folder: &Path, source: &str) -> CliOutput {
    let scenario = folder.join("a.scenario");
    write_file(
        &scenario,
        format!("controllers 1\nload 1 from {source}\n| node 1: 6 files\n"),
    );
    run_cli(&["run", scenario.to_str().unwrap()])
}

fn pack(folder: &Path, subdir: &str) {
    let mut archive = Builder::new(fs::File::create(folder.join("a.tar")).unwrap());
    archive.append_dir_all(subdir, folder.join(subdir)).unwrap();
    archive.finish().unwrap();
}

#[test]
fn an_ambiguous_source_is_refused() {
    let tmp = unpack_golden("c-restart-static-4.4.0");
    let folder = tmp.path();
    let node = folder.join("phase-2/node-1");
    assert_eq!(load(folder, "phase-2/node-1").code, 0);
    fs::create_dir(node.join("a")).unwrap();
    fs::copy(
        node.join("data/meta.properties"),
        node.join("a/meta.properties"),
    )
    .unwrap();
    pack(folder, "phase-2");
    for source in ["phase-2/node-1", "a.tar/phase-2/node-1", "a.tar"] {
        let output = load(folder, source);
        assert_bad_input(&output, source);
        for directory in ["a`", "data`", "name the one to load"] {
            assert!(output.err.contains(directory), "{source}: {output:?}");
        }
    }
    for source in ["phase-2/node-1/data", "a.tar/phase-2/node-1/data"] {
        assert_eq!(load(folder, source).code, 0, "{source}");
    }
}

#[test]
fn a_directory_in_place_of_a_file_is_an_error() {
    for file_name in [
        "__cluster_metadata-0/00000000000000000000.log",
        "__cluster_metadata-0/quorum-state",
        "bootstrap.checkpoint",
        "meta.properties",
    ] {
        let tmp = unpack_golden("c-restart-static-4.4.0");
        let folder = tmp.path();
        let path = folder.join("phase-2/node-1/data").join(file_name);
        let _ = fs::remove_file(&path);
        fs::create_dir(&path).unwrap();
        pack(folder, "phase-2");
        for source in ["phase-2/node-1/data", "a.tar/phase-2/node-1/data"] {
            let output = load(folder, source);
            assert_eq!(output.code, 2, "{source}, {file_name}: {output:?}");
            let expected_error = format!("{file_name}: a directory, not a regular file");
            assert!(output.err.contains(&expected_error), "{source}: {output:?}");
        }
    }
}
