//! `milena user list`.

use clap::Args;
use client::admin::{ScramCredential, ScramMechanism};
use operations::arguments::{AskArguments, patterns};
use operations::caller::Caller;
use operations::{completion, missing};
use terminal::failure::Failure;
use terminal::output::{Column, Format, Report, Value, View, column};
use types::ErrorCode;

const COLUMNS: &[Column] =
    &[column("USER", "name"), column("MECHANISM", "mechanism"), column("ITERATIONS", "iterations")];

#[derive(Args, Clone, Debug)]
pub struct ListArguments {
    /// The users; * matches any characters, and ? matches one [default: all].
    #[arg(value_name = "USER", add = completion::scram_users())]
    pub users: Vec<String>,

    #[command(flatten)]
    pub ask: AskArguments,
}

pub(crate) fn list(arguments: &ListArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let has_pattern = arguments.users.iter().any(|user| patterns::is_pattern(user));
    let named = Some(arguments.users.as_slice()).filter(|users| !users.is_empty() && !has_pattern);
    let (mut found, mut failures) = caller.ask(&arguments.ask, async |admin| {
        let described = admin.describe_scram_credentials(named).await?;
        Ok(missing::settle(admin, described).await)
    })?;
    if has_pattern {
        found.retain(|(user, _)| arguments.users.iter().any(|it| patterns::matches(it, user)));
        let unmet =
            arguments.users.iter().filter(|it| !found.iter().any(|(user, _)| patterns::matches(it, user)));
        failures.extend(unmet.map(|it| {
            Failure::not_found(ErrorCode::ResourceNotFound.name(), format!("no user matches {it}"))
        }));
    }
    let rows_max = if matches!(arguments.ask.output.output, Format::Name) { 1 } else { usize::MAX };
    let items = found.iter().flat_map(|(user, all)| all.iter().take(rows_max).map(|it| item(user, *it)));
    caller.show(&arguments.ask, Report::many(items.collect(), View::Table(COLUMNS)))?;
    Failure::of_all(failures)
}

fn item(user: &str, credential: ScramCredential) -> Value {
    let mechanism = match credential.mechanism {
        ScramMechanism::Sha256 => "SCRAM-SHA-256".to_owned(),
        ScramMechanism::Sha512 => "SCRAM-SHA-512".to_owned(),
        ScramMechanism::Other(number) => format!("unknown ({number})"),
    };
    Value::object([
        ("name", user.into()),
        ("mechanism", mechanism.into()),
        ("iterations", credential.iterations.into()),
    ])
}
