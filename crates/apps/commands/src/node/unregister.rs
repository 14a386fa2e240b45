//! `milena node unregister`.

use clap::Args;
use client::admin::FencedBrokers;
use terminal::failure::{Failure, FailureClass};
use terminal::output::{Report, Value, View};
use types::NodeId;

use crate::arguments::ChangeArguments;
use crate::caller::Caller;
use crate::{completion, missing};

#[derive(Args, Clone, Debug)]
pub struct UnregisterArguments {
    /// The broker's id. A running broker cannot be removed.
    #[arg(value_name = "ID", add = completion::nodes())]
    pub node: i32,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn unregister(arguments: &UnregisterArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let node = NodeId(arguments.node);
    caller.ask(&arguments.change.ask, async |admin| {
        let cluster = admin.describe_cluster(FencedBrokers::Included).await?;
        // Kafka also removes running brokers, which then register again, or continue without a registration.
        match cluster.nodes.iter().find(|known| known.id == node) {
            Some(known) if !known.is_fenced => {
                let message = format!("node {node} is in service at {}: stop it first", known.address());
                return Err(Failure::new(FailureClass::Refused, "in-service", message));
            }
            None if arguments.change.dry_run => return Err(missing::broker(node, &cluster)),
            _ => {}
        }
        if !arguments.change.dry_run {
            admin.unregister_broker(node).await?;
        }
        Ok(())
    })?;
    let outcome = arguments.change.done_in_words("struck from the list", "unregistered");
    let item = Value::object([("name", node.to_string().into()), ("outcome", outcome)]);
    caller.show(&arguments.change.ask, Report::one(item, View::Sentences("node {name} {outcome}")))
}
