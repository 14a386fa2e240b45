//! The two classes and their keys.

use connect_model::settings::{Key, Plugin, Problems, Settings};
use connector::{Class, Connector, Context, Kind, Plan, Step, Task, TaskContext};

use crate::server::Server;
use crate::sink::{MqttSink, SinkOptions};
use crate::source::{MqttSource, SourceOptions};

/// The keys of both classes around those of one.
macro_rules! keys {
    ($($own:expr,)*) => {&[
        Key::list("mqtt.server.uri", "`tcp://HOST:1883` or `ssl://HOST:8883`. Several addresses of one cluster are tried in order.")
            .required(),
        $($own,)*
        Key::int("mqtt.qos", "The quality of service. 0 can lose messages.").range(0, 2).default("1"),
        Key::string("mqtt.username", "The user."),
        Key::password("mqtt.password", "The password of that user."),
        Key::string("mqtt.client.id", "An id that no other client has, in place of the derived one. Tasks after the first add `-N`."),
        Key::int("mqtt.connect.timeout.seconds", "The timeout for connecting and authenticating.").range(1, 3600).default("30"),
        Key::int("mqtt.keepalive.interval.seconds", "A connection ends after a silence of this time plus the timeout.")
            .range(1, 65_535)
            .default("60"),
        Key::int("mqtt.message.max.bytes", "A larger payload is a bad record.").range(1, 268_000_000).default("1000000"),
        Key::string("mqtt.ssl.trust.store.path", "The trusted certificates. Without a value, those of the machine count."),
        Key::password("mqtt.ssl.trust.store.password", "The password of that file."),
        Key::string("mqtt.ssl.trust.store.type", "The format of that file.").one_of(STORES).default("JKS"),
        Key::string("mqtt.ssl.key.store.path", "The private key of the client, with its certificates."),
        Key::password("mqtt.ssl.key.store.password", "The password of that file."),
        Key::string("mqtt.ssl.key.store.type", "The format of that file.").one_of(STORES).default("JKS"),
        Key::password("mqtt.ssl.key.password", "The password of the private key."),
        Key::long("max.retry.time.ms", "A task waits for its server without end.").idle(),
        Key::password("confluent.license", "No licence is needed.").idle(),
        Key::password("confluent.topic.", "No licence is stored.").idle(),
Key::original(include_str!("confluent.keys")),
    ]};
}

const STORES: &[&str] = &["JKS", "PKCS12", "PEM"];

pub(crate) static SOURCE: Class = Class {
    plugin: Plugin {
        class: "io.confluent.connect.mqtt.MqttSourceConnector",
        summary: "Copies [messages of MQTT](connect-mqtt.md) into a topic, at least once and with one task.",
        keys: keys![
            Key::list("mqtt.topics", "The filters to subscribe to, with `+` and `#` as wildcards.")
                .required(),
            Key::string("kafka.topic", "The topic for the records.").default("mqtt"),
            Key::boolean(
                "mqtt.clean.session.enabled",
                "`true` loses the messages that arrive between two connections."
            )
            .default("false"),
            Key::boolean(
                "milena.check.continuity",
                "Whether the task fails if the server has lost the session. `false` only warns."
            )
            .default("true"),
            Key::string(
                "mqtt.retained.messages",
                "What becomes of the retained messages that each new connection gets."
            )
            .one_of(&["copy", "skip"])
            .default("copy"),
            Key::int(
                "mqtt.server.queue.size",
                "How many messages the server keeps for a session. The task fails at this number of retained ones."
            )
            .range(1, i32::MAX as i64)
            .default("1000"),
            Key::int(
                "records.buffer.queue.size",
                "The most messages that wait for Kafka. They are also limited to 16 MiB."
            )
            .range(1, i32::MAX as i64)
            .default("50000"),
            Key::int("records.buffer.queue.max.batch.size", "The most messages in a batch.")
                .range(1, i32::MAX as i64)
                .default("4096"),
            Key::long("records.buffer.queue.empty.timeout", "Messages are passed on immediately.").idle(),
        ],
        create: |settings| Ok(Mqtt::boxed(settings, Direction::Source(SourceOptions::read(settings)?))),
    },
    kind: Kind::Source,
    task_class: "io.confluent.connect.mqtt.MqttSourceTask",
    defaults: &[],
};

pub(crate) static SINK: Class = Class {
    plugin: Plugin {
        class: "io.confluent.connect.mqtt.MqttSinkConnector",
        summary: "Publishes each value [under the topic of its record](connect-mqtt.md#the-sink), at least once.",
        keys: keys![
            Key::string(
                "mqtt.probe.topic",
                "A topic for empty messages. If the server takes them, but hangs up at a record, that record is bad. Without it, the task keeps trying."
            ),
            Key::boolean(
                "mqtt.retained.enabled",
                "Whether the server keeps the last message of a topic for new subscribers."
            )
            .default("true"),
            Key::int(
                "mqtt.max.in.flight",
                "The most unconfirmed messages. Without a value 100, or 1 with `mqtt.qos=2`."
            )
            .range(1, 1000),
            Key::boolean(
                "mqtt.clean.session.enabled",
                "The sink repeats records from Kafka, not from a session."
            )
            .refused_unless(&["true"])
            .default("true"),
        ],
        create: |settings| Ok(Mqtt::boxed(settings, Direction::Sink(SinkOptions::read(settings)?))),
    },
    kind: Kind::Sink,
    task_class: "io.confluent.connect.mqtt.MqttSinkTask",
    defaults: &[],
};

struct Mqtt {
    settings: Settings,
    direction: Direction,
}

enum Direction {
    Source(SourceOptions),
    Sink(SinkOptions),
}

impl Mqtt {
    fn boxed(settings: &Settings, direction: Direction) -> Box<dyn Connector> {
        Box::new(Self { settings: settings.clone(), direction })
    }
}

impl Connector for Mqtt {
    fn check(&self, context: &Context) -> Result<(), Problems> {
        Server::read(&self.settings, &context.directories).map(drop)
    }

    fn plan<'a>(&'a self, context: &'a Context) -> Step<'a, Plan> {
        let warn_of = |key, value| {
            if self.settings.text(key) == Some(value) {
                context.notices.warn(&format!("{key}={value}"), "this setting can lose messages");
            }
        };
        warn_of("mqtt.qos", "0");
        let tasks = match self.direction {
            Direction::Sink(_) => context.tasks_max,
            // A filter that moved to another task would leave its messages behind in the old session.
            Direction::Source(_) => {
                warn_of("mqtt.clean.session.enabled", "true");
                1
            }
        };
        Box::pin(async move { Ok(Plan::equal(tasks)) })
    }

    fn open<'a>(&'a self, task: &'a TaskContext<'a>) -> Step<'a, Task> {
        Box::pin(async {
            let (settings, directories) = (self.settings.clone(), task.connector.directories.clone());
            let server = io::Blocking::Threads
                .run(move || Server::read(&settings, &directories))
                .await?
                .for_task(task);
            Ok(match &self.direction {
                Direction::Source(options) => {
                    Task::Source(Box::new(MqttSource::open(&server, options.clone(), task).await?))
                }
                Direction::Sink(options) => {
                    Task::Sink(Box::new(MqttSink::open(server, options.clone()).await?))
                }
            })
        })
    }
}
