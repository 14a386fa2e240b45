//! What the registration of a file and its imports would do to each subject. Nothing is written here.

use record_formats::registry::failure;
use registry_client::{Registered, RegistryError, SchemaText, Setting, Verdict, Version};
use schemas::Strictness;
use terminal::failure::{Failure, FailureClass};

use super::imports::Source;
use super::session::{Session, if_found};
use super::verdict::{self, Parsed};

/// The outlook for one file.
pub(super) struct Step<'a> {
    pub(super) source: &'a Source,
    /// The version that has the schema.
    pub(super) registered: Option<Registered>,
    /// `None` if the user may not read the subject's level of compatibility.
    pub(super) level: Option<String>,
    pub(super) verdict: Verdict,
}

/// A step for each source. With `against`, the last source is compared with that version alone.
pub(super) async fn plan<'a>(
    session: &Session<'_>,
    sources: &'a [Source],
    against: Option<Version>,
) -> Result<Vec<Step<'a>>, Failure> {
    let (client, mut steps) = (&session.client, Vec::new());
    for (at, source @ Source { subject, .. }) in sources.iter().enumerate() {
        let against = against.filter(|_| at + 1 == sources.len());
        let level = match client.setting(Some(subject), Setting::Compatibility).await.map_err(failure) {
            Err(failure) if failure.is_denied() => None,
            level => Some(level?),
        };
        let (mut registered, mut verdict) = (None, None);
        // A registry can judge a schema only when it has all the imports.
        if let Some(schema) = linked(source, &steps) {
            registered = unless_invalid(client.look_up(subject, &schema).await)?;
            verdict = match registered.is_some() && against.is_none() {
                true => Some(Verdict { is_compatible: true, ..Verdict::default() }),
                false => unless_invalid(client.check(subject, against, &schema).await)?,
            };
        }
        let verdict = match verdict {
            Some(verdict) if verdict.is_compatible || verdict.problems.iter().any(|it| it.kind.is_some()) => {
                verdict
            }
            // The schema is invalid, or the registry has given no verdict or no clear reasons.
            unclear => {
                let parsed = Parsed::of_file(session, &sources[..=at], Strictness::New).await?;
                let own =
                    parsed.judge(session, subject, level.as_deref().unwrap_or("BACKWARD"), against).await?;
                unclear.filter(|_| own.is_compatible).unwrap_or(own)
            }
        };
        steps.push(Step { source, registered, level, verdict });
    }
    Ok(steps)
}

/// The schema with the versions of its imports; `None` while an import is not registered.
pub(super) fn linked(source: &Source, steps: &[Step<'_>]) -> Option<SchemaText> {
    let mut schema = source.schema.clone();
    for (reference, file) in schema.references.iter_mut().zip(&source.files) {
        if let Some(file) = file {
            // -1 is the latest version.
            reference.version = steps[*file].registered.as_ref()?.version.unwrap_or(-1);
        }
    }
    Some(schema)
}

/// Older registries also lack the route that compares all versions.
fn unless_invalid<T>(answer: Result<T, RegistryError>) -> Result<Option<T>, Failure> {
    match answer {
        Err(RegistryError::Refused { code: 404 | 42201, .. }) => Ok(None),
        answer => if_found(answer),
    }
}

impl Step<'_> {
    /// The level with its meaning, in parentheses after a space.
    pub(super) fn rule(&self) -> String {
        self.level.as_ref().map(|level| format!(" ({level}: {})", verdict::demand(level))).unwrap_or_default()
    }

    /// `None` if the schema is compatible.
    pub(super) fn failure(&self) -> Option<Failure> {
        let (file, subject) = (self.source.path.display(), &self.source.subject);
        let version =
            self.verdict.old_version.map(|version| format!("version {version} of ")).unwrap_or_default();
        let words = format!(
            "{file} cannot follow {version}{subject}{}{}",
            self.rule(),
            verdict::in_words(&self.verdict.problems)
        );
        (!self.verdict.is_compatible).then(|| Failure::new(FailureClass::Refused, "incompatible", words))
    }
}
