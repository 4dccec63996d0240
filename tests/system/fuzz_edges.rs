//! Fuzz targets for all inputs of the command line: archives, scenarios, schedules (the input of `drive`) and configurations. For any
//! input, the exit status must be 0, 1 or 2. The program must print no control characters, and must write only the requested files.
//!
//! `cargo test-full` runs each target with a limited number of random inputs. `oracle/COMPARISONS.md#fuzzing` says how to run more.
#![cfg(feature = "full-tests")]

use std::fs;
use std::path::{Path, PathBuf};

use cli::drive::schedule::{ScheduleLine, ScheduleSession};
use files::archive;
use kraftsim_tests::cli::{CliOutput, run_cli};
use kraftsim_tests::hostile::{self, Sampler};
use kraftsim_tests::tier::by_tier;
use releases::Release;

use crate::support::{Workdir, files, fuzz, split_args};

/// Asserts that the exit status is at most 2, that no control characters are printed, and that bad input gives a message.
fn assert_well_behaved(output: &CliOutput, context: &str) {
    assert!(output.code <= 2, "{context}: {output:?}");
    let printed = format!("{}{}", output.out, output.err);
    let is_control_char = |c: char| c.is_control() && !matches!(c, '\n' | '\t');
    assert!(!printed.contains(is_control_char), "{context}: {output:?}");
    if output.code == 2 {
        assert!(!printed.is_empty(), "{context}: no error message");
    }
}

fn run_checked(args: &[&str]) -> CliOutput {
    let output = run_cli(args);
    assert_well_behaved(&output, &args.join(" "));
    output
}

fn file_names(folder: &Path) -> Vec<String> {
    let name = |path: &PathBuf| path.file_name().unwrap().display().to_string();
    files(folder, "").iter().map(name).collect()
}

#[test]
fn archives() {
    let folder = Workdir::new();
    let path = |name: &str| folder.arg(name);
    folder.write(
        "a.scenario",
        "controllers 1\nstart-time 0s\nload 1 from x.tar\nstart 1\nrun 1s\n",
    );
    let config = "process.roles=controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n\
                  listeners=CONTROLLER://localhost:9093\ncontroller.quorum.voters=1@localhost:9093\n";
    let config = format!("{config}log.dirs={}\n", path("unpacked"));
    let config = folder.write("server.properties", config);
    fuzz(by_tier(30, 30, 150), 2_048, |input| {
        folder.write("x.tar", hostile::archive::archive(&mut Sampler::new(input)));
        let inspect_output = run_checked(&["inspect", &path("x.tar")]);
        run_checked(&["inspect", &path("x.tar"), "--json"]);
        let run_output = run_checked(&["run", &path("a.scenario"), "--keep", &path("keep")]);
        // `inspect` rejects a directory that has the name of a Kafka file, but `run` may load it.
        let may_be_loaded = inspect_output
            .out
            .contains("a directory, not a regular file");
        if inspect_output.code == 2 && !may_be_loaded {
            assert_eq!(
                run_output.code, 2,
                "both commands must reject the archive: {inspect_output:?} {run_output:?}"
            );
        }
        if unpack(&folder.join("x.tar"), &folder.join("unpacked")) {
            run_checked(&["rehearse", "-c", &config, "--on", "4.4.0"]);
            let _ = fs::remove_dir_all(folder.join("unpacked"));
        }
        let _ = fs::remove_dir_all(folder.join("keep"));
        assert_eq!(
            file_names(folder.path()),
            ["a.scenario", "server.properties", "x.tar"]
        );
    });
    assert!(!Path::new("/tmp/kraftsim-outside").exists());
}

/// Unpacks an archive into the new folder `to`. Returns `false` if the archive cannot be opened.
fn unpack(tar: &Path, to: &Path) -> bool {
    let open_result = archive::open(tar, &mut disk::tree::Budget::default(), &mut |_| {
        disk::tree::ReadPolicy::Whole
    });
    let Ok(Some((_, tree))) = open_result else {
        return false;
    };
    let (files, _skipped) = tree.into_parts();
    fs::create_dir(to).unwrap();
    for file in &files {
        // Strip the prefix up to `data/`, so that the files of any node land in the target directory.
        let name = match file.path.find("data/") {
            Some(start) => &file.path[start + "data/".len()..],
            None => file.path.as_str(),
        };
        let path = to.join(name);
        let Some(content) = &file.content else {
            continue;
        };
        if fs::create_dir_all(path.parent().unwrap()).is_ok() {
            let _ = fs::write(path, content);
        }
    }
    true
}

#[test]
fn scenarios() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("a.scenario");
    let path_arg = path.display().to_string();
    fuzz(by_tier(80, 80, 400), 1_024, |input| {
        fs::write(&path, hostile::scenario::scenario(&mut Sampler::new(input))).unwrap();
        let text_output = run_checked(&["run", &path_arg]);
        let json_output = run_checked(&["run", &path_arg, "--json", "--trace"]);
        assert_eq!(text_output.code, json_output.code);
    });
}

#[test]
fn schedules() {
    fuzz(by_tier(60, 60, 300), 1_024, |input| {
        let mut sampler = Sampler::new(input);
        let release = *sampler.pick(&Release::ALL);
        let mut session = ScheduleSession::new(release.rules());
        for line in hostile::schedule::schedule(&mut sampler) {
            let response = session.line(&ScheduleLine::Whole(line.clone()));
            let is_blank_or_comment = line.trim().is_empty() || line.starts_with('#');
            assert_eq!(response.is_none(), is_blank_or_comment, "{line}");
        }
    });
}

#[test]
fn configurations() {
    let folder = Workdir::new();
    let data = folder.arg("data");
    let releases = Release::ALL.map(Release::name);
    fuzz(by_tier(80, 80, 400), 512, |input| {
        let mut sampler = Sampler::new(input);
        let release = *sampler.pick(&releases);
        let bytes = hostile::properties::properties(&mut sampler, &data);
        let path = folder.write("server.properties", bytes);
        run_checked(&["info", "-c", &path, "--kafka", release]);
        run_checked(&split_args(
            "rehearse --unformatted 1",
            &["-c", &path, "--on", release],
        ));
        assert_eq!(file_names(folder.path()), ["server.properties"]);
    });
}
