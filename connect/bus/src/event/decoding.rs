//! Values with a registered schema, as JSON.

use std::sync::Once;

use connector::Fault;
use registry_client::{Encoded, JsonStyle, Part};

use super::{CONTENT_TYPE, Event, JSON};
use crate::registry_finder::Sighting;
use crate::settings::BusSettings;

/// An event with JSON in place of a value that has a schema.
pub(crate) struct Decoded {
    pub event: Event,
    /// Where that JSON has numbers as strings.
    pub quoted_numbers: Vec<usize>,
}

impl BusSettings {
    /// The event with JSON as its value; `None` if the value has no schema. The inner error is about this event, the outer one about the
    /// registry.
    pub(crate) async fn decode(
        &self,
        topic: &str,
        event: &Event,
    ) -> Result<Result<Option<Decoded>, String>, Fault> {
        static WARNING: Once = Once::new();
        let (message, part) = (&event.message, Part::Value);
        let encoded = message.value.as_deref().map(|bytes| Encoded {
            topic,
            part,
            header: message.header(part.header()),
            bytes,
        });
        let Some(encoded) = encoded.filter(|encoded| encoded.id().is_some()) else { return Ok(Ok(None)) };
        let announced = match self.finder.as_ref().filter(|_| self.registry.is_none()) {
            Some(finder) => match finder.find().await {
                Sighting::Found(announced) => Some(announced),
                Sighting::Awaited(reason) => return Err(Fault::temporary(reason)),
                Sighting::Missing(_) => None,
            },
            None => None,
        };
        let Some(registry) = self.registry.as_ref().or(announced.as_ref().map(|it| &it.client)) else {
            let help = "set milena.bus.schema.registry.url";
            WARNING.call_once(|| {
                tracing::warn!(
                    topic,
                    help,
                    "events appear to have a schema, so rules do not see their fields"
                )
            });
            return Ok(Ok(None));
        };
        let codec = Box::pin(registry.codec_of(encoded)).await;
        match codec.and_then(|codec| encoded.matchable(&codec, JsonStyle::Plain)) {
            Ok(decoded) => {
                let mut message = message.clone().with(CONTENT_TYPE, JSON);
                message.remove(part.header());
                message.value = Some(decoded.json.into());
                let event = Event { message, ticket: event.ticket.clone() };
                Ok(Ok(Some(Decoded { event, quoted_numbers: decoded.quoted_numbers })))
            }
            Err(error) if !error.is_about_record() => {
                Err(Fault::temporary(&error).about("the schema registry").after(error.retry_after()))
            }
            // Other formats can begin like the id of a schema.
            Err(_) if message.header(CONTENT_TYPE).is_some() => Ok(Ok(None)),
            Err(error) => Ok(Err(format!("the value cannot be decoded: {error}"))),
        }
    }
}
