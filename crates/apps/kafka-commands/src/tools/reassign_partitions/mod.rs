//! `kafka-reassign-partitions` (KIP-455).

mod directories;
mod plan;
mod throttles;

use std::collections::BTreeMap;

use balance::placement::{PlacementError, UsableBroker, place};
use client::admin::{Admin, FencedBrokers, Outcomes};
use types::{ErrorCode, NodeId, TopicPartition};

use self::directories::Places;
use self::plan::{Plan, Replicas};
use crate::connect::{self, COMMAND_CONFIG, CONTROLLER, SERVER};
use crate::exception::{Exception, Outcome, Stop, failed};
use crate::json_file::{self, Json};
use crate::print::{self, joined, plural};
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, value};
use crate::{java, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-reassign-partitions",
    about: "Moves the replicas of partitions between brokers, and between their directories.",
    flags: &[
        SERVER.optional_value(),
        CONTROLLER.optional_value(),
        COMMAND_CONFIG,
        switch("generate", "Print a plan that spreads topics over brokers."),
        switch("execute", "Start the moves of a plan."),
        switch(
            "verify",
            "Print the state of a plan's moves, and remove the throttles when all moves are over.",
        ),
        switch("cancel", "Cancel the moves of a plan."),
        switch("list", "Print the moves that are under way."),
        value(
            "topics-to-move-json-file",
            "FILE",
            r#"For --generate: the topics, as {"topics": [{"topic": "a"}]}."#,
        ),
        value("broker-list", "ID,...", "For --generate: the brokers."),
        switch("disable-rack-aware", "For --generate: ignore the racks of brokers."),
        value(
            "reassignment-json-file",
            "FILE",
            r#"The plan, as {"partitions": [{"topic": "a", "partition": 0, "replicas": [1, 2]}]}."#,
        ),
        value("throttle", "BYTES", "The most bytes per second that a broker sends or receives for moves."),
        value(
            "replica-alter-log-dirs-throttle",
            "BYTES",
            "The same for moves between the directories of a broker.",
        ),
        value("timeout", "MS", "How long to wait for the start of moves between directories."),
        switch("additional", "Also if other moves are under way."),
        switch("preserve-throttles", "Leave the throttles as they are."),
        switch("disallow-replication-factor-change", "Refuse moves that change the number of replicas."),
    ],
};

const PLAN: &str = "reassignment-json-file";

/// Each action, the options that it needs, and the others that it takes.
const ACTIONS: [(&str, &[&str], &[&str]); 5] = [
    ("generate", &["topics-to-move-json-file", "broker-list"], &["disable-rack-aware"]),
    (
        "execute",
        &[PLAN],
        &[
            "additional",
            "throttle",
            "replica-alter-log-dirs-throttle",
            "timeout",
            "disallow-replication-factor-change",
        ],
    ),
    ("verify", &[PLAN], &["preserve-throttles"]),
    ("cancel", &[PLAN], &[CONTROLLER.name, "preserve-throttles", "timeout"]),
    ("list", &[], &[CONTROLLER.name]),
];

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    let action = check(&options)?;
    let done = connect::run(async {
        let admin = connect::admin(&options)?;
        match action {
            "list" => list(&admin).await,
            "generate" => generate(&admin, &options).await,
            "execute" => execute(&admin, &options, &Plan::read(options.text(PLAN)?)?).await,
            "verify" => verify(&admin, &options, &Plan::read(options.text(PLAN)?)?).await,
            _ => cancel(&admin, &options, &Plan::read(options.text(PLAN)?)?).await,
        }
    });
    done.map_err(|stop| stop.caught(|exception| refuse(format!("Error: {}", exception.message))))
}

/// This command prints its errors on standard output.
fn refuse(message: String) -> Stop {
    say!("{message}");
    Stop::Exit(1)
}

fn check(options: &Options) -> Outcome<&'static str> {
    let action = options
        .action(&ACTIONS.map(|(action, ..)| action), "--generate, --execute, --verify, --cancel, --list")?;
    match options.count(&[SERVER.name, CONTROLLER.name]) {
        0 => return Err(options.usage("Please specify either --bootstrap-server or --bootstrap-controller")),
        1 => {}
        _ => {
            return Err(
                options.usage("Please don't specify both --bootstrap-server and --bootstrap-controller")
            );
        }
    }
    for (_, needed, taken) in ACTIONS.into_iter().filter(|(name, ..)| *name == action) {
        options.require(needed)?;
        let known = [needed, taken, &[action, SERVER.name, COMMAND_CONFIG.name]].concat();
        if let Some((other, _)) = options.in_order().find(|(flag, _)| !known.contains(flag)) {
            return Err(
                options.usage(format!("Option \"[{other}]\" can't be used with action \"[{action}]\""))
            );
        }
    }
    Ok(action)
}

async fn list(admin: &Admin) -> Outcome {
    connect::reach(admin, "listPartitionReassignments").await?;
    let moves = admin.list_reassignments(None).await?;
    say!(
        "{}",
        if moves.is_empty() {
            "No partition reassignments found."
        } else {
            "Current partition reassignments:"
        }
    );
    for (partition, it) in moves {
        let lists = [("replicas", it.replicas), ("adding", it.adding), ("removing", it.removing)];
        let lists = lists
            .iter()
            .filter(|(_, ids)| !ids.is_empty())
            .map(|(name, ids)| format!("{name}: {}.", joined(ids, ",")));
        say!("{partition}: {}", joined(lists, " "));
    }
    Ok(())
}

async fn generate(admin: &Admin, options: &Options) -> Outcome {
    let text = connect::read_text(options.text("topics-to-move-json-file")?)?;
    let ids =
        java::split(options.text("broker-list")?, ',').into_iter().map(|id| java::number(id).map(NodeId));
    let ids: Vec<NodeId> = ids.collect::<Outcome<_>>()?;
    refuse_repeated("Broker list", ids.iter())?;
    let document = json_file::versioned(&text)?;
    let entries = Json(&document).get("topics")?.map(Json::items).transpose()?.into_iter().flatten();
    let topics: Vec<String> =
        entries.map(|entry| Ok(entry.field("topic")?.text()?.to_owned())).collect::<Outcome<_>>()?;
    refuse_repeated("List of topics to reassign", topics.iter())?;
    connect::reach(admin, "describeTopics").await?;
    let current = plan::replicas_of(admin, &topics).await?;
    let nodes = admin
        .describe_cluster(FencedBrokers::Excluded)
        .await?
        .nodes
        .into_iter()
        .filter(|node| ids.contains(&node.id));
    let has_racks = !options.has("disable-rack-aware");
    let brokers: Vec<_> = nodes
        .map(|node| UsableBroker { id: node.id, rack: node.rack.filter(|_| has_racks), fenced: false })
        .collect();
    if brokers.iter().any(|it| it.rack.is_some()) && brokers.iter().any(|it| it.rack.is_none()) {
        return Err(failed(
            "Not all brokers have rack information. Add --disable-rack-aware in command line to make replica assignment without \
             rack information.",
        ));
    }
    let entropy = connection::entropy().map_err(failed)?;
    let mut proposed = Replicas::new();
    for topic in &topics {
        let factors: Vec<usize> =
            current.iter().filter(|(it, _)| *it.topic == **topic).map(|(_, ids)| ids.len()).collect();
        let factor = factors.first().map_or(0, |factor| *factor as i16);
        let placed = place(&brokers, factors.len(), factor, &mut || entropy.next_u64())
            .map_err(|error| unplaced(&error))?;
        proposed.extend((0..).map(|index: i32| TopicPartition::new(topic.as_str(), index)).zip(placed));
    }
    say!("Current partition replica assignment\n{}\n", plan::with_directories(admin, &current).await?);
    say!("Proposed partition reassignment configuration\n{}", plan::as_json(&proposed, &BTreeMap::new()));
    Ok(())
}

fn refuse_repeated<T: Ord + Copy + std::fmt::Display>(list: &str, items: impl Iterator<Item = T>) -> Outcome {
    match joined(java::duplicates(items), ", ") {
        repeated if repeated.is_empty() => Ok(()),
        repeated => Err(failed(format!("{list} contains duplicate entries: [{repeated}]"))),
    }
}

fn unplaced(error: &PlacementError) -> Stop {
    failed(match error {
        PlacementError::TooFewBrokers { factor, brokers } => format!(
            "The target replication factor of {factor} cannot be reached because only {brokers} broker(s) are registered or some \
             brokers have all their log directories cordoned."
        ),
        _ => "All brokers are currently fenced, or have all their log directories cordoned.".to_owned(),
    })
}

async fn execute(admin: &Admin, options: &Options, plan: &Plan) -> Outcome {
    let (throttle, between_directories) =
        (options.number::<i64>("throttle")?, options.number::<i64>("replica-alter-log-dirs-throttle")?);
    let proposed = plan.checked()?;
    connect::reach(admin, "listPartitionReassignments").await?;
    let under_way = admin.list_reassignments(None).await?;
    if !under_way.is_empty() && !options.has("additional") {
        return Err(refuse(
            "Cannot execute because there is an existing partition assignment.  Use --additional to override this and create a new \
             partition assignment in addition to the existing one. The --additional flag can also be used to change the throttle \
             by resubmitting the current reassignment."
                .to_owned(),
        ));
    }
    let nodes = admin.describe_cluster(FencedBrokers::Excluded).await?.nodes;
    if let Some(unknown) =
        proposed.values().flatten().filter(|id| !nodes.iter().any(|node| node.id == **id)).min()
    {
        return Err(failed(format!("Unknown broker id {unknown}")));
    }
    let mut current = plan::replicas_of(admin, &plan.topics()).await?;
    current.retain(|partition, _| proposed.contains_key(partition));
    if current.len() < proposed.len() {
        let missing = joined(proposed.keys().filter(|partition| !current.contains_key(partition)), ", ");
        return Err(Exception::of_code(
            ErrorCode::UnknownTopicOrPartition,
            Some(format!("Unable to find partition: {missing}")),
        )
        .of_call()
        .into());
    }
    let rollback = plan::with_directories(admin, &current).await?;
    say!(
        "Current partition replica assignment\n\n{rollback}\n\nSave this to use as the --reassignment-json-file option during rollback"
    );
    let (throttle, between_directories) =
        (throttle.filter(|rate| *rate >= 0), between_directories.filter(|rate| *rate >= 0));
    if throttle.or(between_directories).is_some() {
        say!(
            "Warning: You must run --verify periodically, until the reassignment completes, to ensure the throttle is removed."
        );
    }
    if let Some(rate) = throttle {
        throttles::between_brokers(admin, rate, &under_way, &current, &proposed).await?;
    }
    if let Some(rate) = between_directories {
        throttles::between_directories(admin, rate, plan).await?;
    }
    let moves =
        proposed.iter().map(|(partition, replicas)| (partition.clone(), Some(replicas.clone()))).collect();
    let outcomes = match options.has("disallow-replication-factor-change") {
        true => admin.alter_reassignments_keeping_factor(&moves).await?,
        false => admin.alter_reassignments(&moves).await?,
    };
    refuse_errors(&outcomes, |_| "Error reassigning partition(s):".to_owned())?;
    say!(
        "Successfully started partition reassignment{} for {}",
        plural(proposed.len()),
        joined(proposed.keys(), ",")
    );
    directories::begin(admin, options, plan.directories.clone()).await
}

/// Prints the errors of partitions below a title, which gets their number.
fn refuse_errors(outcomes: &Outcomes<TopicPartition, ()>, title: impl FnOnce(usize) -> String) -> Outcome {
    let errors = outcomes
        .iter()
        .filter_map(|(partition, outcome)| Some((partition, Exception::from(outcome.as_ref().err()?))));
    match errors.map(|(partition, error)| format!("{partition}: {}", error.message)).collect::<Vec<_>>() {
        lines if lines.is_empty() => Ok(()),
        lines => Err(refuse(format!("{}\n{}", title(lines.len()), lines.join("\n")))),
    }
}

async fn verify(admin: &Admin, options: &Options, plan: &Plan) -> Outcome {
    connect::reach(admin, "listPartitionReassignments").await?;
    let under_way = admin.list_reassignments(None).await?;
    let wanted: Replicas = plan.partitions.iter().cloned().collect();
    let described = admin.describe_topics(&plan.topics()).await?;
    say!("Status of partition reassignment:");
    for (partition, replicas) in &wanted {
        let topic = described.get(&*partition.topic).and_then(|topic| topic.as_ref().ok());
        let current =
            topic.and_then(|topic| topic.partitions.iter().find(|it| it.index == partition.partition));
        match current.map_or(&[][..], |it| &it.replicas) {
            _ if under_way.contains_key(partition) => {
                say!("Reassignment of partition {partition} is still in progress.")
            }
            current if current == replicas => say!("Reassignment of partition {partition} is completed."),
            current => say!(
                "There is no active reassignment of partition {partition}, but replica set is {} rather than {}.",
                joined(current, ","),
                joined(replicas, ",")
            ),
        }
    }
    let have_arrived = Places::of(admin, plan).await?.verify(plan);
    if under_way.is_empty() && have_arrived && !options.has("preserve-throttles") {
        throttles::clear(admin, plan).await
    } else {
        Ok(())
    }
}

async fn cancel(admin: &Admin, options: &Options, plan: &Plan) -> Outcome {
    connect::reach(admin, "listPartitionReassignments").await?;
    let mut under_way = admin.list_reassignments(None).await?;
    under_way.retain(|moving, it| {
        plan.partitions.iter().any(|(of, _)| of == moving)
            && !(it.adding.is_empty() && it.removing.is_empty())
    });
    if under_way.is_empty() {
        say!("None of the specified partition reassignments are active.");
    } else {
        let outcomes = admin
            .alter_reassignments(&under_way.keys().map(|partition| (partition.clone(), None)).collect())
            .await?;
        refuse_errors(&outcomes, |count| {
            format!("Error cancelling partition reassignment{} for:", plural(count))
        })?;
        say!(
            "Successfully cancelled partition reassignment{} for: {}",
            plural(under_way.len()),
            joined(under_way.keys(), ",")
        );
    }
    match Places::of(admin, plan).await?.moving(plan) {
        back if back.is_empty() => {
            print::output(format_args!("None of the specified partition moves are active."))
        }
        back => directories::begin(admin, options, back).await?,
    }
    if options.has("preserve-throttles") { Ok(()) } else { throttles::clear(admin, plan).await }
}
