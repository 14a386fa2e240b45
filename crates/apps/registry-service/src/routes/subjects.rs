//! The routes below `/subjects` and `/compatibility`.

use client::admin::acls::AclOperation::{AlterConfigs, Delete, Describe, Write};
use registry::{
    Checks, Decision, Deleted, Deletion, Fields, Normalize, Registry, SchemaRequest, Subject, TagRequest,
    Verbosity, Version, View,
};
use web_api::Refusal;

use super::{Decided, decided};
use crate::call::{Answer, Call};
use crate::error::Error;

/// The largest body that is read on a thread that serves connections.
const QUICK_BODY_BYTES_MAX: usize = 32 << 10;

pub(super) fn list(call: &Call, registry: &Registry) -> Answer {
    let everything = if call.context.is_some() { "" } else { ":*:" };
    let prefix = call.qualified(call.query.get("subjectPrefix").unwrap_or(everything));
    let mut subjects = registry.subjects(&prefix, listed(call)?);
    subjects.retain(|subject| call.rights.sees(subject));
    call.list(subjects)
}

pub(super) fn look_up(call: &Call, registry: &Registry) -> Answer {
    let subject = call.subject(registry, Describe)?;
    let request = schema(call, registry, &subject)?;
    shown(call, registry, registry.look_up(&subject, &request, normalize(call)?, call.deleted()?)?)
}

pub(super) fn with_metadata(call: &Call, registry: &Registry) -> Answer {
    let subject = call.subject(registry, Describe)?;
    if call.query.all("key").count() != call.query.all("value").count() {
        return Err(Refusal::Malformed("each parameter key needs a parameter value".to_owned()).into());
    }
    let properties = Vec::from_iter(call.query.all("key").zip(call.query.all("value")));
    shown(call, registry, registry.latest_with_metadata(&subject, &properties, call.deleted()?)?)
}

pub(super) fn versions(call: &Call, registry: &Registry) -> Answer {
    let subject = call.subject(registry, Describe)?;
    call.list(match call.query.flag("deletedAsNegative")? {
        true => registry.signed_versions(&subject, listed(call)?)?,
        false => registry.versions(&subject, listed(call)?)?,
    })
}

pub(super) fn version(call: &Call, registry: &Registry) -> Answer {
    shown(call, registry, named_version(call, registry, call.deleted()?)?)
}

pub(super) fn text(call: &Call, registry: &Registry) -> Answer {
    call.bare(registry, named_version(call, registry, call.deleted()?)?)
}

pub(super) fn referrers(call: &Call, registry: &Registry) -> Answer {
    let mut referrers =
        registry.referrers(named_version(call, registry, Deleted::Included)?, call.deleted()?);
    referrers.retain(|referrer| call.rights.sees(&referrer.place.subject));
    call.list(Registry::ids_of(&referrers).iter().map(|each| each.id).collect())
}

pub(super) fn check(call: &Call, registry: &Registry) -> Answer {
    let subject = call.subject(registry, Describe)?;
    let version = call.path.get("version").map(|_| call.version()).transpose()?;
    let verdict = registry.check_compatibility(&subject, version, &schema(call, registry, &subject)?);
    Ok(call.choice("verbose", Verbosity::Verbose, Verbosity::Brief)?.response(verdict)?.to_string())
}

pub(super) fn register(call: &Call, registry: &Registry) -> Decided {
    let (subject, request) = registration(call, registry)?;
    registered(
        call,
        registry,
        registry.decide_register(&subject, &request, normalize(call)?, call.checks()?)?,
    )
}

/// The response of [`register`], if it needs neither a write nor long work. That function also reports the errors.
pub(crate) fn registered_already(call: &Call, registry: &Registry) -> Option<String> {
    if call.body.len() > QUICK_BODY_BYTES_MAX || call.may_parse() {
        return None;
    }
    let (subject, request) = registration(call, registry).ok()?;
    let known = registry.registered_verbatim(&subject, &request, normalize(call).ok()?)?;
    Some(call.present(registry, known, View::Registered).ok()?.to_string())
}

/// What a request wants to register, if its user may.
fn registration(call: &Call, registry: &Registry) -> Result<(Subject, SchemaRequest), Error> {
    let (subject, checks) = (call.subject(registry, Write)?, call.checks()?);
    // Skipping the check has the effect of the level NONE.
    if checks == Checks::Forced {
        call.subject(registry, AlterConfigs)?;
    }
    // Each context takes room in the end marker for ever, and that room is limited.
    let target = registry.follow_alias(&subject);
    if !registry.knows_context(&target) && !call.rights.allows(AlterConfigs, &Subject::default()) {
        let right = "the permission AlterConfigs or Describe on the cluster, which a new context needs";
        return Err(Error::Denied(right.to_owned()));
    }
    let request = schema(call, registry, &subject)?;
    Ok((subject, request))
}

pub(super) fn tag(call: &Call, registry: &Registry) -> Decided {
    let subject = call.subject(registry, Write)?;
    let request = TagRequest::from_json(&call.json()?)?;
    registered(call, registry, registry.decide_tags(&subject, call.version()?, &request)?)
}

pub(super) fn delete(call: &Call, registry: &Registry) -> Decided {
    decided(registry.decide_delete_subject(&call.subject(registry, Delete)?, deletion(call)?)?)
}

pub(super) fn delete_version(call: &Call, registry: &Registry) -> Decided {
    decided(registry.decide_delete_version(
        &call.subject(registry, Delete)?,
        call.version()?,
        deletion(call)?,
    )?)
}

/// The schema in the body, if the user may read what it refers to.
fn schema(call: &Call, registry: &Registry, subject: &Subject) -> Result<SchemaRequest, Error> {
    let request = SchemaRequest::from_json(&call.json()?)?;
    call.rights.require_references(registry, &registry.follow_alias(subject), &request.content)?;
    Ok(request)
}

fn named_version<'a>(call: &Call, registry: &'a Registry, deleted: Deleted) -> Result<&'a Version, Error> {
    Ok(registry.version(&call.subject(registry, Describe)?, call.version()?, deleted)?)
}

fn shown(call: &Call, registry: &Registry, version: &Version) -> Answer {
    Ok(call.present(registry, version, View::InSubject)?.to_string())
}

fn registered(
    call: &Call,
    registry: &Registry,
    Decision { records, response }: Decision<Version>,
) -> Decided {
    let response = match call.fields {
        Fields::Classic => response.to_json(View::Registered, Fields::Classic),
        Fields::All => call.present(registry, &response, View::Registered)?,
    };
    Ok(Decision { records, response })
}

fn listed(call: &Call) -> Result<Deleted, Error> {
    call.choice("deletedOnly", Deleted::Only, call.deleted()?)
}

fn normalize(call: &Call) -> Result<Normalize, Error> {
    call.choice("normalize", Normalize::Always, Normalize::IfConfigured)
}

fn deletion(call: &Call) -> Result<Deletion, Error> {
    call.choice("permanent", Deletion::Permanent, Deletion::Soft)
}
