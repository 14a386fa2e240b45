//! `kafka-configs --alter`.

use std::collections::{BTreeMap, BTreeSet};
use std::iter::once;

use client::admin::{
    Admin, ConfigChange, ConfigOperation, ConfigResource, Effect, QuotaFilter, QuotaMatch, ResourceType,
    ScramAlteration, ScramMechanism, ScramPassword,
};
use config::Properties;
use types::ErrorCode;

use super::describe::mechanism;
use super::entities::Entities;
use crate::exception::{Exception, Outcome, Stop, all, illegal};
use crate::print::joined;
use crate::syntax::Options;
use crate::{connect, java, say};

const QUOTAS: [&str; 4] =
    ["producer_byte_rate", "consumer_byte_rate", "request_percentage", "controller_mutation_rate"];
const ITERATIONS_LEAST: i32 = 4096;

/// What the options set and remove.
struct Changes<'a> {
    added: Properties,
    deleted: Vec<&'a str>,
}

pub(super) async fn alter(admin: &Admin, options: &Options, entities: &Entities<'_>) -> Outcome {
    let changes = Changes::of(options)?;
    let name = entities.names[0];
    match entities.resource_type() {
        Some(resource_type) => resource(admin, ConfigResource::new(resource_type, name), &changes).await?,
        None => {
            check_keys(entities, &changes)?;
            match entities.types == ["users"] && !changes.keys().any(|key| QUOTAS.contains(&key)) {
                true => passwords(admin, name, &changes).await?,
                false => quotas(admin, entities, &changes).await?,
            }
        }
    }
    match name {
        "" => say!("Completed updating default config for {} in the cluster.", entities.types[0]),
        name => say!("Completed updating config for {} {name}.", entities.singular()),
    }
    Ok(())
}

impl<'a> Changes<'a> {
    fn of(options: &'a Options) -> Outcome<Self> {
        let mut added = connect::load_properties(options.one("add-config-file")?)?;
        let pairs =
            options.one("add-config")?.map(|text| java::without_empty_end(split_outside_brackets(text, ',')));
        for pair in pairs.unwrap_or_default() {
            let [key, value] = split_outside_brackets(pair, '=')[..] else {
                return Err(illegal(
                    "Invalid entity config: all configs to be added must be in the format \"key=val\" or  \"key=[val1,val2]\" to \
                     group values which contain commas.",
                ));
            };
            added.set(key.trim(), value.replace(['[', ']'], "").trim());
        }
        let is_key =
            |key: &str| key.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"$._-".contains(&byte));
        if let Some((key, _)) = added.iter().find(|(key, _)| !is_key(key)) {
            return Err(illegal(format!("Invalid character found for config key: {key}")));
        }
        let deleted = options.all("delete-config").into_iter().flat_map(|keys| keys.split(','));
        Ok(Self { added, deleted: deleted.filter(|key| !key.is_empty()).map(str::trim).collect() })
    }

    fn added_keys(&self) -> impl Iterator<Item = &str> {
        self.added.iter().map(|(key, _)| key)
    }

    fn keys(&self) -> impl Iterator<Item = &str> {
        self.deleted.iter().copied().chain(self.added_keys())
    }
}

/// The parts between the separators that no closing bracket follows before an opening one.
fn split_outside_brackets(text: &str, separator: char) -> Vec<&str> {
    let (mut parts, mut end, mut is_inside) = (Vec::new(), text.len(), false);
    for (at, letter) in text.char_indices().rev() {
        match letter {
            '[' | ']' => is_inside = letter == ']',
            _ if letter == separator && !is_inside => {
                parts.push(&text[at + 1..end]);
                end = at;
            }
            _ => {}
        }
    }
    parts.push(&text[..end]);
    parts.reverse();
    parts
}

fn invalid<'a>(what: &str, keys: impl Iterator<Item = &'a str>) -> Outcome {
    match joined(keys, ",") {
        keys if keys.is_empty() => Ok(()),
        keys => {
            Err(Exception::of_code(ErrorCode::InvalidConfig, Some(format!("Invalid {what}(s): {keys}")))
                .into())
        }
    }
}

async fn resource(admin: &Admin, resource: ConfigResource, changes: &Changes<'_>) -> Outcome {
    connect::reach(admin, "incrementalAlterConfigs").await?;
    if resource.resource_type == ResourceType::BrokerLogger {
        let described = all(admin.describe_configs(std::slice::from_ref(&resource)).await?)?;
        let loggers: BTreeSet<&str> =
            described.iter().flat_map(|(_, entries)| entries).map(|it| it.name.as_str()).collect();
        invalid("broker logger", changes.keys().filter(|key| !loggers.contains(key)))?;
    }
    let change = |name: &str, operation| ConfigChange { name: name.to_owned(), operation };
    let deleted = changes.deleted.iter().map(|key| change(key, ConfigOperation::Delete));
    let added = changes.added.iter().map(|(key, value)| change(key, ConfigOperation::Set(value.to_owned())));
    let changes = once((resource, deleted.chain(added).collect())).collect();
    all(admin.incremental_alter_configs(&changes, Effect::Apply).await?).map(drop)
}

fn scram(key: &str) -> Option<ScramMechanism> {
    [ScramMechanism::Sha256, ScramMechanism::Sha512].into_iter().find(|known| mechanism(*known) == key)
}

/// Refuses keys that users, clients or addresses do not have.
fn check_keys(entities: &Entities<'_>, changes: &Changes<'_>) -> Outcome {
    let unexpected = |kinds: &str, done: &str, entity_type: &str, keys: String| match keys.is_empty() {
        true => Ok(()),
        false => Err(illegal(format!(
            "Only {kinds} configs can be {done} for '{entity_type}' using --bootstrap-server. Unexpected config names: {keys}"
        ))),
    };
    if entities.types == ["ips"] {
        let others = changes.keys().filter(|key| *key != "connection_creation_rate");
        return unexpected("connection quota", "added", "ips", joined(others, ", "));
    }
    let is_user = entities.types == ["users"];
    let (kinds, entity_type) =
        if is_user { ("quota and SCRAM credential", "users") } else { ("quota", "clients") };
    let is_foreign = |key: &&str| !(QUOTAS.contains(key) || is_user && scram(key).is_some());
    unexpected(kinds, "added", entity_type, joined(changes.added_keys().filter(is_foreign), ","))?;
    unexpected(
        kinds,
        "deleted",
        entity_type,
        joined(changes.deleted.iter().copied().filter(is_foreign), ","),
    )?;
    if !changes.keys().any(|key| scram(key).is_some()) {
        Ok(())
    } else if entities.names.contains(&"") {
        Err(illegal(
            "The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials using --bootstrap-server.",
        ))
    } else if changes.keys().any(|key| QUOTAS.contains(&key)) {
        Err(illegal(
            "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.",
        ))
    } else {
        Ok(())
    }
}

async fn quotas(admin: &Admin, entities: &Entities<'_>, changes: &Changes<'_>) -> Outcome {
    let matches = entities.quota_matches()?;
    connect::reach(admin, "describeClientQuotas").await?;
    let before = admin.describe_quotas(&matches, QuotaFilter::Strict).await?;
    let is_set = |key: &str| before.iter().any(|(_, quotas)| quotas.contains_key(key));
    invalid("config", changes.deleted.iter().copied().filter(|key| !is_set(key)))?;
    let mut quotas: BTreeMap<String, Option<f64>> =
        changes.deleted.iter().map(|key| ((*key).to_owned(), None)).collect();
    for (key, value) in changes.added.iter() {
        let unparsed = |_| illegal(format!("Cannot parse quota configuration value for {key}: {value}"));
        quotas.insert(key.to_owned(), Some(value.parse().map_err(unparsed)?));
    }
    let entity = matches.into_iter().map(|(entity_type, name)| match name {
        QuotaMatch::Exact(name) => (entity_type, Some(name)),
        QuotaMatch::Default | QuotaMatch::Any => (entity_type, None),
    });
    all(admin.alter_quotas(&once((entity.collect(), quotas)).collect(), Effect::Apply).await?).map(drop)
}

async fn passwords(admin: &Admin, user: &str, changes: &Changes<'_>) -> Outcome {
    let mut alterations = Vec::new();
    for key in changes.keys() {
        let password = changes.added.get(key).filter(|_| alterations.len() >= changes.deleted.len());
        let password = password.map(|text| password_of(key, text)).transpose()?;
        alterations.extend(scram(key).map(|mechanism| ScramAlteration { mechanism, password }));
    }
    connect::reach(admin, "alterUserScramCredentials").await?;
    all(admin.alter_scram_credentials(&once((user.to_owned(), alterations)).collect()).await?).map(drop)
}

/// `password=TEXT`, or `iterations=COUNT,password=TEXT`.
fn password_of(mechanism: &str, text: &str) -> Outcome<ScramPassword> {
    let malformed =
        || -> Stop { illegal(format!("Invalid credential property {}={text}", mechanism.replace('-', "_"))) };
    let (iterations, rest) = match text.strip_prefix("iterations=") {
        Some(rest) => rest.split_once(',').ok_or_else(malformed)?,
        None => ("-1", text),
    };
    let password = rest.strip_prefix("password=").ok_or_else(malformed)?;
    let iterations = match iterations.parse().map_err(|_| malformed())? {
        -1 => ITERATIONS_LEAST,
        few @ ..ITERATIONS_LEAST => {
            return Err(illegal(format!(
                "Iterations {few} is less than the minimum {ITERATIONS_LEAST} required for {mechanism}"
            )));
        }
        enough => enough,
    };
    Ok(ScramPassword { text: password.into(), iterations: iterations.unsigned_abs() })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn separators_within_brackets_belong_to_the_value() {
        assert_eq!(split_outside_brackets("a=[x,y],b=ü,c=[]", ','), ["a=[x,y]", "b=ü", "c=[]"]);
        assert_eq!(
            split_outside_brackets("SCRAM-SHA-256=[password=a=b]", '='),
            ["SCRAM-SHA-256", "[password=a=b]"]
        );
    }
}
