//! Tests that any value that may be a credential is redacted, unless `--show-secrets` is set.

use std::fs;

use kraftsim_tests::cli::{run_cli, unpack_golden};
use kraftsim_tests::repository::root;

use crate::support::{Workdir, assert_contains, write_file};

const SECRET: &str = "hunter2";

/// Config keys whose values may be secret: Kafka's own keys, misspelled keys, and plugin keys.
const KEYS: [&str; 5] = [
    "ssl.keystore.password",
    "ssl.keystore.passwrod",
    "config.providers.vault.param.token",
    "listener.name.controller.plain.sasl.jaas.config",
    "my.plugin.code",
];

#[test]
fn unknown_properties_are_redacted_in_every_output() {
    let tmp = unpack_golden("c-restart-static-4.4.0");
    let config = tmp.config("phase-2/node-1");
    let original_text = fs::read_to_string(&config).unwrap();
    let lines = |value: &str| KEYS.map(|key| format!("{key}={value}\n")).concat();
    write_file(&config, format!("{original_text}{}", lines(SECRET)));
    let other = tmp.write(
        "other.properties",
        &format!("{original_text}{}", lines("x")),
    );
    for args in [
        &["inspect", &config][..],
        &["inspect", &config, "--json"],
        &["inspect", &config, "--diff", &other],
        &["inspect", &config, "--diff", &other, "--json"],
        &["rehearse", "-c", &config, "--on", "4.4.0"],
        &["rehearse", "-c", &config, "--on", "4.4.0", "--json"],
    ] {
        let output = run_cli(args);
        assert!(!output.out.is_empty(), "{args:?}: {output:?}");
        assert!(!output.out.contains(SECRET), "{args:?}: {output:?}");
        assert!(!output.err.contains(SECRET), "{args:?}: {output:?}");
    }
    let unredacted_output = run_cli(&["inspect", &config, "--show-secrets"]).out;
    assert_eq!(
        unredacted_output.matches(SECRET).count(),
        KEYS.len(),
        "{unredacted_output}"
    );
    assert!(unredacted_output.contains("process.roles = controller"));
}

/// Replays a recorded config record that was changed to set a broker password, and prints the log and the image.
#[test]
fn config_records_are_redacted_in_scenario_output() {
    let recorded = root().join("tests/kafka-recordings/histories/l3-autojoin-4.4.0/result.json");
    let recorded = fs::read_to_string(recorded).unwrap();
    let metrics_config_record =
        r#""resourceType": 16, "resourceName": "m1-0", "name": "interval.ms", "value": "1000""#;
    for key in KEYS {
        let password_record = format!(
            r#""resourceType": 4, "resourceName": "1", "name": "{key}", "value": "{SECRET}""#
        );
        let changed = recorded.replace(metrics_config_record, &password_record);
        assert_ne!(changed, recorded);
        let folder = Workdir::new();
        folder.write("r.json", changed);
        let text = "controllers 1\nstart-time 0s\nformat 1\nstart 1\nrun 3s\nwrite r.json/3/15-16\nrun 1s\nlog 1\nimage 1\n";
        let scenario = folder.write("a.scenario", text);
        for options in [&[][..], &["--json", "--trace"], &["--bless"]] {
            let output = run_cli(&[&["run", &scenario], options].concat());
            assert!(
                !output.out.contains(SECRET),
                "{key}, {options:?}: {output:?}"
            );
        }
        let blessed = fs::read_to_string(&scenario).unwrap();
        assert_contains(&blessed, &format!("{key} = (redacted)"));
        assert!(!blessed.contains(SECRET), "{blessed}");
    }
}

#[test]
fn an_error_message_does_not_echo_a_password() {
    let folder = Workdir::new();
    for line in [
        "set 1 ssl.kay.password hunter2",
        "set 1 ssl.key.password x hunter2",
        "sett 1 ssl.key.password hunter2",
        "at 5s set 1 ssl.key.password hunter2",
        "set 1 ssl.key.password hunter2\n| x",
    ] {
        let scenario = folder.write("a.scenario", format!("controllers 1\n{line}\n"));
        for options in [&[][..], &["--json"]] {
            let output = run_cli(&[&["run", &scenario], options].concat());
            assert_ne!(output.code, 0, "{line}: {output:?}");
            let printed = output.out + &output.err;
            assert!(!printed.contains(SECRET), "{line}: {printed}");
        }
    }
    let cluster = "a3JhZnRzaW0tb3JhY2xlMQ";
    let format_args = ["format", "-c", "x", "-t", cluster, "--kafka", "4.4.0"];
    for credential in [
        &["-S", "SCRAM-SHA-256=[name=a,", "password=hunter2]"][..],
        &["-S", "SCRAM-SHA-256=[name=a,password=x", "hunter2]"],
        &["--scram=SCRAM-SHA-256=[name=a,password=hunter2]"],
        &["--standalone=hunter2"],
    ] {
        let output = run_cli(&[&format_args, credential].concat());
        assert_eq!(output.code, 1, "{credential:?}: {output:?}");
        assert!(!output.err.contains(SECRET), "{credential:?}: {output:?}");
    }
}
