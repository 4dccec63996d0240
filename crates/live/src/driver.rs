//! Starts a live node (a controller with real sockets, disk and clock) and runs its event loop.

use std::collections::BTreeMap;
use std::fs::File;
use std::io;
use std::time::{Duration, SystemTime};

use crate::server::{Input, Output, Server};
use bytes::Bytes;
use config::ServerConfig;
use determinism::Time;
use node::{Node, Termination};
use releases::Rules;
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Runtime};
use tokio::signal::unix::{SignalKind, signal};
use tokio::sync::mpsc;
use tokio::task::AbortHandle;
use tokio::time::{Instant, sleep, sleep_until};
use tracing::{info, trace};

use crate::directory::Directory;
use crate::error::LiveError;
use crate::limits::MAX_CONNECTIONS;
use crate::network::NetworkPolicy;
use crate::properties::SocketLimits;
use crate::recording::{Start, Writer};
use crate::sockets::{self, Event, OutgoingConnection, Responder};

/// The delay before exit, which lets pending messages reach their sockets.
const LINGER: Duration = Duration::from_millis(50);
/// Caps each sleep, because `Time::MAX` does not fit into an `Instant`.
const MAX_SLEEP: Time = Time::from_secs(3_600);

/// Overrides for the safety checks at startup.
#[derive(Clone, Copy, Debug, Default)]
#[non_exhaustive]
pub struct Options {
    /// Listen on and connect to non-loopback addresses.
    pub allow_remote: bool,
    /// Start on a log that Kafka has written.
    pub allow_foreign_log: bool,
}

/// A node that has bound its port and locked its directory, but has not started yet.
pub struct LiveNode {
    config: ServerConfig,
    runtime: Runtime,
    network: NetworkPolicy,
    listener: TcpListener,
    directory: Directory,
}

impl LiveNode {
    /// Checks the configuration, binds the listener, and locks the directory.
    pub fn open(config: ServerConfig, options: Options) -> Result<Self, LiveError> {
        let network = if options.allow_remote {
            NetworkPolicy::Any
        } else {
            NetworkPolicy::Loopback
        };
        let address = network.validate_config(&config)?;
        let directory = Directory::open(&config.metadata_log_dir, options.allow_foreign_log)?;
        let runtime = Builder::new_current_thread()
            .enable_all()
            .build()
            .map_err(LiveError::Runtime)?;
        // Bind only the first address. Falling back to the other address of `localhost` would hide that the port is in use.
        let bind = async {
            let resolved = network.resolve(&address).await?;
            TcpListener::bind(resolved.get(..1).unwrap_or_default()).await
        };
        let listener = runtime.block_on(bind).map_err(|error| LiveError::Listen {
            address: address.to_string(),
            error,
        })?;
        Ok(LiveNode {
            config,
            runtime,
            network,
            listener,
            directory,
        })
    }

    /// Runs until the node has a fatal fault, or has stopped after SIGTERM or SIGINT. Records all inputs to `record_file`, if set.
    /// `start` supplies the seed and the header of the recording; its wall clock and properties are overwritten with the current ones.
    pub fn run(
        mut self,
        rules: Rules,
        mut start: Start,
        record_file: Option<File>,
    ) -> Result<Termination, LiveError> {
        let unix_time = SystemTime::UNIX_EPOCH.elapsed().unwrap_or_default();
        (start.wall_clock_ms, start.properties) =
            (unix_time.as_millis() as i64, self.config.lines.clone());
        let started_at = Instant::now();
        let node_start = start.node(self.config.clone(), rules);
        let recording = record_file
            .map(|file| Writer::begin(file, start, &self.config, &mut self.directory))
            .transpose()?;
        self.runtime.block_on(async {
            let (events, inbox) = mpsc::channel(MAX_CONNECTIONS);
            stop_on_signals(&events).map_err(LiveError::Runtime)?;
            let node = Node::start(node_start, Time::ZERO, &mut self.directory)?;
            info!(address = %self.listener.local_addr().map_err(LiveError::Runtime)?, "listens");
            let limits = SocketLimits::from_config(&self.config);
            tokio::spawn(sockets::accept(self.listener, limits, events.clone()));
            let driver = Driver {
                node,
                server: Server::default(),
                directory: self.directory,
                recording,
                started_at,
                network: self.network,
                events,
                last_request_id: 0,
                responders: BTreeMap::new(),
                connections: BTreeMap::new(),
            };
            driver.run(inbox).await
        })
    }
}

fn stop_on_signals(events: &mpsc::Sender<Event>) -> io::Result<()> {
    for kind in [SignalKind::terminate(), SignalKind::interrupt()] {
        let mut signal = signal(kind)?;
        let events = events.clone();
        tokio::spawn(async move {
            signal.recv().await;
            info!("shuts down; a leader waits up to 5 s for its successor");
            events.send(Event::Input(Input::Stop)).await.is_ok()
        });
    }
    Ok(())
}

struct Driver {
    node: Node,
    server: Server,
    directory: Directory,
    recording: Option<Writer>,
    started_at: Instant,
    network: NetworkPolicy,
    events: mpsc::Sender<Event>,
    last_request_id: u64,
    responders: BTreeMap<u64, Responder>,
    connections: BTreeMap<u64, (mpsc::UnboundedSender<Bytes>, AbortHandle)>,
}

impl Driver {
    fn now(&self) -> Time {
        Time::from_micros(self.started_at.elapsed().as_micros() as u64)
    }

    /// Runs the event loop until the node exits. The runtime is single-threaded, so socket tasks run only between steps.
    async fn run(mut self, mut inbox: mpsc::Receiver<Event>) -> Result<Termination, LiveError> {
        loop {
            let now = self.now();
            let (deadline, _) = self.server.next_due(&self.node, now);
            let wait = async {
                if deadline <= now {
                    tokio::task::yield_now().await;
                } else {
                    let wake_at = deadline.min(now + MAX_SLEEP);
                    sleep_until(self.started_at + Duration::from_micros(wake_at.as_micros())).await;
                }
            };
            let event = tokio::select! {
                event = inbox.recv() => event,
                () = wait => None,
            };
            let mut exit = match event {
                Some(Event::Input(input)) => self.step(&input)?,
                Some(Event::Request(frame, responder)) => {
                    self.last_request_id += 1;
                    self.responders.insert(self.last_request_id, responder);
                    self.step(&Input::Request(self.last_request_id, frame))?
                }
                None => None,
            };
            let now = self.now();
            let (deadline, input) = self.server.next_due(&self.node, now);
            if exit.is_none() && deadline <= now {
                exit = self.step(&input)?;
            }
            if let Some(exit) = exit {
                sleep(LINGER).await;
                return Ok(exit);
            }
        }
    }

    fn step(&mut self, input: &Input) -> Result<Option<Termination>, LiveError> {
        let now = self.now();
        let step = self
            .server
            .handle(&mut self.node, now, input, &mut self.directory);
        if let Some(recording) = &mut self.recording {
            recording.write_step(now, input, step.hash)?;
        }
        for message in &step.traffic {
            let verb = if message.is_received {
                "receives"
            } else {
                "sends"
            };
            let peer = message.peer.map(|id| id.0);
            trace!(peer, "{verb} {}", message.kind);
        }
        for output in step.outputs {
            self.apply_output(output);
        }
        Ok(step.ended)
    }

    /// Performs the I/O for `output`. Frames for closed connections are dropped.
    fn apply_output(&mut self, output: Output) {
        match output {
            Output::Respond(id, response) => {
                let responder = self.responders.remove(&id);
                drop(responder.map(|responder| responder.send(response)));
            }
            Output::Connect(id, to) => {
                let (sender, requests) = mpsc::unbounded_channel();
                let connection = OutgoingConnection {
                    id,
                    requests,
                    events: self.events.clone(),
                };
                let task = tokio::spawn(connection.run(self.network, to));
                self.connections.insert(id, (sender, task.abort_handle()));
            }
            Output::Send(id, frame) => drop(
                self.connections
                    .get(&id)
                    .map(|(sender, _)| sender.send(frame)),
            ),
            Output::Disconnect(id) => {
                if let Some((_, task)) = self.connections.remove(&id) {
                    task.abort();
                }
            }
        }
    }
}
