//! What `milena balance`, `milena node drain` and `milena node disks` have in common: a plan is shown, begun, and followed to its end.
//!
//! | file | content |
//! |---|---|
//! | `look` | the cluster as the input of a plan |
//! | `work` | what a command changes, its reverse, and its report |
//! | `carry_out` | begins it, and ends it |
//! | `wait` | waits for the moves, and shows their progress |
//! | `copies` | the copies that are under way, and how long they still take |
//! | `throttle` | the settings that limit their speed |
//! | `cordon` | directories that get no new replicas |
//! | `stall` | when a command stops waiting for moves that do not advance |
//! | `stop` | cancels moves |
//! | `unclean` | cancellations that lose records, or are refused |
//!
//! All moves of a plan begin at once, with requests that Apache Kafka serves, too. So the cluster has them, and they go on without the
//! command: only the throttles are left if it is interrupted. The plans are those of the crate `balance`.

pub mod carry_out;
pub mod copies;
pub mod cordon;
pub mod look;
pub mod stall;
pub mod stop;
pub mod throttle;
pub mod unclean;
mod wait;
pub mod work;

use clap::Args;
use terminal::failure::{Failure, FailureClass};

use self::throttle::Rate;
use crate::arguments::ChangeArguments;

/// Options of the verbs that move replicas.
#[derive(Args, Clone, Debug)]
pub struct MoveArguments {
    /// The bytes per second that each broker may send, and receive, for the moves, such as 200MB; or off
    /// [default: 50MiB].
    #[arg(long, value_name = "RATE", value_parser = Rate::parse)]
    pub throttle: Option<Rate>,

    #[command(flatten)]
    /// `--dry-run`, and the options of every verb.
    pub change: ChangeArguments,
}

impl MoveArguments {
    /// The throttle, or its default.
    pub fn rate(&self) -> Rate {
        self.throttle.unwrap_or(Rate::DEFAULT)
    }
}

/// Why nothing is moved.
pub fn refusal(message: impl std::fmt::Display) -> Failure {
    Failure::new(FailureClass::Refused, "cannot-move", message)
}
