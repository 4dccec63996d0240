//! Tests hand-written input: properties files, the environment variables of Docker images, the schedules that `kraftsim drive` reads,
//! and release names.

use crate::inputs::case::Case;

#[test]
fn a_byte_order_mark_is_skipped() {
    let case = Case::new("byte-order-mark");
    case.sh("kraftsim rehearse --path up.path --seeds 1 --require active");
    case.rehearse("-c bom.env", 0, &[]);
    let text = case.0.read("bom.env").replace('\n', "\r\n");
    let wide: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
    case.write("wide.env", wide);
    case.rehearse("-c wide.env", 0, &[]);
}

#[test]
fn a_byte_order_mark_hides_the_first_property_from_kafka() {
    let case = Case::new("strimzi-secret-provider");
    for (first_line, status, message) in [
        (
            "",
            2,
            "Kafka ignores process.roles in line 1, because a byte order mark",
        ),
        (
            "metadata.log.dir=elsewhere\n",
            0,
            "Kafka ignores metadata.log.dir in line 1",
        ),
        ("# comment\n", 0, "active"),
    ] {
        case.write("marked", format!("\u{feff}{first_line}"));
        case.sh("cat 1.properties >> marked");
        case.rehearse("-c marked", status, &[message]);
    }
}

#[test]
fn no_line_of_an_env_file_is_silently_ignored() {
    let case = Case::new("env-export");
    case.rehearse("-c mixed.env", 2, &["elsewhere: no such directory"]);
    case.rehearse("-c all.env", 0, &[]);
    case.sh("echo KAFKA_OPTS=-Dsecret >> all.env");
    let output = case.rehearse("-c all.env", 0, &["KAFKA_OPTS"]);
    assert!(!output.contains("-Dsecret"));
    case.sh("printf 'KAFKA_SSL_KEYSTORE_FILENAME=k\\nKAFKA_NUM_IO_THREDS=1\\n' | cat all.env - > typo.env");
    let text = case.rehearse("-c typo.env", 0, &["did you mean `KAFKA_NUM_IO_THREADS`"]);
    assert_eq!(text.matches("did you mean").count(), 1);
    let later = "-c all.env --then-config 1=typo.env";
    case.rehearse(later, 0, &["KAFKA_NUM_IO_THREDS"]);
    case.sh("echo source more.env >> all.env");
    case.rehearse("-c all.env", 2, &["all.env:8"]);
}

#[test]
fn the_apache_image_entry_point_is_modelled() {
    let case = Case::new("image-environment");
    for (name, status, message) in [
        ("base", 0, "CLUSTER_ID=a3JhZnRzaW0tb3JhY2xlMQ"),
        ("cfg", 0, "KAFKA_CFG_NODE_ID in cfg.env:7 has no effect"),
        ("derived-listeners", 0, "active"),
        ("empty-advertised", 0, "active"),
        (
            "controller-advertises",
            1,
            "refuses KAFKA_ADVERTISED_LISTENERS",
        ),
        ("other-cluster-id", 1, "CLUSTER_ID is 5L6g3nShT"),
    ] {
        let options = format!("-c {name}.env");
        case.rehearse(&options, status, &["apache/kafka", message]);
    }
    let diagnose = "kraftsim diagnose -c other-cluster-id.env --on 4.4.0 --seeds 1";
    case.expect(diagnose, 1, &["CLUSTER_ID is"]);
    case.rehearse("-c controller-advertises.env --image other", 0, &[]);
    let later = "-c base.env --then-config 1=other-cluster-id.env";
    case.rehearse(later, 2, &["CLUSTER_ID is"]);
    case.sh("sed s/VOTERS=1@/BOOTSTRAP_SERVERS=/ base.env > dynamic.env");
    case.rehearse("-c dynamic.env", 1, &["requires controller.quorum.voters"]);
    case.sh("sed s/PLAINTEXT:/SSL:/ derived-listeners.env > tls.env");
    case.sh("printf 'KAFKA_INTER_BROKER_LISTENER_NAME=SSL\\nKAFKA_LISTENER_SECURITY_PROTOCOL_MAP=SSL:SSL,CONTROLLER:PLAINTEXT' >> tls.env");
    case.rehearse("-c tls.env", 1, &["requires KAFKA_SSL_KEYSTORE_FILENAME"]);
}

#[test]
fn the_confluent_image_entry_point_is_modelled() {
    let case = Case::new("image-environment");
    case.sh("grep -v LOG_DIRS base.env > c.env; mkdir -p host/var/lib/kafka; mv data host/var/lib/kafka");
    let options = "-c c.env --data 1=host --image confluent";
    let hint = "host/var/lib/kafka/data: it holds a metadata log";
    case.rehearse("-c c.env --data 1=host", 2, &["/tmp/kafka-logs", hint]);
    case.rehearse(options, 1, &["requires CLUSTER_ID"]);
    case.sh("echo CLUSTER_ID=a3JhZnRzaW0tb3JhY2xlMQ >> c.env");
    case.rehearse(options, 0, &["confluentinc/cp-kafka"]);
    case.sh("echo KAFKA_PORT=9092 >> c.env");
    case.rehearse(options, 1, &["refuses KAFKA_PORT"]);
}

#[test]
fn the_bitnami_image_entry_point_is_modelled() {
    let case = Case::new("image-environment");
    case.sh(
        "grep -v LOG_DIRS controller-advertises.env | sed s/KAFKA_/KAFKA_CFG_/ > b.env
        echo KAFKA_CLUSTER_ID=other >> b.env
        echo KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP=CONTROLLER:SASL_SSL >> b.env
        echo KAFKA_CFG_SASL_MECHANISM_CONTROLLER_PROTOCOL=PLAIN >> b.env
        mkdir -p host/bitnami/kafka; mv data host/bitnami/kafka",
    );
    case.rehearse("-c b.env --data 1=host", 0, &["bitnami/kafka"]);
    case.sh("echo KAFKA_NODE_ID=x >> b.env");
    case.rehearse("-c b.env --data 1=host", 2, &["KAFKA_NODE_ID in b.env:10"]);
}

#[test]
fn an_entry_point_formats_a_new_node() {
    let case = Case::new("image-environment");
    case.sh("rm -r data");
    case.rehearse("-c base.env", 2, &["--unformatted 1"]);
    case.rehearse("-c base.env --unformatted 1", 0, &["formats it"]);
    case.rehearse("-c base.env --unformatted 1 --image other", 1, &[]);
    case.sh("grep -v VOTERS base.env | sed s/KAFKA_/KAFKA_CFG_/ > standalone.env");
    let options = "-c standalone.env --unformatted 1";
    case.rehearse(options, 0, &["bitnami/kafka formats it"]);
    assert!(!case.path("data").exists());
}

#[test]
fn values_of_unavailable_config_providers_stay_unresolved() {
    let case = Case::new("strimzi-secret-provider");
    case.rehearse("-c 1.properties", 0, &["ssl.keystore.certificate.chain"]);
    case.sh("printf '%s\\n' config.providers=strimzisecrets,f 'num.io.threads=${f:missing:n}' \
        config.providers.f.class=org.apache.kafka.common.config.provider.FileConfigProvider >> 1.properties");
    case.rehearse("-c 1.properties", 0, &["num.io.threads"]);
    case.sh("sed s,:missing:,:./missing:, 1.properties | sed s/=strimzisecrets,f/=f/ > local");
    case.rehearse("-c local", 2, &["cannot read ./missing"]);
    case.rehearse("-c local --data 1=data-1", 0, &["num.io.threads"]);
    case.sh("echo 'node.id=${strimzisecrets:a/b:id}' >> 1.properties");
    let parts = ["node.id is needed", "1.properties:13"];
    case.rehearse("-c 1.properties", 2, &parts);
}

#[test]
fn an_invalid_schedule_line_is_rejected() {
    let case = Case::new("drive-bad-line");
    let drive = "kraftsim drive --kafka 4.4.0 < s.jsonl";
    let parts = ["line 1: invalid JSON", "line 2: no valid `init`"];
    let output = case.expect(drive, 2, &parts);
    assert!(!output.contains("jackson"));
    let init = "\u{feff}{\"cmd\":\"init\",\"nodes\":[1]}\r\n\n";
    for bad_line in [
        "[]",
        r#"{"cmd":"advanse"}"#,
        r#"{"cmd":"advance"}"#,
        r#"{"cmd":"advance","ms":"x"}"#,
    ] {
        case.write("s.jsonl", format!("{init}{bad_line}"));
        case.expect(drive, 2, &["in 1 of its lines", "line 3:"]);
    }
    case.write("s.jsonl", format!("{init}{}", r#"{"cmd":"poll","node":2}"#));
    case.expect(drive, 0, &[r#""ok":false"#]);
}

#[test]
fn an_unmodelled_release_is_not_treated_as_a_typo() {
    let case = Case::new("release-outside-range");
    for command in [
        "rehearse -c 1.properties --on",
        "info -c 1.properties --kafka",
        "explain",
    ] {
        for (release, message) in [
            ("7.9.0", "Kafka 3.9"),
            ("3.8.0", "may behave differently"),
            ("3.4", "reads the directories of Kafka 3.4"),
            ("3.5.2", "rehearsed from a restart on a modelled release"),
        ] {
            let line = format!("kraftsim {command} {release}");
            let text = case.expect(&line, 2, &["is not modelled", message]);
            assert!(!text.contains("did you mean"), "{text}");
        }
    }
    case.expect("kraftsim drive --kafka 4.4", 2, &["did you mean 4.4.0?"]);
}

#[test]
fn only_3_9_0_refuses_a_controller_listener_on_all_addresses() {
    let case = Case::new("release-outside-range");
    let rehearse = "kraftsim rehearse -c 1.properties -c 2.properties -c 3.properties --seeds 1 --require active";
    case.expect(&format!("{rehearse} --on 3.9.0"), 2, &["KAFKA-18281"]);
    case.expect(&format!("{rehearse} --on 3.9.1"), 0, &[]);
}
