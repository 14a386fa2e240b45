//! `milena schema delete`.

use clap::Args;
use operations::arguments::ChangeArguments;
use operations::registry::RegistryArguments;
use operations::rights;
use record_formats::registry::failure;
use registry_client::{Deleted, Deletion, Version};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};

use super::session::{Session, if_found, listed, parse_subject, refusal};

#[derive(Args, Clone, Debug)]
pub struct DeleteArguments {
    /// The subject, such as orders-value.
    #[arg(value_parser = parse_subject)]
    pub subject: String,

    /// Delete only this version: a number, or latest.
    #[arg(long)]
    pub version: Option<Version>,

    /// Delete the schemas permanently, so that their records cannot be decoded any more; needs --yes.
    #[arg(long)]
    pub permanent: bool,

    /// Confirm --permanent.
    #[arg(long)]
    pub yes: bool,

    /// Report no error if the subject or the version does not exist.
    #[arg(long)]
    pub if_exists: bool,

    #[command(flatten)]
    pub registry: RegistryArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(super) async fn delete(arguments: &DeleteArguments, session: Session<'_>) -> Result<(), Failure> {
    let (subject, view) =
        (arguments.subject.as_str(), View::Sentences("{name}: version {version} {outcome}"));
    let deleted = if arguments.permanent { Deleted::Included } else { Deleted::Hidden };
    let mut doomed = session.versions(subject, deleted).await?;
    let latest = doomed.last().copied();
    doomed.retain(|number| match arguments.version {
        None => true,
        Some(Version::Latest) => Some(*number) == latest,
        Some(Version::Number(wanted)) => *number == wanted,
    });
    match doomed.is_empty() {
        true if arguments.if_exists => return session.show(Report::many(Vec::new(), view)),
        true => return Err(session.missing(subject, arguments.version.unwrap_or_default(), deleted).await),
        false => session.check_mode(Some(subject), &["READONLY"]).await?,
    }
    if arguments.change.dry_run {
        session.check_right(Some(subject), rights::DELETE).await?;
    }
    check_referrers(&session, subject, &doomed, deleted).await?;
    let amount = format!("{} of {subject} ({})", words::counted(doomed.len(), "version"), listed(&doomed));
    session.warn(match arguments.permanent {
        true => format!("this deletes {amount} permanently; their records cannot be decoded any more, unless another version has the same id"),
        false => format!("this deletes {amount}; existing records can still be decoded"),
    });
    if !arguments.change.dry_run {
        doomed = carry_out(arguments, &session, &doomed).await?;
    }
    let outcome = arguments.change.done(if arguments.permanent { "deleted permanently" } else { "deleted" });
    let item = |version: i32| {
        Value::object([
            ("name", subject.into()),
            ("version", version.into()),
            ("outcome", outcome.as_str().into()),
        ])
    };
    session.show(Report::many(doomed.into_iter().map(item).collect(), view))
}

/// Returns the versions that the registry has deleted.
async fn carry_out(
    arguments: &DeleteArguments,
    session: &Session<'_>,
    doomed: &[i32],
) -> Result<Vec<i32>, Failure> {
    if arguments.permanent && !arguments.yes {
        return Err(Failure::usage("yes", "nothing is deleted: add --yes to delete permanently"));
    }
    // By its number, because another version may have become the latest since the warning.
    let version = arguments.version.map(|_| Version::Number(doomed[0]));
    let hidden = session.client.delete(&arguments.subject, version, Deletion::Soft).await;
    if !arguments.permanent {
        return hidden.map_err(failure);
    }
    if_found(hidden)?;
    let removed = session.client.delete(&arguments.subject, version, Deletion::Permanent).await;
    removed.map_err(|error| failure(error).with("the versions are hidden, as without --permanent"))
}

/// Fails if a version that stays refers to one of `doomed`.
async fn check_referrers(
    session: &Session<'_>,
    subject: &str,
    doomed: &[i32],
    deleted: Deleted,
) -> Result<(), Failure> {
    for version in doomed {
        for id in if_found(session.client.referrers(subject, Version::Number(*version), deleted).await)?
            .unwrap_or_default()
        {
            let places = if_found(session.client.places(id, subject, deleted).await)?.unwrap_or_default();
            if let Some((name, number)) =
                places.iter().find(|(name, number)| name != subject || !doomed.contains(number))
            {
                let how = if deleted == Deleted::Included { " permanently" } else { "" };
                return Err(refusal(format!(
                    "version {number} of {name} refers to version {version} of {subject}, and must be deleted{how} first"
                )));
            }
        }
    }
    Ok(())
}
