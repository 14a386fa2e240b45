//! `kafka-metadata-quorum` (KIP-595, KIP-853).

use client::admin::{
    Admin, ControllerDescription, ControllerListener, FencedBrokers, QuorumDescription, QuorumReplica,
};
use config::Properties;
use io::Clock;
use types::{ErrorCode, NodeId};

use crate::connect::{self, COMMAND_CONFIG, CONTROLLER, SERVER};
use crate::exception::{Exception, Outcome, failed};
use crate::print::{joined, or, row, tabbed};
use crate::syntax::verbs::{Verb, verb};
use crate::syntax::{Flag, Options, switch, value};
use crate::{java, say};

const DRY_RUN: Flag = switch("dry-run", "Only print what would be done.");

const COMMAND: Verb = verb(
    "kafka-metadata-quorum",
    "Prints the state of the metadata log's replicas, and changes its voters.",
    &[SERVER, CONTROLLER, COMMAND_CONFIG],
)
.exactly_one_of(&[SERVER.name, CONTROLLER.name])
.with_verbs(&[
    verb(
        "describe",
        "Print the state.",
        &[
            switch("status", "The leader, the voters and the observers."),
            switch("replication", "A line for each replica."),
            switch("human-readable", "With --replication: print how long ago times are."),
        ],
    ),
    verb(
        "add-controller",
        "Make a controller a voter; --command-config is its server.properties.",
        &[DRY_RUN],
    ),
    verb(
        "remove-controller",
        "Remove a controller from the voters.",
        &[
            value("controller-id", "ID", "The node.").alias("i").integer(32).required(),
            value("controller-directory-id", "ID", "The id of its directory.").alias("d").required(),
            DRY_RUN,
            switch("unregister", "Also remove its registration."),
        ],
    ),
]);

pub(crate) fn run(words: &[String]) -> Outcome {
    let (verb, options) = COMMAND.parse(words)?;
    let file = options.one(COMMAND_CONFIG.name)?;
    if let Some(missing) = file.filter(|path| !std::path::Path::new(path).exists()) {
        return Err(failed(format!("Properties file {missing} does not exist.")));
    }
    let properties = connect::load_properties(file)?;
    let admin = connect::admin_with(&options, properties.clone())?;
    connect::run(async {
        match (verb, options.has("status"), options.has("replication")) {
            ("add-controller", ..) if file.is_none() => Err(failed(
                "You must supply the configuration file of the controller you are adding when using add-controller.",
            )),
            ("add-controller", ..) => add(&admin, &options, &controller_of(&properties)?).await,
            ("remove-controller", ..) => remove(&admin, &options).await,
            (_, true, true) => Err(failed(
                "Only one of --status or --replication should be specified with describe sub-command",
            )),
            (_, false, false) => {
                Err(failed("One of --status or --replication must be specified with describe sub-command"))
            }
            (_, true, false) if options.has("human-readable") => {
                Err(failed("The option --human-readable is only supported along with --replication"))
            }
            (_, true, false) => status(&admin).await,
            (_, false, true) => replication(&admin, &options).await,
        }
    })
}

/// −1 if it is not known.
fn log_end(replica: &QuorumReplica) -> i64 {
    replica.log_end.map_or(-1, |end| end.0)
}

fn leader(quorum: &QuorumDescription) -> Outcome<&QuorumReplica> {
    quorum
        .voters
        .iter()
        .find(|voter| voter.node == quorum.leader)
        .ok_or_else(|| failed("The leader is not among the voters."))
}

async fn status(admin: &Admin) -> Outcome {
    connect::reach(admin, "listNodes").await?;
    let cluster_id = admin.describe_cluster(FencedBrokers::Excluded).await?.cluster_id;
    let (quorum, controllers) = (admin.describe_quorum().await?, admin.describe_controllers().await?);
    let leader = leader(&quorum)?;
    let slowest = quorum.voters.iter().min_by_key(|voter| log_end(voter)).unwrap_or(leader);
    let lag_ms = leader
        .last_caught_up_ms
        .zip(slowest.last_caught_up_ms)
        .map_or(-1, |(of_leader, own)| of_leader - own);
    let listed = |replicas: &[QuorumReplica]| {
        let each = replicas.iter().map(|replica| {
            let directory = Some(replica.directory_id)
                .filter(|id| !id.is_zero())
                .map(|id| format!(r#", "directoryId": "{id}""#));
            let listeners =
                controllers.iter().filter(|it| it.id == replica.node).flat_map(|it| &it.listeners);
            let endpoints = Some(joined(listeners.map(|it| format!("\"{}\"", endpoint(it))), ", "))
                .filter(|all| !all.is_empty());
            let endpoints = endpoints.map(|all| format!(r#", "endpoints": [{all}]"#));
            format!(r#"{{"id": {}{}{}}}"#, replica.node, or(directory, ""), or(endpoints, ""))
        });
        format!("[{}]", joined(each, ", "))
    };
    let facts = [
        ("ClusterId:", cluster_id),
        ("LeaderId:", quorum.leader.to_string()),
        ("LeaderEpoch:", quorum.leader_epoch.to_string()),
        ("HighWatermark:", quorum.high_watermark.to_string()),
        ("MaxFollowerLag:", (log_end(leader) - log_end(slowest)).to_string()),
        ("MaxFollowerLagTimeMs:", if slowest == leader { 0 } else { lag_ms }.to_string()),
        ("CurrentVoters:", listed(&quorum.voters)),
        ("CurrentObservers:", listed(&quorum.observers)),
    ];
    facts.iter().for_each(|(name, value)| say!("{name:24}{value}"));
    Ok(())
}

async fn replication(admin: &Admin, options: &Options) -> Outcome {
    connect::reach(admin, "describeMetadataQuorum").await?;
    let quorum = admin.describe_quorum().await?;
    let (leader, now_ms) = (leader(&quorum)?, Clock::System.now_ms());
    let time = |time_ms: Option<i64>| match time_ms {
        Some(time_ms) if options.has("human-readable") => format!("{} ms ago", (now_ms - time_ms).max(0)),
        time_ms => or(time_ms, "-1"),
    };
    let followers = quorum.voters.iter().filter(|voter| *voter != leader).map(|voter| (voter, "Follower"));
    let replicas = [(leader, "Leader")]
        .into_iter()
        .chain(followers)
        .chain(quorum.observers.iter().map(|it| (it, "Observer")));
    let rows = replicas.map(|(it, role)| {
        let lag = log_end(leader) - log_end(it);
        row![
            it.node,
            it.directory_id,
            log_end(it),
            lag,
            time(it.last_fetch_ms),
            time(it.last_caught_up_ms),
            role
        ]
    });
    let titles = [
        "NodeId",
        "DirectoryId",
        "LogEndOffset",
        "Lag",
        "LastFetchTimestamp",
        "LastCaughtUpTimestamp",
        "Status",
    ];
    tabbed(&titles, &rows.collect::<Vec<_>>());
    Ok(())
}

fn endpoint(ControllerListener { name, host, port }: &ControllerListener) -> String {
    if host.contains(':') { format!("{name}://[{host}]:{port}") } else { format!("{name}://{host}:{port}") }
}

/// The controller that has these settings.
fn controller_of(settings: &Properties) -> Outcome<ControllerDescription> {
    let foreign = |fault: &str| failed(format!("{fault}. Is this a valid controller configuration file?"));
    let id = java::number(
        settings.get("node.id").ok_or_else(|| foreign("node.id not found in configuration file"))?.trim(),
    )?;
    if id < 0 {
        return Err(foreign("node.id was negative in configuration file"));
    }
    if !settings.get("process.roles").is_some_and(|roles| roles.contains("controller")) {
        return Err(foreign("process.roles did not contain 'controller' in configuration file"));
    }
    let directory = settings.get("metadata.log.dir").or_else(|| settings.get("log.dirs")?.split(',').next());
    let directory =
        directory.ok_or_else(|| foreign("Neither metadata.log.dir nor log.dirs were found"))?.trim();
    let meta = connect::load_properties(Some(&format!("{directory}/meta.properties")));
    let meta = meta.map_err(|_| failed(format!("Unable to read meta.properties from {directory}")))?;
    let directory_id = java::uuid(
        meta.get("directory.id").ok_or_else(|| failed(format!("No directory id found in {directory}")))?,
    )?;
    let names = settings
        .get("controller.listener.names")
        .ok_or_else(|| foreign("controller.listener.names was not found"))?;
    let listeners = names
        .split(',')
        .map(|name| listener(settings, name.trim().to_uppercase()))
        .collect::<Outcome<_>>()?;
    Ok(ControllerDescription { id: NodeId(id), directory_id, listeners })
}

fn listener(settings: &Properties, name: String) -> Outcome<ControllerListener> {
    let all = ["advertised.listeners", "listeners"]
        .into_iter()
        .filter_map(|key| settings.get(key))
        .flat_map(|all| all.split(','));
    let mut addresses =
        all.filter_map(|text| text.trim().split_once("://")).filter(|(of, _)| of.eq_ignore_ascii_case(&name));
    let address = addresses.next().and_then(|(_, address)| address.rsplit_once(':'));
    let (host, port) = address
        .ok_or_else(|| failed(format!("Cannot find information about controller listener name: {name}")))?;
    let host = if host.is_empty() { "localhost" } else { host.trim_matches(['[', ']']) };
    Ok(ControllerListener { name, host: host.to_owned(), port: java::number(port)? })
}

async fn add(admin: &Admin, options: &Options, controller: &ControllerDescription) -> Outcome {
    let done = if options.has(DRY_RUN.name) {
        "DRY RUN of adding"
    } else {
        connect::reach(admin, "addRaftVoter").await?;
        admin.add_voter(controller).await?;
        "Added"
    };
    let endpoints = joined(controller.listeners.iter().map(endpoint), ", ");
    say!(
        "{done} controller {} with directory id {} and endpoints: {endpoints}",
        controller.id,
        controller.directory_id
    );
    Ok(())
}

async fn remove(admin: &Admin, options: &Options) -> Outcome {
    let id = NodeId(options.number("controller-id")?.unwrap_or(0));
    if id.0 < 0 {
        return Err(failed(format!("Invalid negative --controller-id: {id}")));
    }
    let unparsed = |exception: Exception| {
        failed(format!("Failed to parse --controller-directory-id: {}", exception.message))
    };
    let directory_id =
        java::uuid(options.text("controller-directory-id")?).map_err(|stop| stop.caught(unparsed))?;
    let unregisters = options.has("unregister");
    if options.has(DRY_RUN.name) {
        say!("DRY RUN of removing KRaft controller {id} with directory id {directory_id}");
        if unregisters {
            say!("DRY RUN of unregistering KRaft controller {id}");
        }
        return Ok(());
    }
    let with_remedy = |step: &str, cause: Exception| {
        failed(format!(
            "Failed to {step} {id}: {}. To unregister the controller from the cluster, run `kafka-cluster.sh \
             unregister-controller --id {id}`.",
            cause.message
        ))
    };
    connect::reach(admin, "removeRaftVoter").await?;
    admin.remove_voter(id, directory_id).await.map_err(|error| match Exception::from(&error) {
        cause
            if unregisters
                && matches!(cause.code, Some(ErrorCode::UnsupportedVersion | ErrorCode::VoterNotFound)) =>
        {
            with_remedy("remove KRaft voter", cause)
        }
        _ => error.into(),
    })?;
    say!("Removed KRaft controller {id} with directory id {directory_id}");
    if unregisters {
        admin
            .unregister_controller(id)
            .await
            .map_err(|error| with_remedy("unregister controller", Exception::from(&error)))?;
        say!("Unregistered KRaft controller {id}");
    }
    Ok(())
}
