//! Every route. A route is a function of the request and the table, and checks the rights that it needs.
//!
//! | file | routes |
//! |---|---|
//! | `subjects` | `/subjects` and `/compatibility` |
//! | `schemas` | `/schemas` |
//! | `scopes` | `/config`, `/mode` and `/contexts` |
//! | `node` | `/v1/metadata`, and Milena's own below `/milena` |

mod node;
mod schemas;
mod scopes;
mod subjects;

use ::schemas::json::Json;
use registry::{Decision, Registry, Subject, ToJson};
use web_api::{Method, Routes, decode_segment};

use crate::call::{Answer, Call};
use crate::error::Error;
use crate::metrics_page;
pub(crate) use node::About;
pub(crate) use subjects::registered_already;

/// The decision of a write. The response `null` stands for 204.
pub(crate) type Decided = Result<Decision<Json>, Error>;
pub(crate) type Read = fn(&Call, &Registry) -> Answer;
pub(crate) type Change = fn(&Call, &Registry) -> Decided;

#[derive(Clone, Copy)]
pub(crate) enum Route {
    /// Tells that the table is loaded. It needs no login, because probes have none.
    Root,
    /// Describes this node.
    Node(fn(&Call, &About<'_>) -> Json),
    /// The page for Prometheus.
    Metrics,
    /// Finds one thing by its key.
    Find(Read),
    /// Parses schemas, or goes through many.
    Search(Read),
    /// Compares schemas.
    Check(Read),
    /// A write that every node answers if there is nothing to write, and that can be repeated.
    Register(Change),
    Write(Change),
}

#[rustfmt::skip]
pub(crate) fn all() -> Routes<(&'static str, Route)> {
    use Route::{Check, Find, Metrics, Node, Register, Root, Search, Write};
    Routes::new([
        (Method::GET, "/", Root),
        (Method::POST, "/", Root),
        (Method::GET, "/subjects", Search(subjects::list)),
        (Method::POST, "/subjects/{subject}", Search(subjects::look_up)),
        (Method::DELETE, "/subjects/{subject}", Write(subjects::delete)),
        (Method::GET, "/subjects/{subject}/metadata", Search(subjects::with_metadata)),
        (Method::GET, "/subjects/{subject}/versions", Find(subjects::versions)),
        (Method::POST, "/subjects/{subject}/versions", Register(subjects::register)),
        (Method::GET, "/subjects/{subject}/versions/{version}", Find(subjects::version)),
        (Method::DELETE, "/subjects/{subject}/versions/{version}", Write(subjects::delete_version)),
        (Method::GET, "/subjects/{subject}/versions/{version}/schema", Find(subjects::text)),
        (Method::GET, "/subjects/{subject}/versions/{version}/referencedby", Search(subjects::referrers)),
        (Method::POST, "/subjects/{subject}/versions/{version}/tags", Write(subjects::tag)),
        (Method::POST, "/compatibility/subjects/{subject}/versions", Check(subjects::check)),
        (Method::POST, "/compatibility/subjects/{subject}/versions/{version}", Check(subjects::check)),
        (Method::GET, "/schemas", Search(schemas::list)),
        (Method::GET, "/schemas/types", Find(schemas::types)),
        (Method::GET, "/schemas/ids/{id}", Find(schemas::by_id)),
        (Method::GET, "/schemas/ids/{id}/schema", Find(schemas::text)),
        (Method::GET, "/schemas/ids/{id}/subjects", Search(schemas::subjects)),
        (Method::GET, "/schemas/ids/{id}/versions", Search(schemas::versions)),
        (Method::GET, "/schemas/guids/{guid}", Find(schemas::by_guid)),
        (Method::GET, "/schemas/guids/{guid}/ids", Search(schemas::ids)),
        (Method::GET, "/config", Find(scopes::config)),
        (Method::PUT, "/config", Write(scopes::set_config)),
        (Method::DELETE, "/config", Write(scopes::delete_config)),
        (Method::GET, "/config/{subject}", Find(scopes::config)),
        (Method::PUT, "/config/{subject}", Write(scopes::set_config)),
        (Method::DELETE, "/config/{subject}", Write(scopes::delete_config)),
        (Method::GET, "/mode", Find(scopes::mode)),
        (Method::PUT, "/mode", Write(scopes::set_mode)),
        (Method::DELETE, "/mode", Write(scopes::delete_mode)),
        (Method::GET, "/mode/{subject}", Find(scopes::mode)),
        (Method::PUT, "/mode/{subject}", Write(scopes::set_mode)),
        (Method::DELETE, "/mode/{subject}", Write(scopes::delete_mode)),
        (Method::GET, "/contexts", Search(scopes::contexts)),
        (Method::GET, "/contexts/{context}", Root),
        (Method::DELETE, "/contexts/{context}", Write(scopes::delete_context)),
        (Method::GET, "/v1/metadata/id", Node(node::id)),
        (Method::GET, "/v1/metadata/version", Node(node::version)),
        (Method::GET, "/v1/metadata/deployment", Node(node::deployment)),
        (Method::GET, metrics_page::PATH, Metrics),
        (Method::GET, "/milena/status", Node(node::status)),
        (Method::DELETE, "/milena/conflicts/{subject}/{version}", Write(node::discard_conflict)),
    ].into_iter().map(|(method, pattern, route)| (method, pattern, (pattern, route))))
}

/// Splits `/contexts/{context}` from the path of another route.
pub(crate) fn split_context(path: &str) -> Result<(Option<Subject>, &str), Error> {
    // Some clients put a path after a URL that ends with a slash.
    let path = if path.starts_with("//") { &path[1..] } else { path };
    match path.strip_prefix("/contexts/").and_then(|rest| Some(rest.split_at(rest.find('/')?))) {
        Some((name, rest)) if rest != "/" => Ok((Some(Subject::of_context(&decode_segment(name)?)?), rest)),
        _ => Ok((None, path)),
    }
}

fn decided<R: ToJson>(Decision { records, response }: Decision<R>) -> Decided {
    Ok(Decision { records, response: response.to_json() })
}

fn without_content(decision: Decision<()>) -> Decided {
    Ok(Decision { records: decision.records, response: Json::Null })
}
