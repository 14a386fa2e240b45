//! `milena ctx delete`.

use clap::Args;
use operations::completion;
use terminal::failure::Failure;

use super::EditArguments;

#[derive(Args, Clone, Debug)]
pub struct DeleteArguments {
    /// The contexts.
    #[arg(required = true, value_name = "NAME", add = completion::contexts())]
    pub names: Vec<String>,

    #[command(flatten)]
    pub edit: EditArguments,
}

pub(crate) fn delete(arguments: &DeleteArguments) -> Result<(), Failure> {
    let names: Vec<&str> = arguments.names.iter().map(String::as_str).collect();
    arguments.edit.change(&names, "deleted", |contexts| {
        for name in &names {
            contexts.named(name)?;
        }
        contexts.contexts.retain(|name, _| !arguments.names.contains(name));
        contexts.current = contexts.current.take().filter(|name| contexts.contexts.contains_key(name));
        Ok(())
    })
}
