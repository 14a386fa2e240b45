//! `milena user create` and `milena user set`.

use std::iter::once;
use std::path::{Path, PathBuf};

use clap::{Args, ValueEnum, ValueHint};
use client::admin::{Admin, FencedBrokers, ScramAlteration, ScramMechanism, ScramPassword};
use client::{ClientError, Secret};
use operations::acls::principal;
use operations::arguments::{ChangeArguments, password};
use operations::caller::Caller;
use operations::client_config::{self, Written};
use operations::{completion, missing, rights};
use security::Principal;
use terminal::failure::{Failure, FailureClass};
use terminal::output::{Report, Value, View};
use types::ErrorCode;

use crate::acl::authorizer_settings::AuthorizerSettings;
use crate::rule::authored;
use crate::security::settings::{self, ADMINISTRATOR};

#[derive(Args, Clone, Debug)]
pub struct SetArguments {
    /// The user.
    #[arg(value_name = "USER", value_parser = parse_user, add = completion::scram_users())]
    pub user: String,

    /// The file whose first line is the password [default: standard input].
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub password_file: Option<PathBuf>,

    /// Generate a password, unless --password-file has one, and write the settings with which this user
    /// connects into this new file.
    #[arg(long, value_name = "FILE", value_hint = ValueHint::FilePath)]
    pub client_config: Option<PathBuf>,

    /// The mechanisms that get this password. Another mechanism keeps the password that it has.
    #[arg(
        long,
        value_name = "NAME",
        value_enum,
        ignore_case = true,
        value_delimiter = ',',
        default_value = "SCRAM-SHA-256,SCRAM-SHA-512"
    )]
    pub mechanism: Vec<MechanismArgument>,

    /// The number of hash iterations.
    #[arg(long, value_name = "NUMBER", default_value_t = 4096, value_parser = clap::value_parser!(u32).range(4096..=16_384))]
    pub iterations: u32,

    #[command(flatten)]
    pub change: ChangeArguments,
}

/// A mechanism for which a cluster can keep passwords.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum MechanismArgument {
    /// With SHA-256.
    #[value(name = "SCRAM-SHA-256")]
    Sha256,
    /// With SHA-512.
    #[value(name = "SCRAM-SHA-512")]
    Sha512,
}

/// What happens to a user that already has a password.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum IfExists {
    Fail,
    Replace,
}

fn parse_user(text: &str) -> Result<String, &'static str> {
    match principal::user_name(text) {
        "" => Err("the name of a user cannot be empty"),
        name => Ok(name.to_owned()),
    }
}

pub(crate) fn set(arguments: &SetArguments, caller: &Caller<'_>, if_exists: IfExists) -> Result<(), Failure> {
    let text = match (caller, &arguments.client_config) {
        (Caller::Program(program), _) => program.password()?,
        (_, Some(_)) if arguments.password_file.is_none() => Secret::from(connection::secret()?),
        _ => password::read(arguments.password_file.as_deref(), &arguments.user)?,
    };
    let alteration = |mechanism: &MechanismArgument| ScramAlteration {
        mechanism: match mechanism {
            MechanismArgument::Sha256 => ScramMechanism::Sha256,
            MechanismArgument::Sha512 => ScramMechanism::Sha512,
        },
        password: Some(ScramPassword { text: text.clone(), iterations: arguments.iterations }),
    };
    let change = &arguments.change;
    if change.dry_run && if_exists == IfExists::Fail {
        caller.ask(&change.ask, async |admin| {
            rights::on_cluster(admin, rights::ALTER).await?;
            expect_new(admin, &arguments.user).await
        })?;
    } else if change.dry_run {
        rights::alter_if_reachable(caller, &change.ask)?;
    } else {
        let written = (arguments.client_config.as_deref())
            .map(|path| write_client_config(path, arguments, text.reveal()))
            .transpose()?;
        let changes =
            once((arguments.user.clone(), arguments.mechanism.iter().map(alteration).collect())).collect();
        let mut is_uncertain = false;
        let outcome = caller.ask(&change.ask, async |admin| {
            // After this, a failure to connect or authenticate can be that of a retry, whose first attempt has changed the password.
            admin.describe_cluster(FencedBrokers::Excluded).await?;
            if if_exists == IfExists::Fail {
                expect_new(admin, &arguments.user).await?;
            }
            let has_buses = authored::has_buses(admin).await;
            let altered = admin.alter_scram_credentials(&changes).await;
            let has_no_verdict = |error: &ClientError| error.is_login_refused() || error.code().is_none();
            is_uncertain = match &altered {
                Ok(users) => users.values().any(|it| it.as_ref().is_err_and(has_no_verdict)),
                Err(error) => has_no_verdict(error),
            };
            Failure::of_all(missing::settle(admin, altered?).await.1)?;
            if has_buses {
                authored::warn(&arguments.user, admin, caller, &change.ask).await;
            }
            Ok(())
        });
        if let Some(written) = written.filter(|_| outcome.is_ok() || is_uncertain) {
            written.keep();
            if is_uncertain {
                caller.warn(
                    "the password may have been changed, so the file of --client-config is kept".to_owned(),
                );
            }
        }
        outcome?;
    }
    let (participle, sentence) = match if_exists {
        IfExists::Fail => ("created", "user {name} {outcome}"),
        IfExists::Replace => ("set", "password of user {name} {outcome}"),
    };
    let item = Value::object([
        ("name", arguments.user.as_str().into()),
        ("outcome", change.done(participle).into()),
    ]);
    caller.show(&change.ask, Report::many(vec![item], View::Sentences(sentence)))
}

/// The protocol has only an upsert, so a user that another client creates right after this check is not noticed.
async fn expect_new(admin: &Admin, user: &str) -> Result<(), Failure> {
    let described = admin.describe_scram_credentials(Some(&[user.to_owned()])).await?;
    let conflict = match described.into_values().next().transpose() {
        Err(error) if error.code() != Some(ErrorCode::ResourceNotFound) => return Err(error.into()),
        Ok(Some(credentials)) if !credentials.is_empty() => "already exists",
        // A stored password would revoke the initial one, which brokers do not list.
        Err(_) if user == ADMINISTRATOR && is_super_user(admin, user).await => {
            "is a super user, and may have a password in the node settings"
        }
        _ => return Ok(()),
    };
    let message = format!("user {} {conflict}; milena user set changes its password", user.escape_debug());
    Err(Failure::new(FailureClass::Refused, ErrorCode::DuplicateResource.name(), message))
}

async fn is_super_user(admin: &Admin, user: &str) -> bool {
    AuthorizerSettings::read(admin).await.super_users.is_some_and(|all| all.contains(&Principal::user(user)))
}

fn write_client_config(path: &Path, arguments: &SetArguments, password: &str) -> Result<Written, Failure> {
    let mechanism = match arguments.mechanism.contains(&MechanismArgument::Sha512) {
        true => "SCRAM-SHA-512",
        false => "SCRAM-SHA-256",
    };
    let mut properties = settings::login(mechanism, &arguments.user, password);
    properties.overlay(client_config::of_listener(&arguments.change.ask.cluster)?);
    let comment = format!("Settings with which the user {} connects.", arguments.user.escape_debug());
    client_config::write(path, &comment, &properties)
}
