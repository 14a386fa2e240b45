//! The error of a node, as the command line shows it.

use node::NodeError;
use terminal::failure::{Failure, with_help};

pub(crate) fn failure(error: &NodeError) -> Failure {
    Failure::runtime(error.code(), with_help(error.code(), error, &error.help()))
}
