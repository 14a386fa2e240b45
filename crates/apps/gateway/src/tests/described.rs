//! Compares answers with the OpenAPI description.

use std::sync::LazyLock;

use serde_json::Value;
use web_api::Routes;

use crate::routes::{self, Api, Route};
use crate::{Settings, openapi};

static DESCRIPTION: LazyLock<Value> =
    LazyLock::new(|| serde_json::from_slice(&openapi::description(&Settings::read(&[]).unwrap()).0).unwrap());

static ROUTES: LazyLock<Routes<&Route>> =
    LazyLock::new(|| Routes::new(table().map(|(_, route)| (route.method(), route.path(), route))));

pub(super) fn table() -> impl Iterator<Item = (Api, &'static Route)> {
    routes::enabled(&Settings::read(&[]).unwrap())
}

pub(super) fn name(route: &Route) -> String {
    format!("{} {}", route.method(), route.path())
}

/// Fails unless the description has this status and these lines for the request. Returns the name of the route, if there is one.
pub(super) fn check(request: &str, status: u16, lines: &[Value]) -> Option<String> {
    let mut words = request.split([' ', '?', '\n']);
    let method = words.next()?;
    let (route, _) = ROUTES.find(&method.parse().unwrap(), words.next()?).ok()?;
    let responses = &DESCRIPTION["paths"][route.path()][method.to_lowercase()]["responses"];
    let response = responses.get(status.to_string()).or(responses.get("default").filter(|_| status >= 400));
    let content = response.expect(request)["content"].as_object().and_then(|types| types.values().next());
    for line in lines {
        assert!(
            fits(line, &content.expect(request)["schema"]),
            "{request}: the description does not allow {line}"
        );
    }
    Some(name(route))
}

/// Stricter than JSON Schema: a field that is not described does not fit.
fn fits(value: &Value, schema: &Value) -> bool {
    let list = |key| schema.get(key).and_then(Value::as_array);
    if let Some(target) = schema["$ref"].as_str() {
        return fits(value, DESCRIPTION.pointer(&target[1..]).expect(target));
    }
    match (schema["type"].as_str(), value) {
        (None, _) => list("anyOf").is_none_or(|choices| choices.iter().any(|choice| fits(value, choice))),
        (Some("array"), Value::Array(items)) => items.iter().all(|item| fits(item, &schema["items"])),
        (Some("object"), Value::Object(fields)) => {
            let of = |name| schema["properties"].get(name).or(schema.get("additionalProperties"));
            fields.iter().all(|(name, field)| of(name).is_some_and(|schema| fits(field, schema)))
                && list("required")
                    .into_iter()
                    .flatten()
                    .all(|name| fields.contains_key(name.as_str().unwrap()))
        }
        (Some("string"), Value::String(_)) => list("enum").is_none_or(|words| words.contains(value)),
        (Some(kind), _) => matches!(
            (kind, value),
            ("integer", Value::Number(_)) | ("boolean", Value::Bool(_)) | ("null", Value::Null)
        ),
    }
}
