//! `kafka-cluster`.

use client::ClientError;
use client::admin::{Admin, FencedBrokers};
use types::{ErrorCode, NodeId};

use super::broker_api_versions;
use crate::connect::{self, COMMAND_CONFIG, CONTROLLER, SERVER};
use crate::exception::{Exception, Outcome, Stop, failed, illegal};
use crate::print::Column::Fixed;
use crate::print::{aligned, capitalized, length, only, or};
use crate::say;
use crate::syntax::verbs::{Verb, verb};
use crate::syntax::{Flag, Options, switch, value};

const B: Flag = SERVER.alias("b");
const C: Flag = CONTROLLER.alias("C");
const FILE: Flag = COMMAND_CONFIG.alias("c");
const OLD_FILE: Flag = value("config", "FILE", "The earlier name of --command-config.");
const ID: Flag = value("id", "ID", "The node.").alias("i").integer(32).required();
const FENCED: Flag =
    switch("include-fenced-brokers", "Also brokers that are registered, but not in service.");

const fn of_cluster(name: &'static str, about: &'static str, flags: &'static [Flag]) -> Verb {
    verb(name, about, flags).exactly_one_of(&[SERVER.name, CONTROLLER.name])
}

const COMMAND: Verb =
    verb("kafka-cluster", "Prints the id and the nodes of a cluster, and unregisters nodes.", &[])
        .with_verbs(&[
            of_cluster("cluster-id", "Print the id of the cluster.", &[B, C, OLD_FILE, FILE]),
            of_cluster("unregister", "Remove a broker that will not return.", &[B, C, OLD_FILE, FILE, ID]),
            of_cluster(
                "unregister-controller",
                "Remove a controller that is no voter.",
                &[B, C, OLD_FILE, FILE, ID],
            ),
            of_cluster(
                "list-endpoints",
                "Print the addresses of the brokers, or of the controllers.",
                &[B, C, OLD_FILE, FILE, FENCED],
            ),
            of_cluster(
                "api-versions",
                "Print the versions of each API that each node supports.",
                &[B, C, OLD_FILE, FILE],
            ),
        ]);

pub(crate) fn run(words: &[String]) -> Outcome {
    // Kafka's command ends with 1 after its help, too.
    let (verb, options) = COMMAND.parse(words).map_err(|_| Stop::Exit(1))?;
    if options.has(OLD_FILE.name) {
        if options.has(FILE.name) {
            return Err(failed("--config and --command-config cannot be specified together."));
        }
        say!(
            "Option --config has been deprecated and will be removed in a future version. Use --command-config instead."
        );
    }
    let file = options.one(OLD_FILE.name)?.or(options.one(FILE.name)?);
    let admin = connect::admin_with(&options, connect::load_properties(file)?)?;
    let id = NodeId(options.number(ID.name)?.unwrap_or(0));
    connect::run(async {
        match verb {
            "cluster-id" => {
                connect::reach(&admin, "listNodes").await?;
                say!("Cluster ID: {}", admin.describe_cluster(FencedBrokers::Excluded).await?.cluster_id);
                Ok(())
            }
            "unregister" => {
                connect::reach(&admin, "unregisterBroker").await?;
                unregistered("broker", id, admin.unregister_broker(id).await)
            }
            "unregister-controller" => {
                connect::reach(&admin, "unregisterController").await?;
                unregistered("controller", id, admin.unregister_controller(id).await)
            }
            "list-endpoints" => endpoints(&admin, &options).await,
            _ => broker_api_versions::print(&admin).await,
        }
    })
}

fn unregistered(role: &str, id: NodeId, outcome: Result<(), ClientError>) -> Outcome {
    match outcome {
        Ok(()) => say!("{} {id} is no longer registered.", capitalized(role)),
        Err(error) if Exception::from(&error).code == Some(ErrorCode::UnsupportedVersion) => {
            say!("The target cluster does not support the {role} unregistration API.");
        }
        Err(error) => return Err(error.into()),
    }
    Ok(())
}

async fn endpoints(admin: &Admin, options: &Options) -> Outcome {
    let of_brokers = options.has(SERVER.name);
    let fenced = match options.has(FENCED.name) {
        false => FencedBrokers::Excluded,
        true if of_brokers => FencedBrokers::Included,
        true => {
            return Err(illegal(
                "The option --include-fenced-brokers is only supported with --bootstrap-server option",
            ));
        }
    };
    connect::reach(admin, "listNodes").await?;
    let nodes = admin.describe_cluster(fenced).await?.nodes;
    let host_width = nodes.iter().map(|node| length(&node.host)).max().unwrap_or(100);
    let rack_width = nodes.iter().filter_map(|node| node.rack.as_deref()).map(length).max().unwrap_or(10);
    let shown = [true, true, true, true, of_brokers, true];
    let columns = [
        Fixed("ID", 10),
        Fixed("HOST", host_width),
        Fixed("PORT", 10),
        Fixed("RACK", rack_width),
        Fixed("STATE", 10),
        Fixed("ENDPOINT_TYPE", 15),
    ];
    let rows = nodes.into_iter().map(|node| {
        let state = if node.is_fenced { "fenced" } else { "unfenced" };
        let role = if of_brokers { "broker" } else { "controller" };
        only(
            shown,
            [
                node.id.to_string(),
                node.host,
                node.port.to_string(),
                or(node.rack, "null"),
                state.into(),
                role.into(),
            ],
        )
    });
    say!("{}", aligned(&only(shown, columns), &rows.collect::<Vec<_>>(), " ").join("\n"));
    Ok(())
}
