//! Commands with jars that need no JVM. `.ci/real-nodes` runs the others.
#![cfg(feature = "cli")]

use std::fs;
use std::process::Command;

#[test]
fn without_usable_jars_there_is_no_verdict() {
    let folder = tempfile::tempdir().unwrap();
    let at = folder.path();
    fs::write(
        at.join("real.scenario"),
        "controllers 1\nrelease 4.4.0+jars\nformat 1\nstart 1\nrun 1s\n",
    )
    .unwrap();
    for (directory, version) in [("old", "3.8.1"), ("libs", "4.4.0")] {
        fs::create_dir(at.join(directory)).unwrap();
        for module in [
            "kafka-clients",
            "kafka-raft",
            "kafka-metadata",
            "kafka_2.13",
        ] {
            fs::write(at.join(format!("{directory}/{module}-{version}.jar")), "").unwrap();
        }
    }
    for line in [
        "run real.scenario",
        "sweep real.scenario",
        "exhaust real.scenario",
        "shrink real.scenario",
        "run real.scenario --jars libs",
        "run real.scenario --jars 4.4.0+jars=missing",
        "run real.scenario --jars 4.4.0+jars=libs",
        "explore --seeds 1 --kafka jars:.",
        "explore --seeds 1 --kafka jars:old",
        "explore --seeds 1 --kafka jars:libs",
        "matrix --kafka jars:libs",
        "run real.scenario --kafka jars:libs",
        "sweep real.scenario --kafka jars:libs",
        "sweep real.scenario --jars 4.4.0+jars=libs",
        "exhaust real.scenario --kafka jars:libs",
    ] {
        let mut command = Command::new(env!("CARGO_BIN_EXE_kraftsim"));
        command
            .current_dir(at)
            .args(line.split(' '))
            .env("JAVA_HOME", at)
            .env("XDG_CACHE_HOME", at);
        let output = command.output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{line}");
        assert!(!output.stderr.is_empty(), "{line}");
    }
}
