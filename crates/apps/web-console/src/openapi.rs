//! The description of the JSON API (OpenAPI 3.1), made from the tables of routes and changes.

use serde_json::{Map, Value, json};
use web_api::{Response, StatusCode};

use crate::changes::{
    BUS_CHANGES, CHANGES, CONNECTOR_CHANGES, Change, JMS_CHANGES, Kind, RULE_CHANGES, SCHEMA_CHANGES,
};
use crate::routes::{BUS_ROUTES, CONNECTOR_ROUTES, JMS_ROUTES, ROUTES, Route, SCHEMA_ROUTES, Show};
use crate::{Console, response};

const JSON: &str = "application/json";

const ABOUT: &str = "Each page of the console as JSON: an object with a field for each part of the page. Items \
    have the fields that the commands of milena print with -o json. A list NAME has at most 100 items; NAME_count \
    is the number of all, and the parameters NAME-page (from 1) and NAME-sort (a field, with - before it for \
    descending order) choose others. A part that failed is in errors, and is_partial says whether anything is \
    missing. POST needs the header Origin.";

pub(crate) fn describe(console: &Console) -> Response {
    let mut paths = Map::new();
    paths.insert("/".to_owned(), json!({"get": operation("The clusters", JSON, Vec::new())}));
    let login = [("cluster", "Its name."), ("user", "A user of the cluster."), ("password", "The password.")];
    let login = login.map(|(name, meaning)| (name, json!({"type": "string", "description": meaning})));
    let mut log_in =
        posting("Starts a session, and returns its cookie", Vec::new(), login.into(), Vec::new());
    log_in["post"]["security"] = json!([]);
    paths.insert("/login".to_owned(), log_in);
    paths.extend(ROUTES.iter().filter_map(reading));
    paths.extend(CHANGES.iter().map(changing));
    if console.clusters.iter().any(|cluster| cluster.services.has_registry()) {
        paths.extend(SCHEMA_ROUTES.iter().filter_map(reading).chain(SCHEMA_CHANGES.iter().map(changing)));
    }
    if console.clusters.iter().any(|cluster| cluster.services.has_workers()) {
        paths.extend(
            CONNECTOR_ROUTES.iter().filter_map(reading).chain(CONNECTOR_CHANGES.iter().map(changing)),
        );
        paths.extend(BUS_ROUTES.iter().filter_map(reading).chain(BUS_CHANGES.iter().map(changing)));
        paths.extend(RULE_CHANGES.iter().map(changing));
    }
    if console.clusters.iter().any(|cluster| cluster.services.has_amqp()) {
        paths.extend(JMS_ROUTES.iter().filter_map(reading).chain(JMS_CHANGES.iter().map(changing)));
    }
    let error = json!({"type": "object", "required": ["code", "message"],
        "properties": {"code": {"type": "string"}, "message": {"type": "string"}}});
    let description = json!({
        "openapi": "3.1.0",
        "info": {"title": "Milena console", "version": env!("CARGO_PKG_VERSION"), "description": ABOUT},
        "servers": [{"url": format!("{}/api", console.address.base())}],
        "security": [{"token": []}, {"session": []}],
        "paths": paths,
        "components": {
            "securitySchemes": {
                "token": {"type": "http", "scheme": "bearer"},
                "session": {"type": "apiKey", "in": "cookie", "name": console.address.cookie_name()},
            },
            "schemas": {"Page": {"type": "object", "properties": {"errors": {"type": "array", "items": error}, "is_partial": {"type": "boolean"}}}},
        },
    });
    response::whole(StatusCode::OK, JSON, format!("{description:#}\n"))
}

fn reading(route: &Route) -> Option<(String, Value)> {
    let content_type = match route.show {
        Show::Page(_) => JSON,
        Show::Other(content_type, _) => content_type,
        Show::Change => return None,
    };
    let path = format!("/clusters/{{cluster}}{}", route.path);
    let asked = route.parameters.iter().map(
        |(name, meaning)| json!({"name": name, "in": "query", "description": meaning, "schema": {"type": "string"}}),
    );
    let parameters = parts(&path).into_iter().chain(asked).collect();
    Some((path, json!({"get": operation(route.summary, content_type, parameters)})))
}

fn changing(change: &Change) -> (String, Value) {
    let path = format!("/clusters/{{cluster}}/change/{}", change.name);
    let fields = change.fields.iter().map(|field| {
        let mut schema = json!({"type": "string", "title": field.label, "description": field.hint});
        if let Kind::Choice(choices) = field.kind {
            schema["enum"] = choices.iter().map(|(value, _)| *value).collect();
        }
        (field.name, schema)
    });
    let confirm = json!({"type": "string", "description": "With any value, the change is made; without, it is only shown."});
    let required = change.fields.iter().filter(|field| field.is_required).map(|field| field.name).collect();
    let described =
        posting(change.title, parts(&path), fields.chain([("confirm", confirm)]).collect(), required);
    (path, described)
}

fn posting(summary: &str, parameters: Vec<Value>, fields: Vec<(&str, Value)>, required: Vec<&str>) -> Value {
    let fields: Map<_, _> = fields.into_iter().map(|(name, schema)| (name.to_owned(), schema)).collect();
    let schema = json!({"type": "object", "properties": fields, "required": required});
    let mut operation = operation(summary, JSON, parameters);
    operation["requestBody"] = json!({"content": {"application/x-www-form-urlencoded": {"schema": schema}}});
    json!({"post": operation})
}

fn operation(summary: &str, content_type: &str, parameters: Vec<Value>) -> Value {
    let page = json!({"schema": {"$ref": "#/components/schemas/Page"}});
    let content = if content_type == JSON { page.clone() } else { json!({}) };
    json!({"summary": summary, "parameters": parameters, "responses": {
        "200": {"description": summary, "content": {content_type: content}},
        "default": {"description": "Why it failed", "content": {JSON: page}},
    }})
}

/// The OpenAPI parameters for the variable parts of a path.
fn parts(path: &str) -> Vec<Value> {
    let names = path.split('/').filter_map(|part| part.strip_prefix('{')?.strip_suffix('}'));
    names
        .map(|name| json!({"name": name, "in": "path", "required": true, "schema": {"type": "string"}}))
        .collect()
}
