//! Searches, creates and deletes ACLs.

use std::collections::BTreeMap;

use client::admin::acls::{Acl, AclFilter, AclOperation, PatternType, PermissionType, ResourceType};
use serde::Deserialize;
use web_api::{Response, StatusCode};

use super::resource::{Place, list};
use crate::call::{Answer, Call, escaped};
use crate::error::{ApiError, Code, Result, only};
use crate::json::{Json, object};

const KIND: &str = "KafkaAcl";

type Fields = BTreeMap<String, String>;

#[derive(Deserialize)]
struct Batch {
    data: Vec<Fields>,
}

pub(crate) async fn search(call: Call) -> Answer {
    let filter = filter(&|name| call.query.get(name), "ANY")?;
    list(&call, KIND, resources(&call, &call.admin().describe_acls(&filter).await?))
}

pub(crate) async fn create(mut call: Call) -> Answer {
    let acl = [acl(&call.body().await?)?];
    only(call.admin().create_acls(&acl).await?)?;
    Ok(Response::empty(StatusCode::CREATED).with_header("location", &url(&call, &acl[0])))
}

pub(crate) async fn create_batch(mut call: Call) -> Answer {
    let acls = call.body::<Batch>().await?.data.iter().map(acl).collect::<Result<Vec<_>>>()?;
    let outcomes = call.admin().create_acls(&acls).await?;
    let (created, all) = (outcomes.values().flatten().count(), outcomes.len());
    match outcomes.into_values().find_map(Result::err) {
        Some(error) => Err(ApiError::from(error).about(format!("{created} of {all} ACLs are created"))),
        None => Ok(Response::empty(StatusCode::CREATED)),
    }
}

/// The four words have no default here, so that a forgotten parameter does not delete everything.
pub(crate) async fn delete(call: Call) -> Answer {
    let filter = filter(&|name| call.query.get(name), "")?;
    let deleted = call.admin().delete_acls(&filter).await?;
    call.ok(&object! { "data": resources(&call, &deleted) })
}

fn filter<'a>(get: &dyn Fn(&str) -> Option<&'a str>, default_word: &'a str) -> Result<AclFilter> {
    fn parsed<T>((name, word): (&str, &str), parse: fn(&str) -> Option<T>) -> Result<T> {
        parse(word).filter(|_| !word.eq_ignore_ascii_case("unknown")).ok_or_else(|| match word {
            "" => Code::BadRequest.because(format!("{name} is missing")),
            _ => Code::BadRequest.because(format!("{name} cannot be {word:?}")),
        })
    }
    let word = |name| (name, get(name).unwrap_or(default_word));
    let text = |name| get(name).filter(|text| !text.is_empty()).map(str::to_owned);
    Ok(AclFilter {
        resource_type: parsed(word("resource_type"), ResourceType::from_name)?,
        resource_name: text("resource_name"),
        pattern_type: parsed(word("pattern_type"), PatternType::from_name)?,
        principal: text("principal"),
        host: text("host"),
        operation: parsed(word("operation"), AclOperation::from_name)?,
        permission_type: parsed(word("permission"), PermissionType::from_name)?,
    })
}

fn acl(fields: &Fields) -> Result<Acl> {
    let given = filter(&|name| fields.get(name).map(String::as_str), "")?;
    let (Some(resource_name), Some(principal), Some(host)) =
        (given.resource_name, given.principal, given.host)
    else {
        return Err(Code::BadRequest.because("an ACL needs resource_name, principal and host"));
    };
    let AclFilter { resource_type, pattern_type, operation, permission_type, .. } = given;
    let acl = Acl { resource_type, pattern_type, resource_name, principal, host, operation, permission_type };
    acl.validate_new().map_err(|error| Code::BadRequest.because(error))?;
    Ok(acl)
}

fn fields(acl: &Acl) -> [(&'static str, &str); 7] {
    [
        ("resource_type", acl.resource_type.name()),
        ("resource_name", &acl.resource_name),
        ("pattern_type", acl.pattern_type.name()),
        ("principal", &acl.principal),
        ("host", &acl.host),
        ("operation", acl.operation.name()),
        ("permission", acl.permission_type.name()),
    ]
}

fn url(call: &Call, acl: &Acl) -> String {
    let query = fields(acl).map(|(name, value)| format!("{name}={}", escaped(value)));
    format!("{}/acls?{}", Place::of(call).url, query.join("&"))
}

fn resources(call: &Call, acls: &[Acl]) -> Vec<Json> {
    let resource = |acl| {
        let metadata = object! { "self": url(call, acl) };
        let frame = object! { "kind": KIND, "metadata": metadata, "cluster_id": call.path.text("cluster") };
        fields(acl).iter().fold(frame, |object, (name, value)| object.with(name, value))
    };
    acls.iter().map(resource).collect()
}
