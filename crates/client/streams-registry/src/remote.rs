//! A real registry. Its client has a thread of its own, so that codecs work on any thread, with or without a tokio runtime.

use registry_client::{Encoded, Encoder, Part, RegistryClient, SchemaChoice};
use schemas::Codec;
use tokio::sync::oneshot;

use crate::backend::{Backend, Failure};
use crate::requests::Requests;

pub(crate) struct Remote {
    client: RegistryClient,
    encoders: Requests<Encoder>,
    schemas: Requests<Codec>,
    /// Dropping it ends the thread.
    _stop: oneshot::Sender<()>,
}

impl Remote {
    pub fn start(client: RegistryClient) -> std::io::Result<Self> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (encoders, schemas) = (Requests::on(runtime.handle()), Requests::on(runtime.handle()));
        let (_stop, stopped) = oneshot::channel();
        std::thread::Builder::new()
            .name("streams-registry".into())
            .spawn(move || runtime.block_on(stopped))?;
        Ok(Self { client, encoders, schemas, _stop })
    }

    #[cold]
    fn fetch_schema(&self, encoded: Encoded<'_>) -> Result<Codec, Failure> {
        let Encoded { topic, part, header, bytes } = encoded;
        self.schemas.answer(format!("{:?}", (topic, part, encoded.id())), &|| {
            let (client, topic) = (self.client.clone(), topic.to_owned());
            let (header, bytes) = (header.map(Vec::from), bytes.to_vec());
            Box::pin(async move {
                let encoded = Encoded { topic: &topic, part, header: header.as_deref(), bytes: &bytes };
                client.codec_of(encoded).await
            })
        })
    }
}

impl Backend for Remote {
    fn encoder(&self, topic: &str, part: Part, choice: &SchemaChoice) -> Result<Encoder, Failure> {
        self.encoders.answer(format!("{:?}", (topic, part, choice)), &|| {
            let (client, topic, choice) = (self.client.clone(), topic.to_owned(), choice.clone());
            Box::pin(async move { client.encoder(&topic, part, &choice).await })
        })
    }

    fn codec_of(&self, encoded: Encoded<'_>) -> Result<Codec, Failure> {
        self.client.cached_codec_of(encoded)?.map_or_else(|| self.fetch_schema(encoded), Ok)
    }
}
