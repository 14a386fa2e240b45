//! The routes below `/config`, `/mode` and `/contexts`. Their scope is a subject, a context, or the whole registry. No alias is followed.

use std::collections::BTreeSet;

use client::admin::acls::AclOperation::{AlterConfigs, Describe};
use registry::{ConfigUpdate, Decision, Deleted, Fallback, Mode, Reach, Registry, Subject, ToJson};
use schemas::json::Json;

use super::{Decided, decided, without_content};
use crate::call::{Answer, Call};
use crate::error::Error;

pub(super) fn config(call: &Call, registry: &Registry) -> Answer {
    Ok(registry.config(&readable(call)?, fallback(call)?)?.to_json().to_string())
}

pub(super) fn set_config(call: &Call, registry: &Registry) -> Decided {
    decided(registry.decide_set_config(&writable(call)?, &ConfigUpdate::from_json(&call.json()?)?)?)
}

pub(super) fn delete_config(call: &Call, registry: &Registry) -> Decided {
    decided(registry.decide_delete_config(&writable(call)?)?)
}

pub(super) fn mode(call: &Call, registry: &Registry) -> Answer {
    Ok(registry.mode(&readable(call)?, fallback(call)?)?.to_json().to_string())
}

pub(super) fn set_mode(call: &Call, registry: &Registry) -> Decided {
    let scope = writable(call)?;
    let body = call.json()?;
    if body.get("mode") == Some(&Json::Null) {
        let response = Json::Object(vec![("mode".to_owned(), Json::Null)]);
        return Ok(Decision { records: registry.decide_unset_mode(&scope)?.records, response });
    }
    let mode = Mode::from_json(&body)?;
    // An import chooses ids, which all subjects of a context share.
    if mode == Mode::Import {
        call.rights.require(AlterConfigs, &scope.context())?;
    }
    decided(registry.decide_set_mode(&scope, mode, call.checks()?)?)
}

pub(super) fn delete_mode(call: &Call, registry: &Registry) -> Decided {
    decided(
        registry
            .decide_delete_mode(&writable(call)?, call.choice("recursive", Reach::Recursive, Reach::Own)?)?,
    )
}

pub(super) fn contexts(call: &Call, registry: &Registry) -> Answer {
    let mut names = registry.contexts(call.query.text("contextPrefix"));
    if !call.rights.allows(AlterConfigs, &Subject::default()) {
        let subjects = registry.subjects(&Subject::new(":*:"), Deleted::Included).into_iter();
        let seen: BTreeSet<_> = subjects
            .filter(|it| it.context_name() != "." && call.rights.sees(it))
            .map(Subject::context_name)
            .collect();
        names.retain(|name| *name == "." || seen.contains(name));
    }
    call.list(names)
}

pub(super) fn delete_context(call: &Call, registry: &Registry) -> Decided {
    let context = Subject::of_context(call.path.text("context"))?;
    call.rights.require(AlterConfigs, &context)?;
    without_content(registry.decide_delete_context(&context)?)
}

/// Every user may read the settings of contexts, because subjects inherit them.
fn readable(call: &Call) -> Result<Subject, Error> {
    let scope = call.qualified(call.path.text("subject"));
    if !scope.name().is_empty() {
        call.rights.require(Describe, &scope)?;
    }
    Ok(scope)
}

fn writable(call: &Call) -> Result<Subject, Error> {
    let scope = call.qualified(call.path.text("subject"));
    call.rights.require(AlterConfigs, &scope).map(|()| scope)
}

fn fallback(call: &Call) -> Result<Fallback, Error> {
    call.choice("defaultToGlobal", Fallback::Inherited, Fallback::None)
}
