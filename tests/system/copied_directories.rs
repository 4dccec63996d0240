//! Tests directories that were copied from several hosts, and configurations of containers and operators.

use std::fs;
use std::path::Path;

use kraftsim_tests::cli::CliOutput;
use kraftsim_tests::repository::root;
use tar::Builder;

use crate::support::{Workdir, assert_contains, run_with_configs, split_args};

/// The path of the log directory on every host.
const HOST_LOG_DIR: &str = "var/lib/kafka/data";
const METADATA_KEPT: &str = "the given metadata is kept";

/// The path of a log directory that a real controller wrote.
fn data_dir(node: u32) -> String {
    let data = format!("simulations/upgrades/three-controllers/node-{node}/data");
    root().join(data).display().to_string()
}

/// Writes the `server.properties` of three hosts, and returns the folder and the paths. `{n}` in `extra_lines` becomes the node id.
fn write_configs(extra_lines: &str) -> (Workdir, Vec<String>) {
    let folder = Workdir::new();
    let voters = "1@controller-1:9093,2@controller-2:9093,3@controller-3:9093";
    let paths = [1, 2, 3].map(|node| {
        let text = format!(
            "process.roles=controller\nnode.id={{n}}\ncontroller.listener.names=CONTROLLER\nlisteners=CONTROLLER://controller-{{n}}:9093\n\
             controller.quorum.voters={voters}\nlog.dirs=/{HOST_LOG_DIR}\n{extra_lines}\n"
        );
        let text = text.replace("{n}", &node.to_string());
        folder.write(&format!("{node}.properties"), text)
    });
    (folder, paths.to_vec())
}

fn rehearse(configs: &[String], data: &[String]) -> CliOutput {
    let data: Vec<&str> = data.iter().flat_map(|data| ["--data", data]).collect();
    let args = split_args("rehearse --on 3.9.2 --seeds 2 --now 2026-12-17", &data);
    run_with_configs(&args, configs)
}

fn assert_metadata_kept(output: &CliOutput) {
    assert_contains(output.out.split("\n\n").next().unwrap(), METADATA_KEPT);
    output.assert_code(0);
}

/// Archives a node's log directory under `name`, like `tar cz` on a host. Returns the `--data` value for the archive.
fn pack(folder: &Path, node: u32, name: &str) -> String {
    let path = folder.join(format!("{node}.tar.gz"));
    let gzip = flate2::write::GzEncoder::new(
        fs::File::create(&path).unwrap(),
        flate2::Compression::fast(),
    );
    let mut archive = Builder::new(gzip);
    archive.append_dir_all(name, data_dir(node)).unwrap();
    archive.into_inner().unwrap().finish().unwrap();
    format!("{node}={}", path.display())
}

#[test]
fn hosts_may_use_the_same_log_dirs_path() {
    let (folder, configs) = write_configs("");
    let data_args = [1, 2, 3].map(|node| format!("{node}={}", data_dir(node)));
    assert_metadata_kept(&rehearse(&configs, &data_args));
    // An archive may be relative to the root directory of the host, or to the parent of the log directory.
    for name in [HOST_LOG_DIR, "data"] {
        let archives = [1, 2, 3].map(|node| pack(folder.path(), node, name));
        assert_metadata_kept(&rehearse(&configs, &archives));
    }
}

#[test]
fn a_data_path_without_a_log_directory_is_an_error() {
    let (folder, configs) = write_configs("");
    let empty = folder.path().display().to_string();
    for data in [format!("1={empty}"), "1=no/such/place".to_owned()] {
        let output = rehearse(&configs[..1], &[data]);
        crate::support::assert_bad_input(&output, "no log directory");
    }
    let unconfigured_node_data = format!("7={}", data_dir(1));
    let output = rehearse(&configs[..1], &[unconfigured_node_data]);
    assert_contains(&output.err, "no configuration is given for node 7");
}

/// With port mapping, the address of a voter matches its advertised listener instead of its bound listener.
#[test]
fn a_voter_address_may_match_an_advertised_listener() {
    let (_folder, configs) = write_configs(
        "advertised.listeners=CONTROLLER://outside:1909{n}\n\
         controller.quorum.voters=1@outside:19091,2@outside:19092,3@outside:19093",
    );
    let data = [1, 2, 3].map(|node| format!("{node}={}", data_dir(node)));
    rehearse(&configs, &data).assert_code(2);
    let data: Vec<&str> = data.iter().flat_map(|data| ["--data", data]).collect();
    let line = "rehearse --on 3.9.2 --seeds 2 --now 2026-12-17 --assume voter-addresses";
    assert_metadata_kept(&run_with_configs(&split_args(line, &data), &configs));
}

#[test]
fn container_environment_files_are_accepted() {
    let folder = Workdir::new();
    let text = "PATH=/opt/kafka/bin\nKAFKA_HEAP_OPTS=-Xmx1g\nKAFKA_NODE_ID=1\nKAFKA_PROCESS_ROLES=controller\n\
                KAFKA_CONTROLLER_LISTENER_NAMES=CONTROLLER\nKAFKA_LISTENERS=CONTROLLER://:9093\n\
                KAFKA_CONTROLLER_QUORUM_VOTERS=1@controller-1:9093\nKAFKA_LOG_DIRS=/var/lib/kafka/data\n";
    let path = folder.write("kafka.env", text);
    let data = format!("1={}", data_dir(1));
    assert_metadata_kept(&rehearse(&[path], &[data]));
}

/// The configuration refers to keystores and passwords that exist only inside the pod.
#[test]
fn strimzi_properties_are_accepted() {
    let folder = Workdir::new();
    let text = "node.id=1\nprocess.roles=controller\ncontroller.listener.names=CONTROLPLANE-9090\n\
                listeners=CONTROLPLANE-9090://0.0.0.0:9090\nlistener.security.protocol.map=CONTROLPLANE-9090:SSL\n\
                controller.quorum.voters=1@c-1.c-kafka-brokers.kafka.svc.cluster.local:9090\n\
                log.dirs=/var/lib/kafka/data-0/kafka-log1\nmetadata.log.dir=/var/lib/kafka/data-0/kafka-log1\n\
                config.providers=strimzienv\n\
                config.providers.strimzienv.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider\n\
                config.providers.strimzienv.param.allowlist.pattern=.*\n\
                listener.name.controlplane-9090.ssl.keystore.location=/tmp/kafka/cluster.keystore.p12\n\
                listener.name.controlplane-9090.ssl.keystore.password=${strimzienv:CERTS_STORE_PASSWORD}\n\
                listener.name.controlplane-9090.ssl.keystore.type=PKCS12\n\
                listener.name.controlplane-9090.ssl.client.auth=required\n\
                authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer\n\
                super.users=User:CN=c-kafka,O=io.strimzi\n";
    let path = folder.write("strimzi.properties", text);
    let data = format!("1={}", data_dir(1));
    let output = rehearse(&[path], &[data]);
    assert_metadata_kept(&output);
    assert_eq!(output.err, "");
}
