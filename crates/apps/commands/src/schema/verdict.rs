//! Compares schemas in this process, and words the reasons against a schema.

use record_formats::registry::failure;
use registry_client::{Deleted, Problem, ReferencedTexts, Setting, Verdict, Version};
use schemas::json_schema::Policy;
use schemas::{Direction, Schema, Strictness};
use terminal::failure::Failure;
use terminal::output::Value;

use super::file::invalid;
use super::imports::{self, Source};
use super::session::Session;

/// A schema with all that it refers to.
pub(crate) struct Parsed {
    /// The file, or the subject and the version.
    pub(crate) name: String,
    pub(crate) schema: Schema,
    pub(crate) texts: ReferencedTexts,
}

impl Parsed {
    /// The last of `sources`.
    pub(super) async fn of_file(
        session: &Session<'_>,
        sources: &[Source],
        strictness: Strictness,
    ) -> Result<Self, Failure> {
        let (Source { path, schema, .. }, texts) =
            (&sources[sources.len() - 1], imports::texts(session, sources).await?);
        let schema = Schema::parse(&schema.schema_type, &schema.text, &texts.borrowed(), strictness);
        Ok(Self {
            name: path.display().to_string(),
            schema: schema.map_err(|error| invalid(path, &error))?,
            texts,
        })
    }

    pub(super) async fn of_version(
        session: &Session<'_>,
        subject: &str,
        version: Version,
    ) -> Result<Self, Failure> {
        let deleted = if version == Version::Latest { Deleted::Hidden } else { Deleted::Included };
        let found = session.version(subject, version, deleted).await?;
        let name = format!("version {} of {subject}", found.version.map_or(version, Version::Number));
        let texts = session.client.referenced(subject, &found.schema.references).await.map_err(failure)?;
        let schema = Schema::parse(
            &found.schema.schema_type,
            &found.schema.text,
            &texts.borrowed(),
            Strictness::Stored,
        );
        Ok(Self { schema: schema.map_err(|error| failure(error.into()).about(&name))?, name, texts })
    }

    pub(crate) fn problems(&self, old: &Self, direction: Direction, policy: Policy) -> Vec<Problem> {
        let found = self.schema.incompatibilities(&old.schema, direction, policy, &mut 0).into_iter();
        found
            .map(|it| Problem {
                kind: Some(it.kind.to_owned()),
                reason: format!("{} (at {})", it.reason, it.path),
                hint: Some(it.advice),
            })
            .collect()
    }

    /// The verdict that a registry without a `compatibilityGroup` gives at this level: against one version, or against those that the
    /// level selects.
    pub(super) async fn judge(
        &self,
        session: &Session<'_>,
        subject: &str,
        level: &str,
        policy: Policy,
        only: Option<Version>,
    ) -> Result<Verdict, Failure> {
        let versions = match only {
            Some(Version::Number(number)) => vec![number],
            _ => session.versions(subject, Deleted::Hidden).await?,
        };
        let count = if only.is_none() && level.ends_with("_TRANSITIVE") { usize::MAX } else { 1 };
        for number in versions.into_iter().rev().take(count).filter(|_| !directions(level).is_empty()) {
            let old = Self::of_version(session, subject, Version::Number(number)).await?;
            let problems = Vec::from_iter(
                directions(level).iter().flat_map(|direction| self.problems(&old, *direction, policy)),
            );
            if !problems.is_empty() {
                return Ok(Verdict { is_compatible: false, problems, old_version: Some(number) });
            }
        }
        Ok(Verdict { is_compatible: true, ..Verdict::default() })
    }
}

pub(crate) fn directions(level: &str) -> &'static [Direction] {
    match level.trim_end_matches("_TRANSITIVE") {
        "BACKWARD" => &[Direction::Backward],
        "FORWARD" => &[Direction::Forward],
        "FULL" => &[Direction::Backward, Direction::Forward],
        _ => &[],
    }
}

/// What a level of compatibility demands.
pub(super) fn demand(level: &str) -> &'static str {
    match directions(level) {
        [] => "versions are not compared",
        [Direction::Backward] => "the new schema must read old records",
        [Direction::Forward] => "the old schema must read new records",
        _ => "each schema must read the records of the other",
    }
}

/// Each line begins with a line break.
pub(crate) fn in_words(problems: &[Problem]) -> String {
    let hint = |problem: &Problem| {
        problem.hint.as_ref().map(|hint| format!("\n    hint: {hint}")).unwrap_or_default()
    };
    let mut text =
        Vec::from_iter(problems.iter().map(|problem| format!("\n  * {}{}", problem.reason, hint(problem))))
            .concat();
    if text.contains(Setting::Policy.name()) {
        text.push_str("\n  to set the policy: milena schema set SUBJECT --policy lenient");
    }
    text
}

pub(super) fn as_value(problems: &[Problem]) -> Value {
    Value::list(problems.iter().cloned().map(|it| {
        Value::object([("kind", it.kind.into()), ("reason", it.reason.into()), ("hint", it.hint.into())])
    }))
}
