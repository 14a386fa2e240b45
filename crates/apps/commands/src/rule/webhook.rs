//! The options for the webhooks of a rule. None of them takes a secret, which every user of the machine could read.

use std::path::PathBuf;
use std::time::Duration;

use clap::{Args, ValueHint};
use operations::arguments::{key_value, password};
use operations::caller::Caller;
use operations::workers::json::{milliseconds, pairs_or_null, parse_rate, text_or_null};
use operations::workers::object;
use record_formats::duration;
use schemas::json::Json;
use terminal::failure::Failure;

use super::edit::Members;
use crate::connector::session::text_of;

#[derive(Args, Clone, Debug)]
#[command(next_help_heading = "Webhooks")]
pub(super) struct WebhookArguments {
    /// The HTTP method [default: POST].
    #[arg(long)]
    method: Option<String>,

    /// A header without a secret, whose value can have variables; may be repeated.
    #[arg(short = 'H', long = "header", value_name = "NAME=VALUE", value_parser = key_value::parse)]
    headers: Vec<(String, String)>,

    /// Whether variables in headers are percent-encoded [default: only those that a header cannot carry].
    #[arg(long, value_name = "BOOLEAN")]
    encode_headers: Option<bool>,

    /// With key, the events of one key arrive in their order [default: none].
    #[arg(long, value_parser = ["none", "key"])]
    order: Option<String>,

    /// The maximum number of requests per second.
    #[arg(long, value_name = "NUMBER", value_parser = parse_rate)]
    rate: Option<String>,

    /// The maximum number of concurrent requests [default: 16].
    #[arg(long, value_name = "NUMBER")]
    concurrency: Option<i64>,

    /// The response timeout [default: 15s].
    #[arg(long, value_name = "DURATION", value_parser = duration::parse_with_unit)]
    answer_timeout: Option<Duration>,

    /// An event that fails for this long becomes a dead letter [default: 1d].
    #[arg(long, value_name = "DURATION", value_parser = duration::parse_with_unit)]
    max_age: Option<Duration>,

    /// An event that fails this many times becomes a dead letter.
    #[arg(long, value_name = "NUMBER")]
    max_attempts: Option<i64>,

    /// basic:USER, header:NAME or oauth:CLIENT_ID. The password, value or client secret is prompted for, or read from standard
    /// input.
    #[arg(long, value_name = "KIND:NAME")]
    login: Option<String>,

    /// Read the password or secret from the first line of this file.
    #[arg(long, value_name = "FILE", requires = "login", value_hint = ValueHint::FilePath)]
    password_file: Option<PathBuf>,

    /// For oauth: where tokens are issued.
    #[arg(long, value_name = "URL", requires = "login")]
    token_url: Option<String>,

    /// For oauth: a parameter of that request, such as scope=orders; may be repeated.
    #[arg(long = "token-parameter", value_name = "NAME=VALUE", requires = "token_url", value_parser = key_value::parse)]
    token_parameters: Vec<(String, String)>,

    /// For oauth: a header of that request, without a secret; may be repeated.
    #[arg(long = "token-header", value_name = "NAME=VALUE", requires = "token_url", value_parser = key_value::parse)]
    token_headers: Vec<(String, String)>,

    /// A file with the secret for signatures, which starts with whsec_ [default: a new one, which is printed].
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    secret_file: Option<PathBuf>,
}

impl WebhookArguments {
    /// Null for an option that is not given.
    pub(super) fn members(&self, caller: &Caller<'_>) -> Result<Members, Failure> {
        let secret = self.secret_file.as_ref().map(|file| text_of(caller, file)).transpose()?;
        Ok(vec![
            ("method", text_or_null(self.method.as_deref())),
            ("headers", pairs_or_null(&self.headers)),
            ("encode_headers", self.encode_headers.map_or(Json::Null, Json::Bool)),
            ("order", text_or_null(self.order.as_deref())),
            ("rate", self.rate.clone().map_or(Json::Null, Json::Number)),
            ("concurrency", self.concurrency.map_or(Json::Null, Json::from)),
            ("timeout_ms", self.answer_timeout.map_or(Json::Null, milliseconds)),
            ("max_age_ms", self.max_age.map_or(Json::Null, milliseconds)),
            ("max_attempts", self.max_attempts.map_or(Json::Null, Json::from)),
            ("secret", text_or_null(secret.as_deref().map(str::trim))),
            ("login", self.login(caller)?),
        ])
    }

    fn login(&self, caller: &Caller<'_>) -> Result<Json, Failure> {
        let Some(login) = &self.login else { return Ok(Json::Null) };
        let (kind, name) = login.split_once(':').filter(|(_, name)| !name.is_empty()).unwrap_or_default();
        let (mut members, secret_name) = match (kind, self.token_url.as_deref()) {
            ("basic", None) if !name.contains(':') => (vec![("user", name.into())], "password"),
            ("header", None) => (vec![("name", name.into())], "value"),
            ("oauth", Some(url)) => (vec![("client_id", name.into()), ("url", url.into())], "client_secret"),
            _ => {
                let reason = "--login: expected basic:USER, header:NAME, or oauth:CLIENT_ID with --token-url";
                return Err(Failure::usage("rule", reason));
            }
        };
        if !self.token_parameters.is_empty() {
            members.push(("parameters", pairs_or_null(&self.token_parameters)));
        }
        if !self.token_headers.is_empty() {
            members.push(("headers", pairs_or_null(&self.token_headers)));
        }
        let secret = match caller {
            Caller::Shell => password::read(self.password_file.as_deref(), name)?,
            Caller::Program(program) => program.password()?,
        };
        members.push((secret_name, secret.reveal().into()));
        Ok(object(&[(kind, object(&members))]))
    }
}
