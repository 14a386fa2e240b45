//! `milena why group`.

use clap::Args;
use terminal::failure::Failure;

use super::report;
use crate::arguments::AskArguments;
use crate::caller::Caller;
use crate::{completion, missing};

#[derive(Args, Clone, Debug)]
pub struct GroupArguments {
    /// The group.
    #[arg(add = completion::groups())]
    pub name: String,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn group(arguments: &GroupArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let answer = caller.ask(&arguments.ask, async |admin| {
        missing::answered(admin, admin.why_group(&arguments.name).await).await
    })?;
    caller.show(&arguments.ask, report("group", &arguments.name, &answer))
}
