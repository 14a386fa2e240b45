//! The schemas of a pipe's topics. The output gets the very schema of the input unless the steps change it, and else a derived one.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use bus::{RegistryFinder, Sighting};
use bytes::Bytes;
use connect_model::settings::{Config, Plugin};
use connect_model::transforms::pipe::{Headers, Pipe};
use connect_model::{Data, DataError, Field, Schema, SchemaCache, Text};
use connector::clients::pairs;
use registry_client::{
    Deleted, Encoded, Part, Registered, RegistryClient, RegistryError, SchemaId, SchemaText, SchemaType,
    Setting, Settings, Version,
};
use registry_converters::{CONVERTERS, ConversionError, RegistryConverter};
use schemas::payload::Payload;
use tokio::time::Instant;

use super::{PipeSettings, avro, json_schema};

/// How long the input counts as having no subject.
const ABSENCE_TIME: Duration = Duration::from_secs(10);
const AVRO: &str = "AvroConverter";
const JSON_SCHEMA: &str = "JsonSchemaConverter";
const PROTOBUF: &str = "ProtobufConverter";
const DROPS_UNKNOWN: &str = "ignore.unknown.fields";
const KNOWN_MAX: usize = 1000;

type Outcome<T> = Result<T, ConversionError>;

pub(super) struct Schemas {
    /// The input and the output.
    topics: [Text; 2],
    /// The keys of a named registry, the credentials for that of the cluster, and who finds it.
    sources: (Config, Config, Arc<RegistryFinder>),
    /// The client, with its keys.
    registry: Option<(RegistryClient, Config)>,
    reads_values: bool,
    reshapes: bool,
    /// See [`Pipe::changed_paths`].
    changed: Option<Vec<Text>>,
    drops_unknown: bool,
    /// For keys and for values: whether the input has a subject, and when the registry said so.
    subjects: [Option<(bool, Instant)>; 2],
    known: BTreeMap<(bool, SchemaId), Known>,
    /// The ids of values that the task has met in an earlier batch.
    pub(super) offered: BTreeSet<SchemaId>,
    /// By whether they are for values, by class, and by the id of the schema that they write. `None` derives it from the data.
    converters: BTreeMap<(bool, &'static str, Option<i32>), RegistryConverter>,
}

/// A schema of the input.
struct Known {
    registered: Registered,
    /// Its id in the subject of the output, once it is there.
    copy: Option<i32>,
    /// By the schema of changed data: the id of the schema that it is written with.
    derived: SchemaCache<Option<i32>>,
}

/// A key or a value that has a schema in the registry.
pub(super) struct Framed {
    part: Part,
    id: SchemaId,
    class: &'static str,
    pub(super) is_in_header: bool,
    /// Encoders write only the first message of a Protobuf file.
    is_first_message: bool,
    /// Once it is decoded.
    schema: Option<Schema>,
}

impl Framed {
    /// The JSON in `bytes`, if their schema is a JSON Schema.
    pub(super) fn json<'a>(&self, bytes: &'a [u8]) -> Option<&'a [u8]> {
        (self.class == JSON_SCHEMA).then(|| &bytes[if self.is_in_header { 0 } else { 5 }..])
    }

    /// Whether data with this Connect schema can be written with the registered one. Generated classes need the field numbers of the
    /// input, and every field of a message can be unset.
    fn can_keep(&self, output: &Schema) -> bool {
        let fits = |input| input == output || self.class == PROTOBUF && is_part_of(output, input);
        self.is_first_message && self.schema.as_ref().is_some_and(fits)
    }
}

impl Schemas {
    pub(super) fn new(settings: &PipeSettings, finder: Arc<RegistryFinder>, steps: &Pipe) -> Self {
        Self {
            topics: [settings.from.clone(), settings.to.clone()],
            sources: (settings.registry.clone(), settings.login.clone(), finder),
            registry: None,
            reads_values: steps.reads_values(),
            reshapes: steps.reshapes(),
            changed: steps.changed_paths(),
            drops_unknown: settings.settings.text(DROPS_UNKNOWN) == Some("true"),
            subjects: [None; 2],
            known: BTreeMap::new(),
            offered: BTreeSet::new(),
            converters: BTreeMap::new(),
        }
    }

    /// The schema id at the start of a value, unless it has occurred before.
    pub(super) fn new_id(&self, value: &[u8]) -> Option<SchemaId> {
        let id =
            Some(value).filter(|it| it.first() == Some(&0)).and_then(|it| Payload::read(None, it).ok())?.id;
        let is_offered = self.subjects[1].is_none_or(|(exists, _)| exists) && self.offered.len() < KNOWN_MAX;
        Some(id).filter(|id| is_offered && !self.offered.contains(id))
    }

    /// `None` for bytes without a schema. Binary numbers also start with the byte 0, so that counts only if the input has a subject,
    /// or for a value whose fields the steps need.
    pub(super) async fn frame(
        &mut self,
        part: Part,
        bytes: Option<&Bytes>,
        headers: &Headers,
    ) -> Outcome<Option<Framed>> {
        let header = header(part, headers);
        let bytes = bytes.filter(|bytes| header.is_some() || bytes.first() == Some(&0));
        let Some(payload) = bytes.and_then(|bytes| Payload::read(header, bytes).ok()) else {
            return Ok(None);
        };
        let key = (part == Part::Value, payload.id);
        if !self.known.contains_key(&key) {
            let is_certain = header.is_some() || key.0 && self.reads_values;
            if !self.has_subject(part).await? && !is_certain {
                return Ok(None);
            }
            self.learn(part, payload.id).await?;
        }
        let (class, is_first_message) = match self.known[&key].registered.schema.schema_type {
            SchemaType::Avro => (AVRO, true),
            SchemaType::Protobuf => (PROTOBUF, payload.indexes_and_data().is_ok_and(|it| it.0 == [0])),
            _ => (JSON_SCHEMA, true),
        };
        Ok(Some(Framed {
            part,
            id: payload.id,
            class,
            is_in_header: header.is_some(),
            is_first_message,
            schema: None,
        }))
    }

    pub(super) async fn decode(
        &mut self,
        frame: &mut Framed,
        bytes: &[u8],
        headers: &Headers,
    ) -> Outcome<Data> {
        let topic = self.topics[0].clone();
        let encoded = Encoded { topic: &topic, part: frame.part, header: header(frame.part, headers), bytes };
        let data = self.converter(frame.part, frame.class, None)?.read(encoded).await?;
        frame.schema.clone_from(&data.schema);
        Ok(data)
    }

    /// An unchanged key or value for the output. Its schema has another id there only in another context of the registry.
    pub(super) async fn keep(&mut self, frame: &Framed, bytes: &Bytes) -> Outcome<Bytes> {
        let copy = self.copy(frame).await?;
        Ok(match frame.id {
            SchemaId::Number(id) if id != copy && !frame.is_in_header => {
                [&[0], &copy.to_be_bytes()[..], &bytes[5..]].concat().into()
            }
            _ => bytes.clone(),
        })
    }

    /// Whether [`Self::encode`] needs the original JSON of a value with a JSON Schema.
    pub(super) fn edits_json(&self) -> bool {
        self.changed.is_some()
    }

    /// A changed key or value for the output. `frame` is that of the input, or of the other part if this one had no schema. `original`
    /// has its JSON, and what that was decoded to.
    pub(super) async fn encode(
        &mut self,
        part: Part,
        frame: &Framed,
        mut data: Data,
        original: Option<&(&[u8], Data)>,
    ) -> Outcome<Option<Bytes>> {
        let id = match &data.schema {
            _ if part != frame.part => None,
            None => Some(self.copy(frame).await?),
            Some(schema) => match self.known_mut(frame).derived.get(schema, || Err(())) {
                Ok(id) => *id,
                Err(()) => self.derive(frame, schema).await?,
            },
        };
        if let Some((json, input)) = original.filter(|_| id.is_some()) {
            data = json_schema::as_written(&data, input, json)?;
        }
        let topic = self.topics[1].clone();
        self.converter(part, frame.class, id)?.write(&topic, part, &data).await
    }

    /// Fails if changed data does not fit the schema of the input that it would keep. This registers nothing.
    pub(super) async fn check(&mut self, frame: &Framed, data: &Data) -> Outcome<()> {
        let keeps =
            data.schema.as_ref().is_some_and(|output| frame.class != JSON_SCHEMA && frame.can_keep(output));
        let (id, topic) = (self.known_mut(frame).registered.id, self.topics[0].clone());
        if keeps && id.is_some() {
            self.converter(frame.part, frame.class, id)?.write(&topic, frame.part, data).await?;
        }
        Ok(())
    }

    #[io::boxed]
    async fn derive(&mut self, frame: &Framed, output: &Schema) -> Outcome<Option<i32>> {
        let original = self.known_mut(frame).registered.schema.clone();
        let changed = self.changed.as_ref().filter(|_| frame.part == Part::Value);
        let looser =
            changed.filter(|_| frame.class == AVRO).and_then(|it| avro::without_uuids(&original.text, it));
        let text = frame.schema.as_ref().and_then(|input| match frame.class {
            AVRO => avro::derive(looser.as_ref().unwrap_or(&original.text), input, output),
            JSON_SCHEMA => json_schema::derive(&original.text, input, output, changed?),
            _ => None,
        });
        let keeps = match &text {
            _ if frame.class == PROTOBUF => frame.can_keep(output),
            _ if looser.is_some() || self.reshapes && frame.part == Part::Value => false,
            Some(text) if frame.class == JSON_SCHEMA => *text == original.text,
            _ => frame.can_keep(output),
        };
        self.prepare_subject(frame.part).await?;
        let id = match text {
            _ if keeps => Some(self.copy(frame).await?),
            Some(text) => {
                let subject = self.output_subject(frame.part, output.name());
                Some(self.register(&subject, &SchemaText { text, ..original }).await?)
            }
            None => None,
        };
        self.known_mut(frame).derived.get(output, || Ok(id)).copied()
    }

    /// Registers a schema of the input for the output, and returns its id there.
    async fn copy(&mut self, frame: &Framed) -> Outcome<i32> {
        if let Some(id) = self.known_mut(frame).copy {
            return Ok(id);
        }
        let id = Box::pin(self.register_copy(frame)).await?;
        Ok(*self.known_mut(frame).copy.insert(id))
    }

    async fn register_copy(&mut self, frame: &Framed) -> Outcome<i32> {
        let Registered { schema, id, .. } = self.known_mut(frame).registered.clone();
        // The subject of a record type does not depend on the topic.
        if let (false, Some(id)) = (self.has_subject(frame.part).await?, id) {
            return Ok(id);
        }
        self.prepare_subject(frame.part).await?;
        let (client, [input, output]) =
            (self.client().await?, self.topics.each_ref().map(|it| frame.part.subject(it)));
        if !self.reshapes || frame.part == Part::Key {
            // A later record can have an earlier version, which must not become the latest one.
            let own = if_found(client.look_up(&input, &schema).await)?.and_then(|it| it.version);
            let versions = if_found(client.versions(&input, Deleted::Hidden).await)?.unwrap_or_default();
            for version in versions.into_iter().filter(|version| Some(*version) < own) {
                let earlier = client.version(&input, Version::Number(version), Deleted::Hidden).await?;
                match client.register(&output, &earlier.schema).await {
                    Err(error) if error.is_passing() => return Err(error.into()),
                    // If a record needs that version, it gets the error.
                    _ => {}
                }
            }
        }
        self.register(&output, &schema).await
    }

    async fn register(&mut self, subject: &str, schema: &SchemaText) -> Outcome<i32> {
        self.client().await?.register(subject, schema).await.map_err(|error| match error {
            RegistryError::Refused { code: 409, message, .. } => ConversionError::Incompatible {
                cause: format!("the new schema of the output is incompatible with {subject}: {message}"),
                remedy: format!(
                    "write to a new topic, or allow any change with `milena schema set {subject} --compatibility none`; then restart"
                ),
            },
            error => error.into(),
        })
    }

    /// A new subject of the output allows the changes that the subject of the input allows.
    async fn prepare_subject(&mut self, part: Part) -> Outcome<()> {
        let (client, [input, output]) =
            (self.client().await?, self.topics.each_ref().map(|it| part.subject(it)));
        if !self.has_subject(part).await?
            || if_found(client.versions(&output, Deleted::Hidden).await)?.is_some()
        {
            return Ok(());
        }
        let copying = async {
            let level = client.setting(Some(&input), Setting::Compatibility).await?;
            let present = client.setting(Some(&output), Setting::Compatibility).await?;
            if level != present && present == client.setting(None, Setting::Compatibility).await? {
                client.set(Some(&output), Setting::Compatibility, Some(&level)).await?;
            }
            if client.options(&input).await?.policy == schemas::json_schema::Policy::Lenient {
                client.set(Some(&output), Setting::Policy, Some("LENIENT")).await?;
            }
            Ok::<_, RegistryError>(())
        };
        // Without the permission, the registry's own level holds, and a rejected schema fails the task.
        copying.await.or_else(|error| if error.is_passing() { Err(error.into()) } else { Ok(()) })
    }

    fn output_subject(&self, part: Part, record: Option<&str>) -> String {
        match record.filter(|_| self.has_subjects_by_record(part)) {
            Some(record) => format!("{}-{record}", self.topics[1]),
            None => part.subject(&self.topics[1]),
        }
    }

    fn has_subjects_by_record(&self, part: Part) -> bool {
        part == Part::Value && self.subjects[1].is_some_and(|(exists, _)| !exists)
    }

    async fn has_subject(&mut self, part: Part) -> Outcome<bool> {
        let at = usize::from(part == Part::Value);
        if let Some((exists, _)) =
            self.subjects[at].filter(|(exists, since)| *exists || since.elapsed() < ABSENCE_TIME)
        {
            return Ok(exists);
        }
        let subject = part.subject(&self.topics[0]);
        let exists = match Box::pin(self.connect()).await? {
            Ok(client) => if_found(Box::pin(client.versions(&subject, Deleted::Hidden)).await)?.is_some(),
            Err(_) => false,
        };
        Ok(self.subjects[at].insert((exists, Instant::now())).0)
    }

    #[io::boxed]
    async fn learn(&mut self, part: Part, id: SchemaId) -> Outcome<()> {
        let found = self.client().await?.schema(id, Some(&part.subject(&self.topics[0]))).await;
        let mut registered = if_found(found)?.ok_or(RegistryError::UnknownId(id))?;
        if let SchemaId::Number(number) = id {
            registered.id = Some(number);
        }
        // A record's key is learned before its value, and must stay.
        if self.known.len() >= KNOWN_MAX && part == Part::Value {
            self.known.retain(|(is_value, _), _| !is_value);
            self.converters.clear();
        }
        self.known.insert(
            (part == Part::Value, id),
            Known { registered, copy: None, derived: SchemaCache::default() },
        );
        Ok(())
    }

    fn known_mut(&mut self, frame: &Framed) -> &mut Known {
        self.known.get_mut(&(frame.part == Part::Value, frame.id)).expect("a frame is made of a known schema")
    }

    async fn client(&mut self) -> Outcome<RegistryClient> {
        let missing =
            |reason| DataError::new(format!("the record starts like one with a schema id, but {reason}"));
        Ok(self.connect().await?.map_err(missing)?)
    }

    /// The inner error says why there is no registry.
    async fn connect(&mut self) -> Outcome<Result<RegistryClient, String>> {
        if let Some((client, _)) = &self.registry {
            return Ok(Ok(client.clone()));
        }
        let (named, login, finder) = &self.sources;
        let (keys, login) = match if named.is_empty() { Some(finder.find().await) } else { None } {
            None => (named.clone(), None),
            Some(Sighting::Found(announced)) => (announced.keys().clone(), announced.login(login)),
            Some(Sighting::Awaited(reason)) => return Err(ConversionError::Unavailable(reason, None)),
            Some(Sighting::Missing(reason)) => return Ok(Err(reason)),
        };
        let mut settings = Settings::read(&Vec::from_iter(pairs(&keys)))?;
        settings.login = login.or(settings.login);
        Ok(Ok(self.registry.insert((RegistryClient::with_settings(settings)?, keys)).0.clone()))
    }

    fn converter(
        &mut self,
        part: Part,
        class: &'static str,
        id: Option<i32>,
    ) -> Outcome<&mut RegistryConverter> {
        use std::collections::btree_map::Entry;
        let by_record = self.has_subjects_by_record(part);
        let vacant = match self.converters.entry((part == Part::Value, class, id)) {
            Entry::Occupied(known) => return Ok(known.into_mut()),
            Entry::Vacant(vacant) => vacant,
        };
        let (client, keys) = self.registry.as_ref().expect("a frame comes from the registry");
        let mut keys = keys.clone();
        keys.extend(
            (self.drops_unknown && class == JSON_SCHEMA).then(|| (DROPS_UNKNOWN.into(), "true".into())),
        );
        if let Some(id) = id {
            keys.extend([
                ("use.schema.id".into(), id.to_string()),
                ("auto.register.schemas".into(), "false".into()),
            ]);
        } else if by_record {
            keys.insert("value.subject.name.strategy".into(), "TopicRecordNameStrategy".into());
        }
        let built = Plugin::find(CONVERTERS, &Config::from([("class".into(), class.into())]), "class")
            .and_then(|plugin| plugin.build(&keys)?.with_login(client.settings().login));
        Ok(vacant.insert(built.map_err(|problems| ConversionError::Refused(problems.to_string()))?))
    }
}

/// Whether `part` is `whole` without some of its fields.
fn is_part_of(part: &Schema, whole: &Schema) -> bool {
    let has =
        |field: &Field| whole.field(field.name()).is_some_and(|(_, other)| is_part_of(field.schema(), other));
    (part.kind(), part.name()) == (whole.kind(), whole.name())
        && part.fields().iter().all(has)
        && part.items().zip(whole.items()).is_none_or(|(part, whole)| is_part_of(part, whole))
}

fn header(part: Part, headers: &Headers) -> Option<&[u8]> {
    headers.iter().rfind(|(name, _)| name == part.header())?.1.as_deref()
}

fn if_found<T>(result: Result<T, RegistryError>) -> Result<Option<T>, RegistryError> {
    result.map(Some).or_else(|error| if error.is_not_found() { Ok(None) } else { Err(error) })
}
