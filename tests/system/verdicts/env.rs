//! A test environment that holds a cluster's files in a temporary folder, and runs commands and recovery procedures on them.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use kraftsim_tests::cli::{CliOutput, run_cli, unpack_history, unwrapped};
use kraftsim_tests::repository::root;
use serde_json::Value;
use tempfile::TempDir;

pub(super) use crate::support::{files, get_property, list, set_property, strings_at};

pub(super) const METADATA_LOG_DIR: &str = "__cluster_metadata-0";
pub(super) const VOTERS_KEY: &str = "controller.quorum.voters";

pub(super) struct TestEnv {
    folder: TempDir,
    pub configs: Vec<String>, // The path of each node's configuration.
}

pub(super) fn metadata_dir(config: impl AsRef<Path>) -> PathBuf {
    let dirs =
        get_property(&config, "metadata.log.dir").or_else(|| get_property(&config, "log.dirs"));
    dirs.unwrap().split(',').next().unwrap().into()
}

pub(super) fn edit_file(file: &Path, edit: impl FnOnce(&mut Vec<u8>)) {
    let mut bytes = fs::read(file).unwrap();
    edit(&mut bytes);
    fs::write(file, bytes).unwrap();
}

/// Asserts the exit status, and that stdout contains `parts` in order, wherever its lines break.
#[track_caller]
pub(super) fn assert_output(output: &CliOutput, code: u8, parts: &[&str]) {
    assert_eq!(output.code, code, "{}{}", output.out, output.err);
    let text = unwrapped(&output.out);
    let mut rest = text.as_str();
    for part in parts {
        let split = rest.split_once(&unwrapped(part));
        rest = split
            .unwrap_or_else(|| panic!("no `{part}` at its place in:\n{}", output.out))
            .1;
    }
}

impl TestEnv {
    fn new(folder: TempDir) -> TestEnv {
        TestEnv {
            folder,
            configs: Vec::new(),
        }
    }

    /// Copies a misconfigured cluster from `tests/inputs/misconfigured-clusters`. The folder's name has special characters, to test shell quoting.
    pub(super) fn from_case(name: &str) -> TestEnv {
        let folder = tempfile::Builder::new()
            .prefix("it's $x ")
            .tempdir()
            .unwrap();
        let from = root()
            .join("tests/inputs/misconfigured-clusters")
            .join(name)
            .join(".");
        let mut copy = Command::new("cp");
        copy.arg("-R").arg(from).arg(folder.path());
        assert!(copy.status().unwrap().success());
        let mut env = TestEnv::new(folder);
        env.add_configs("");
        env
    }

    /// Runs a scenario, and keeps the final files of its nodes.
    pub(super) fn from_scenario(scenario: &str) -> TestEnv {
        let mut env = TestEnv::new(TempDir::new().unwrap());
        let paths = [env.path("a.scenario"), env.path("kept")];
        fs::write(&paths[0], scenario).unwrap();
        let [scenario, output_dir] = paths.map(|path| path.display().to_string());
        let output = run_cli(&["run", &scenario, "--keep", &output_dir]);
        assert!(!output.out.is_empty(), "{output:?}");
        let configs = env.shell("find \"$PWD/kept\" -name server.properties | sort");
        env.configs = configs.lines().map(str::to_owned).collect();
        env
    }

    /// Unpacks the recorded cluster `tests/kafka-recordings/broker-upgrades/<name>`.
    pub(super) fn with_brokers(name: &str) -> TestEnv {
        let mut env = TestEnv::new(TempDir::new().unwrap());
        let archive = root().join(format!(
            "tests/kafka-recordings/broker-upgrades/{name}/input.tar.gz"
        ));
        fs::copy(archive, env.path("input.tar.gz")).unwrap();
        env.shell("tar -xzf input.tar.gz && rm input.tar.gz");
        env.add_configs("");
        env
    }

    /// Adds the configurations in `folder`, and rewrites their log directories as absolute paths within the temporary folder.
    pub(super) fn add_configs(&mut self, folder: &str) {
        for config in files(&self.path(folder), ".properties") {
            for key in ["log.dirs", "metadata.log.dir"] {
                if let Some(dirs) = get_property(&config, key) {
                    let dirs = dirs
                        .split(',')
                        .map(|dir| self.path(dir).display().to_string());
                    set_property(&config, key, &dirs.collect::<Vec<_>>().join(","));
                }
            }
            self.configs.push(config.display().to_string());
        }
    }

    /// A healthy combined node (broker and controller) of 3.9.2 with the topic `orders` and its messages.
    pub(super) fn combined() -> TestEnv {
        let env = TestEnv::from_case("changed-node-id");
        env.set_config(0, "node.id", "1");
        env.set_config(0, VOTERS_KEY, "1@127.0.0.1:17101");
        env
    }

    /// Unpacks the directories of the recorded cluster `name`, as saved at the stage `label`, such as `final`.
    pub(super) fn from_history(name: &str, label: &str) -> TestEnv {
        let (folder, configs) = unpack_history(name, label);
        TestEnv { folder, configs }
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    /// The metadata log directory of the node whose configuration is `configs[index]`.
    pub(super) fn log_path(&self, index: usize) -> PathBuf {
        metadata_dir(&self.configs[index]).join(METADATA_LOG_DIR)
    }

    pub(super) fn run(&self, line: &str) -> CliOutput {
        self.run_with(line, &self.configs, &[])
    }

    #[track_caller]
    pub(super) fn check(&self, line: &str, code: u8, parts: &[&str]) {
        assert_output(&self.run(line), code, parts);
    }

    pub(super) fn set_config(&self, index: usize, key: &str, value: &str) {
        set_property(&self.configs[index], key, value);
    }

    /// Runs kraftsim with `-c` for each of `configs`. Except for `format`, it also passes a fixed `--now` and defaults to four seeds.
    pub(super) fn run_with(
        &self,
        line: &str,
        configs: &[String],
        extra_args: &[&str],
    ) -> CliOutput {
        assert!(configs.iter().all(|config| self.configs.contains(config)));
        let mut args: Vec<&str> = line.split(' ').chain(extra_args.iter().copied()).collect();
        args.extend(configs.iter().flat_map(|config| ["-c", config]));
        if args[0] != "format" {
            args.extend(["--now", "2026-12-17"]);
            args.extend((!line.contains("--seeds")).then_some("--seeds=4"));
        }
        run_cli(&args)
    }

    pub(super) fn json(&self, line: &str) -> Value {
        self.run(&format!("{line} --json")).json()
    }

    pub(super) fn shell(&self, command: &str) -> String {
        let mut shell = Command::new("sh");
        shell.args(["-c", command]).current_dir(self.folder.path());
        let output = shell
            .env("CLUSTER_ID", "a3JhZnRzaW0tb3JhY2xlMQ")
            .output()
            .unwrap();
        assert!(output.status.success(), "{command}: {output:?}");
        String::from_utf8(output.stdout).unwrap()
    }

    /// Runs the commands of a recovery procedure that precede the first node start. `kraftsim` replaces `kafka-storage.sh`.
    pub(super) fn apply_procedure(&self, procedure: &Value) {
        for command in list(&procedure["commands"])
            .iter()
            .take_while(|command| command["action"] != "start")
        {
            let shell = command["shell"].as_str().unwrap_or(":");
            let Some(arguments) = shell.strip_prefix("kafka-storage.sh ") else {
                self.shell(shell);
                continue;
            };
            let args = self.shell(&format!(
                "printf '%s\\n' {arguments} --kafka {}",
                command["release"]
            ));
            let output = run_cli(&args.lines().collect::<Vec<_>>());
            assert_eq!(output.code, 0, "{shell}: {output:?}");
        }
    }
}
