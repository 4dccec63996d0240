//! `load` must read exactly the requested directory completely, or fail. It must never read another one, and must
//! never read nothing without an error.

use std::fs;
use std::path::Path;

use kraftsim_tests::cli::{Answer, ask, unpack_golden};
use tar::Builder;

fn load(folder: &Path, named: &str) -> Answer {
    let scenario = folder.join("a.scenario");
    fs::write(
        &scenario,
        format!("controllers 1\nload 1 from {named}\n| node 1: 6 files\n"),
    )
    .unwrap();
    ask(&["run", scenario.to_str().unwrap()])
}

/// Packs the subfolder `from`.
fn pack(folder: &Path, from: &str) {
    let mut archive = Builder::new(fs::File::create(folder.join("a.tar")).unwrap());
    archive.append_dir_all(from, folder.join(from)).unwrap();
    archive.finish().unwrap();
}

#[test]
fn of_several_directories_none_is_chosen() {
    let work = unpack_golden("c-restart-static-4.4.0");
    let folder = work.path();
    let node = folder.join("phase-2/node-1");
    assert_eq!(load(folder, "phase-2/node-1").code, 0);
    fs::create_dir(node.join("a")).unwrap();
    fs::copy(
        node.join("data/meta.properties"),
        node.join("a/meta.properties"),
    )
    .unwrap();
    pack(folder, "phase-2");
    for named in ["phase-2/node-1", "a.tar/phase-2/node-1", "a.tar"] {
        let answer = load(folder, named);
        assert_eq!(
            (answer.code, answer.out.as_str()),
            (2, ""),
            "{named}: {answer:?}"
        );
        for directory in ["a`", "data`", "name the one to load"] {
            assert!(answer.err.contains(directory), "{named}: {answer:?}");
        }
    }
    for named in ["phase-2/node-1/data", "a.tar/phase-2/node-1/data"] {
        assert_eq!(load(folder, named).code, 0, "{named}");
    }
}

#[test]
fn a_directory_in_the_place_of_a_file_is_not_an_absent_file() {
    for place in [
        "__cluster_metadata-0/00000000000000000000.log",
        "__cluster_metadata-0/quorum-state",
        "bootstrap.checkpoint",
        "meta.properties",
    ] {
        let work = unpack_golden("c-restart-static-4.4.0");
        let folder = work.path();
        let path = folder.join("phase-2/node-1/data").join(place);
        let _ = fs::remove_file(&path);
        fs::create_dir(&path).unwrap();
        pack(folder, "phase-2");
        for named in ["phase-2/node-1/data", "a.tar/phase-2/node-1/data"] {
            let answer = load(folder, named);
            assert_eq!(answer.code, 2, "{named}, {place}: {answer:?}");
            let why = format!("{place}: a directory, not a regular file");
            assert!(answer.err.contains(&why), "{named}: {answer:?}");
        }
    }
}
