//! Keys that Apache Kafka does not have. It ignores them, so that it can start with the same file.

use crate::node_key::KeyType::*;
use crate::node_key::Mark::Dynamic;
use crate::node_key::Valid::*;
use crate::node_key::{NodeKey, Valid, implemented};

const PRICE: Valid = BetweenDoubles(0.0, 1e9);

/// Every key, by name.
#[rustfmt::skip]
pub(crate) const KEYS: &[NodeKey] = &[
    implemented("milena.amqp.config", Text, None, Any)
        .meaning("A file with the settings of the JMS server that milena start --all runs. On a secured cluster, it has the server's own credentials."),
    implemented("milena.amqp.host.names", List, Some(""), Any)
        .meaning("Additional host names under which commands reach the HTTP API of that server, or * for any. Without authentication, requests for unknown names are rejected."),
    implemented("milena.amqp.listener", Text, None, Any)
        .meaning("Where the node serves JMS and AMQP 1.0: host:port, or :port for every interface. If not set, the server runs only with milena start --all, at the address in the file of milena.amqp.config, or else at 127.0.0.1:5672."),
    implemented("milena.audit.file", Text, Some(""), Any)
        .meaning("A file to which the node appends its audit trail as JSON lines. It must not be in a data directory."),
    implemented("milena.audit.interval.ms", Int, Some("60000"), Valid::Between(100, 3_600_000))
        .meaning("How long the audit trail aggregates repeats of an event. An allowed access is recorded once per interval."),
    implemented("milena.audit.kinds", List, Some(""), Any)
        .meaning("What the audit trail records: login, admin, describe, produce, consume, cluster, http, refused (the denied requests of every kind) or all. If empty, the trail is off. Set it on all nodes, including controllers."),
    implemented("milena.audit.topic", Text, Some("__milena_audit"), Any)
        .meaning("The topic of the audit trail, which the brokers create. If empty, the node writes only milena.audit.file."),
    implemented("milena.backup.archive.interval.ms", Long, Some("20000"), AtLeast(1)).with(&[Dynamic])
        .meaning("How often a broker copies the new records of milena.backup.topics into remote storage. A restore loses about this interval's worth of records. Each interval costs a request for each topic with new records."),
    implemented("milena.backup.interval.ms", Long, None, AtLeast(0)).with(&[Dynamic])
        .meaning("How often a broker writes the catalog for milena restore into remote storage: topics, settings, ACLs, quotas and the offsets of groups. If not set, every minute in a cluster with diskless topics or milena.backup.topics. With 0 and without milena.backup.topics, only milena backup writes it. Set it for all brokers."),
    implemented("milena.backup.plaintext.secrets", Boolean, Some("false"), Any).with(&[Dynamic])
        .meaning("Whether a backup without rsm.config.encryption.enabled also has secrets: the configs of connectors, the rules of buses, SCRAM credentials and secret settings. Any reader of the bucket can then read them."),
    implemented("milena.backup.retention.ms", Long, Some("604800000"), AtLeast(0)).with(&[Dynamic])
        .meaning("How long the backup keeps records of milena.backup.topics after they have left the cluster, and so how far milena restore --until goes back. A lower value deletes the older history. Set it for all brokers."),
    implemented("milena.backup.tail.interval.ms", Long, Some("5000"), AtLeast(0)).with(&[Dynamic])
        .meaning("How often a broker writes the newest pointers of diskless topics into remote storage. A restore loses about this interval's worth of records. With 0, it loses all that are not in a copied segment."),
    implemented("milena.backup.topics", List, Some(""), Any).with(&[Dynamic])
        .meaning("The topics whose records are saved continuously in remote storage, in any storage mode: names, or patterns with *, such as * or shop-*. An entry with ! in front excludes topics. Set it for all brokers."),
    implemented("milena.balance.enable", Boolean, Some("false"), Any).with(&[Dynamic])
        .meaning("Whether the active controller moves replicas and leaderships automatically, so that the brokers have an even load. Set it for all brokers, or in the files of the controllers."),
    implemented("milena.balance.interval.ms", Int, Some("300000"), AtLeast(1000)).with(&[Dynamic])
        .meaning("How long the cluster has to be without moves and without missing brokers before the controller looks at its load."),
    implemented("milena.balance.threshold.percent", Int, Some("20"), AtLeast(15)).with(&[Dynamic])
        .meaning("How far the load of a broker has to be from the mean before the controller moves anything."),
    implemented("milena.balance.throttled.rate", Long, Some("52428800"), AtLeast(1024)).with(&[Dynamic])
        .meaning("The bytes per second that a broker may send, and receive, for the controller's moves; unless leader.replication.throttled.rate and follower.replication.throttled.rate are set."),
    implemented("milena.cluster.id", Text, None, Any)
        .meaning("The cluster of the node. New directories are formatted with this id, and directories of other clusters are rejected. CLUSTER_ID in the environment overrides it."),
    implemented("milena.connect.config", Text, None, Any)
        .meaning("A file with the settings of the worker that milena start --all runs, in the format of Kafka's connect-distributed.properties. On a secured cluster, it has the worker's own credentials."),
    implemented("milena.connect.host.names", List, Some(""), Any)
        .meaning("Additional host names under which clients reach the node's worker, or * for any. Without authentication, requests for unknown names are rejected."),
    implemented("milena.connect.listener", Text, None, Any)
        .meaning("Where the node's worker serves its REST API: host:port, or :port for every interface. If not set, the worker runs only with milena start --all, at the address in the file of milena.connect.config, or else at 127.0.0.1:8083."),
    implemented("milena.console.config", Text, None, Any)
        .meaning("A file with additional settings of the node's console: the keys ssl.* for TLS, and oidc.* for single sign-on."),
    implemented("milena.console.listener", Text, None, Any)
        .meaning("Where the node serves the console: host:port, or :port for every interface. If not set, there is a console only with milena start --console, at 127.0.0.1:9080 or a free port."),
    implemented("milena.console.read.only", Boolean, Some("false"), Any)
        .meaning("Whether the console rejects all changes."),
    implemented("milena.console.trusted.proxies", List, Some(""), Any)
        .meaning("The IP addresses of the proxies in front of the console, or ranges such as 10.0.0.0/8. For their requests, the limits on failed logins take the client's address from the header X-Forwarded-For."),
    implemented("milena.console.url", Text, None, Any)
        .meaning("The public URL of the console, if it is behind a proxy, such as https://example.com/kafka."),
    implemented("milena.diskless.fallback.enable", Boolean, Some("true"), Any).with(&[Dynamic])
        .meaning("Whether the batches of diskless topics are replicated whole while remote storage takes no objects. With false, producers get a retriable error."),
    implemented("milena.diskless.linger.ms", Int, Some("250"), Valid::Between(0, 10_000)).with(&[Dynamic])
        .meaning("How long a broker collects batches of diskless topics for one object, unless they reach 8 MiB. A shorter time lowers the latency, and costs more requests."),
    implemented("milena.diskless.zones", List, Some(""), Any)
        .meaning("The zones of clients by their addresses, such as eu-west-1a=10.0.0.0/20,eu-west-1b=10.0.16.0/20. A zone is a value of broker.rack, and the first matching range counts. A zone in client.id has precedence. Give all brokers the same list."),
    implemented("milena.http.host.names", List, Some(""), Any)
        .meaning("Additional host names under which Prometheus reaches the page /metrics, or * for any. The node's addresses, its advertised hosts and the machine's name are always accepted. Without milena.http.password, requests for other names are rejected, so that web pages cannot read the metrics."),
    implemented("milena.http.listener", Text, None, Any)
        .meaning("Where the node serves the pages /metrics, /livez and /readyz: host:port, :port for every interface, or off. If not set, the node chooses a port of the loopback interface."),
    implemented("milena.http.password", Password, None, Any)
        .meaning("The password for the page /metrics, as a bearer token or with HTTP Basic authentication and any user name. The health checks need none. milena security create sets it."),
    implemented("milena.journal.bytes", Long, Some("268435456"), Valid::Between(65_536, 1 << 30))
        .meaning("The largest size of a data directory's journal. It grows beyond 64 MiB only with more than 30 busy partitions, or while the disk lags behind."),
    implemented("milena.journal.enable", Boolean, None, Any)
        .meaning("Whether the replicas in a data directory share their syncs through a journal. If not set, only directories that were new to a release with journals have one. After an unclean stop with a journal, Apache Kafka and older releases need milena storage replay."),
    implemented("milena.links.allowed.directories", List, Some(""), Any)
        .meaning("The directories whose files the settings of a link may name, such as key stores and keytabs. Give all brokers the same list, and the same files."),
    implemented("milena.links.allowed.urls", List, Some(""), Any)
        .meaning("The addresses at which a link may get tokens for its source (sasl.oauthbearer.token.endpoint.url). Give all brokers the same list."),
    implemented("milena.log.format", Text, Some("text"), OneOf(&["text", "json"]))
        .meaning("The format of the log: text, or json for an object on each line. --log-format and the variable MILENA_LOG_FORMAT override it."),
    implemented("milena.metrics.names", Text, Some("exporter"), OneOf(&["exporter", "reporter", "both", "prometheus"]))
        .meaning("The naming scheme on /metrics: the JMX exporter with its common rules (exporter), Strimzi's Metrics Reporter (reporter), each metric under both names (both), or the names that Prometheus recommends, with base units (prometheus)."),
    implemented("milena.metrics.partitions", Boolean, Some("true"), Any)
        .meaning("Whether the page /metrics has series for each partition. Without them, the page of a node with many partitions is smaller."),
    implemented("milena.otlp.endpoint", Text, None, Any)
        .meaning("The address of an OpenTelemetry collector that receives the metrics of /metrics, such as http://localhost:4318."),
    implemented("milena.otlp.interval.ms", Int, Some("60000"), AtLeast(1000))
        .meaning("The time between two messages to the collector."),
    implemented("milena.registry.config", Text, None, Any)
        .meaning("A file with additional settings of the node's schema registry, in the format of Confluent's schema-registry.properties: TLS, origins of web pages, limits, the host name for other nodes, and the registry's own credentials."),
    implemented("milena.registry.host.names", List, Some(""), Any)
        .meaning("Additional host names under which clients reach the schema registry, or * for any. Without authentication, requests for unknown names are rejected, so that web pages cannot reach the schema registry under a name of their own."),
    implemented("milena.registry.listener", Text, None, Any)
        .meaning("Where the node serves the schema registry: host:port, or :port for every interface. If not set, the schema registry runs only with milena start --registry, at the address in the file of milena.registry.config, or else at 127.0.0.1:8081."),
    implemented("milena.replica.durability", Text, Some("synced"), OneOf(&["synced", "page-cache"]))
        .meaning("When this node may acknowledge records, committed offsets and transactions: once they are synced to the disk (synced), or once they are written, as in Apache Kafka (page-cache)."),
    implemented("milena.replicate.on.growth", Boolean, Some("false"), Any)
        .meaning("Whether the replication settings of the internal topics are the defaults of a single node, so that these topics get replicas on the second and the third broker, and the controller replaces the replicas of unregistered brokers. It is true unless the settings have process.roles, and has no effect if they have default.replication.factor. In the file of a broker with a controller, it also makes that controller a voter when the quorum needs one. Only controllers read this key."),
    implemented("milena.rest.config", Text, None, Any)
        .meaning("A file with additional settings of the node's HTTP API, in the format of Confluent's kafka-rest.properties: TLS, origins of web pages, limits, and the address of the schema registry."),
    implemented("milena.rest.host.names", List, Some(""), Any)
        .meaning("Additional host names under which clients reach the HTTP API, or * for any. Without authentication, requests for unknown names are rejected, so that web pages cannot reach the HTTP API under a name of their own."),
    implemented("milena.rest.listener", Text, None, Any)
        .meaning("Where the node serves the HTTP API: host:port, or :port for every interface. If not set, the HTTP API runs only with milena start --rest, at the address in the file of milena.rest.config, or else at 127.0.0.1:8082."),
    implemented("milena.restore.sources", List, Some(""), Any)
        .meaning("The stores that milena restore may read besides the broker's own, such as s3://bucket/prefix or file:///mnt/tier. The broker reads them with the endpoint, credentials and encryption keys of its own store."),
    implemented("milena.schema.validation.topic", Text, Some("_schemas"), Any)
        .meaning("The topic of the schema registry (its kafkastore.topic), in which the broker looks up ids for topics with confluent.key.schema.validation or confluent.value.schema.validation."),
    implemented("milena.tiering.disk.reserve.bytes", Long, Some("10737418240"), AtLeast(0)).with(&[Dynamic])
        .meaning("The space that stays free on a disk when a topic is recalled from remote storage, or when a diskless topic replicates whole batches. At most 15 % of the disk are kept free."),
    implemented("milena.tiering.price.disk", Double, Some("0.08"), PRICE).with(&[Dynamic])
        .meaning("The monthly cost of a GiB of broker disk. The default is the price of gp3 in us-east-1, in US dollars."),
    implemented("milena.tiering.price.download", Double, Some("0"), PRICE).with(&[Dynamic])
        .meaning("The cost of reading a GiB from remote storage."),
    implemented("milena.tiering.price.reads", Double, Some("0.0004"), PRICE).with(&[Dynamic])
        .meaning("The cost of 1,000 read requests to remote storage. The default is the price of S3 Standard in us-east-1, in US dollars."),
    implemented("milena.tiering.price.storage", Double, Some("0.023"), PRICE).with(&[Dynamic])
        .meaning("The monthly cost of a GiB in remote storage. The default is the price of S3 Standard in us-east-1, in US dollars."),
    implemented("milena.tiering.price.writes", Double, Some("0.005"), PRICE).with(&[Dynamic])
        .meaning("The cost of 1,000 write or list requests to remote storage. The default is the price of S3 Standard in us-east-1, in US dollars."),
    implemented("milena.tiering.price.zones", Double, Some("0.02"), PRICE).with(&[Dynamic])
        .meaning("The cost of sending a GiB to another zone. The default is the AWS price in us-east-1, in US dollars."),
    implemented("milena.tiering.sweep.interval.ms", Long, Some("21600000"), AtLeast(100))
        .meaning("The time between two comparisons of the objects in remote storage with __remote_log_metadata. The first one after a start comes after a tenth of it."),
    implemented("milena.topic.storage.default", Text, Some("local"), OneOf(&["local", "tiered", "diskless"])).with(&[Dynamic])
        .meaning("Where new topics keep their records, unless they set remote.storage.enable or their names start with an underscore. Set it for all brokers, or in the files of the controllers."),
    implemented("milena.user.groups.certificate.field", Text, None, Any)
        .meaning("The attribute in the subject of a client's certificate, such as OU or O, whose values are its groups in ACLs for Group:NAME. It applies to listeners with the protocol SSL. Set it on all nodes; a listener may have its own value."),
    implemented("milena.user.groups.claim", Text, None, Any)
        .meaning("The claim of OAuth tokens, such as groups or realm_access.roles, whose values are the user's groups in ACLs for Group:NAME. Set it on all nodes; a listener may have its own value."),
    implemented("milena.write.buffer.bytes", Long, Some("67108864"), Valid::Between(0, 1 << 30))
        .meaning("The memory in which the newest batches of all partitions wait for large writes to their segments. A node uses at most an eighth of its memory limit for it, and none while it is idle. With 0, each batch is written immediately."),
];
