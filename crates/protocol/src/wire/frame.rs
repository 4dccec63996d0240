//! Wire framing: each message is preceded by a size prefix and a header.
//!
//! ```text
//! request                                    response
//! +------------------------+                 +------------------------+
//! | size             int32 | of what follows | size             int32 |
//! | api key          int16 |                 | correlation id   int32 |
//! | api version      int16 |                 | tagged fields          | header v1 only
//! | correlation id   int32 |                 +------------------------+
//! | client id  int16, text | −1 for null     | message                |
//! | tagged fields          | header v2 only  +------------------------+
//! +------------------------+
//! | message                |
//! +------------------------+
//! ```
//!
//! A header has tagged fields if the encoding of the message is flexible. The response header of `ApiVersions` never
//! has them, because a client must be able to read it before it knows the versions of the other side.

use bytes::{Buf as _, Bytes, BytesMut};
use records::TaggedFields;
use records::wire::{Described, Encoding, Layout, Path, Reader, Wire, read_tagged, write_tagged};

use super::api::Api;
use super::codec::{INITIAL_CAPACITY, decode_from, encode_onto};
use super::error::{DecodeError, EncodeError};
use super::message::Message;
use super::unknown::UnknownTaggedFields;
use super::version;
use crate::message::ApiKey;

/// Length of a frame's size prefix in bytes.
pub const SIZE_BYTES: usize = 4;

/// Maximum size of a frame, excluding its size prefix.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FrameLimit(pub usize);

impl Default for FrameLimit {
    /// The default of `socket.request.max.bytes`.
    fn default() -> Self {
        FrameLimit(100 * 1024 * 1024)
    }
}

impl FrameLimit {
    /// Decodes a size prefix, and rejects a size that is negative or above the limit. Call this before allocating the frame.
    pub fn check(self, size: [u8; SIZE_BYTES]) -> Result<usize, DecodeError> {
        let found = i32::from_be_bytes(size);
        let limit = self.0;
        let size = usize::try_from(found).ok().filter(|size| *size <= limit);
        size.ok_or(DecodeError::FrameSize { limit, found })
    }

    /// Removes the next frame from the front of the received bytes, and returns it without its size prefix. `None` if the
    /// frame is not complete yet. An invalid size is rejected as soon as the size prefix has been received.
    pub fn next_frame(self, received: &mut BytesMut) -> Result<Option<Bytes>, DecodeError> {
        let Some(prefix) = received.first_chunk::<SIZE_BYTES>() else {
            return Ok(None);
        };
        let size = self.check(*prefix)?;
        if received.len() - SIZE_BYTES < size {
            return Ok(None);
        }
        received.advance(SIZE_BYTES);
        Ok(Some(received.split_to(size).freeze()))
    }
}

/// The header of a request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RequestHeader {
    pub api: Api,
    /// The version of the request and of its response.
    pub version: i16,
    pub correlation_id: i32,
    pub client_id: Option<String>,
    /// Tagged fields that the header schema does not define.
    pub unknown_tagged_fields: TaggedFields,
}

/// The header of a response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ResponseHeader {
    pub correlation_id: i32,
    /// Tagged fields that the header schema does not define.
    pub unknown_tagged_fields: TaggedFields,
}

/// A header and its message.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame<H> {
    pub header: H,
    pub message: Message,
    /// Tagged fields that the message schema does not define.
    pub unknown_tagged_fields: UnknownTaggedFields,
}

impl Frame<RequestHeader> {
    /// The encoded frame, with its size prefix. The message must be a request of the header's API.
    pub fn encode(&self) -> Result<Bytes, EncodeError> {
        let header = &self.header;
        let kind = header.api.request();
        if self.message.kind() != kind {
            return Err(EncodeError::OtherMessage {
                expected: kind,
                found: self.message.kind(),
            });
        }
        let mut out = frame_buffer();
        out.extend_from_slice(&header.api.code().to_be_bytes());
        out.extend_from_slice(&header.version.to_be_bytes());
        out.extend_from_slice(&header.correlation_id.to_be_bytes());
        let result = header.client_id.write("clientId", HEADER_LAYOUT, &mut out);
        result.map_err(|error| EncodeError::TooLong {
            kind,
            reason: error.to_string(),
        })?;
        let encoding = header.api.layout(header.version).encoding;
        write_tagged(&header.unknown_tagged_fields, encoding, &mut out);
        finish_frame(self, header.version, out)
    }

    /// Decodes a request from a frame without its size prefix.
    pub fn decode(frame: &Bytes) -> Result<Self, DecodeError> {
        let mut input = Reader::shared(frame, 0);
        let header = read_request_header(&mut input)?;
        let kind = header.api.request();
        let (message, unknown_tagged_fields) =
            decode_from(kind, header.version, frame, input.position())?;
        Ok(Frame {
            header,
            message,
            unknown_tagged_fields,
        })
    }
}

impl Frame<ResponseHeader> {
    /// The encoded frame, with its size prefix, in the version of the request.
    pub fn encode(&self, version: i16) -> Result<Bytes, EncodeError> {
        let api = self.message.kind().api;
        let mut out = frame_buffer();
        out.extend_from_slice(&self.header.correlation_id.to_be_bytes());
        let encoding = response_header_encoding(api, version);
        write_tagged(&self.header.unknown_tagged_fields, encoding, &mut out);
        finish_frame(self, version, out)
    }

    /// Decodes a response from a frame without its size prefix. `api` and `version` are taken from the request.
    pub fn decode(api: Api, version: i16, frame: &Bytes) -> Result<Self, DecodeError> {
        let mut input = Reader::shared(frame, 0);
        let correlation_id = read_header_field("correlationId", &mut input)?;
        let unknown = read_header_tags(response_header_encoding(api, version), &mut input)?;
        let (message, unknown_tagged_fields) =
            decode_from(api.response(), version, frame, input.position())?;
        Ok(Frame {
            header: ResponseHeader {
                correlation_id,
                unknown_tagged_fields: unknown,
            },
            message,
            unknown_tagged_fields,
        })
    }
}

/// The fields that begin a request of any API, known or not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct RequestPrefix {
    pub api_key: i16,
    pub version: i16,
    pub correlation_id: i32,
}

impl RequestPrefix {
    /// Decodes the first three header fields. `frame` excludes the size prefix.
    pub fn decode(frame: &Bytes) -> Result<Self, DecodeError> {
        Self::read(&mut Reader::shared(frame, 0))
    }

    fn read(input: &mut Reader<'_>) -> Result<Self, DecodeError> {
        Ok(RequestPrefix {
            api_key: read_header_field("requestApiKey", input)?,
            version: read_header_field("requestApiVersion", input)?,
            correlation_id: read_header_field("correlationId", input)?,
        })
    }

    /// Skips the header in `frame` and decodes the request body as the wire struct `F`. Works for APIs that [`Api`] does not list.
    pub fn request<F: Described>(frame: &Bytes, layout: Layout) -> Result<F, DecodeError> {
        let mut input = Reader::shared(frame, 0);
        Self::read(&mut input)?;
        read_header_field::<Option<String>>("clientId", &mut input)?;
        read_header_tags(layout.encoding, &mut input)?;
        let root = Path::Root("request");
        let data = F::read_fields(&root, layout, &mut input)?;
        input.finish(&root)?;
        Ok(data)
    }

    /// Encodes `data` as the response frame for this request, including the size prefix. Works for types that [`Message`] lacks.
    pub fn response(
        self,
        data: &impl Described,
        layout: Layout,
    ) -> Result<Bytes, records::EncodeError> {
        let mut out = frame_buffer();
        out.extend_from_slice(&self.correlation_id.to_be_bytes());
        if self.api_key != ApiKey::ApiVersions.code() {
            write_tagged(&TaggedFields::new(), layout.encoding, &mut out);
        }
        data.write_fields(layout, &mut out)?;
        let size = (out.len() - SIZE_BYTES) as u32;
        out[..SIZE_BYTES].copy_from_slice(&size.to_be_bytes());
        Ok(out.into())
    }
}

fn response_header_encoding(api: Api, version: i16) -> Encoding {
    match api {
        Api::Raft(ApiKey::ApiVersions) => Encoding::Plain,
        _ => api.layout(version).encoding,
    }
}

fn frame_buffer() -> Vec<u8> {
    let mut out = Vec::with_capacity(INITIAL_CAPACITY);
    out.resize(SIZE_BYTES, 0);
    out
}

/// Appends the message to `out`, which already holds the header, and fills in the size prefix.
fn finish_frame<H>(frame: &Frame<H>, version: i16, mut out: Vec<u8>) -> Result<Bytes, EncodeError> {
    let kind = frame.message.kind();
    encode_onto(
        &frame.message,
        version,
        &frame.unknown_tagged_fields,
        &mut out,
    )?;
    let size = out.len() - SIZE_BYTES;
    let size = i32::try_from(size).map_err(|_| EncodeError::TooLong {
        kind,
        reason: format!("a frame of {size} bytes"),
    })?;
    out[..SIZE_BYTES].copy_from_slice(&size.to_be_bytes());
    Ok(out.into())
}

/// The client id keeps its `int16` length even in a flexible header.
const HEADER_LAYOUT: Layout = Layout {
    version: 0,
    encoding: Encoding::Plain,
};

fn read_header_field<T: Wire>(
    name: &'static str,
    input: &mut Reader<'_>,
) -> Result<T, records::DecodeError> {
    T::read(
        &Path::Field(&Path::Root("header"), name),
        HEADER_LAYOUT,
        input,
    )
}

fn read_request_header(input: &mut Reader<'_>) -> Result<RequestHeader, DecodeError> {
    let position = input.position();
    let code = read_header_field("requestApiKey", input)?;
    let api = Api::from_code(code).ok_or(DecodeError::NoSuchApi {
        position,
        found: code,
    })?;
    let version = read_header_field("requestApiVersion", input)?;
    if !version::is_supported(api, version) {
        return Err(DecodeError::NoSuchVersion { api, version });
    }
    Ok(RequestHeader {
        api,
        version,
        correlation_id: read_header_field("correlationId", input)?,
        client_id: read_header_field("clientId", input)?,
        unknown_tagged_fields: read_header_tags(api.layout(version).encoding, input)?,
    })
}

fn read_header_tags(
    encoding: Encoding,
    input: &mut Reader<'_>,
) -> Result<TaggedFields, records::DecodeError> {
    read_tagged(&Path::Root("header"), encoding, input, |_, _, _| Ok(false))
}
