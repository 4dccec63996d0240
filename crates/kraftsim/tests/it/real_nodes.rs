//! Tests that commands reject missing or unusable Kafka jars. `.ci/real-nodes` runs the tests that need a JVM.
#![cfg(feature = "cli")]

use std::fs;

use crate::workdir::Workdir;

#[test]
fn missing_or_unusable_jars_are_an_input_error() {
    let dir = Workdir::new();
    dir.write(
        "real.scenario",
        "controllers 1\nstart-time 0s\nrelease 4.4.0+jars\nformat 1\nstart 1\nrun 1s\n",
    );
    for (directory, version) in [("old", "3.8.1"), ("libs", "4.4.0")] {
        fs::create_dir(dir.join(directory)).unwrap();
        for module in [
            "kafka-clients",
            "kafka-raft",
            "kafka-metadata",
            "kafka_2.13",
        ] {
            dir.write(&format!("{directory}/{module}-{version}.jar"), "");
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
        let variables = [("JAVA_HOME", dir.path()), ("XDG_CACHE_HOME", dir.path())];
        let output = dir.command(line).envs(variables).output().unwrap();
        assert_eq!(output.status.code(), Some(2), "{line}");
        assert!(!output.stderr.is_empty(), "{line}");
    }
}
