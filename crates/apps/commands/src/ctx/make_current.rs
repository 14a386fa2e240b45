//! `milena ctx use`.

use clap::Args;
use operations::completion;
use terminal::failure::Failure;

use super::EditArguments;

#[derive(Args, Clone, Debug)]
pub struct UseArguments {
    /// The context.
    #[arg(add = completion::contexts())]
    pub name: String,

    #[command(flatten)]
    pub edit: EditArguments,
}

pub(crate) fn make_current(arguments: &UseArguments) -> Result<(), Failure> {
    arguments.edit.change(&[&arguments.name], "used from now on", |contexts| {
        contexts.named(&arguments.name)?;
        contexts.current = Some(arguments.name.clone());
        Ok(())
    })
}
