//! Requests and responses whose type is known only at run time, so that the code for connections and retries exists once.

use std::any::Any;

use crate::{DecodeError, EncodeError, Message, Reader, Request, Writer};

/// What all requests of one API have in common.
#[derive(Clone, Copy, Debug)]
pub struct RequestType {
    /// Kafka's name of the API, such as `Produce`.
    pub api: &'static str,
    /// The API's number in request headers.
    pub api_key: i16,
    /// Oldest version.
    pub min_version: i16,
    /// Newest version.
    pub max_version: i16,
    /// Decodes a response at a version, as [`Message::decode`] does.
    pub decode_response: fn(&mut Reader, i16) -> Result<AnyResponse, DecodeError>,
}

impl RequestType {
    /// The type of the requests `R`.
    pub const fn of<R: Request>() -> Self {
        Self {
            api: R::API,
            api_key: R::API_KEY,
            min_version: R::MIN_VERSION,
            max_version: R::MAX_VERSION,
            decode_response: decode_response::<R::Response>,
        }
    }
}

/// A request of any API. Every [`Request`] is one.
pub trait AnyRequest: Send + Sync {
    /// Its API, and how its response is decoded.
    fn request_type(&self) -> &'static RequestType;

    /// Encodes the request.
    ///
    /// # Errors
    /// Those of [`Message::encode`].
    fn encode_body(&self, writer: &mut Writer, version: i16) -> Result<(), EncodeError>;
}

impl<R: Request> AnyRequest for R {
    fn request_type(&self) -> &'static RequestType {
        const { &RequestType::of::<R>() }
    }

    fn encode_body(&self, writer: &mut Writer, version: i16) -> Result<(), EncodeError> {
        self.encode(writer, version)
    }
}

/// The decoded response to an [`AnyRequest`].
#[derive(Debug)]
pub struct AnyResponse(Box<dyn Any + Send>);

const TYPE_MATCHES: &str = "a response is decoded by the type of its request";

impl AnyResponse {
    /// Borrows the response.
    ///
    /// # Panics
    /// If the request was not an `R`.
    pub fn as_response_to<R: Request>(&self) -> &R::Response {
        self.0.downcast_ref().expect(TYPE_MATCHES)
    }

    /// Takes the response.
    ///
    /// # Panics
    /// If the request was not an `R`.
    pub fn into_response_to<R: Request>(self) -> R::Response {
        *self.0.downcast().expect(TYPE_MATCHES)
    }
}

fn decode_response<M: Message + Send + 'static>(
    reader: &mut Reader,
    version: i16,
) -> Result<AnyResponse, DecodeError> {
    Ok(AnyResponse(Box::new(M::decode(reader, version)?)))
}
