//! The settings of the connector for another cluster.

use connect_model::settings::Key;

const PREFIXING: &str = "org.apache.kafka.connect.mirror.DefaultReplicationPolicy";
pub(super) const IDENTITY: &str = "org.apache.kafka.connect.mirror.IdentityReplicationPolicy";
const YEAR_SECONDS: i64 = 31_536_000;

pub(super) const KEYS: &[Key] = &[
    Key::string("source.cluster.alias", "The name of the other cluster, in offsets and before the names of copies.").required(),
    Key::list("source.cluster.bootstrap.servers", "Brokers of the other cluster.").required(),
    Key::string("source.cluster.", "Further settings of the clients for the other cluster, such as a login."),
    Key::string(
        "source.consumer.",
        "Settings of the consumer. It reads committed records from the start. Without `auto.offset.reset`, a topic stops if records \
         were deleted before they were copied; with it, the status counts their offsets.",
    ),
    Key::string("consumer.", "Settings of the consumer, which `source.consumer.*` overrides."),
    Key::string("source.admin.", "Settings of the client that lists topics."),
    Key::string("target.cluster.alias", "The name of the worker's cluster. Topics that came from there are not copied back.").default("target"),
    Key::string("target.cluster.", "Settings of the client that creates the copies. Without any, it is the worker's. Another cluster also needs `producer.override.*`."),
    Key::list("topics", "Patterns of the topics to copy. Internal topics are never copied, nor is a topic whose copy would have the name of one of the worker's three topics.").default(".*"),
    Key::list("topics.exclude", "Patterns of topics that are not copied.").default(r"mm2.*\.internal,.*\.replica,__.*"),
    Key::boolean("heartbeats.replication.enabled", "Whether MirrorMaker's topics `heartbeats` are always copied.").default("true"),
    Key::class("replication.policy.class", "Whether a copy has the alias before its name.").one_of(&[PREFIXING, IDENTITY]).default(PREFIXING),
    Key::string("replication.policy.separator", "What stands between the alias and the name.").default("."),
    Key::short("replication.factor", "The replicas of a new copy; -1 is the default of the cluster.").default("-1").range(-1, 32_767),
    Key::boolean("refresh.topics.enabled", "Whether the connector looks for new topics and partitions.").default("true"),
    Key::long("refresh.topics.interval.seconds", "How often.").default("600").range(1, YEAR_SECONDS),
    Key::boolean("sync.topic.configs.enabled", "Whether copies follow the settings of their topics. This also finds new topics. A copy keeps a longer retention than its topic inherits. The status names copies that keep less, and what the target refuses.").default("true"),
    Key::long("sync.topic.configs.interval.seconds", "How often.").default("600").range(1, YEAR_SECONDS),
    Key::list("config.properties.exclude", "Patterns of the settings that copies do not get.").default(
        r".*\.replication\.throttled\.replicas,message\.timestamp\..*,unclean\.leader\.election\.enable,min\.insync\.replicas",
    ),
Key::original(include_str!("mirror.keys")),
    Key::boolean("sync.topic.acls.enabled", "ACLs are not copied.").one_of(&["false"]).default("false"),
    Key::boolean("emit.offset-syncs.enabled", "Offsets of groups are not translated; that needs Java's MirrorMaker.").one_of(&["false"]).default("false"),
];
