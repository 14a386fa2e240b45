//! `milena storage random-uuid`.

use clap::Args;
use operations::arguments::OutputArguments;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

#[derive(Args, Clone, Debug)]
pub struct RandomUuidArguments {
    /// The output format.
    #[command(flatten)]
    pub output: OutputArguments,
}

pub(crate) fn random_uuid(arguments: &RandomUuidArguments) -> Result<(), Failure> {
    let item = Value::object([("name", connection::entropy()?.new_id().to_string().into())]);
    Report::one(item, View::Sentences("{name}")).print(&arguments.output.output)
}
