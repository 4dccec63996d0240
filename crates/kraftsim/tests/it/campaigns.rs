//! Shards as processes: the scripts for schedulers, and a kill.
#![cfg(all(feature = "cli", unix))]

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

const PROGRAM: &str = env!("CARGO_BIN_EXE_kraftsim");
const CAMPAIGNS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../campaigns");

fn kraftsim(folder: &Path, line: &str) -> Command {
    let mut command = Command::new(PROGRAM);
    command.current_dir(folder).args(line.split(' '));
    command
}

#[test]
fn a_terminated_shard_is_unfinished_and_continues() {
    let folder = tempfile::tempdir().unwrap();
    let (at, campaign) = (
        folder.path(),
        "explore --profile tiny --new-only --seeds 1..301 --jobs 1",
    );
    let shard = format!("{campaign} --shard 1/1 --out shard");
    let mut child = kraftsim(at, &shard).stdout(Stdio::null()).spawn().unwrap();
    while !at.join("shard").exists() {
        assert!(child.try_wait().unwrap().is_none());
        std::thread::yield_now();
    }
    Command::new("sh")
        .args(["-c", &format!("kill {}", child.id())])
        .status()
        .unwrap();
    assert_eq!(child.wait().unwrap().code(), Some(130));
    let merge = || kraftsim(at, "merge shard --json").output().unwrap();
    assert!(String::from_utf8_lossy(&merge().stderr).contains("unfinished"));
    assert!(kraftsim(at, &shard).output().unwrap().status.success());
    let whole = kraftsim(at, &format!("{campaign} --json"))
        .output()
        .unwrap();
    assert_eq!(
        String::from_utf8(merge().stdout),
        String::from_utf8(whole.stdout)
    );
}

#[test]
fn the_tasks_of_the_slurm_script_are_one_campaign() {
    let folder = tempfile::tempdir().unwrap();
    for task in ["1", "2"] {
        let output = Command::new(format!("{CAMPAIGNS}/slurm.sh"))
            .current_dir(&folder)
            .args(["a b", "--profile", "tiny", "--seeds", "1..5"])
            .envs([
                ("KRAFTSIM", PROGRAM),
                ("SLURM_ARRAY_TASK_MAX", "2"),
                ("SLURM_ARRAY_TASK_ID", task),
            ])
            .output();
        assert!(output.as_ref().unwrap().status.success(), "{output:?}");
    }
    let merged = kraftsim(
        &folder.path().join("a b"),
        "merge shard-1.json shard-2.json",
    )
    .output()
    .unwrap();
    assert!(merged.status.success(), "{merged:?}");
}

#[test]
fn the_pods_of_the_kubernetes_job_are_one_campaign() {
    let folder = tempfile::tempdir().unwrap();
    let job = fs::read_to_string(format!("{CAMPAIGNS}/job.yaml")).unwrap();
    let script = job
        .split_once(">-")
        .unwrap()
        .1
        .split_once("resources:")
        .unwrap()
        .0;
    let script = script
        .replace('\n', " ")
        .replace("$$", "$")
        .replace("/shards/", "")
        .replace("1..100001", "1..3")
        .replace("kraftsim", "\"$0\"");
    for index in ["0", "1"] {
        let output = Command::new("sh")
            .current_dir(&folder)
            .args(["-c", &script, PROGRAM])
            .envs([("SHARDS", "2"), ("JOB_COMPLETION_INDEX", index)])
            .output();
        assert!(output.as_ref().unwrap().status.success(), "{output:?}");
    }
    let merged = kraftsim(folder.path(), "merge shard-1.json shard-2.json")
        .output()
        .unwrap();
    assert!(merged.status.success(), "{merged:?}");
}
