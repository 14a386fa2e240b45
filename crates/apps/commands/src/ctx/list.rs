//! `milena ctx list`.

use clap::Args;
use operations::arguments::OutputArguments;
use operations::contexts::{Contexts, VARIABLE};
use terminal::failure::Failure;
use terminal::output::{Column, Report, Value, View, column};

const COLUMNS: &[Column] =
    &[column("NAME", "name"), column("CURRENT", "current"), column("SERVERS", "bootstrap_server")];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    /// How the result is printed.
    #[command(flatten)]
    pub output: OutputArguments,
}

pub(crate) fn list(arguments: &ListArguments) -> Result<(), Failure> {
    let contexts = Contexts::load()?;
    let of_shell = std::env::var(VARIABLE).ok().filter(|name| !name.is_empty());
    let current = of_shell.or(contexts.current);
    let items = contexts.contexts.iter().map(|(name, context)| {
        Value::object([
            ("name", name.as_str().into()),
            ("current", (current.as_ref() == Some(name)).into()),
            ("bootstrap_server", Value::list(context.bootstrap_server.iter().map(String::as_str))),
            ("command_config", context.command_config.as_ref().map(|path| path.display().to_string()).into()),
            ("registry", context.registry.clone().into()),
            ("connect", Value::list(context.connect.iter().map(String::as_str))),
        ])
    });
    Report::many(items.collect(), View::Table(COLUMNS)).print(&arguments.output.output)
}
