//! `milena cluster can-restart`.

use clap::Args;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::{completion, missing};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column, words};
use types::NodeId;

use super::cluster_state::ClusterState;
use super::stop_effects::{EffectKind, StopEffect};

const FACTS: &[Column] = &[column("node", "name"), column("can restart", "can_restart")];

const EFFECTS: &[Column] =
    &[column("SUBJECT", "subject"), column("WOULD BE", "effect"), column("BECAUSE", "reason")];

#[derive(Args, Clone, Debug)]
pub struct CanRestartArguments {
    /// The node's id.
    #[arg(add = completion::nodes())]
    pub node: i32,

    /// Accept outages that waiting cannot avoid: partitions without another replica are unavailable for this time.
    #[arg(long)]
    pub accept_outage: bool,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn can_restart(arguments: &CanRestartArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let node = NodeId(arguments.node);
    let mut effects = caller.ask(&arguments.ask, async |admin| {
        let state = ClusterState::ask(admin).await?;
        let is_controller =
            state.quorum.as_ref().is_ok_and(|quorum| quorum.voters.iter().any(|voter| voter.node == node));
        if !is_controller {
            missing::expect_broker(admin, node).await?;
        }
        Ok(state.effects_of_stop(node))
    })?;
    effects.retain(|effect| effect.may_pass || !arguments.accept_outage);
    let can_restart = effects.is_empty();
    let item = Value::object([
        ("name", node.into()),
        ("can_restart", yes_or_no(can_restart)),
        ("effects", Value::List(effects.iter().map(StopEffect::item).collect())),
    ]);
    let view = View::Pages { facts: FACTS, tables: &[("effects", EFFECTS)] };
    caller.show(&arguments.ask, Report::one(item, view))?;
    if can_restart { Ok(()) } else { Err(refusal(node, &effects)) }
}

pub(super) fn yes_or_no(value: bool) -> Value {
    Value::from(value).in_words(if value { "yes" } else { "no" }.to_owned())
}

/// Why a node should not stop now, and what helps.
pub(super) fn refusal(node: NodeId, effects: &[StopEffect]) -> Failure {
    let help = match effects.iter().find(|effect| !effect.may_pass) {
        None => "wait until all replicas are in sync; milena cluster status shows the progress",
        Some(StopEffect { kind: EffectKind::NoController, .. }) => {
            "three controllers continue without one of them; --accept-outage accepts the outage"
        }
        Some(_) => {
            "milena topic alter TOPIC --replication-factor 3 adds replicas; --accept-outage accepts the outage"
        }
    };
    Failure::runtime(
        "cannot-restart",
        format!("node {node} should not stop now: {}; {help}", summary(effects)),
    )
}

/// Such as `2 partitions would be unavailable, and 1 not writable`.
pub(super) fn summary(effects: &[StopEffect]) -> String {
    let count = |kind| effects.iter().filter(|effect| effect.kind == kind).count();
    let partitions = [EffectKind::Unavailable, EffectKind::NotWritable].into_iter().filter_map(|kind| {
        let count = Some(count(kind)).filter(|count| *count > 0)?;
        Some(format!("{} would be {}", words::counted(count, "partition"), kind.name()))
    });
    let controllers = effects.iter().filter(|effect| effect.kind == EffectKind::NoController);
    partitions.chain(controllers.map(|effect| effect.reason.clone())).collect::<Vec<_>>().join(", ")
}
