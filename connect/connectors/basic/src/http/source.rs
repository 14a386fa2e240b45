//! Asks an HTTP service for JSON, and makes a record of each item.

use bytes::Bytes;
use connect_model::settings::{Key, Plugin};
use connect_model::{Data, Map, Record, Text};
use connector::{
    Batch, Class, Commit, Connector, Context, Kind, Offsets, Outlet, Plan, Source, Step, Task, TaskContext,
};
use tokio::time::sleep;
use web::client::Method;

use super::pages::Pages;
use super::paging::Position;

pub(crate) static CLASS: Class = Class {
    plugin: Plugin {
        class: "milena.HttpSourceConnector",
        summary: "Polls an HTTP service for JSON, and makes a value without a schema of each item. One task; at least once. \
                  A response that does not fit the settings fails a connector without an offset; otherwise the task asks again, and shows a `trace`.",
        keys: with_endpoint_keys![
            Key::string(
                "url",
                "The URL. Without `${offset}` in its path or query, and without a cursor, every response is copied whole."
            )
            .required(),
            Key::string("topic", "The topic for the items.").required(),
            Key::string(
                "http.offset.mode",
                "The next offset is a count of items, a member of the last item, or a member of the response."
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
                "For `CURSOR_PAGINATION`: the next cursor or, if the URL has no `${offset}`, a link to the next page on the same host. Without this key, the header `Link` has the link. In the offset, `~configured` stands for a token or key that a link repeats from `url`; if a key that may choose the items changes there, the source warns and begins again. While the cursor is missing or the same, a page is copied whole unless it begins with the one before."
            ),
            Key::int(
                "request.interval.ms",
                "The pause after a response without items, or without a new offset."
            )
            .default("60000")
            .range(10, 86_400_000),
        ],
        create: |settings| {
            Ok(Box::new(HttpSource { topic: settings.filled("topic")?, pages: Pages::read(settings)? }))
        },
    },
    kind: Kind::Source,
    task_class: "milena.HttpSourceTask",
    defaults: &[],
};

#[derive(Clone)]
struct HttpSource {
    topic: Text,
    pages: Pages,
}

impl HttpSource {
    /// The URL is no part of the partition, because it can contain a token.
    fn partition(&self) -> Map {
        Map::from_iter([("topic", self.topic.clone())])
    }
}

impl Connector for HttpSource {
    fn plan<'a>(&'a self, _: &'a Context) -> Step<'a, Plan> {
        Box::pin(async { Ok(Plan::equal(1)) })
    }

    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        Box::pin(async {
            let mut source = self.clone();
            source.pages.notices = task.connector.notices.clone();
            if let Some(stored) = task.offsets.get(&self.partition()) {
                source.pages.has_fitted = true;
                source.pages.position = Position::of_stored(stored)?;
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
        // Without `Accept-Encoding`, a service may choose any compression.
        let headers = [("accept", "application/json"), ("accept-encoding", "identity")];
        Box::pin(async move {
            loop {
                outlet.ready().await;
                let path = self.pages.path()?;
                let answer =
                    self.pages.endpoint.service.send(&Method::GET, &path, &headers, Bytes::new()).await?;
                let page = self.pages.take(&answer)?;
                if !page.new.is_empty() || page.has_moved {
                    let record = |item| Record {
                        topic: self.topic.clone(),
                        value: Data::schemaless(item),
                        ..Record::default()
                    };
                    let records = page.new.into_iter().map(record).collect();
                    let offsets = Offsets::of(self.partition(), self.pages.position.stored());
                    outlet.send(Batch { records, offsets, commit: Commit::Now }).await;
                }
                if !page.has_more {
                    sleep(self.pages.interval).await;
                }
            }
        })
    }
}
