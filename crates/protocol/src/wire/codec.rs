//! Encodes, decodes and visits any message. Only this module maps each message [`Kind`] (API, request or response) to its Rust type.

use bytes::Bytes;
use records::visit::Visitor;
use records::wire::{Described, Encoding, Path, Reader};
use records::{StructSchema, TaggedFields};

use super::api::{Api, Kind, Side};
use super::controller_rpc::{ControllerApi, ControllerMessage, with_controller_apis};
use super::error::{DecodeError, EncodeError};
use super::message::Message;
use super::unknown::UnknownTaggedFields;
use super::version;
use crate::message::{ApiKey, ApiVersionsRequest, DescribeQuorumRequest, Request, Response, Rpc};

/// Initial buffer size, which is enough for a message without record batches.
pub(super) const INITIAL_CAPACITY: usize = 256;

/// An operation, such as decoding, that needs the Rust type `R` of a message body but no value of it.
trait TypeOperation {
    type Output;

    fn run<R: Rpc>(self, into_message: fn(R) -> Message) -> Self::Output;
}

/// An operation, such as encoding, on an existing message body of any type `R`.
trait MessageOperation {
    type Output;

    fn run<R: Rpc>(self, message: &R) -> Self::Output;
}

/// Takes the APIs of Raft. Those after `empty` have a [`Request`] variant without a body, so they name the type that is encoded for it.
macro_rules! messages {
    ($($api:ident),*; empty $($empty:ident($request:ident)),*) => {
        fn with_type<T: TypeOperation>(kind: Kind, operation: T) -> T::Output {
            match (kind.api, kind.side) {
                $((Api::Raft(ApiKey::$api), Side::Request) => operation.run(|body| Message::Request(Request::$api(body))),
                  (Api::Raft(ApiKey::$api), Side::Response) => operation.run(|body| Message::Response(Response::$api(body))),)*
                $((Api::Raft(ApiKey::$empty), Side::Request) => operation.run(|_: $request| Message::Request(Request::$empty)),
                  (Api::Raft(ApiKey::$empty), Side::Response) => operation.run(|body| Message::Response(Response::$empty(body))),)*
                (Api::ControllerRegistration, Side::Request) => operation.run(Message::ControllerRegistrationRequest),
                (Api::ControllerRegistration, Side::Response) => operation.run(Message::ControllerRegistrationResponse),
                (Api::Controller(api), side) => with_controller_type(api, side, operation),
            }
        }

        fn with_message<T: MessageOperation>(message: &Message, operation: T) -> T::Output {
            match message {
                $(Message::Request(Request::$api(body)) => operation.run(body),
                  Message::Response(Response::$api(body)) => operation.run(body),)*
                $(Message::Request(Request::$empty) => operation.run(&$request {}),
                  Message::Response(Response::$empty(body)) => operation.run(body),)*
                Message::ControllerRegistrationRequest(body) => operation.run(body),
                Message::ControllerRegistrationResponse(body) => operation.run(body),
                Message::Controller(message) => with_controller_message(message, operation),
            }
        }
    };
}

messages! {
    Vote, BeginQuorumEpoch, EndQuorumEpoch, Fetch, FetchSnapshot, AddRaftVoter, RemoveRaftVoter, UpdateRaftVoter;
    empty ApiVersions(ApiVersionsRequest), DescribeQuorum(DescribeQuorumRequest)
}

macro_rules! controller_messages {
    ($($api:ident = $code:literal, flexible since $flexible:literal: $request:ident, $response:ident;)*) => {
        fn with_controller_type<T: TypeOperation>(api: ControllerApi, side: Side, operation: T) -> T::Output {
            match (api, side) {
                $((ControllerApi::$api, Side::Request) => operation.run(|body| Message::Controller(ControllerMessage::$request(body))),
                (ControllerApi::$api, Side::Response) => operation.run(|body| Message::Controller(ControllerMessage::$response(body))),)*
            }
        }

        fn with_controller_message<T: MessageOperation>(message: &ControllerMessage, operation: T) -> T::Output {
            match message {
                $(ControllerMessage::$request(body) => operation.run(body), ControllerMessage::$response(body) => operation.run(body),)*
            }
        }
    };
}

with_controller_apis!(controller_messages);

struct Encode<'a> {
    kind: Kind,
    version: i16,
    unknown: &'a UnknownTaggedFields,
    out: &'a mut Vec<u8>,
}

impl MessageOperation for Encode<'_> {
    type Output = Result<(), EncodeError>;

    fn run<R: Rpc>(self, message: &R) -> Self::Output {
        let (kind, version) = (self.kind, self.version);
        let mut data = message.to_data(version);
        if !self.unknown.is_empty() {
            attach_unknown_fields(&mut data, kind, version, self.unknown)?;
        }
        let result = data.write_fields(kind.api.layout(version), self.out);
        result.map_err(|error| EncodeError::from_codec(kind, version, &error))
    }
}

fn attach_unknown_fields<F: Described>(
    data: &mut F,
    kind: Kind,
    version: i16,
    unknown: &UnknownTaggedFields,
) -> Result<(), EncodeError> {
    let layout = kind.api.layout(version);
    let mut attached_paths: Vec<String> = Vec::new();
    let mut tag_error = None;
    let mut attach = |path: &Path<'_>, schema, fields: &mut TaggedFields| {
        let parent = path.relative_to_root();
        let Some((_, unknown_fields)) = unknown.iter().find(|(location, _)| *location == parent)
        else {
            return;
        };
        // Tags must ascend, and must not collide with those of the schema.
        if let Some((tag, problem)) = unknown_fields.problem(schema) {
            tag_error.get_or_insert((parent.clone(), tag, problem.reason()));
        }
        *fields = unknown_fields.clone();
        attached_paths.push(parent);
    };
    if layout.encoding == Encoding::Flexible {
        data.each_struct(&Path::Root(kind.name()), layout, &mut attach);
    }
    let unattached_fields = unknown
        .iter()
        .find(|(location, _)| !attached_paths.iter().any(|parent| parent == location));
    if let Some((parent, fields)) = unattached_fields {
        let tag = fields.as_slice().first().map_or(0, |field| field.tag);
        tag_error = Some((parent.to_owned(), tag, "no such struct with tagged fields"));
    }
    match tag_error {
        None => Ok(()),
        Some((parent, tag, reason)) => Err(EncodeError::UnknownTag {
            kind,
            within: parent,
            tag,
            reason,
        }),
    }
}

struct Decode<'a> {
    kind: Kind,
    version: i16,
    bytes: &'a Bytes,
    position: usize,
}

impl<'a> Decode<'a> {
    fn new(
        kind: Kind,
        version: i16,
        bytes: &'a Bytes,
        position: usize,
    ) -> Result<Self, DecodeError> {
        if !version::is_supported(kind.api, version) {
            let api = kind.api;
            return Err(DecodeError::NoSuchVersion { api, version });
        }
        Ok(Decode {
            kind,
            version,
            bytes,
            position,
        })
    }

    fn read_data<F: Described>(&self) -> Result<F, DecodeError> {
        let root = Path::Root(self.kind.name());
        let mut reader = Reader::shared(self.bytes, self.position);
        let data = F::read_fields(&root, self.kind.api.layout(self.version), &mut reader)?;
        reader.finish(&root)?;
        Ok(data)
    }
}

impl TypeOperation for Decode<'_> {
    type Output = Result<(Message, UnknownTaggedFields), DecodeError>;

    fn run<R: Rpc>(self, into_message: fn(R) -> Message) -> Self::Output {
        let (kind, version) = (self.kind, self.version);
        let mut data: R::Data = self.read_data()?;
        let mut unknown = UnknownTaggedFields::none();
        let mut take_unknown = |path: &Path<'_>, _, fields: &mut TaggedFields| {
            if !fields.is_empty() {
                unknown.insert(path.relative_to_root(), std::mem::take(fields));
            }
        };
        data.each_struct(
            &Path::Root(kind.name()),
            kind.api.layout(version),
            &mut take_unknown,
        );
        let message = R::from_data(data, version);
        let message = message.map_err(|content| DecodeError::from_content(kind, content))?;
        Ok((into_message(message), unknown))
    }
}

struct VisitBytes<'a>(Decode<'a>, &'a mut dyn Visitor);

impl TypeOperation for VisitBytes<'_> {
    type Output = Result<(), DecodeError>;

    fn run<R: Rpc>(self, _: fn(R) -> Message) -> Self::Output {
        let VisitBytes(decoder, visitor) = self;
        let data: R::Data = decoder.read_data()?;
        data.visit_fields(decoder.kind.api.layout(decoder.version), visitor);
        Ok(())
    }
}

struct VisitMessage<'a>(Kind, i16, &'a mut dyn Visitor);

impl MessageOperation for VisitMessage<'_> {
    type Output = ();

    fn run<R: Rpc>(self, message: &R) {
        let VisitMessage(kind, version, visitor) = self;
        let data = message.to_data(version);
        data.visit_fields(kind.api.layout(version), visitor);
    }
}

struct Schema;

impl TypeOperation for Schema {
    type Output = &'static StructSchema;

    fn run<R: Rpc>(self, _: fn(R) -> Message) -> Self::Output {
        R::Data::SCHEMA
    }
}

/// The fields of a message, with their types and versions.
pub fn schema(kind: Kind) -> &'static StructSchema {
    with_type(kind, Schema)
}

/// Encodes a message in `version`, without a header.
pub fn encode(message: &Message, version: i16) -> Result<Bytes, EncodeError> {
    encode_with_unknown_tags(message, version, &UnknownTaggedFields::none())
}

/// Like [`encode`], but also writes tagged fields that the schema does not know.
pub fn encode_with_unknown_tags(
    message: &Message,
    version: i16,
    unknown: &UnknownTaggedFields,
) -> Result<Bytes, EncodeError> {
    let mut out = Vec::with_capacity(INITIAL_CAPACITY);
    encode_onto(message, version, unknown, &mut out)?;
    Ok(out.into())
}

/// Like [`encode_with_unknown_tags`], but appends to `out`.
pub(super) fn encode_onto(
    message: &Message,
    version: i16,
    unknown: &UnknownTaggedFields,
    out: &mut Vec<u8>,
) -> Result<(), EncodeError> {
    let kind = message.kind();
    if !version::is_supported(kind.api, version) {
        let api = kind.api;
        return Err(EncodeError::NoSuchVersion { api, version });
    }
    let operation = Encode {
        kind,
        version,
        unknown,
        out,
    };
    with_message(message, operation)
}

/// Decodes a message without a header. All bytes must belong to the message.
pub fn decode(kind: Kind, version: i16, bytes: &Bytes) -> Result<Message, DecodeError> {
    decode_with_unknown_tags(kind, version, bytes).map(|(message, _)| message)
}

/// Like [`decode`], but also returns the tagged fields that the schema does not know.
pub fn decode_with_unknown_tags(
    kind: Kind,
    version: i16,
    bytes: &Bytes,
) -> Result<(Message, UnknownTaggedFields), DecodeError> {
    decode_from(kind, version, bytes, 0)
}

/// Like [`decode_with_unknown_tags`], for a message that begins at `position`.
pub(super) fn decode_from(
    kind: Kind,
    version: i16,
    bytes: &Bytes,
    position: usize,
) -> Result<(Message, UnknownTaggedFields), DecodeError> {
    with_type(kind, Decode::new(kind, version, bytes, position)?)
}

/// Passes the fields of an encoded message without a header to a visitor, with the names of Kafka's JSON. Unknown
/// tagged fields are skipped.
pub fn visit(
    kind: Kind,
    version: i16,
    bytes: &Bytes,
    visitor: &mut dyn Visitor,
) -> Result<(), DecodeError> {
    with_type(
        kind,
        VisitBytes(Decode::new(kind, version, bytes, 0)?, visitor),
    )
}

/// Passes the fields that a message has in a version to a visitor. The result is the same as for [`visit`] with the
/// encoded message.
pub fn visit_message(message: &Message, version: i16, visitor: &mut dyn Visitor) {
    with_message(message, VisitMessage(message.kind(), version, visitor));
}
