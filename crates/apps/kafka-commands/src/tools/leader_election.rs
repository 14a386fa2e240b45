//! `kafka-leader-election`.

use client::admin::{Admin, ElectionType};
use types::{ErrorCode, TopicPartition};

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, Stop, failed};
use crate::json_file::{self, Json};
use crate::print::joined;
use crate::syntax::plain::Syntax;
use crate::syntax::{Options, switch, unparsed, value};
use crate::{java, say};

const SYNTAX: Syntax = Syntax {
    name: "kafka-leader-election",
    about: "Elects the leaders of partitions.",
    flags: &[
        SERVER,
        COMMAND_CONFIG,
        value("admin.config", "FILE", "The earlier name of --command-config."),
        value(
            "election-type",
            "TYPE",
            "preferred: the first replica leads; unclean: any replica leads, and records may be lost.",
        ),
        switch("all-topic-partitions", "All partitions."),
        value("topic", "NAME", "The topic of one partition."),
        value("partition", "INDEX", "That partition."),
        value(
            "path-to-json-file",
            "FILE",
            r#"The partitions, as {"partitions": [{"topic": "a", "partition": 0}]}."#,
        ),
    ],
};

pub(crate) fn run(words: &[String]) -> Outcome {
    let options = SYNTAX.parse(words)?;
    check(&options)?;
    let name = options.text("election-type")?;
    let election = match name.to_uppercase().as_str() {
        "PREFERRED" => ElectionType::Preferred,
        "UNCLEAN" => ElectionType::Unclean,
        _ => return Err(unparsed("election-type", name)),
    };
    let partitions = match (options.one("path-to-json-file")?, options.number::<i32>("partition")?) {
        (Some(path), _) => Some(of_file(path)?),
        (None, Some(index)) => Some(vec![TopicPartition::new(options.text("topic")?, index)]),
        (None, None) => None,
    };
    if options.has("admin.config") {
        say!(
            "Option --admin.config has been deprecated and will be removed in a future version. Use --command-config instead."
        );
    }
    let mut properties =
        connect::load_properties(options.one("admin.config")?.or(options.one(COMMAND_CONFIG.name)?))?;
    for (key, default) in [("default.api.timeout.ms", "30000"), ("request.timeout.ms", "15000")] {
        properties.set(key, properties.get(key).unwrap_or(default).to_owned());
    }
    let admin = connect::admin_with(&options, properties)?;
    connect::run(elect(&admin, election, &name.to_uppercase(), partitions.as_deref()))
}

fn check(options: &Options) -> Outcome {
    let missing = joined([SERVER.name, "election-type"].into_iter().filter(|name| !options.has(name)), ", ");
    if !missing.is_empty() {
        return Err(failed(format!("Missing required option(s): {missing}")));
    }
    options.exclude("admin.config", &[COMMAND_CONFIG.name])?;
    let scopes = ["topic", "all-topic-partitions", "path-to-json-file"];
    match (options.count(&scopes), options.has("topic"), options.has("partition")) {
        (1, true, false) => Err(failed("Missing required option(s): partition")),
        (1, false, true) => Err(failed("Option partition is only allowed if topic is used")),
        (1, ..) => Ok(()),
        _ => Err(failed(format!(
            "One and only one of the following options is required: {}",
            scopes.join(", ")
        ))),
    }
}

fn of_file(path: &str) -> Outcome<Vec<TopicPartition>> {
    let text = connect::read_text(path).map_err(Stop::unchecked)?;
    let document = json_file::parse(&text).map_err(|_| failed("Replica election data is empty"))?;
    let entries = Json(&document).get("partitions").map_err(Stop::unchecked)?;
    let entries = entries.ok_or_else(|| failed("Replica election data is missing \"partitions\" field"))?;
    let partitions: Vec<_> =
        entries.items().and_then(|all| all.map(Json::partition).collect()).map_err(Stop::unchecked)?;
    match joined(java::duplicates(&partitions), ", ") {
        repeated if repeated.is_empty() => Ok(partitions),
        repeated => Err(failed(format!("Replica election data contains duplicate partitions: [{repeated}]"))),
    }
}

async fn elect(
    admin: &Admin,
    election: ElectionType,
    name: &str,
    partitions: Option<&[TopicPartition]>,
) -> Outcome {
    let elected = async {
        connect::reach(admin, "electLeaders").await?;
        Outcome::Ok(admin.elect_leaders(election, partitions).await?)
    };
    let outcomes = elected.await.map_err(|stop| {
        stop.caught(|exception| {
            let message = match exception.code {
                Some(ErrorCode::RequestTimedOut) => "Timeout waiting for election results",
                Some(ErrorCode::ClusterAuthorizationFailed) => "Not authorized to perform leader election",
                _ => return exception.unchecked().into(),
            };
            say!("{message}");
            failed(message)
        })
    })?;
    let (mut changed, mut unchanged, mut errors) = (Vec::new(), Vec::new(), Vec::new());
    for (partition, outcome) in outcomes {
        match outcome {
            Ok(()) => changed.push(partition),
            Err(error) if error.code() == Some(ErrorCode::ElectionNotNeeded) => unchanged.push(partition),
            Err(error) => errors.push((partition, Exception::from(&error))),
        }
    }
    if !changed.is_empty() {
        say!("Successfully completed leader election ({name}) for partitions {}", joined(changed, ", "));
    }
    if !unchanged.is_empty() {
        say!("Valid replica already elected for partitions {}", joined(unchanged, ", "));
    }
    errors.iter().for_each(|(partition, error)| {
        say!("Error completing leader election ({name}) for partition: {partition}: {error}")
    });
    if errors.is_empty() {
        Ok(())
    } else {
        Err(failed(format!("{} replica(s) could not be elected", errors.len())))
    }
}
