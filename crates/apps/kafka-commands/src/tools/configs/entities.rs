//! What `kafka-configs` is about: one entity, all of a type, or a client of a user.

use std::collections::BTreeMap;
use std::net::ToSocketAddrs;

use client::admin::{QuotaMatch, ResourceType};

use crate::connect::{CONTROLLER, SERVER};
use crate::exception::{Outcome, illegal};
use crate::java;
use crate::print::joined;
use crate::syntax::Options;

const TYPES: [&str; 8] =
    ["broker-loggers", "topics", "clients", "users", "brokers", "ips", "client-metrics", "groups"];

/// The options that stand for a type and a name, or for a type and its defaults.
const SHORTHANDS: [(&str, &str); 12] = [
    ("topic", "topics"),
    ("client", "clients"),
    ("user", "users"),
    ("broker", "brokers"),
    ("broker-logger", "broker-loggers"),
    ("ip", "ips"),
    ("client-metrics", "client-metrics"),
    ("group", "groups"),
    ("client-defaults", "clients"),
    ("user-defaults", "users"),
    ("broker-defaults", "brokers"),
    ("ip-defaults", "ips"),
];

/// Types and names, which belong together by their positions.
pub(super) struct Entities<'a> {
    /// At least one.
    pub(super) types: Vec<&'a str>,
    /// An empty name stands for the defaults.
    pub(super) names: Vec<&'a str>,
}

impl<'a> Entities<'a> {
    pub(super) fn of(options: &'a Options) -> Outcome<Self> {
        let named = options.in_order().filter(|(flag, _)| ["entity-name", "entity-default"].contains(flag));
        let names = named.map(|(_, name)| name.unwrap_or_default()).collect();
        let mut entities = Self { types: options.all("entity-type"), names };
        for (flag, entity_type) in SHORTHANDS.into_iter().filter(|(flag, _)| options.has(flag)) {
            entities.types.push(entity_type);
            entities.names.push(options.text(flag)?);
        }
        entities.check_types(options)?;
        entities.check_names(options)?;
        Ok(entities)
    }

    fn check_types(&self, options: &Options) -> Outcome {
        let repeated = java::duplicates(&self.types);
        let unknown = self.types.iter().find(|given| !TYPES.contains(given));
        let is_spelled_out = options.count(&["entity-type", "entity-name", "entity-default"]) > 0;
        let connections = options.count(&[SERVER.name, CONTROLLER.name]);
        Err(illegal(match (&self.types[..], unknown) {
            _ if !repeated.is_empty() => {
                format!("Duplicate entity type(s) specified: {}", joined(repeated, ","))
            }
            _ if connections == 0 => {
                "Either --bootstrap-server or --bootstrap-controller must be specified.".to_owned()
            }
            (_, Some(unknown)) => format!(
                "Invalid entity type {unknown}, the entity type must be one of {} with a --bootstrap-server or \
                 --bootstrap-controller argument",
                TYPES.join(", ")
            ),
            ([], _) => "At least one entity type must be specified".to_owned(),
            (types, _) if !matches!(types, [_] | ["users", "clients"] | ["clients", "users"]) => {
                "Only 'users' and 'clients' entity types may be specified together".to_owned()
            }
            _ if is_spelled_out && SHORTHANDS.iter().any(|(flag, _)| options.has(flag)) => {
                "--entity-{type,name,default} should not be used in conjunction with specific entity flags"
                    .to_owned()
            }
            _ if connections > 1 => {
                "Only one of --bootstrap-server or --bootstrap-controller can be specified".to_owned()
            }
            _ => return Ok(()),
        }))
    }

    fn check_names(&self, options: &Options) -> Outcome {
        let entity_type = self.types[0];
        let name = self.names.iter().find(|name| !name.is_empty()).copied();
        let has_defaults = ["users", "clients", "brokers", "ips"].contains(&entity_type);
        let is_changed = options.has("alter");
        if name.is_some() && ["brokers", "broker-loggers", "ips"].contains(&entity_type) {
            options.one("entity-name")?;
        }
        Err(illegal(match (entity_type, name) {
            ("brokers" | "broker-loggers", Some(id)) if id.parse::<i32>().is_err() => {
                format!("The entity name for {entity_type} must be a valid integer broker id, but it is: {id}")
            }
            ("ips", Some(host)) if (host.trim_matches(['[', ']']), 0).to_socket_addrs().is_err() => {
                format!("The entity name for ips must be a valid IP or resolvable host, but it is: {host}")
            }
            _ if !is_changed && !has_defaults && options.has("entity-default") => {
                format!("--entity-default must not be specified with --describe of {entity_type}")
            }
            ("broker-loggers", None) if !is_changed => format!("An entity name must be specified with --describe of {entity_type}"),
            _ if is_changed && has_defaults && self.names.is_empty() => {
                "An entity-name or default entity must be specified with --alter of users, clients, brokers or ips".to_owned()
            }
            (_, None) if is_changed && !has_defaults => format!("An entity name must be specified with --alter of {entity_type}"),
            _ => return Ok(()),
        }))
    }

    /// The type of resource; `None` for those that have quotas.
    pub(super) fn resource_type(&self) -> Option<ResourceType> {
        match self.types[0] {
            "topics" => Some(ResourceType::Topic),
            "brokers" => Some(ResourceType::Broker),
            "broker-loggers" => Some(ResourceType::BrokerLogger),
            "client-metrics" => Some(ResourceType::ClientMetrics),
            "groups" => Some(ResourceType::Group),
            _ => None,
        }
    }

    /// One of the first type, as messages call it.
    pub(super) fn singular(&self) -> &str {
        self.types[0].strip_suffix('s').unwrap_or_default()
    }

    /// The filter for their quotas.
    pub(super) fn quota_matches(&self) -> Outcome<BTreeMap<String, QuotaMatch>> {
        if self.names.len() > self.types.len() {
            return Err(illegal("More entity names specified than entity types"));
        }
        let matches = self.types.iter().enumerate().map(|(at, entity_type)| {
            let of_quotas = match *entity_type {
                "users" => "user",
                "clients" => "client-id",
                _ => "ip",
            };
            let name = match self.names.get(at).copied() {
                None => QuotaMatch::Any,
                Some("") => QuotaMatch::Default,
                Some(name) => QuotaMatch::Exact(name.to_owned()),
            };
            (of_quotas.to_owned(), name)
        });
        Ok(matches.collect())
    }
}
