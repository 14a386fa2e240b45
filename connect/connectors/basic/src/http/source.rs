//! Asks an HTTP service for JSON, and makes a record of each item.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use connect_model::converters::JsonFormat;
use connect_model::settings::{Key, Plugin, Problems, Settings};
use connect_model::{Data, Map, Record, Text, Value};
use connector::{
    Batch, Class, Commit, Connector, Context, Fault, Kind, Notices, Offsets, Outlet, Plan, Source, Step,
    Task, TaskContext,
};
use tokio::time::sleep;
use web::client::Method;

use super::endpoint::Endpoint;
use super::paging::{Paging, Position};
use super::pointer::Pointer;

pub(crate) static CLASS: Class = Class {
    plugin: Plugin {
        class: "milena.HttpSourceConnector",
        summary: "Asks an HTTP service for JSON, and makes a value without a schema of each item. One task; at least once.",
        keys: with_endpoint_keys![
            Key::string(
                "url",
                "The URL. Without `${offset}` in its path or query, every answer is copied whole."
            )
            .required(),
            Key::string("topic", "The topic for the items.").required(),
            Key::string(
                "http.offset.mode",
                "The next offset is a count of items, a member of the last item, or a member of the answer."
            )
            .one_of(&["SIMPLE_INCREMENTING", "CHAINING", "CURSOR_PAGINATION"])
            .default("SIMPLE_INCREMENTING"),
            Key::string("http.initial.offset", "The first offset. A count begins at 0.").default(""),
            Key::string(
                "http.response.data.json.pointer",
                "The array of items, or the only item, such as `/data`."
            )
            .default(""),
            Key::string(
                "http.offset.json.pointer",
                "For `CHAINING`: the offset in an item, such as `/id`. Pages are asked for with an overlap, so items may share an offset if they fit into one page."
            ),
            Key::string(
                "http.next.page.json.pointer",
                "For `CURSOR_PAGINATION`: the next cursor. While it is missing or the same, a page is copied whole unless it begins with the one before."
            ),
            Key::int(
                "request.interval.ms",
                "The pause after an answer without items, or without a new offset."
            )
            .default("60000")
            .range(10, 86_400_000),
        ],
        create: |settings| Ok(Box::new(HttpSource::read(settings)?)),
    },
    kind: Kind::Source,
    task_class: "milena.HttpSourceTask",
    defaults: &[],
};

const OFFSET: &str = "${offset}";

#[derive(Clone)]
struct HttpSource {
    endpoint: Arc<Endpoint>,
    topic: Text,
    items: Pointer,
    paging: Paging,
    interval: Duration,
    position: Position,
    notices: Notices,
}

impl HttpSource {
    fn read(settings: &Settings) -> Result<Self, Problems> {
        let (endpoint, initial) =
            (Arc::new(Endpoint::read(settings, "url", &[OFFSET])?), "http.initial.offset");
        let (paging, offset) = match settings.text("http.offset.mode") {
            Some("SIMPLE_INCREMENTING") => {
                (Paging::Count, settings.optional::<u64>(initial)?.unwrap_or(0).to_string())
            }
            _ if !endpoint.uses(OFFSET) => {
                return Err(Problems::of("url", "needs ${offset} for this http.offset.mode"));
            }
            Some("CHAINING") => {
                (Paging::LastItem(settings.get("http.offset.json.pointer")?), settings.get(initial)?)
            }
            _ => (Paging::Cursor(settings.get("http.next.page.json.pointer")?), settings.get(initial)?),
        };
        let (topic, items) = (settings.filled("topic")?, settings.get("http.response.data.json.pointer")?);
        let interval = Duration::from_millis(settings.get("request.interval.ms")?);
        Ok(Self {
            endpoint,
            topic,
            items,
            paging,
            interval,
            position: Position::at(offset),
            notices: Notices::default(),
        })
    }

    /// The URL is no part of the partition, because it can contain a token.
    fn partition(&self) -> Map {
        Map::from_iter([("topic", self.topic.clone())])
    }

    /// Returns the new items of an answer, and whether it has any items. Moves the position behind them.
    fn advance(&mut self, body: &[u8]) -> Result<(Vec<Value>, bool), String> {
        if body.is_empty() {
            return Ok((Vec::new(), false));
        }
        let answer = JsonFormat::default()
            .read(None, body)
            .map_err(|error| format!("the answer cannot be read: {error}"))?;
        let items = match self
            .items
            .find(&answer)
            .ok_or("the answer has nothing at http.response.data.json.pointer")?
        {
            Value::Array(items) => &items[..],
            Value::Null => &[],
            item => std::slice::from_ref(item),
        };
        let new = self.position.advance(&self.paging, &answer, items, &self.notices)?;
        Ok((new.to_vec(), !items.is_empty()))
    }
}

impl Connector for HttpSource {
    fn plan<'a>(&'a self, _: &'a Context) -> Step<'a, Plan> {
        Box::pin(async { Ok(Plan::equal(1)) })
    }

    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        Box::pin(async {
            let mut source = Self { notices: task.connector.notices.clone(), ..self.clone() };
            if let Some(stored) = task.offsets.get(&self.partition()) {
                source.position = Position::of_stored(stored)?;
            }
            Ok(Task::Source(Box::new(source)))
        })
    }

    fn alter_offsets<'a>(&'a self, changes: &'a Offsets) -> Step<'a> {
        Box::pin(async {
            changes
                .iter()
                .flat_map(|(_, offset)| offset)
                .try_for_each(|offset| Position::of_stored(offset).map(drop))
        })
    }
}

impl Source for HttpSource {
    fn run<'a>(&'a mut self, outlet: &'a mut Outlet) -> Step<'a> {
        let misfit = |cause: &str| {
            Fault::lasting(cause, "compare the URL and the pointers with an answer of the service")
        };
        Box::pin(async move {
            loop {
                outlet.ready().await;
                let before = self.position.offset.clone();
                let path = self
                    .endpoint
                    .path(&[(OFFSET, &before)])
                    .ok_or_else(|| misfit("the offset cannot be part of the URL"))?;
                let answer = self
                    .endpoint
                    .service
                    .send(&Method::GET, &path, &[("accept", "application/json")], Bytes::new())
                    .await?;
                if !answer.status().is_success() {
                    return Err(self.endpoint.service.refusal_of(&answer));
                }
                let (items, has_items) = self.advance(answer.body()).map_err(|cause| misfit(&cause))?;
                let has_moved = self.position.offset != before;
                let has_more = has_items && has_moved && self.endpoint.uses(OFFSET);
                if !items.is_empty() || has_moved {
                    let record = |item| Record {
                        topic: self.topic.clone(),
                        value: Data::schemaless(item),
                        ..Record::default()
                    };
                    let records = items.into_iter().map(record).collect();
                    let offsets = Offsets::of(self.partition(), self.position.stored());
                    outlet.send(Batch { records, offsets, commit: Commit::Now }).await;
                }
                if !has_more {
                    sleep(self.interval).await;
                }
            }
        })
    }
}
