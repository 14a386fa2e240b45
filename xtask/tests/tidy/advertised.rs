//! A Kafka API is complete if three conditions are true: the protocol's table says that it is served, the routes of
//! each listener for which the protocol defines it send it to its handler, and its handler has its own file. A part
//! without the others is wrong or dead code. A broker may forward requests for the controller. Milena's own APIs are
//! handled in the same way by one side, but are never advertised.

use crate::tree;

/// The handlers of brokers' listeners and those of controllers': directories of `crates/server/handlers/src`, named as in the
/// protocol's table.
const SIDES: [&str; 2] = ["broker", "controller"];

/// The protocol's facts about an API.
struct Api {
    name: String,
    listeners: String,
    is_forwarded: bool,
    is_served: bool,
}

#[test]
fn an_api_is_advertised_exactly_where_it_is_routed_to_its_handler_file() {
    let mut breaches = Vec::new();
    for api in apis() {
        let module = module(&api.name);
        for side in SIDES {
            let is_there = api.listeners.split(',').any(|listener| listener == side);
            let advertised = is_there && api.is_served;
            let routed = calls(&text(&format!("{side}/mod")), &format!("{module}::handle("));
            let passed_on = advertised && side == "broker" && api.is_forwarded;
            let handled = handler(side, &module).is_some();
            if advertised != (routed || passed_on) || routed != handled {
                breaches.push(format!(
                    "{} of the {side}: advertised {advertised}, routed {routed}, {module}.rs {handled}",
                    api.name
                ));
            }
        }
    }
    assert!(breaches.is_empty(), "APIs that are served only in part:\n{}", breaches.join("\n"));
}

#[test]
fn a_private_api_is_routed_to_its_handler_file() {
    for name in private_apis() {
        let module = module(&name);
        let serves = |side: &&str| {
            calls(&text(&format!("{side}/mod")), &format!("{module}::handle("))
                && handler(side, &module).is_some()
        };
        assert_eq!(SIDES.into_iter().filter(serves).count(), 1, "the sides that serve {name}");
    }
}

/// Only what a client needs to authenticate is allowed before it has. AlterConfigs has its broker's part, after which the
/// controller authorizes. Every client may report its metrics. A delegation token itself names who may change it.
#[test]
fn every_handler_but_those_before_authentication_asks_the_authorizer() {
    // Or it passes the authorizer to common code of several APIs, or to one of its steps.
    let shared = [
        ("altered.check(", "common/altered_resources"),
        ("controlled::check_cluster(", "common/controlled"),
        ("controlled::check_acls(", "common/controlled"),
        ("cluster_view::operations(", "common/cluster_view"),
        ("elections::serve::<", "controller/common/elections"),
        ("admit(partitions, authorizer,", "broker/fetch/admission"),
        ("handlers.diskless_for_broker(", "broker/mod"),
        ("handlers.is_from_broker(", "broker/mod"),
        ("call.member(", "broker/common/share_members"),
        ("share_state::answer(", "broker/common/share_state"),
    ];
    let before = ["sasl_handshake", "api_versions", "sasl_authenticate"];
    let telemetry = ["get_telemetry_subscriptions", "push_telemetry"];
    let asks_itself = |source: &str| {
        let questions = [
            "authorizer.allows(",
            "authorizer.allows_change(",
            "authorizer.would_allow(",
            "authorizer.allowed_operations(",
        ];
        questions.iter().any(|question| source.contains(question))
    };
    let names: Vec<_> = apis().into_iter().map(|api| api.name).chain(private_apis()).collect();
    for (side, expected) in [
        ("broker", [&before[..2], &["alter_configs"], &before[2..], &telemetry].concat()),
        ("controller", [&before[..], &["renew_delegation_token", "expire_delegation_token"]].concat()),
    ] {
        let routes = text(&format!("{side}/mod"));
        let modules = names.iter().map(|name| module(name));
        let served: Vec<_> = modules.filter(|module| calls(&routes, &format!("{module}::handle("))).collect();
        let asks = |module: &String| {
            let source = handler(side, module).unwrap_or_default();
            let shares = shared.iter().any(|(call, of)| source.contains(call) && asks_itself(&text(of)));
            asks_itself(&source) || shares
        };
        let silent: Vec<_> = served.iter().filter(|module| !asks(module)).collect();
        assert!(served.len() >= 15, "the routes are found: {served:?}");
        assert_eq!(silent, expected, "handlers of the {side} that do not ask who may do what");
    }
}

#[test]
fn the_module_of_an_api_and_its_calls_are_found() {
    assert_eq!(module("InitProducerId"), "init_producer_id");
    assert!(calls("api::FETCH => crate::fetch::handle(broker),", "fetch::handle("));
    assert!(!calls("crate::offset_fetch::handle(broker)", "fetch::handle("));
}

/// The source of a module of the handlers.
fn text(module: &str) -> String {
    tree::text(&format!("crates/server/handlers/src/{module}.rs")).unwrap_or_default()
}

/// The source of a handler of one side, or of both.
fn handler(side: &str, module: &str) -> Option<String> {
    let paths = [format!("{side}/{module}"), module.to_owned()];
    paths.iter().find_map(|path| tree::text(&format!("crates/server/handlers/src/{path}.rs")))
}

/// All APIs of the protocol.
fn apis() -> Vec<Api> {
    let table = tree::text("crates/model/protocol/schemas/apis.tsv").expect("the table of APIs exists");
    let apis: Vec<_> = table.lines().skip(1).filter_map(api).collect();
    assert_eq!(apis.len(), 91, "the table names every API");
    apis
}

fn api(line: &str) -> Option<Api> {
    let columns: Vec<&str> = line.split('\t').collect();
    let [_, name, _, _, _, listeners, _, forwarded, _, served, _] = columns[..] else { return None };
    let (name, listeners) = (name.to_owned(), listeners.to_owned());
    Some(Api { name, listeners, is_forwarded: forwarded == "yes", is_served: served == "yes" })
}

/// Names of Milena's own APIs.
fn private_apis() -> Vec<String> {
    let names = names("crates/model/protocol/schemas/milena-apis.tsv");
    assert!(!names.is_empty(), "the table names an API");
    names
}

fn names(table: &str) -> Vec<String> {
    let table = tree::text(table).expect("the table of APIs exists");
    table.lines().skip(1).filter_map(|line| line.split('\t').nth(1).map(str::to_owned)).collect()
}

/// The name of the module of an API, such as `init_producer_id`.
fn module(name: &str) -> String {
    let mut module = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !module.is_empty() {
            module.push('_');
        }
        module.extend(letter.to_lowercase());
    }
    module
}

/// Whether the function is called, and not only one whose name has the same end.
fn calls(routes: &str, function: &str) -> bool {
    routes
        .match_indices(function)
        .any(|(at, _)| !routes[..at].ends_with(|c: char| c.is_alphanumeric() || c == '_'))
}
