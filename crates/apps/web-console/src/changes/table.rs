//! The table of all changes that the console offers for every cluster.
//!
//! Long string literals are continued with `\`, because rustfmt leaves the whole table unformatted if one literal exceeds the line width.

use super::Kind::{Choice, Fixed, Flag, Lines, Number, Password, Text, Time};
use super::Work::{Commands, Send};
use super::{Change, Field, OPERATION, RESOURCE, lines, send, with_resource};
use crate::command::{Command, Role};
use crate::html::Place;
use crate::query::{Query, segment};
use crate::visit::{group_path, topic_path};

const TOPIC: Field = Field::new("topic", "Topic", Fixed);
const GROUP: Field = Field::new("group", "Group", Fixed);
const PARTITION: Field = Field::new("partition", "Partition", Fixed);
const NODE: Field = Field::new("node", "Node", Fixed);
const THROTTLE: Field = Field::new("throttle", "Throttle", Text)
    .hint("Bytes per second for each broker, such as 200MB, or off. Empty for 50MiB.");
const PARTITIONS: Field = Field::new("partitions", "Partitions", Number);
const REPLICAS: Field = Field::new("replicas", "Replicas of each partition", Number);
const SETTINGS: Field =
    Field::new("settings", "Settings", Lines).hint("One on each line, such as min.insync.replicas=2.");
const USER: Field = Field::new("user", "User", Text).required();
const NAME: Field = Field::new("name", "Name", Text).hint("* is every name. The cluster has none.");
const PREFIX: Field = Field::new("prefix", "Every name that starts with this one", Flag);

const SETTING: [Field; 3] = [
    Field::new("resource", "Kind", Fixed),
    Field::new("name", "Name", Fixed),
    Field::new("key", "Setting", Fixed),
];

const QUOTA: [Field; 4] = [
    Field::new("user", "User", Text).hint("* is the default for all users."),
    Field::new("client-id", "Client id", Text).hint("* is the default for all client ids."),
    Field::new("ip", "IP address", Text).hint("Only for connections. * is the default for all addresses."),
    Field::new(
        "quota",
        "Quota",
        Choice(&[
            ("producer_byte_rate", "bytes written per second"),
            ("consumer_byte_rate", "bytes read per second"),
            ("request_percentage", "percent of a thread's time"),
            ("controller_mutation_rate", "partitions created or deleted per second"),
            ("connection_creation_rate", "connections per second"),
        ]),
    )
    .required(),
];

const TARGET: Field = Field::new(
    "to",
    "Move to",
    Choice(&[
        ("time", "the first record at a time"),
        ("earliest", "the first record"),
        ("latest", "the end"),
        ("offset", "an offset"),
        ("shift", "a number of records from the committed offset"),
        ("group", "the offsets of another group"),
    ]),
)
.required();

const START: Field = Field::new(
    "to",
    "Start at",
    Choice(&[
        ("earliest", "the first record"),
        ("latest", "the end"),
        ("time", "the first record at a time"),
        ("offset", "an offset"),
        ("group", "the offsets of another group"),
    ]),
)
.required();

pub(crate) const CHANGES: &[Change] = &[
    Change {
        name: "create-topic",
        title: "Create a topic",
        place: Place::Topics,
        loss: "",
        fields: &[
            Field::new("topic", "Name", Text).required(),
            PARTITIONS.hint("Empty for the brokers' default."),
            REPLICAS.hint("Empty for the brokers' default."),
            Field::new(
                "cleanup.policy",
                "Old records are",
                Choice(&[
                    ("", "treated as the brokers' default says"),
                    ("delete", "deleted"),
                    ("compact", "compacted: the last of each key stays"),
                    ("compact,delete", "compacted and deleted"),
                ]),
            ),
            Field::new("retention.ms", "Keep records for", Text)
                .hint("Such as 3 days, 12 hours, or no limit."),
            Field::new("retention.bytes", "Keep at most", Text).hint("In each partition, such as 10GiB."),
            SETTINGS,
        ],
        work: Commands(|values| vec![create(values)]),
        then: to_topic,
    },
    Change {
        name: "recreate-topic",
        title: "Recreate the topic",
        place: Place::Topics,
        loss: "All its records, and the offsets of groups in it, are deleted. This cannot be undone.",
        fields: &[TOPIC, PARTITIONS, REPLICAS, SETTINGS],
        work: Commands(|values| {
            // The preview needs two dry runs of the creation. The first uses the topic's own name. The topic still exists at that time, so
            // this run checks only the permission to create the topic. The second uses an unused name, and therefore also checks the
            // partitions, replicas and settings.
            let unused =
                values.clone().with("topic", format!("{:.230}-milena-preview", values.text("topic")));
            let checks =
                [create(values).flag("if-not-exists"), create(&unused)].map(|it| it.in_role(Role::Check));
            [of_topic("topic delete", values), create(values).in_role(Role::Dependent)]
                .into_iter()
                .chain(checks)
                .collect()
        }),
        then: to_topic,
    },
    Change {
        name: "delete-topic",
        title: "Delete the topic",
        place: Place::Topics,
        loss: "All its records are deleted. This cannot be undone.",
        fields: &[TOPIC],
        work: Commands(|values| vec![of_topic("topic delete", values)]),
        then: |_| "/topics".to_owned(),
    },
    Change {
        name: "empty-topic",
        title: "Delete all records",
        place: Place::Topics,
        loss: "The topic stays, and its records are deleted. This cannot be undone.",
        fields: &[TOPIC],
        work: Commands(|values| vec![of_topic("topic empty", values)]),
        then: to_topic,
    },
    Change {
        name: "shorten-topic",
        title: "Delete records before a time",
        place: Place::Topics,
        loss: "In each partition, all records before the first one at or after this time are \
               deleted. This cannot be undone.",
        fields: &[TOPIC, Field::new("time", "Time", Time).required()],
        work: Commands(|values| vec![of_topic("topic empty", values).option("before", values.get("time"))]),
        then: to_topic,
    },
    Change {
        name: "delete-topics",
        title: "Delete several topics",
        place: Place::Topics,
        loss: "All their records are deleted. This cannot be undone.",
        fields: &[
            Field::new("topics", "Topics", Lines).hint("One on each line.").required(),
            Field::new("keep", "Only delete their records, and keep the topics", Flag),
        ],
        work: Commands(|values| {
            let verb = if values.has("keep") { "topic empty" } else { "topic delete" };
            vec![Command::new(verb).arguments(lines(values, "topics"))]
        }),
        then: |_| "/topics".to_owned(),
    },
    Change {
        name: "delete-records",
        title: "Delete old records",
        place: Place::Topics,
        loss: "The records before this offset are deleted. This cannot be undone.",
        fields: &[TOPIC, PARTITION, Field::new("offset", "The first offset that stays", Number).required()],
        work: Commands(|values| {
            let before = format!("{}={}", partition(values), values.text("offset"));
            vec![Command::new("partition delete-records").argument(before)]
        }),
        then: to_topic,
    },
    Change {
        name: "add-partitions",
        title: "Add partitions",
        place: Place::Topics,
        loss: "New records may then be in another partition than older ones with their key. \
               Partitions cannot be removed.",
        fields: &[TOPIC, PARTITIONS.hint("The new number of all partitions.").required()],
        work: Commands(|values| {
            vec![of_topic("topic alter", values).option("partitions", values.get("partitions"))]
        }),
        then: to_topic,
    },
    Change {
        name: "change-replicas",
        title: "Change the number of replicas",
        place: Place::Topics,
        loss: "With fewer replicas, the others are deleted, and fewer brokers may fail without \
               a loss.",
        fields: &[TOPIC, REPLICAS.hint("New ones are copied in the background.").required()],
        work: Commands(|values| {
            vec![of_topic("topic alter", values).option("replication-factor", values.get("replicas"))]
        }),
        then: to_topic,
    },
    Change {
        name: "send",
        title: "Send a record",
        place: Place::Topics,
        loss: "",
        fields: send::FIELDS,
        work: Send,
        then: |values| to_topic(values) + "/records",
    },
    Change {
        name: "set",
        title: "Change a setting",
        place: Place::Topics,
        loss: "",
        fields: &[
            SETTING[0],
            SETTING[1],
            SETTING[2],
            Field::new("value", "Value", Text)
                .hint("Times and sizes may have units, such as 3 days or 1 GiB."),
        ],
        work: Commands(|values| {
            vec![of_resource("config set", values).argument(format!(
                "{}={}",
                values.text("key"),
                values.text("value")
            ))]
        }),
        then: to_settings,
    },
    Change {
        name: "unset",
        title: "Reset a setting to its default",
        place: Place::Topics,
        loss: "",
        fields: &SETTING,
        work: Commands(|values| vec![of_resource("config unset", values).argument(values.text("key"))]),
        then: to_settings,
    },
    Change {
        name: "create-group",
        title: "Create a group",
        place: Place::Groups,
        loss: "",
        fields: &[
            Field::new("group", "Group", Text).required(),
            Field::new("topics", "Topics", Lines).hint("One on each line; orders:0,2 are two partitions."),
            START,
            Field::new("time", "Time", Time),
            Field::new("number", "Offset", Number),
            Field::new("other", "Copy from", Text),
        ],
        work: Commands(|values| vec![reset(values).flag("new").flag("execute")]),
        then: to_group,
    },
    Change {
        name: "reset-offsets",
        title: "Reset offsets",
        place: Place::Groups,
        loss: "The group reads records again, or skips them.",
        fields: &[
            Field::new("group", "Group", Text)
                .hint("It must have no members. A new group is created.")
                .required(),
            Field::new("topics", "Topics", Lines).hint(
                "One on each line; orders:0,2 are two partitions. Empty for all partitions of the \
                 topics in which the group has offsets.",
            ),
            TARGET,
            Field::new("time", "Time", Time),
            Field::new("number", "Offset, or number of records", Number)
                .hint("A negative number of records goes back."),
            Field::new("other", "Copy from", Text),
        ],
        work: Commands(|values| vec![reset(values).flag("execute")]),
        then: to_group,
    },
    Change {
        name: "edit-offsets",
        title: "Set these offsets",
        place: Place::Groups,
        loss: "The group reads records again, or skips them.",
        fields: &[
            GROUP,
            Field::new("offsets", "Offsets", Lines)
                .hint(
                    "One on each line, such as orders-0=42. Other partitions keep theirs. The group \
                     must have no members.",
                )
                .required(),
        ],
        work: Commands(|values| {
            let reset = Command::new("group reset").argument(values.text("group"));
            vec![reset.option("set", lines(values, "offsets")).flag("execute")]
        }),
        then: to_group,
    },
    Change {
        name: "delete-offsets",
        title: "Delete offsets",
        place: Place::Groups,
        loss: "The group forgets how far it has read this topic.",
        fields: &[GROUP, TOPIC],
        work: Commands(|values| {
            vec![Command::new("group delete-offsets").arguments([values.text("group"), values.text("topic")])]
        }),
        then: |_| "/groups".to_owned(),
    },
    Change {
        name: "send-back",
        title: "Send dead letters back",
        place: Place::Groups,
        loss: "The records are produced again, so every group that reads their topic gets them.",
        fields: &[
            GROUP,
            Field::new("letters", "Letters", Text)
                .hint("Such as 0:17 1:5-9. Empty for all pending dead letters."),
            Field::new("destination", "To the topic", Text)
                .hint("Empty for the partitions that they came from."),
        ],
        work: Commands(|values| {
            let letters: Vec<_> = values.text("letters").split_whitespace().collect();
            let send = Command::new("group send-back")
                .argument(values.text("group"))
                .flag_if("all", letters.is_empty());
            vec![send.arguments(letters).option("to", values.get("destination"))]
        }),
        then: |values| format!("/group/dead-letters{}", Query::of("name", values.text("group"))),
    },
    Change {
        name: "delete-group",
        title: "Delete the group",
        place: Place::Groups,
        loss: "It forgets how far it has read.",
        fields: &[GROUP],
        work: Commands(|values| vec![Command::new("group delete").argument(values.text("group"))]),
        then: |_| "/groups".to_owned(),
    },
    Change {
        name: "abort",
        title: "Abort the transaction",
        place: Place::Transactions,
        loss: "read_committed consumers will never see its records in this partition.",
        fields: &[PARTITION, Field::new("start", "Its first offset", Fixed)],
        work: Commands(|values| {
            vec![
                Command::new("txn abort")
                    .argument(values.text("partition"))
                    .option("start-offset", values.get("start")),
            ]
        }),
        then: |_| "/transactions".to_owned(),
    },
    Change {
        name: "elect",
        title: "Elect the preferred leaders",
        place: Place::Nodes,
        loss: "",
        fields: &[],
        work: Commands(|_| vec![Command::new("partition elect").flag("every")]),
        then: |_| "/nodes".to_owned(),
    },
    Change {
        name: "balance",
        title: "Balance the brokers",
        place: Place::Nodes,
        loss: "",
        fields: &[THROTTLE],
        work: Commands(|values| vec![moving("balance", values)]),
        then: to_moves,
    },
    Change {
        name: "drain",
        title: "Drain the broker",
        place: Place::Nodes,
        loss: "",
        fields: &[NODE, THROTTLE],
        work: Commands(|values| vec![moving("node drain", values)]),
        then: to_moves,
    },
    Change {
        name: "empty-disk",
        title: "Empty the directory",
        place: Place::Nodes,
        loss: "",
        fields: &[NODE, Field::new("directory", "Directory", Fixed), THROTTLE],
        work: Commands(|values| vec![moving("node disks", values).option("empty", values.get("directory"))]),
        then: to_moves,
    },
    Change {
        name: "use-disks",
        title: "Use all directories again",
        place: Place::Nodes,
        loss: "",
        fields: &[NODE],
        work: Commands(|values| {
            ["node drain", "node disks"].map(|verb| moving(verb, values).flag("stop")).into()
        }),
        then: to_moves,
    },
    Change {
        name: "stop-moves",
        title: "Stop all moves",
        place: Place::Nodes,
        loss: "",
        fields: &[],
        work: Commands(|_| vec![Command::new("balance").flag("stop")]),
        then: to_moves,
    },
    Change {
        name: "undo-moves",
        title: "Undo the last moves of this console",
        place: Place::Nodes,
        loss: "",
        fields: &[THROTTLE],
        work: Commands(|values| vec![moving("balance", values).flag("undo")]),
        then: to_moves,
    },
    Change {
        name: "allow-reading",
        title: "Allow a user to read",
        place: Place::Access,
        loss: "",
        fields: &[
            USER,
            Field::new("topic", "Topic", Text).required(),
            Field::new("group", "As a member of the group", Text),
            PREFIX,
        ],
        work: Commands(|values| vec![allow("read", values).option("group", values.get("group"))]),
        then: to_acls,
    },
    Change {
        name: "allow-writing",
        title: "Allow a user to write",
        place: Place::Access,
        loss: "",
        fields: &[
            USER,
            Field::new("topic", "Topic", Text).required(),
            Field::new("transactional-id", "With the transactional id", Text),
            PREFIX,
        ],
        work: Commands(|values| {
            vec![allow("write", values).option("transactional-id", values.get("transactional-id"))]
        }),
        then: to_acls,
    },
    Change {
        name: "allow-streams",
        title: "Allow a Kafka Streams application",
        place: Place::Access,
        loss: "",
        fields: &[
            USER,
            Field::new("application", "Application id", Text)
                .hint("It gets access to every topic, group and transactional id with this prefix.")
                .required(),
            Field::new("inputs", "Topics that it reads", Lines).required(),
            Field::new("outputs", "Topics that it writes", Lines),
        ],
        work: Commands(|values| {
            let to = |operation| allow(operation, values);
            let id = [values.text("application")];
            let own = to("all")
                .option("topic", id)
                .option("group", id)
                .option("transactional-id", id)
                .flag("prefix");
            let writes = lines(values, "outputs")
                .next()
                .map(|_| to("write").option("topic", lines(values, "outputs")));
            [own, to("read").option("topic", lines(values, "inputs"))].into_iter().chain(writes).collect()
        }),
        then: to_acls,
    },
    Change {
        name: "add-acl",
        title: "Add an ACL",
        place: Place::Access,
        loss: "",
        fields: &[
            USER.hint("* is every user, and Group:NAME a group of users."),
            Field::new("permission", "Permission", Choice(&[("allow", "allow"), ("deny", "deny")]))
                .required(),
            OPERATION,
            RESOURCE,
            NAME,
            PREFIX,
            Field::new("host", "Only from this address", Text).hint("Such as 10.1.2.3. Empty for all."),
        ],
        work: Commands(|values| {
            let verb = if values.text("permission") == "deny" { "acl deny" } else { "acl allow" };
            vec![acl(verb, values).option("host", values.get("host"))]
        }),
        then: to_acls,
    },
    Change {
        name: "delete-acl",
        title: "Delete ACLs",
        place: Place::Access,
        loss: "Clients lose the access that these ACLs allow, and can gain the access that they deny.",
        fields: &[
            USER,
            Field::new(
                "permission",
                "Permission",
                Choice(&[("", "allow and deny"), ("allow", "allow"), ("deny", "deny")]),
            ),
            OPERATION,
            RESOURCE,
            NAME,
            PREFIX,
            Field::new("host", "Address", Text).hint("As in the ACL. Empty for the ACLs with any address."),
        ],
        work: Commands(|values| {
            let delete = acl("acl delete", values).option("permission", values.get("permission"));
            vec![delete.option("host", values.get("host"))]
        }),
        then: to_acls,
    },
    Change {
        name: "create-user",
        title: "Create a user",
        place: Place::Access,
        loss: "",
        fields: &[USER, Field::new("password", "Password", Password)],
        work: Commands(|values| vec![Command::new("user create").argument(values.text("user"))]),
        then: |_| "/users".to_owned(),
    },
    Change {
        name: "set-user",
        title: "Set a password",
        place: Place::Access,
        loss: "The previous password stops working.",
        fields: &[
            USER.hint("If there is no such user, it is created."),
            Field::new("password", "Password", Password),
        ],
        work: Commands(|values| vec![Command::new("user set").argument(values.text("user"))]),
        then: |_| "/users".to_owned(),
    },
    Change {
        name: "delete-user",
        title: "Delete the user",
        place: Place::Access,
        loss: "The user can no longer authenticate. Its ACLs stay.",
        fields: &[Field::new("user", "User", Fixed)],
        work: Commands(|values| vec![Command::new("user delete").argument(values.text("user"))]),
        then: |_| "/users".to_owned(),
    },
    Change {
        name: "set-quota",
        title: "Set a quota",
        place: Place::Access,
        loss: "",
        fields: &[
            QUOTA[0],
            QUOTA[1],
            QUOTA[2],
            QUOTA[3],
            Field::new("value", "Limit", Text).hint("Bytes may have a unit, such as 10MB.").required(),
        ],
        work: Commands(|values| {
            vec![quota("quota set", values).argument(format!(
                "{}={}",
                values.text("quota"),
                values.text("value")
            ))]
        }),
        then: |_| "/quotas".to_owned(),
    },
    Change {
        name: "unset-quota",
        title: "Remove a quota",
        place: Place::Access,
        loss: "",
        fields: &QUOTA,
        work: Commands(|values| vec![quota("quota unset", values).argument(values.text("quota"))]),
        then: |_| "/quotas".to_owned(),
    },
];

fn of_topic(verb: &'static str, values: &Query) -> Command {
    Command::new(verb).argument(values.text("topic"))
}

fn create(values: &Query) -> Command {
    let keys = ["cleanup.policy", "retention.ms", "retention.bytes"];
    let common: Vec<_> = keys.iter().filter_map(|key| Some(format!("{key}={}", values.get(key)?))).collect();
    of_topic("topic create", values)
        .option("partitions", values.get("partitions"))
        .option("replication-factor", values.get("replicas"))
        .option("config", common.iter().map(String::as_str).chain(lines(values, "settings")))
}

fn reset(values: &Query) -> Command {
    let reset = Command::new("group reset").argument(values.text("group"));
    let reset = reset.option("topic", lines(values, "topics"));
    match values.text("to") {
        "earliest" => reset.flag("to-earliest"),
        "latest" => reset.flag("to-latest"),
        "group" => reset.option("to-group", [values.text("other")]),
        "offset" => reset.option("to-offset", [values.text("number")]),
        "shift" => reset.option("shift-by", [values.text("number")]),
        _ => reset.option("to-datetime", [values.text("time")]),
    }
}

fn partition(values: &Query) -> String {
    format!("{}-{}", values.text("topic"), values.text("partition"))
}

fn of_resource(verb: &'static str, values: &Query) -> Command {
    Command::new(verb).arguments([values.text("resource"), values.text("name")])
}

fn acl(verb: &'static str, values: &Query) -> Command {
    let command = Command::new(verb).arguments([values.text("user"), values.text("operation")]);
    with_resource(command, values).flag_if("prefix", values.has("prefix"))
}

fn allow(operation: &str, values: &Query) -> Command {
    let allow = Command::new("acl allow").arguments([values.text("user"), operation]);
    allow.option("topic", values.get("topic")).flag_if("prefix", values.has("prefix"))
}

fn quota(verb: &'static str, values: &Query) -> Command {
    let entities = [("user", "user-defaults"), ("client-id", "client-defaults"), ("ip", "ip-defaults")];
    entities.into_iter().fold(Command::new(verb), |command, (name, defaults)| match values.get(name) {
        Some(all) if matches!(all.trim(), "*" | "User:*") => command.flag(defaults),
        value => command.option(name, value),
    })
}

fn to_topic(values: &Query) -> String {
    topic_path(values.text("topic"))
}

fn to_acls(_: &Query) -> String {
    "/acls".to_owned()
}

fn to_group(values: &Query) -> String {
    let group = values.text("group");
    // The command decides whether whitespace belongs to the name.
    if group == group.trim() { group_path(group) } else { "/groups".to_owned() }
}

fn to_settings(values: &Query) -> String {
    let name = values.text("name");
    let find = Query::of("find", values.text("key"));
    match values.text("resource") {
        "topic" => format!("{}/settings{find}", topic_path(name)),
        _ => format!("/nodes/{}{find}", segment(name)),
    }
}

/// Builds a command that moves replicas. The form fields `node` and `throttle` are passed on if they have values.
fn moving(verb: &'static str, values: &Query) -> Command {
    Command::new(verb).arguments(values.get("node")).option("throttle", values.get("throttle"))
}

fn to_moves(_: &Query) -> String {
    "/moves".to_owned()
}
