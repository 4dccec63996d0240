//! Malicious `server.properties` files. They must quickly give a clear and short error, with exit status 2.

use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::time::{Duration, Instant};

use kraftsim_tests::cli::{Answer, ask};

const VALID: &str = "process.roles=controller\nnode.id=1\ncontroller.listener.names=CONTROLLER\n\
                     listeners=CONTROLLER://:9093\ncontroller.quorum.voters=1@h:9093\n";

fn rehearse(config: &str) -> Answer {
    ask(&[
        "rehearse",
        "-c",
        config,
        "--on",
        "4.4.0",
        "--unformatted",
        "1",
    ])
}

fn format(config: &str) -> Answer {
    let cluster = "a3JhZnRzaW0tb3JhY2xlMQ";
    ask(&["format", "-c", config, "-t", cluster, "--kafka", "4.4.0"])
}

/// A list with this number of comma-separated items.
fn list(count: usize, item: impl Fn(usize) -> String) -> String {
    (0..count).map(item).collect::<Vec<_>>().join(",")
}

/// A value that refers to a file this number of times.
fn provided(path: &Path, times: usize) -> String {
    let class = "org.apache.kafka.common.config.provider.FileConfigProvider";
    let value = format!("${{p:{}:k}}", path.display()).repeat(times);
    format!("config.providers=p\nconfig.providers.p.class={class}\nx={value}\n")
}

/// Additional lines that the command line refuses to read, with words from the error.
fn unreadable(folder: &Path) -> Vec<(String, &'static str)> {
    vec![
        ("log.dirs=/a\\u12".to_owned(), "properties file"),
        (
            format!("log.dirs={}", "\\\n".repeat(700_000)),
            "at most 1048576",
        ),
        (
            format!("log.dirs={}", list(100_000, |at| format!("/d{at}"))),
            "log.dirs contains 100000 items, and at most 1000",
        ),
        (
            format!(
                "controller.quorum.voters={}",
                list(90_000, |at| format!("{at}@h:1"))
            ),
            "controller.quorum.voters contains 90000 items",
        ),
        (
            format!(
                "listener.security.protocol.map={}",
                list(90_000, |at| format!("N{at}:SSL"))
            ),
            "listener.security.protocol.map contains 90000 items",
        ),
        (provided(&folder.join("large"), 17), "config providers give"),
    ]
}

/// Lines that Kafka refuses too.
fn refused(folder: &Path) -> Vec<(String, &'static str)> {
    vec![
        // A file that is too large, a link to a device, and a missing file. The program must not wait for them.
        (provided(&folder.join("larger"), 1), "cannot read"),
        (provided(&folder.join("zeros"), 1), "cannot read"),
        (provided(&folder.join("nowhere"), 1), "cannot read"),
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
fn hostile_input_is_refused_quickly_and_briefly() {
    let folder = tempfile::tempdir().unwrap();
    let config = folder.path().join("server.properties");
    fs::write(folder.path().join("large"), "#".repeat(1 << 20)).unwrap();
    fs::write(folder.path().join("larger"), "#".repeat((1 << 20) + 1)).unwrap();
    symlink("/dev/zero", folder.path().join("zeros")).unwrap();
    let unreadable = unreadable(folder.path());
    let cases = unreadable
        .into_iter()
        .map(|(lines, words)| (lines, words, 2));
    let refused = refused(folder.path())
        .into_iter()
        .map(|(lines, words)| (lines, words, 1));
    for (lines, words, format_exit) in cases.chain(refused) {
        fs::write(&config, format!("{VALID}{lines}\n")).unwrap();
        let path = config.to_str().unwrap();
        let begun = Instant::now();
        for (answer, exit) in [(rehearse(path), 2), (format(path), format_exit)] {
            let shown = &lines.chars().take(60).collect::<String>();
            assert_eq!(answer.code, exit, "{shown}: {:.2000}", answer.err);
            let printed = answer.out + &answer.err;
            assert!(printed.contains(words), "{shown}: {printed:.2000}");
            assert!(
                printed.len() < 4096,
                "{shown}: {} bytes are said",
                printed.len()
            );
            let control = |letter: char| letter.is_control() && letter != '\n';
            assert!(!printed.contains(control), "{shown}: {printed:.2000}");
        }
        assert!(
            begun.elapsed() < Duration::from_secs(20),
            "{words}: {:?}",
            begun.elapsed()
        );
    }
}
