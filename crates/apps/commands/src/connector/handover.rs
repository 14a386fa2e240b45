//! Where a move begins or goes on: pure rules. A move keeps no notes, because the states of the two connectors tell how far it is.

use operations::workers::status::{PAUSED, STOPPED, Status, Target, UNASSIGNED};

/// The first thing that is left to do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stage {
    /// The destination has no such connector.
    Create,
    /// The new connector is stopped, and may lack the offsets.
    HandOver,
    /// The new connector has been started, so its offsets are the newer ones.
    Confirm,
}

/// `wanted` is the option `--state`.
///
/// # Errors
/// Why the move must not go on.
pub(super) fn stage(
    old: &Status,
    new: Option<&Status>,
    wanted: Option<Target>,
) -> Result<Stage, &'static str> {
    let Some(new) = new else {
        // A repeated command could not tell who has stopped the connector, so the command itself has to name the state.
        return match wanted.is_none() && [PAUSED, STOPPED].contains(&old.connector.state.as_str()) {
            true => Err("it does not run now, so choose its state at the destination with --state"),
            false => Ok(Stage::Create),
        };
    };
    match new.connector.state.as_str() {
        UNASSIGNED => Err("the destination has not yet given it to a worker: retry"),
        _ if old.connector.state == UNASSIGNED => Err("its Connect cluster is rebalancing: retry"),
        // The deletion of the old connector would delete the only one.
        _ if old.connector.worker_id == new.connector.worker_id => {
            Err("both addresses name the same worker for it, so they seem to be one Connect cluster")
        }
        STOPPED => Ok(Stage::HandOver),
        _ if old.has_reached(Target::Stopped) => Ok(Stage::Confirm),
        _ => Err("it is active at both addresses: stop the one whose offsets you want to discard"),
    }
}

#[test]
fn a_move_goes_on_only_from_states_in_which_it_loses_nothing() {
    use operations::workers::status::{FAILED, Part, RUNNING};
    let status = |state: &str, worker: &str| Status {
        connector: Part {
            task: None,
            state: state.into(),
            worker_id: worker.into(),
            trace: String::new(),
            notices: Vec::new(),
        },
        tasks: Vec::new(),
    };
    for (old, new, expected) in [
        (RUNNING, None, Some(Stage::Create)),
        (FAILED, None, Some(Stage::Create)),
        (PAUSED, None, None),
        (RUNNING, Some((STOPPED, "b")), Some(Stage::HandOver)),
        (STOPPED, Some((STOPPED, "b")), Some(Stage::HandOver)),
        (STOPPED, Some((RUNNING, "b")), Some(Stage::Confirm)),
        (STOPPED, Some((STOPPED, "a")), None),
        (STOPPED, Some((UNASSIGNED, "")), None),
        (RUNNING, Some((RUNNING, "b")), None),
    ] {
        let found = stage(&status(old, "a"), new.map(|(state, worker)| status(state, worker)).as_ref(), None);
        assert_eq!(found.ok(), expected, "{old} {new:?}");
    }
}
