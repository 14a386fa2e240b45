//! `milena quota set`.

use clap::Args;
use operations::arguments::{ChangeArguments, key_value, value};
use operations::caller::Caller;
use operations::completion;
use terminal::failure::Failure;
use terminal::output::suggest::nearest;

use super::QUOTAS;
use super::entity::{EntityArguments, alter};

#[derive(Args, Clone, Debug)]
pub struct SetArguments {
    /// Quotas: producer_byte_rate and consumer_byte_rate in bytes per second, such as 1MB, request_percentage of one thread's time,
    /// controller_mutation_rate in created and deleted partitions per second, and for addresses connection_creation_rate in
    /// connections per second.
    #[arg(required = true, value_name = "QUOTA=NUMBER", value_parser = one_quota, add = completion::words(QUOTAS, "="))]
    pub quotas: Vec<(String, f64)>,

    /// The users or clients.
    #[command(flatten)]
    pub entity: EntityArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(crate) fn set(arguments: &SetArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let values = arguments.quotas.iter().map(|(key, value)| (key.clone(), Some(*value))).collect();
    alter(caller, &arguments.entity, values, &arguments.change, "set")
}

pub(crate) fn one_quota(text: &str) -> Result<(String, f64), String> {
    let (key, value) = key_value::parse(text)?;
    // Other names may be quotas of another version of Kafka: the cluster checks them.
    if !QUOTAS.contains(&key.as_str())
        && let Some(meant) = nearest(&key, QUOTAS.iter().copied())
    {
        return Err(format!("there is no quota {key}; did you mean {meant}?"));
    }
    match number(&key, value.trim()) {
        Some(value) if value.is_finite() => Ok((key, value)),
        _ if is_in_bytes(&key) => Err(format!("expected bytes, such as 1000000, 1MB or 1MiB, not {value:?}")),
        _ => Err("a quota is a number".to_owned()),
    }
}

fn is_in_bytes(key: &str) -> bool {
    key.ends_with("_byte_rate")
}

fn number(key: &str, typed: &str) -> Option<f64> {
    let with_unit = || value::bytes(typed).filter(|_| is_in_bytes(key)).map(|bytes| bytes as f64);
    typed.parse().ok().or_else(with_unit)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rates_of_bytes_may_have_units() {
        for (typed, expected) in [
            ("producer_byte_rate=1048576", Some(1_048_576.0)),
            ("producer_byte_rate=1MB", Some(1_000_000.0)),
            ("consumer_byte_rate=1.5 MiB", Some(1_572_864.0)),
            ("consumer_byte_rate=fast", None),
            ("request_percentage=12.5", Some(12.5)),
            ("request_percentage=1MB", None),
            ("request_percentage=inf", None),
        ] {
            assert_eq!(one_quota(typed).ok().map(|(_, value)| value), expected, "{typed}");
        }
    }
}
