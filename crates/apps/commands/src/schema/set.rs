//! `milena schema set`.

use clap::{ArgGroup, Args};
use operations::arguments::ChangeArguments;
use operations::registry::RegistryArguments;
use operations::rights;
use record_formats::registry::failure;
use registry_client::{Deleted, Setting, Version};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};

use super::session::{Session, if_found, parse_trimmed_subject, refusal};

const LEVELS: [&str; 8] = [
    "backward",
    "backward_transitive",
    "forward",
    "forward_transitive",
    "full",
    "full_transitive",
    "none",
    DEFAULT,
];
const MODES: [&str; 4] = ["readwrite", "readonly", "import", DEFAULT];
const DEFAULT: &str = "default";
const IMPORT: &str = "IMPORT";

#[derive(Args, Clone, Debug)]
#[command(group(ArgGroup::new("scope").required(true)), group(ArgGroup::new("setting").required(true)))]
pub struct SetArguments {
    /// The subject, which need not exist yet; or a context, such as :.lab:.
    #[arg(group = "scope", value_parser = parse_trimmed_subject)]
    pub subject: Option<String>,

    /// Change the default of the registry.
    #[arg(long, group = "scope")]
    pub global: bool,

    /// Which schemas may follow each other: with backward, a new schema must read the records of the latest version.
    #[arg(long, group = "setting", value_name = "LEVEL", value_parser = LEVELS, ignore_case = true)]
    pub compatibility: Option<String>,

    /// The compatibilityPolicy for JSON Schema: with lenient, a new version may add and remove optional properties.
    #[arg(long, group = "setting", value_parser = ["strict", "lenient"], ignore_case = true)]
    pub policy: Option<String>,

    /// Which changes the registry accepts.
    #[arg(long, group = "setting", value_parser = MODES, ignore_case = true)]
    pub mode: Option<String>,

    /// Confirm that --mode import removes deleted subjects permanently.
    #[arg(long)]
    pub yes: bool,

    #[command(flatten)]
    pub registry: RegistryArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(super) async fn set(arguments: &SetArguments, session: Session<'_>) -> Result<(), Failure> {
    let subject = arguments.subject.as_deref();
    let (setting, typed) = match (&arguments.mode, &arguments.policy) {
        (Some(mode), _) => (Setting::Mode, Some(mode)),
        (_, Some(policy)) => (Setting::Policy, Some(policy)),
        _ => (Setting::Compatibility, arguments.compatibility.as_ref()),
    };
    let value = typed.filter(|it| !it.eq_ignore_ascii_case(DEFAULT)).map(|it| it.to_ascii_uppercase());
    let former = session.client.setting(subject, setting).await.map_err(failure)?;
    if setting != Setting::Mode {
        session.check_mode(subject, &["READONLY"]).await?;
        if value.is_none() {
            session.warn(
                "this also deletes the rest of the config, such as the policy, an alias or default rules"
                    .to_owned(),
            );
        }
    }
    if value.as_deref() == Some(IMPORT) && former != IMPORT {
        check_import(arguments, &session).await?;
    } else if let Some(subject) = subject.filter(|name| !name.ends_with(':'))
        && session.versions(subject, Deleted::Hidden).await?.is_empty()
    {
        session.warn(session.missing(subject, Version::Latest, Deleted::Hidden).await.each()[0].1.to_owned());
    }
    match (arguments.change.dry_run, value.as_deref()) {
        (true, _) => session.check_right(subject, rights::ALTER_CONFIGS).await?,
        (false, None) => drop(if_found(session.client.set(subject, setting, None).await)?),
        (false, value) => session.client.set(subject, setting, value).await.map_err(failure)?,
    }
    let item = Value::object([
        ("name", Value::from(subject).in_words(subject.unwrap_or("the registry").to_owned())),
        ("key", setting.name().into()),
        ("value", value.as_deref().unwrap_or(DEFAULT).into()),
        ("former", former.into()),
        ("outcome", arguments.change.done("set").into()),
    ]);
    session.show(Report::one(item, View::Sentences("{name}: {key} {outcome} from {former} to {value}")))
}

/// An import begins only where there are no versions, and removes the deleted ones.
async fn check_import(arguments: &SetArguments, session: &Session<'_>) -> Result<(), Failure> {
    let affected = async |deleted| -> Result<Vec<String>, Failure> {
        let prefix = match arguments.subject.as_deref() {
            None | Some(":.:") => "",
            Some(context)
                if context.starts_with(":.")
                    && context[2..].split_once(':').is_none_or(|(_, name)| name.is_empty()) =>
            {
                context
            }
            Some(subject) => {
                return Ok(Vec::from_iter(
                    session.versions(subject, deleted).await?.first().map(|_| subject.to_owned()),
                ));
            }
        };
        let mut names = session.client.subjects(deleted).await.map_err(failure)?;
        names.retain(|name| name.starts_with(prefix));
        Ok(names)
    };
    if let Some(name) = affected(Deleted::Hidden).await?.first() {
        return Err(refusal(format!("an import cannot start while {name} has versions")));
    }
    let deleted = affected(Deleted::Included).await?;
    if !deleted.is_empty() {
        let (count, names) = (words::counted(deleted.len(), "deleted subject"), deleted.join(", "));
        session.warn(format!(
            "this removes {count} permanently ({names}); their records cannot be decoded any more"
        ));
        if !arguments.yes && !arguments.change.dry_run {
            return Err(Failure::usage("yes", "nothing is changed: add --yes to start the import"));
        }
    }
    Ok(())
}
