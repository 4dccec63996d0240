//! Runs one task per TCP connection. The tasks exchange frames with the node's event loop.

use std::io;
use std::io::ErrorKind::{BrokenPipe, InvalidData, PermissionDenied};
use std::sync::Arc;

use crate::server::{Input, Rejection};
use bytes::{Bytes, BytesMut};
use protocol::Address;
use protocol::wire::frame::FrameLimit;
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Semaphore, mpsc, oneshot};
use tokio::time::{Duration, sleep, timeout};
use tracing::{debug, warn};

use crate::limits::{MAX_CONNECTIONS, MAX_IDLE, MAX_RESPONSE_BYTES};
use crate::network::NetworkPolicy;
use crate::properties::SocketLimits;

/// The pause after a failed `accept`, which avoids a busy loop when file descriptors run out.
const ACCEPT_BACKOFF: Duration = Duration::from_millis(100);

pub(crate) type Responder = oneshot::Sender<Result<Bytes, Rejection>>;

pub(crate) enum Event {
    Request(Bytes, Responder),
    Input(Input),
}

/// The next frame; `None` at the end of the stream. The buffer grows with the bytes that arrive, not with the declared frame size.
/// No byte is lost if the future is dropped.
async fn read_frame(
    stream: &mut (impl AsyncRead + Unpin),
    buffer: &mut BytesMut,
    limit: usize,
) -> io::Result<Option<Bytes>> {
    loop {
        let frame = FrameLimit(limit).next_frame(buffer);
        if let Some(frame) = frame.map_err(|error| io::Error::new(InvalidData, error))? {
            return Ok(Some(frame));
        }
        buffer.reserve(4096);
        if stream.read_buf(buffer).await? == 0 {
            return Ok(None);
        }
    }
}

pub(crate) async fn accept(
    listener: TcpListener,
    limits: SocketLimits,
    events: mpsc::Sender<Event>,
) {
    let slots = Arc::new(Semaphore::new(MAX_CONNECTIONS));
    loop {
        let (stream, from) = match listener.accept().await {
            Ok(accepted) => accepted,
            Err(error) => {
                warn!(%error, "cannot accept a connection");
                sleep(ACCEPT_BACKOFF).await;
                continue;
            }
        };
        let Ok(slot) = slots.clone().try_acquire_owned() else {
            warn!(%from, "closes a connection: {MAX_CONNECTIONS} are open");
            continue;
        };
        let events = events.clone();
        tokio::spawn(async move {
            match serve(stream, limits, &events).await {
                Err(error) if error.kind() == InvalidData => {
                    warn!(%from, "closes a connection: {}", error.to_string().escape_debug());
                }
                Err(error) => debug!(%from, %error, "a connection was closed"),
                Ok(()) => {}
            }
            drop(slot);
        });
    }
}

async fn serve(
    mut stream: TcpStream,
    limits: SocketLimits,
    events: &mpsc::Sender<Event>,
) -> io::Result<()> {
    stream.set_nodelay(true)?;
    let mut buffer = BytesMut::new();
    loop {
        let request = serve_request(&mut stream, &mut buffer, limits, events);
        if !timeout(MAX_IDLE, request).await?? {
            return Ok(());
        }
    }
}

/// Serves one request. Returns `false` if the peer has closed the connection.
async fn serve_request(
    stream: &mut TcpStream,
    buffer: &mut BytesMut,
    limits: SocketLimits,
    events: &mpsc::Sender<Event>,
) -> io::Result<bool> {
    let read = read_frame(stream, buffer, limits.request_bytes);
    let Some(request) = timeout(limits.idle_timeout, read).await?? else {
        return Ok(false);
    };
    let (responder, response) = oneshot::channel();
    events
        .send(Event::Request(request, responder))
        .await
        .map_err(|_| BrokenPipe)?;
    let response = timeout(limits.idle_timeout, response)
        .await?
        .map_err(|_| BrokenPipe)?;
    let response = response.map_err(|rejection| io::Error::new(InvalidData, rejection))?;
    timeout(limits.idle_timeout, stream.write_all(&response)).await??;
    Ok(true)
}

pub(crate) struct OutgoingConnection {
    pub(crate) id: u64,
    pub(crate) requests: mpsc::UnboundedReceiver<Bytes>,
    pub(crate) events: mpsc::Sender<Event>,
}

impl OutgoingConnection {
    pub(crate) async fn run(mut self, network: NetworkPolicy, to: Address) {
        let address = to.to_string();
        match self.exchange(network, &to).await {
            Err(error) if matches!(error.kind(), PermissionDenied | InvalidData) => {
                warn!("no connection to {}: {error}", address.escape_debug());
                // Back off, because Raft retries every 20 ms and would flood the log with warnings.
                sleep(Duration::from_secs(1)).await;
            }
            Err(error) => debug!("no connection to {}: {error}", address.escape_debug()),
            Ok(()) => {}
        }
        // Sending fails only if the node has already stopped.
        let event = Event::Input(Input::Disconnected(self.id));
        let _ = self.events.send(event).await;
    }

    async fn exchange(&mut self, network: NetworkPolicy, to: &Address) -> io::Result<()> {
        let mut stream = TcpStream::connect(&network.resolve(to).await?[..]).await?;
        stream.set_nodelay(true)?;
        let mut buffer = BytesMut::new();
        loop {
            tokio::select! {
                request = self.requests.recv() => match request {
                    Some(frame) => stream.write_all(&frame).await?,
                    None => return Ok(()),
                },
                response = read_frame(&mut stream, &mut buffer, MAX_RESPONSE_BYTES) => {
                    let frame = response?.ok_or(io::ErrorKind::UnexpectedEof)?;
                    let event = Event::Input(Input::Response(self.id, frame));
                    self.events.send(event).await.map_err(|_| BrokenPipe)?;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use determinism::Rng;

    use super::*;

    const LIMIT: usize = 40;

    /// The complete frames of a stream, and whether a frame larger than `LIMIT` follows them.
    fn expected_frames(mut bytes: &[u8]) -> (Vec<Bytes>, bool) {
        let mut frames = Vec::new();
        while let Some((size, rest)) = bytes.split_first_chunk() {
            let size = u32::from_be_bytes(*size) as usize;
            let Some((frame, rest)) = rest.split_at_checked(size).filter(|_| size <= LIMIT) else {
                return (frames, size > LIMIT);
            };
            frames.push(Bytes::copy_from_slice(frame));
            bytes = rest;
        }
        (frames, false)
    }

    #[tokio::test]
    async fn framing_does_not_depend_on_chunk_boundaries() {
        let mut rng = Rng::from_seed(1);
        let mut outcome_counts = [0, 0];
        for _ in 0..2_000 {
            let mut bytes = Vec::new();
            for _ in 0..rng.below(6) {
                let size = rng.below(LIMIT as u64 + 3);
                bytes.extend((size as u32).to_be_bytes());
                bytes.extend((0..size + rng.below(12) / 11).map(|_| rng.below(256) as u8));
            }
            bytes.truncate(bytes.len().saturating_sub(rng.below(3) as usize));
            let (mut writer, mut reader) = tokio::io::duplex(rng.range(1, 9) as usize);
            let stream_bytes = bytes.clone();
            tokio::spawn(async move { writer.write_all(&stream_bytes).await });
            let (mut frames, mut buffer) = (Vec::new(), BytesMut::new());
            let is_oversized = loop {
                match read_frame(&mut reader, &mut buffer, LIMIT).await {
                    Ok(Some(frame)) => frames.push(frame),
                    end => break end.is_err(),
                }
            };
            outcome_counts[usize::from(is_oversized)] += 1;
            assert_eq!((frames, is_oversized), expected_frames(&bytes), "{bytes:?}");
        }
        assert!(
            outcome_counts.iter().all(|count| *count > 100),
            "{outcome_counts:?}"
        );
    }
}
