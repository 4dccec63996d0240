//! Tests sharded `explore` campaigns as processes: the Slurm and Kubernetes scripts, and resuming after SIGTERM.
#![cfg(feature = "full-tests")]
#![cfg(all(feature = "cli", unix))]

use std::fs;
use std::process::Stdio;

use crate::workdir::{PROGRAM, Workdir};

const CAMPAIGNS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../../campaigns");

#[test]
fn a_terminated_shard_can_be_resumed() {
    let dir = Workdir::new();
    let campaign = "explore --profile tiny --new-only --seeds 1..301 --jobs 1";
    let shard = format!("{campaign} --shard 1/1 --out shard");
    let mut child = dir.command(&shard).stdout(Stdio::null()).spawn().unwrap();
    while !dir.join("shard").exists() {
        assert!(child.try_wait().unwrap().is_none());
        std::thread::yield_now();
    }
    dir.shell(&format!("kill {}", child.id()));
    assert_eq!(child.wait().unwrap().code(), Some(130));
    let merge = "merge shard --json";
    assert!(dir.stderr(merge).contains("unfinished"));
    dir.run_ok(&shard);
    assert_eq!(dir.stdout(merge), dir.stdout(&format!("{campaign} --json")));
}

#[test]
fn the_shards_of_the_slurm_script_can_be_merged() {
    let dir = Workdir::new();
    dir.shell(&format!(
        "export KRAFTSIM='{PROGRAM}' SLURM_ARRAY_TASK_MAX=2
         for task in 1 2; do SLURM_ARRAY_TASK_ID=$task '{CAMPAIGNS}/slurm.sh' 'a b' --profile tiny --seeds 1..5; done"
    ));
    dir.shell("mv 'a b'/shard-?.json .");
    dir.run_ok("merge shard-1.json shard-2.json");
}

#[test]
fn the_shards_of_the_kubernetes_job_can_be_merged() {
    let dir = Workdir::new();
    let job = fs::read_to_string(format!("{CAMPAIGNS}/job.yaml")).unwrap();
    let (_, rest) = job.split_once(">-").unwrap();
    let (script, _) = rest.split_once("resources:").unwrap();
    let script = script
        .replace('\n', " ")
        .replace("$$", "$")
        .replace("/shards/", "")
        .replace("1..100001", "1..3")
        .replace("kraftsim", &format!("'{PROGRAM}'"));
    for index in ["0", "1"] {
        dir.shell(&format!("SHARDS=2 JOB_COMPLETION_INDEX={index}; {script}"));
    }
    dir.run_ok("merge shard-1.json shard-2.json");
}
