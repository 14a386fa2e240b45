//! The routes below `/schemas`. A schema exists for a user who may see one of its subjects. For others its id is unknown, so that
//! trying ids reveals nothing.

use std::sync::Arc;

use registry::RegistryError::SchemaNotFound;
use registry::{Page, Registry, SchemaSearch, SubjectVersion, ToJson, Version, View};
use web_api::Refusal;

use crate::call::{Answer, Call};
use crate::error::Error;

/// A page of 1,000 schemas could have a gigabyte.
const LIST_BYTES_MAX: usize = 64 << 20;

pub(super) fn list(call: &Call, registry: &Registry) -> Answer {
    let search = SchemaSearch {
        prefix: call.qualified(call.query.text("subjectPrefix")),
        aliases: call.query.flag("aliases")?,
        deleted: call.deleted()?,
        latest_only: call.query.flag("latestOnly")?,
        rule_type: call.query.get("ruleType").filter(|name| !name.is_empty()).map(str::to_owned),
    };
    let mut listed = registry.schemas(&search);
    listed.retain(|item| call.rights.sees(&item.version.place.subject));
    let mut body = "[".to_owned();
    for (count, mut item) in call.page()?.of(listed, Page::SCHEMAS_MAX).into_iter().enumerate() {
        if body.len() > LIST_BYTES_MAX {
            return Err(Refusal::Malformed(format!(
                "this page has more than 64 MiB: ask with limit={count}"
            ))
            .into());
        }
        if let Some(aliases) = &mut item.aliases {
            Arc::make_mut(aliases).retain(|alias| call.rights.sees(alias));
        }
        body.extend([if count == 0 { "" } else { "," }, &item.to_json(call.fields).to_string()]);
    }
    Ok(body + "]")
}

pub(super) fn types(_: &Call, _: &Registry) -> Answer {
    Ok(Registry::schema_types().to_json().to_string())
}

pub(super) fn by_id(call: &Call, registry: &Registry) -> Answer {
    let version = with_id(call, registry)?;
    let max_id = call.choice("fetchMaxId", registry.highest_id(&version.place.subject), None)?;
    Ok(call.present(registry, version, View::ById { max_id })?.to_string())
}

pub(super) fn text(call: &Call, registry: &Registry) -> Answer {
    call.bare(registry, with_id(call, registry)?)
}

pub(super) fn subjects(call: &Call, registry: &Registry) -> Answer {
    let mut subjects = Vec::from_iter(places(call, registry)?.into_iter().map(|place| &place.subject));
    subjects.dedup();
    call.list(subjects)
}

pub(super) fn versions(call: &Call, registry: &Registry) -> Answer {
    call.list(places(call, registry)?)
}

pub(super) fn by_guid(call: &Call, registry: &Registry) -> Answer {
    let found = registry.schema_by_guid(call.path.text("guid"))?;
    let version = if call.rights.sees(&found.place.subject) {
        found
    } else {
        visible(call, registry.with_same_guid(found))?[0]
    };
    Ok(call.present(registry, version, View::ByGuid)?.to_string())
}

pub(super) fn ids(call: &Call, registry: &Registry) -> Answer {
    let found = registry.schema_by_guid(call.path.text("guid"))?;
    call.list(Registry::ids_of(&visible(call, registry.with_same_guid(found))?))
}

fn with_id<'a>(call: &Call, registry: &'a Registry) -> Result<&'a Version, Error> {
    let id = call.path.text("id").parse().map_err(|_| SchemaNotFound)?;
    let found = registry.schema_by_id(id, &call.qualified(call.query.text("subject")))?;
    Ok(if call.rights.sees(&found.place.subject) {
        found
    } else {
        visible(call, registry.with_same_id(found))?[0]
    })
}

fn places<'a>(call: &Call, registry: &'a Registry) -> Result<Vec<&'a SubjectVersion>, Error> {
    let found = with_id(call, registry)?;
    let mut places = registry.versions_of_id(found.id, &found.place.subject.context(), call.deleted()?)?;
    places.retain(|place| call.rights.sees(&place.subject));
    Ok(places)
}

/// The versions that the user may see; at least one.
fn visible<'a>(call: &Call, mut versions: Vec<&'a Version>) -> Result<Vec<&'a Version>, Error> {
    versions.retain(|version| call.rights.sees(&version.place.subject));
    if versions.is_empty() { Err(SchemaNotFound.into()) } else { Ok(versions) }
}
