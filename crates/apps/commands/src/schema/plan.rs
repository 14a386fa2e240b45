//! What the registration of a file and its imports would do to each subject. Nothing is written here.

use registry_client::{Deleted, Registered, RegistryError, SchemaText, Setting, Verdict, Version};
use schemas::Strictness;
use terminal::failure::{Failure, FailureClass};

use super::imports::Source;
use super::session::{Session, if_allowed, if_found};
use super::verdict::{self, Parsed};

/// The outlook for one file.
pub(super) struct Step<'a> {
    pub(super) source: &'a Source,
    /// The version that has the schema.
    pub(super) registered: Option<Registered>,
    /// `None` if the user may not read the subject's level of compatibility.
    pub(super) level: Option<String>,
    /// `None` if only the registry can judge the schema, and has not done so.
    pub(super) verdict: Option<Verdict>,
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
        let level = if_allowed(client.setting(Some(subject), Setting::Compatibility).await)?;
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
                Some(verdict)
            }
            // The schema is invalid, or the registry has given no verdict or no clear reasons.
            unclear => {
                let own = own_verdict(session, &sources[..=at], level.as_deref(), against).await?;
                if own.as_ref().is_some_and(|own| !own.is_compatible) { own } else { unclear.or(own) }
            }
        };
        steps.push(Step { source, registered, level, verdict });
    }
    Ok(steps)
}

/// Judges the last source in this process; `None` if the verdict depends on what only the registry knows.
async fn own_verdict(
    session: &Session<'_>,
    sources: &[Source],
    level: Option<&str>,
    against: Option<Version>,
) -> Result<Option<Verdict>, Failure> {
    let subject = &sources[sources.len() - 1].subject;
    let options = if_allowed(session.client.options(subject).await)?;
    let parsed =
        Parsed::of_file(session, sources, options.as_ref().map_or(Strictness::Stored, |it| it.strictness))
            .await?;
    let Some((level, options)) = level.zip(options) else {
        let is_first = session.versions(subject, Deleted::Hidden).await?.is_empty();
        return Ok(is_first.then(|| Verdict { is_compatible: true, ..Verdict::default() }));
    };
    let verdict = parsed.judge(session, subject, level, options.policy, against).await?;
    // The version that stands in the way may be in another group.
    Ok(Some(verdict).filter(|verdict| verdict.is_compatible || options.group.is_none()))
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

    /// Why there is no verdict; `None` if there is one.
    pub(super) fn doubt(&self) -> Option<String> {
        let (file, subject) = (self.source.path.display(), &self.source.subject);
        self.verdict.is_none().then(|| {
            format!("only the registry can tell whether {file} may follow {subject}, once it has the imports")
        })
    }

    /// `None` unless the schema is incompatible.
    pub(super) fn failure(&self) -> Option<Failure> {
        let verdict = self.verdict.as_ref()?;
        let (file, subject) = (self.source.path.display(), &self.source.subject);
        let version = verdict.old_version.map(|version| format!("version {version} of ")).unwrap_or_default();
        let words = format!(
            "{file} cannot follow {version}{subject}{}{}",
            self.rule(),
            verdict::in_words(&verdict.problems)
        );
        (!verdict.is_compatible).then(|| Failure::new(FailureClass::Refused, "incompatible", words))
    }
}
