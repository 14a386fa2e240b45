//! `milena why txn`.

use clap::Args;
use operations::arguments::AskArguments;
use operations::caller::Caller;
use operations::{completion, missing};
use terminal::failure::Failure;

use super::report;

#[derive(Args, Clone, Debug)]
pub struct TxnArguments {
    /// The transactional id.
    #[arg(add = completion::transactional_ids())]
    pub name: String,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn txn(arguments: &TxnArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let answer = caller.ask(&arguments.ask, async |admin| {
        missing::answered(admin, admin.why_transaction(&arguments.name).await).await
    })?;
    caller.show(&arguments.ask, report("transactional id", &arguments.name, &answer))
}
