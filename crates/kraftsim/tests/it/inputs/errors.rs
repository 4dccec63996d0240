//! Tests that Kafka errors are recognised in server logs and by `kraftsim explain`.

use crate::inputs::case::Case;
use crate::workdir::list;

#[test]
fn a_server_log_as_input_lists_its_errors_and_suggests_collect() {
    let case = Case::empty();
    case.write(
        "server.log",
        "[2026-01-02 03:04:05,678] INFO KafkaConfig values:\n\tssl.key.password = hunter2\n\
         [2026-01-02 03:04:06,001] ERROR Unexpected error INCONSISTENT_CLUSTER_ID, hunter2\n",
    );
    for command in [
        "diagnose --on 3.9.2 -c",
        "rehearse --on 3.9.2 -c",
        "diagnose --on 3.9.2",
        "inspect",
    ] {
        let parts = [
            "log of a server",
            "INCONSISTENT_CLUSTER_ID",
            "kraftsim collect",
        ];
        let output = case.expect(&format!("kraftsim {command} server.log"), 2, &parts);
        assert!(!output.contains("hunter2"), "{output}");
    }
}

#[test]
fn an_error_is_explained_by_its_name_code_exception_line_or_cause() {
    let case = Case::empty();
    for query in [
        "INCONSISTENT_CLUSTER_ID",
        "inconsistent_cluster_id",
        "104",
        "org.apache.kafka.common.errors.InconsistentClusterIdException",
        "java.lang.RuntimeException: Invalid cluster.id in: /data/meta.properties",
        "other-cluster-id",
    ] {
        let error = &case.json(&format!("kraftsim explain --json '{query}'"), 0)["errors"][0];
        assert_eq!(error["code"], 104, "{query}");
        assert_eq!(error["causes"][0], "other-cluster-id", "{query}");
    }
    let incomplete = "kraftsim explain INCONSISTENT_CLUSTER";
    case.expect(incomplete, 2, &["INCONSISTENT_CLUSTER_ID"]);
    let output = case.expect("kraftsim explain zzzz", 2, &["lists all names"]);
    assert!(!output.contains("did you mean"), "{output}");
}

#[test]
fn a_known_message_takes_precedence_over_the_exception_class() {
    let case = Case::empty();
    for (line, cause) in [
        (
            "UnsupportedVersionException: Direct-to-controller communication is not supported",
            "too-few-voters",
        ),
        (
            "UnsupportedVersionException: something else",
            "unsupported-metadata-version",
        ),
        (
            "request didn't match the receiver's replica key",
            "other-directory-id",
        ),
    ] {
        let errors = &case.json(&format!("kraftsim explain --json \"{line}\""), 0)["errors"];
        assert_eq!(list(errors).len(), 1, "{line}");
        assert_eq!(errors[0]["causes"][0], cause, "{line}");
    }
    let output = case.expect("kraftsim explain 'a line that nobody logs'", 2, &[]);
    assert!(!output.contains("such as"), "{output}");
}
