//! `milena why txn`.

use clap::Args;
use terminal::failure::Failure;

use super::report;
use crate::arguments::AskArguments;
use crate::caller::Caller;
use crate::{completion, missing};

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
