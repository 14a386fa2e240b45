//! `kafka-broker-api-versions`.

use std::collections::BTreeMap;

use client::admin::{Admin, FencedBrokers};
use protocol::api::{APIS, Api};

use crate::connect::{self, COMMAND_CONFIG, SERVER};
use crate::exception::{Exception, Outcome, failed};
use crate::print::{joined, or};
use crate::say;
use crate::syntax::plain::Syntax;

const SYNTAX: Syntax = Syntax {
    name: "kafka-broker-api-versions",
    about: "Prints the versions of each API that each broker supports. Without options, it asks localhost:9092.",
    flags: &[SERVER, COMMAND_CONFIG],
};

pub(crate) fn run(words: &[String]) -> Outcome {
    let local = [format!("--{}=localhost:9092", SERVER.name)];
    let options = SYNTAX.parse(if words.is_empty() { &local } else { words })?;
    options.require(&[SERVER.name])?;
    let admin = connect::admin(&options)?;
    connect::run(async {
        // Health checks call this command, so it does not wait for the cluster.
        match admin.client().refresh(&[], client::AutoCreate::Forbidden).await {
            Err(error) if error.is_about_connection() => {
                tracing::warn!(%error, "the cluster does not answer");
                let servers = admin.client().config().bootstrap_servers.iter().zip(1..);
                let servers =
                    servers.map(|(server, at)| format!("{server} (id: -{at} rack: null isFenced: false)"));
                Err(failed(format!("Request METADATA failed on brokers [{}]", joined(servers, ", "))))
            }
            Err(error) => Err(Exception::from(&error).into()),
            Ok(()) => print(&admin).await,
        }
    })
}

/// Prints the versions of every node.
pub(super) async fn print(admin: &Admin) -> Outcome {
    connect::reach(admin, "listNodes").await?;
    for node in admin.describe_cluster(FencedBrokers::Excluded).await?.nodes {
        let title = format!(
            "{}:{} (id: {} rack: {} isFenced: false)",
            node.host,
            node.port,
            node.id,
            or(node.rack, "null")
        );
        match admin.describe_versions(Some(node.id)).await {
            Ok(versions) => {
                say!("{title} -> (\n\t{}\n)", joined(lines(&versions.apis).into_values(), ",\n\t"))
            }
            Err(error) => say!("{title} -> ERROR: {}", Exception::from(&error)),
        }
    }
    Ok(())
}

/// A line for each API that the node has, or that brokers have, by key.
fn lines(apis: &BTreeMap<i16, (i16, i16)>) -> BTreeMap<i16, String> {
    let of_brokers = APIS.iter().filter(|api| api.on_brokers);
    let mut lines: BTreeMap<_, _> =
        of_brokers.map(|api| (api.key, format!("{}({}): UNSUPPORTED", api.name, api.key))).collect();
    for (&key, &(oldest, newest)) in apis {
        let range = if oldest == newest { oldest.to_string() } else { format!("{oldest} to {newest}") };
        let line = match Api::by_key(key) {
            None => format!("UNKNOWN({key}): {range}"),
            Some(api) if api.max_version < oldest => {
                format!("{}({key}): {range} [unusable: node too new]", api.name)
            }
            Some(api) if newest < api.min_version => {
                format!("{}({key}): {range} [unusable: node too old]", api.name)
            }
            Some(api) => format!("{}({key}): {range} [usable: {}]", api.name, api.max_version.min(newest)),
        };
        lines.insert(key, line);
    }
    lines
}
