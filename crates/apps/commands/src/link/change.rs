//! `milena link alter`, `pause`, `resume` and `delete`.

use clap::Args;
use client::admin::links::{GivenSetting, LinkAction, LinkRequest};
use operations::arguments::AskArguments;
use operations::caller::Caller;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View};

use super::named;
use super::source::SourceArguments;

#[derive(Args, Clone, Debug)]
pub struct NameArguments {
    /// The name of the link.
    pub name: String,

    #[command(flatten)]
    pub ask: AskArguments,
}

#[derive(Args, Clone, Debug)]
pub struct ResumeArguments {
    /// The name of the link.
    pub name: String,

    /// Also copy these topics again, which were promoted and then deleted here.
    pub topics: Vec<String>,

    #[command(flatten)]
    pub ask: AskArguments,
}

#[derive(Args, Clone, Debug)]
pub struct AlterArguments {
    /// The name of the link.
    pub name: String,

    /// Remove a property; may be repeated.
    #[arg(long, value_name = "KEY")]
    pub unset: Vec<String>,

    #[command(flatten)]
    pub source: SourceArguments,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(super) fn simply(
    action: LinkAction,
    outcome: &str,
    arguments: &NameArguments,
    caller: &Caller<'_>,
) -> Result<(), Failure> {
    send(action, named(&arguments.name), outcome, &arguments.ask, caller)
}

pub(super) fn resume(arguments: &ResumeArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let request = LinkRequest { topics: arguments.topics.clone(), ..named(&arguments.name) };
    send(LinkAction::Resume, request, "resumed", &arguments.ask, caller)
}

pub(super) fn alter(arguments: &AlterArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let removed = arguments.unset.iter().map(|name| GivenSetting {
        name: name.clone(),
        value: None,
        ..Default::default()
    });
    let settings: Vec<_> = removed.chain(arguments.source.settings()?).collect();
    if settings.is_empty() {
        return Err(Failure::usage("setting", "name what is to change, such as --topics or -c KEY=VALUE"));
    }
    send(
        LinkAction::Alter,
        LinkRequest { settings, ..named(&arguments.name) },
        "altered",
        &arguments.ask,
        caller,
    )
}

fn send(
    action: LinkAction,
    request: LinkRequest,
    outcome: &str,
    ask: &AskArguments,
    caller: &Caller<'_>,
) -> Result<(), Failure> {
    let item = Value::object([("name", request.name.as_str().into()), ("outcome", outcome.into())]);
    caller.ask(ask, async |admin| Ok(admin.link(action, request).await?))?;
    caller.show(ask, Report::one(item, View::Sentences("link {name} {outcome}")))
}
