//! The OpenAPI description. It is made from the table of routes, and the tests check every answer against it.

mod shapes;

use std::collections::BTreeMap;

use web_api::StatusCode;

use crate::call::{EVENTS, JSON, NDJSON, V2_JSON};
use crate::format::Format;
use crate::json::{Json, object};
use crate::routes::{self, Api, Route};
use crate::settings::Settings;

/// The parameters in queries whose names do not say enough, with their types.
const PARAMETERS: &[(&str, &str, &str)] = &[
    (
        "after",
        "string",
        "The field `next` of an earlier response, or the id of an event. The header Last-Event-ID replaces it.",
    ),
    ("encoding", "string", "`base64` sends text in Base64, too."),
    ("formats_and_defaults", "boolean", "Checks the formats of a JSON Schema, and fills in its defaults."),
    ("from", "string", "`earliest`, `latest`, an offset, `-COUNT`, an age such as `-10m`, or a time."),
    ("group", "string", "A share group. Each record then has a receipt for its acknowledgement."),
    ("include_authorized_operations", "boolean", "Adds the permissions of the user."),
    ("isolation", "string", "`read_committed`, the default, or `read_uncommitted`."),
    ("key_schema", "string", "`encode` for the latest version, a version, or `id:NUMBER`."),
    ("limit", "integer", "The most records; with a group, the most at one time."),
    ("lines", "string", "Whether each line is one of the `records` or of the `values`."),
    ("max_bytes", "integer", "The limit for all keys and values. The first record can exceed it."),
    ("message", "string", "The name of a Protobuf message."),
    ("normalize_keys", "boolean", "Gives a key that is JSON the spelling that it gets in v2 and v3."),
    (
        "schema",
        "string",
        "To read: `decode`. To write: `encode` for the latest version, a version, or `id:NUMBER`.",
    ),
    ("timeout", "integer", "Milliseconds; at most `consumer.request.timeout.ms`."),
    (
        "wait",
        "string",
        "How long to wait if there are no records, such as `30s`. `forever` follows the topic.",
    ),
];

pub(crate) fn description(settings: &Settings) -> Json {
    let mut paths = BTreeMap::new();
    for (api, route) in routes::enabled(settings) {
        let others = paths.remove(route.path()).unwrap_or(object! {});
        paths.insert(
            route.path(),
            others.with(&route.method().as_str().to_lowercase(), &operation(api, route)),
        );
    }
    let (scheme, no_scopes) = (|name: &str| object! { "type": "http", "scheme": name }, Vec::<Json>::new());
    object! {
        "openapi": "3.1.0",
        "info": object! { "title": "Milena's HTTP API", "version": env!("CARGO_PKG_VERSION") },
        "servers": vec![object! { "url": settings.advertised_url.as_deref().unwrap_or("/") }],
        "security": vec![object! {}, object! { "password": no_scopes }, object! { "token": no_scopes }],
        "paths": paths.iter().fold(object! {}, |all, (path, methods)| all.with(path, methods)),
        "components": object! {
            "securitySchemes": object! { "password": scheme("basic"), "token": scheme("bearer") },
            "schemas": shapes::all(),
        },
    }
}

fn operation(api: Api, route: &Route) -> Json {
    let in_path =
        route.path().split('/').filter_map(|segment| segment.strip_prefix('{')?.strip_suffix('}')).map(
            |name| {
                let kind = if matches!(name, "partition" | "broker") { "integer" } else { "string" };
                object! { "name": name, "in": "path", "required": true, "schema": shapes::of_type(kind) }
            },
        );
    let in_query = route.query().map(|name| {
        let (_, kind, meaning) =
            PARAMETERS.iter().find(|(known, ..)| *known == name).unwrap_or(&("", "string", ""));
        object! { "name": name, "in": "query", "description": meaning, "schema": shapes::of_type(kind) }
    });
    let (request, responses) = route.bodies.split_once(" > ").unwrap_or(("", route.bodies));
    let responses = responses.split(", ").chain(["default Error"]).fold(object! {}, |all, response| {
        let (status, body) = response.split_once(' ').unwrap_or((response, ""));
        let meaning =
            status.parse::<StatusCode>().ok().and_then(|it| it.canonical_reason()).unwrap_or("An error");
        all.with(status, &object! { "description": meaning }.and(&content(api, body)))
    });
    let tag = format!("{api:?}").to_lowercase();
    let operation = object! {
        "operationId": format!("{tag} {}", route.summary).to_lowercase().replace(',', "").replace([' ', '-'], "_"),
        "summary": route.summary,
        "tags": vec![&tag],
        "parameters": in_path.chain(in_query).collect::<Vec<_>>(),
        "responses": responses,
    };
    if request.is_empty() { operation } else { operation.with("requestBody", &content(api, request)) }
}

/// For a stream, the schema is that of each line or event.
fn content(api: Api, body: &str) -> Json {
    let media_types: &[&str] = match body {
        "" => return object! {},
        "NewMessage" => &[NDJSON],
        "Written" => &[JSON, NDJSON],
        "Line" => &[NDJSON, EVENTS],
        "V2NewRecords" | "V2Records" => &Format::V2_TYPES,
        _ if api == Api::V2 => &[V2_JSON, JSON],
        _ => &[JSON],
    };
    let any_bytes = if body == "NewMessage" {
        object! { "*/*": object! {} }
    } else {
        object! {}
    };
    let schema = object! { "schema": shapes::of_type(body) };
    object! { "content": media_types.iter().fold(any_bytes, |all, media_type| all.with(media_type, &schema)) }
}
