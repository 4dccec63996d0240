//! Runs `kraftsim live` controllers as child processes in a temporary directory, and sends requests to them.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::path::PathBuf;
use std::process::Child;
use std::sync::atomic::{AtomicU8, Ordering};
use std::time::{Duration, Instant};

use bytes::Bytes;
use itertools::Itertools as _;
use protocol::controller::{ConfigResource, ControllerRequest, ResourceKind, SetConfigs};
use protocol::message::Errors;
use protocol::transit::request_frame;
use protocol::wire::Message;
use protocol::wire::controller_rpc::{ControllerApi, ControllerMessage};
use protocol::wire::frame::{Frame, ResponseHeader};

use crate::workdir::{Workdir, assert_contains};

const TIMEOUT: Duration = Duration::from_mins(2);
pub(super) const FIRST_SEGMENT: &str = "__cluster_metadata-0/00000000000000000000.log";

pub(super) struct LiveCluster {
    pub folder: Workdir,
    pub ports: BTreeMap<i32, u16>,
    children: BTreeMap<i32, Child>,
}

pub(super) fn wait_for<T>(description: &str, mut attempt: impl FnMut() -> Option<T>) -> T {
    let started_at = Instant::now();
    loop {
        if let Some(value) = attempt() {
            return value;
        }
        assert!(started_at.elapsed() < TIMEOUT, "waited for {description}");
        std::thread::sleep(Duration::from_millis(20));
    }
}

/// Returns a free port below the ephemeral range, so that no outgoing connection takes the port before the node binds it.
fn free_port() -> u16 {
    static NEXT: AtomicU8 = AtomicU8::new(0);
    let first = 10_000 + (std::process::id() % 70) as u16 * 256;
    wait_for("a port", || {
        let port = first + u16::from(NEXT.fetch_add(1, Ordering::Relaxed));
        TcpListener::bind(("127.0.0.1", port))
            .is_ok()
            .then_some(port)
    })
}

impl LiveCluster {
    /// Configures and formats a static quorum of `node_count` controllers, without starting them.
    pub(super) fn new(node_count: i32) -> Self {
        let ports = (1..=node_count).map(|node| (node, free_port())).collect();
        let cluster = LiveCluster {
            folder: Workdir::new(),
            ports,
            children: BTreeMap::new(),
        };
        for node in 1..=node_count {
            cluster.configure(node, "");
            let line =
                format!("format --kafka 4.4.0 -c {node}.properties -t a3JhZnRzaW0tdGVzdHMtMQ");
            cluster.folder.run_ok(&line);
        }
        cluster
    }

    /// A sole controller that was started with these options, and has committed a write.
    pub(super) fn running(options: &str) -> Self {
        let mut cluster = LiveCluster::new(1);
        cluster.start(1, options);
        cluster.commit_config("7000001");
        cluster
    }

    pub(super) fn configure(&self, node: i32, extra_properties: &str) {
        let voter = |(node, port)| format!("{node}@localhost:{port}");
        let text = format!(
            "process.roles=controller\nnode.id={node}\ncontroller.listener.names=CONTROLLER\nlisteners=CONTROLLER://:{}\n\
             controller.quorum.voters={}\nlog.dirs=data-{node}\n{extra_properties}\n",
            self.ports[&node],
            self.ports.iter().map(voter).join(",")
        );
        self.folder.write(&format!("{node}.properties"), text);
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.folder.join(name)
    }

    pub(super) fn read_segment(&self, node: i32) -> Vec<u8> {
        fs::read(self.path(&format!("data-{node}/{FIRST_SEGMENT}"))).unwrap_or_default()
    }

    fn spawn(&self, line: &str, output_file: &str) -> Child {
        let output = File::create(self.path(output_file)).unwrap();
        self.folder
            .command(line)
            .stdout(output.try_clone().unwrap())
            .stderr(output)
            .spawn()
            .unwrap()
    }

    /// Runs a command, and returns its exit status (-1 if it was killed) and its combined stdout and stderr.
    pub(super) fn run(&self, line: &str) -> (i32, String) {
        let mut child = self.spawn(line, "out");
        let started_at = Instant::now();
        wait_for(line, || {
            child
                .try_wait()
                .unwrap()
                .map(drop)
                .or_else(|| (started_at.elapsed() > TIMEOUT / 2).then(|| child.kill().unwrap()))
        });
        let code = child.wait().unwrap().code().unwrap_or(-1);
        (code, self.folder.read("out"))
    }

    /// Runs a command, and asserts its exit status and that its output contains `message`.
    #[track_caller]
    pub(super) fn expect(&self, line: &str, code: i32, message: &str) {
        let (actual, output) = self.run(line);
        assert_eq!(actual, code, "{message}: {output}");
        assert_contains(&output, message);
    }

    pub(super) fn start(&mut self, node: i32, options: &str) {
        let child = self.spawn(
            &format!("live -c {node}.properties --kafka 4.4.0 {options}"),
            &format!("{node}.out"),
        );
        self.children.insert(node, child);
        wait_for("the listener", || {
            let output = self.output(node);
            assert!(!output.contains("error:"), "{output}");
            output.contains("listens").then_some(())
        });
    }

    pub(super) fn output(&self, node: i32) -> String {
        self.folder.read(&format!("{node}.out"))
    }

    /// Sends a signal to a node, and returns its exit code, or `None` if the signal killed it.
    pub(super) fn kill(&mut self, node: i32, signal: &str) -> Option<i32> {
        let mut child = self.children.remove(&node).unwrap();
        self.folder.shell(&format!("kill -{signal} {}", child.id()));
        child.wait().unwrap().code()
    }

    pub(super) fn connect(&self, node: i32) -> TcpStream {
        let stream = TcpStream::connect(("127.0.0.1", self.ports[&node])).unwrap();
        stream.set_read_timeout(Some(TIMEOUT)).unwrap();
        stream
    }

    /// Retries a config write on all nodes until one acknowledges it, and returns that node's id.
    pub(super) fn commit_config(&self, value: &str) -> i32 {
        wait_for("a write", || {
            let mut nodes = self.children.keys().copied();
            nodes.find(|node| try_write(&mut self.connect(*node), value))
        })
    }
}

impl Drop for LiveCluster {
    fn drop(&mut self) {
        for child in self.children.values_mut() {
            child.kill().unwrap();
            child.wait().unwrap();
        }
    }
}

/// Sends a request and returns the response frame, or `None` if the node has closed the connection.
pub(super) fn exchange(stream: &mut TcpStream, request: &[u8]) -> Option<Bytes> {
    let mut size = [0; 4];
    if let Err(error) = stream
        .write_all(request)
        .and_then(|()| stream.read_exact(&mut size))
    {
        assert_ne!(
            error.kind(),
            std::io::ErrorKind::WouldBlock,
            "the node neither responded nor closed the connection"
        );
        return None;
    }
    let mut frame = vec![0; u32::from_be_bytes(size) as usize];
    stream.read_exact(&mut frame).unwrap();
    Some(frame.into())
}

/// Sets the cluster-wide `log.retention.ms` to `value`, and returns whether the node acknowledged the write.
pub(super) fn try_write(stream: &mut TcpStream, value: &str) -> bool {
    let request = ControllerRequest::SetConfigs(SetConfigs {
        resource: ConfigResource {
            kind: ResourceKind::Broker,
            name: String::new(),
        },
        values: vec![("log.retention.ms".to_owned(), value.to_owned())],
    });
    let api = ControllerApi::IncrementalAlterConfigs.into();
    let message = ControllerMessage::from_request(&request, 1).unwrap();
    let request = request_frame(api, 1, 7, Message::Controller(message)).unwrap();
    exchange(stream, &request).is_some_and(|frame| {
        let frame = Frame::<ResponseHeader>::decode(api, 1, &frame).unwrap();
        let Message::Controller(ControllerMessage::IncrementalAlterConfigsResponse(body)) =
            frame.message
        else {
            panic!("{frame:?}");
        };
        body.responses[0].error_code == Errors::NONE
    })
}
