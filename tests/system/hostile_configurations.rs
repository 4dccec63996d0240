//! Tests that malicious `server.properties` files are rejected quickly, with a short and clear error.
#![cfg(feature = "full-tests")]

use std::iter::repeat;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::time::{Duration, Instant};

use kraftsim_tests::cli::{CliOutput, run_cli};

use crate::support::{Workdir, run_format, split_args};

const VALID_CONFIG: &str = "process.roles=controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n\
                     listeners=CONTROLLER://:9093\ncontroller.quorum.voters=1@h:9093\n";

fn rehearse(config: &str) -> CliOutput {
    run_cli(&split_args(
        "rehearse --on 4.4.0 --unformatted 1",
        &["-c", config],
    ))
}

fn format(config: &str) -> CliOutput {
    run_format(config, "a3JhZnRzaW0tb3JhY2xlMQ", "4.4.0")
}

fn comma_list(count: usize, item: impl Fn(usize) -> String) -> String {
    (0..count).map(item).collect::<Vec<_>>().join(",")
}

/// Properties with a value that references `path` through a config provider, `times` times.
fn file_provider_config(path: &Path, times: usize) -> String {
    let class = "org.apache.kafka.common.config.provider.FileConfigProvider";
    let value = format!("${{p:{}:k}}", path.display()).repeat(times);
    format!("config.providers=p\nconfig.providers.p.class={class}\nx={value}\n")
}

/// Properties that kraftsim refuses to read (`format` exits with 2), each with a part of the expected error.
fn unreadable_cases(folder: &Path) -> Vec<(String, &'static str)> {
    vec![
        ("log.dirs=/a\\u12".to_owned(), "properties file"),
        (
            format!("log.dirs={}", "\\\n".repeat(700_000)),
            "at most 1048576",
        ),
        (
            format!(
                "log.dirs={}",
                comma_list(100_000, |index| format!("/d{index}"))
            ),
            "log.dirs contains 100000 items, and at most 1000",
        ),
        (
            format!(
                "controller.quorum.voters={}",
                comma_list(90_000, |index| format!("{index}@h:1"))
            ),
            "controller.quorum.voters contains 90000 items",
        ),
        (
            format!(
                "listener.security.protocol.map={}",
                comma_list(90_000, |index| format!("N{index}:SSL"))
            ),
            "listener.security.protocol.map contains 90000 items",
        ),
        (
            file_provider_config(&folder.join("large"), 17),
            "config providers give",
        ),
    ]
}

/// Properties that Kafka also rejects (`format` exits with 1), each with a part of the expected error.
fn invalid_cases(folder: &Path) -> Vec<(String, &'static str)> {
    vec![
        // A file that is too large, a link to a device, and a missing file. None of them may make the program hang.
        (
            file_provider_config(&folder.join("larger"), 1),
            "cannot read",
        ),
        (
            file_provider_config(&folder.join("zeros"), 1),
            "cannot read",
        ),
        (
            file_provider_config(&folder.join("nowhere"), 1),
            "cannot read",
        ),
        (format!("node.id={}", "9".repeat(900_000)), "node.id=999"),
        (
            format!("controller.quorum.voters=1@{} :1", "h".repeat(900_000)),
            "ID@HOST:PORT",
        ),
        (
            format!("listeners={}://:1", "L".repeat(900_000)),
            "gives no security protocol",
        ),
        (
            "listeners=\u{1b}[31mred://:1".to_owned(),
            "listeners contains",
        ),
    ]
}

#[test]
fn malicious_input_is_rejected_quickly_with_a_short_error() {
    let folder = Workdir::new();
    folder.write("large", "#".repeat(1 << 20));
    folder.write("larger", "#".repeat((1 << 20) + 1));
    symlink("/dev/zero", folder.join("zeros")).unwrap();
    let unreadable = unreadable_cases(folder.path()).into_iter().zip(repeat(2));
    let invalid = invalid_cases(folder.path()).into_iter().zip(repeat(1));
    for ((lines, expected_error), format_exit) in unreadable.chain(invalid) {
        let config = folder.write("server.properties", format!("{VALID_CONFIG}{lines}\n"));
        let start_time = Instant::now();
        for (output, exit) in [(rehearse(&config), 2), (format(&config), format_exit)] {
            let excerpt = &lines.chars().take(60).collect::<String>();
            assert_eq!(output.code, exit, "{excerpt}: {:.2000}", output.err);
            let printed = output.out + &output.err;
            assert!(
                kraftsim_tests::cli::unwrapped(&printed).contains(expected_error),
                "{excerpt}: {printed:.2000}"
            );
            assert!(
                printed.len() < 4096,
                "{excerpt}: {} bytes of output",
                printed.len()
            );
            let is_control_char = |character: char| character.is_control() && character != '\n';
            assert!(
                !printed.contains(is_control_char),
                "{excerpt}: {printed:.2000}"
            );
        }
        assert!(
            start_time.elapsed() < Duration::from_secs(20),
            "{expected_error}: {:?}",
            start_time.elapsed()
        );
    }
}
