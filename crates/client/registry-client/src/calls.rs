//! The routes of a registry, with a method for each. Nothing here is cached.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, PercentEncode, utf8_percent_encode};
use schemas::json::Json;
use schemas::payload::SchemaId;
use web::client::Method;

use crate::RegistryClient;
use crate::entities::{Registered, SchemaText, SubjectOptions, Version, as_i32, lacks, number, object, text};
use crate::error::{Outcome, RegistryError};
use crate::naming::{id_text, in_context_of};
use crate::transport::Call;
use crate::verdict::Verdict;

/// Whether an answer includes soft deleted versions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deleted {
    /// They count as missing.
    Hidden,
    /// They count like the others.
    Included,
}

/// How versions are deleted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Deletion {
    /// They are hidden, and their records can still be read.
    Soft,
    /// They are removed, which needs a soft deletion first.
    Permanent,
}

/// A setting of a subject, or of the whole registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Setting {
    /// Which schemas may follow each other, such as `BACKWARD`.
    Compatibility,
    /// Which changes are accepted, such as `READONLY`.
    Mode,
    /// Whether a JSON Schema may add properties to an open object: `STRICT` or `LENIENT`.
    Policy,
}

impl Setting {
    /// The name in requests.
    pub fn name(self) -> &'static str {
        match self {
            Self::Compatibility => "compatibility",
            Self::Mode => "mode",
            Self::Policy => "compatibilityPolicy",
        }
    }

    pub(crate) fn path(self, subject: Option<&str>) -> String {
        let route = if self == Self::Mode { "/mode" } else { "/config" };
        subject.map_or_else(|| route.to_owned(), |subject| format!("{route}/{}", escaped(subject)))
    }
}

/// # Errors
/// Each call fails if no node answers, and with [`RegistryError::Refused`] for an error of its route.
impl RegistryClient {
    /// The names of all subjects that the user may see.
    #[io::boxed]
    pub async fn subjects(&self, deleted: Deleted) -> Outcome<Vec<String>> {
        list(&self.get("/subjects".to_owned(), deleted).await?, |name| name.as_str().map(str::to_owned))
    }

    /// The numbers of the versions of a subject, in ascending order.
    #[io::boxed]
    pub async fn versions(&self, subject: &str, deleted: Deleted) -> Outcome<Vec<i32>> {
        list(&self.get(path(subject, None) + "/versions", deleted).await?, as_i32)
    }

    /// One version of a subject, and never of its namesake in another context.
    #[io::boxed]
    pub async fn version(&self, subject: &str, version: Version, deleted: Deleted) -> Outcome<Registered> {
        self.unless_namesake(subject, self.version_in_any_context(subject, version, deleted).await?).await
    }

    /// For references: an answer by id may not tell in which context its references are meant.
    pub(crate) async fn version_in_any_context(
        &self,
        subject: &str,
        version: Version,
        deleted: Deleted,
    ) -> Outcome<Registered> {
        Registered::read(&self.get(path(subject, Some(version)), deleted).await?)
    }

    /// The schema with an id. Each context has its own ids, and `subject` tells the registry which context is meant.
    #[io::boxed]
    pub async fn schema(&self, id: SchemaId, subject: Option<&str>) -> Outcome<Registered> {
        let (route, number) = match id {
            SchemaId::Number(number) => ("ids", Some(number)),
            SchemaId::Guid(_) => ("guids", None),
        };
        let mut path = format!("/schemas/{route}/{}?referenceFormat=qualified", id_text(id));
        path.extend(number.and(subject).map(|subject| format!("&subject={}", escaped(subject))));
        let found = Registered::read(&self.call(Method::GET, path, None).await?)?;
        Ok(Registered { id: number.or(found.id), ..found })
    }

    /// The subjects and versions that have an id, in the context of `subject`.
    #[io::boxed]
    pub async fn places(&self, id: i32, subject: &str, deleted: Deleted) -> Outcome<Vec<(String, i32)>> {
        // With a whole subject in a context, a registry finds only the ids of that subject.
        let context = in_context_of(subject, "");
        let answer =
            self.get(format!("/schemas/ids/{id}/versions?subject={}", escaped(&context)), deleted).await?;
        list(&answer, |place| text(place, "subject").ok().zip(number(place, "version").ok()))
    }

    /// The ids of the schemas that refer to a version.
    #[io::boxed]
    pub async fn referrers(&self, subject: &str, version: Version, deleted: Deleted) -> Outcome<Vec<i32>> {
        list(&self.get(path(subject, Some(version)) + "/referencedby", deleted).await?, as_i32)
    }

    /// Adds a version, unless the subject has the schema already. Returns the id. An incompatible schema has the status 409.
    #[io::boxed]
    pub async fn register(&self, subject: &str, schema: &SchemaText) -> Outcome<i32> {
        number(&self.post(path(subject, None) + "/versions", schema).await?, "id")
    }

    /// The version of a subject that has this schema. A namesake in another context does not count.
    #[io::boxed]
    pub async fn look_up(&self, subject: &str, schema: &SchemaText) -> Outcome<Registered> {
        let found = Registered::read(&self.post(path(subject, None), schema).await?)?;
        self.unless_namesake(subject, found).await
    }

    /// Whether a schema can follow one version; without a version, all those that a registration would compare.
    #[io::boxed]
    pub async fn check(
        &self,
        subject: &str,
        version: Option<Version>,
        schema: &SchemaText,
    ) -> Outcome<Verdict> {
        let all = if version.is_none() { "/versions" } else { "" };
        Verdict::read(
            &self.post(format!("/compatibility{}{all}?verbose=true", path(subject, version)), schema).await?,
        )
    }

    /// Deletes one version, or the whole subject. Returns the numbers of the deleted versions.
    #[io::boxed]
    pub async fn delete(
        &self,
        subject: &str,
        version: Option<Version>,
        deletion: Deletion,
    ) -> Outcome<Vec<i32>> {
        let query = if deletion == Deletion::Permanent { "?permanent=true" } else { "" };
        let answer = self.call(Method::DELETE, path(subject, version) + query, None).await?;
        as_i32(&answer).map_or_else(|| list(&answer, as_i32), |version| Ok(vec![version]))
    }

    /// The value that is in force for a subject, or the default of the registry.
    #[io::boxed]
    pub async fn setting(&self, subject: Option<&str>, setting: Setting) -> Outcome<String> {
        let answer = self.call(Method::GET, setting.path(subject) + "?defaultToGlobal=true", None).await;
        let key = if setting == Setting::Compatibility { "compatibilityLevel" } else { setting.name() };
        match answer.map(|answer| text(&answer, key).or_else(|_| text(&answer, setting.name()))) {
            Ok(Err(_)) if setting == Setting::Policy => Ok("STRICT".to_owned()),
            // Older registries ignore the parameter, and the config of a subject may have no level.
            Err(RegistryError::Refused { status: 404, .. }) | Ok(Err(_)) if subject.is_some() => {
                self.setting(None, setting).await
            }
            value => value?,
        }
    }

    /// The options that are in force for a subject.
    #[io::boxed]
    pub async fn options(&self, subject: &str) -> Outcome<SubjectOptions> {
        let path = Setting::Compatibility.path(Some(subject)) + "?defaultToGlobal=true";
        match self.call(Method::GET, path, None).await {
            Err(RegistryError::Refused { status: 404, .. }) => Ok(SubjectOptions::read(&Json::Null)),
            config => Ok(SubjectOptions::read(&config?)),
        }
    }

    /// Changes a setting. `None` removes the mode, or the whole config that contains the compatibility and the policy.
    #[io::boxed]
    pub async fn set(&self, subject: Option<&str>, setting: Setting, value: Option<&str>) -> Outcome<()> {
        let method = if value.is_some() { Method::PUT } else { Method::DELETE };
        let mut members = Vec::from_iter(value.map(|value| (setting.name(), value.into())));
        if setting == Setting::Policy {
            // A subject with a config of its own no longer inherits the level, so the level in force becomes a part of that config.
            let level = self.setting(subject, Setting::Compatibility).await?;
            members.push((Setting::Compatibility.name(), Json::String(level)));
        }
        let body = value.map(|_| object(members));
        let answer = self.call(method, setting.path(subject), body).await?;
        // A registry without policies ignores the member, and does not repeat it in the answer.
        if setting == Setting::Policy && value.is_some() {
            text(&answer, setting.name())?;
        }
        Ok(())
    }

    /// The answer to a GET of a route that has no method here, such as `/milena/status`.
    #[doc(hidden)]
    pub async fn get_route(&self, path: &str) -> Outcome<Json> {
        self.get(path.to_owned(), Deleted::Hidden).await
    }

    async fn get(&self, path: String, deleted: Deleted) -> Outcome<Json> {
        self.call(Method::GET, with_flag(path, (deleted == Deleted::Included).then_some("deleted")), None)
            .await
    }

    async fn post(&self, path: String, schema: &SchemaText) -> Outcome<Json> {
        let path = with_flag(path, self.transport.settings.normalizes.then_some("normalize"));
        self.call(Method::POST, path, Some(schema.to_json())).await
    }

    #[io::boxed]
    async fn call(&self, method: Method, path: String, body: Option<Json>) -> Outcome<Json> {
        let authorization = match &self.login {
            Some(login) => Some(login.header().await?),
            None => None,
        };
        let body = body.map(|body| body.to_string().into()).unwrap_or_default();
        self.transport.send(&Call { method, path, body, authorization }).await
    }
}

fn path(subject: &str, version: Option<Version>) -> String {
    let version = version.map(|version| format!("/versions/{version}"));
    format!("/subjects/{}{}", escaped(subject), version.unwrap_or_default())
}

fn with_flag(path: String, flag: Option<&str>) -> String {
    let Some(flag) = flag else { return path };
    format!("{path}{}{flag}=true", if path.contains('?') { '&' } else { '?' })
}

/// Dots are escaped, too, because a subject `..` must not lead to another route.
fn escaped(name: &str) -> PercentEncode<'_> {
    const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'_');
    utf8_percent_encode(name, ESCAPED)
}

fn list<T>(answer: &Json, item: fn(&Json) -> Option<T>) -> Outcome<Vec<T>> {
    answer.as_array().and_then(|items| items.iter().map(item).collect()).ok_or_else(|| lacks("list"))
}
