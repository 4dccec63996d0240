//! Tests that a live node either applies a server property or reports it as ignored.

use super::cluster::{LiveCluster, exchange};

/// Builds an `ApiVersions` v0 request, padded to `size` bytes.
fn padded_frame(size: u8) -> Vec<u8> {
    let mut frame = vec![0, 0, 0, size, 0, 18];
    frame.resize(4 + usize::from(size), 0);
    frame
}

#[test]
fn oversized_requests_are_refused_and_ignored_properties_are_reported() {
    let mut cluster = LiveCluster::new(1);
    cluster.configure(
        1,
        "socket.request.max.bytes=200\nssl.key.password=MARKER\nMARKER.continued",
    );
    cluster.start(1, "");
    assert!(exchange(&mut cluster.connect(1), &padded_frame(200)).is_some());
    assert_eq!(exchange(&mut cluster.connect(1), &padded_frame(201)), None);
    let output = cluster.output(1);
    assert!(output.contains("ssl.key.password"), "{output}");
    assert!(
        !output.contains("MARKER") && !output.contains("socket.request"),
        "{output}"
    );
}

#[test]
fn an_idle_connection_is_closed() {
    let mut cluster = LiveCluster::new(1);
    cluster.configure(1, "connections.max.idle.ms=200");
    cluster.start(1, "");
    assert_eq!(exchange(&mut cluster.connect(1), &[]), None);
}
