//! A possible credential must be hidden unless the user asks for it, whatever its key is.

use std::fs;

use kraftsim_tests::cli::{ask, unpack_golden};
use kraftsim_tests::repository::root;

const SECRET: &str = "hunter2";

/// Keys whose values may be secret: known keys, typing errors, and keys of plugins.
const KEYS: [&str; 5] = [
    "ssl.keystore.password",
    "ssl.keystore.passwrod",
    "config.providers.vault.param.token",
    "listener.name.controller.plain.sasl.jaas.config",
    "my.plugin.code",
];

#[test]
fn properties_that_no_release_knows_are_hidden_in_every_report() {
    let work = unpack_golden("c-restart-static-4.4.0");
    let config = work.config("phase-2/node-1");
    let given = fs::read_to_string(&config).unwrap();
    let lines = |value: &str| KEYS.map(|key| format!("{key}={value}\n")).concat();
    fs::write(&config, format!("{given}{}", lines(SECRET))).unwrap();
    let other = work.write("other.properties", &format!("{given}{}", lines("x")));
    for args in [
        &["inspect", &config][..],
        &["inspect", &config, "--json"],
        &["inspect", &config, "--diff", &other],
        &["inspect", &config, "--diff", &other, "--json"],
        &["rehearse", "-c", &config, "--on", "4.4.0"],
        &["rehearse", "-c", &config, "--on", "4.4.0", "--json"],
    ] {
        let answer = ask(args);
        assert!(!answer.out.is_empty(), "{args:?}: {answer:?}");
        assert!(!answer.out.contains(SECRET), "{args:?}: {answer:?}");
        assert!(!answer.err.contains(SECRET), "{args:?}: {answer:?}");
    }
    let shown = ask(&["inspect", &config, "--show-secrets"]).out;
    assert_eq!(shown.matches(SECRET).count(), KEYS.len(), "{shown}");
    assert!(shown.contains("process.roles = controller"));
}

/// Records of real Kafka, one of which sets a password of a broker. The scenario uses all commands that print.
#[test]
fn records_of_configurations_are_hidden_in_scenarios() {
    let recorded = root().join("tests/lived/l3-autojoin-4.4.0/result.json");
    let recorded = fs::read_to_string(recorded).unwrap();
    let metric =
        r#""resourceType": 16, "resourceName": "m1-0", "name": "interval.ms", "value": "1000""#;
    for key in KEYS {
        let password = format!(
            r#""resourceType": 4, "resourceName": "1", "name": "{key}", "value": "{SECRET}""#
        );
        let changed = recorded.replace(metric, &password);
        assert_ne!(changed, recorded);
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join("r.json"), changed).unwrap();
        let scenario = folder.path().join("a.scenario");
        let text = "controllers 1\nformat 1\nstart 1\nrun 3s\nwrite r.json/3/15-16\nrun 1s\nlog 1\nimage 1\n";
        fs::write(&scenario, text).unwrap();
        let scenario = scenario.to_str().unwrap();
        for options in [&[][..], &["--json", "--trace"], &["--bless"]] {
            let answer = ask(&[&["run", scenario], options].concat());
            assert!(
                !answer.out.contains(SECRET),
                "{key}, {options:?}: {answer:?}"
            );
        }
        let blessed = fs::read_to_string(scenario).unwrap();
        assert!(
            blessed.contains(&format!("{key} = (redacted)")),
            "{blessed}"
        );
        assert!(!blessed.contains(SECRET), "{blessed}");
    }
}

#[test]
fn a_mistake_does_not_print_the_password_beside_it() {
    let folder = tempfile::tempdir().unwrap();
    let scenario = folder.path().join("a.scenario");
    let path = scenario.to_str().unwrap();
    for line in [
        "set 1 ssl.kay.password hunter2",
        "set 1 ssl.key.password x hunter2",
        "sett 1 ssl.key.password hunter2",
        "at 5s set 1 ssl.key.password hunter2",
        "set 1 ssl.key.password hunter2\n| x",
    ] {
        fs::write(&scenario, format!("controllers 1\n{line}\n")).unwrap();
        for options in [&[][..], &["--json"]] {
            let answer = ask(&[&["run", path], options].concat());
            assert_ne!(answer.code, 0, "{line}: {answer:?}");
            let printed = answer.out + &answer.err;
            assert!(!printed.contains(SECRET), "{line}: {printed}");
        }
    }
    let cluster = "a3JhZnRzaW0tb3JhY2xlMQ";
    let format = ["format", "-c", "x", "-t", cluster, "--kafka", "4.4.0"];
    for credential in [
        &["-S", "SCRAM-SHA-256=[name=a,", "password=hunter2]"][..],
        &["-S", "SCRAM-SHA-256=[name=a,password=x", "hunter2]"],
        &["--scram=SCRAM-SHA-256=[name=a,password=hunter2]"],
        &["--standalone=hunter2"],
    ] {
        let answer = ask(&[&format, credential].concat());
        assert_eq!(answer.code, 1, "{credential:?}: {answer:?}");
        assert!(!answer.err.contains(SECRET), "{credential:?}: {answer:?}");
    }
}
