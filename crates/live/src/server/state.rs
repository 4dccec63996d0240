//! [`Server`]: passes inputs to the node, and turns its messages into frames.

use determinism::{Digest, Time};
use disk::Disk;
use node::{Destination, Lifecycle, Node, RaftEvent, Termination, Thread};

use crate::server::client::Client;
use crate::server::io::{Input, Step};
use crate::server::requests::Requests;

/// The connections and open requests of one node. The caller owns the node, and passes it to each method.
#[derive(Debug, Default)]
pub struct Server {
    requests: Requests,
    client: Client,
    /// Where the round-robin over `Thread::ALL` resumes: the index after the thread that ran last.
    next_thread: usize,
}

impl Server {
    /// The next timer-driven input, and when it is due. The node's simulated threads run round-robin, so that none starves.
    pub fn next_due(&self, node: &Node, now: Time) -> (Time, Input) {
        let threads = Thread::ALL
            .into_iter()
            .cycle()
            .skip(self.next_thread)
            .take(Thread::ALL.len());
        let timeout = (self.client.next_timeout(), Input::Timeout);
        let runs = threads.map(|thread| (node.next_at(thread), Input::Run(thread)));
        let all = std::iter::once(timeout).chain(runs);
        all.min_by_key(|(at, _)| now.max(*at))
            .expect("a node has threads")
    }

    /// Handles an input. The same inputs at the same times give the same results.
    pub fn handle(
        &mut self,
        node: &mut Node,
        now: Time,
        input: &Input,
        disk: &mut impl Disk,
    ) -> Step {
        let mut step = Step::default();
        match input {
            Input::Run(thread) => {
                self.next_thread = *thread as usize + 1;
                step.ended = node
                    .run(*thread, RaftEvent::BetweenWaits, now, disk, &mut ())
                    .err();
            }
            Input::Timeout => self.client.expire(node, now, &mut step),
            Input::Request(request_id, frame) => {
                self.requests
                    .receive(node, now, *request_id, frame, &mut step);
            }
            Input::Response(connection, frame) => {
                self.client
                    .receive(node, now, *connection, frame, &mut step);
            }
            Input::Disconnected(connection) => self.client.close(node, now, *connection, &mut step),
            Input::Stop => node.begin_stop(now),
        }
        while let Some((destination, payload)) = node.poll_send() {
            match destination {
                // A response to an incoming request. The node sees each request as its own connection, whose id is the request id.
                Destination::Answer { connection, .. } => {
                    self.requests.respond(connection.0, &payload, &mut step);
                }
                to => self.client.send(node, now, &to, payload, &mut step),
            }
        }
        if node.lifecycle() == Lifecycle::Stopped {
            step.ended.get_or_insert(Termination::Stopped);
        }
        let mut digest = Digest::new();
        node.digest(&mut digest);
        // Hash the log too, because a sole voter sends no frames that would reveal its writes.
        let last_batch = node.replica().log().batches().next_back();
        digest.write_u64(last_batch.map_or(0, |batch| batch.stored_checksum().into()));
        for output in &step.outputs {
            output.digest(&mut digest);
        }
        step.hash = digest.value();
        step
    }
}
