//! A property has its effect, or is reported.

use super::lab::{Lab, exchange};

/// `ApiVersions` in version 0, padded to a size.
fn request(size: u8) -> Vec<u8> {
    let mut frame = vec![0, 0, 0, size, 0, 18];
    frame.resize(4 + usize::from(size), 0);
    frame
}

#[test]
fn a_request_above_the_configured_size_is_refused_and_other_properties_are_named() {
    let mut lab = Lab::of(1);
    lab.configure(
        1,
        "socket.request.max.bytes=200\nssl.key.password=MARKER\nMARKER.continued",
    );
    lab.start(1, "");
    assert!(exchange(&mut lab.connect(1), &request(200)).is_some());
    assert_eq!(exchange(&mut lab.connect(1), &request(201)), None);
    let output = lab.output(1);
    assert!(output.contains("ssl.key.password"), "{output}");
    assert!(
        !output.contains("MARKER") && !output.contains("socket.request"),
        "{output}"
    );
}

#[test]
fn an_idle_connection_is_closed() {
    let mut lab = Lab::of(1);
    lab.configure(1, "connections.max.idle.ms=200");
    lab.start(1, "");
    assert_eq!(exchange(&mut lab.connect(1), &[]), None);
}
