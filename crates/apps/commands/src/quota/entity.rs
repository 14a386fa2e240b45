//! The users, clients or addresses of a quota, on the command line.

use std::collections::BTreeMap;
use std::iter::once;

use clap::Args;
use client::admin::{Admin, QuotaEntity, QuotaFilter, QuotaMatch};
use operations::acls::principal;
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::missing;
use terminal::failure::Failure;
use terminal::output::suggest::{nearest, or_nearest};
use terminal::output::{Report, Value, View};

/// The entity of a quota. The defaults have their own options and no special name, because any name may be the name of a user.
#[derive(Args, Clone, Debug, Default)]
#[command(next_help_heading = "For whom", group(clap::ArgGroup::new("entity").multiple(true)))]
pub struct EntityArguments {
    /// A user, such as bob or User:bob.
    #[arg(long, value_name = "NAME", group = "entity")]
    pub user: Option<String>,

    /// The default for users without their own quota.
    #[arg(long, group = "entity", conflicts_with = "user")]
    pub user_defaults: bool,

    /// A client id; with --user or --user-defaults, only for this user.
    #[arg(long, value_name = "ID", group = "entity")]
    pub client_id: Option<String>,

    /// The default for client ids without their own quota.
    #[arg(long, group = "entity", conflicts_with = "client_id")]
    pub client_defaults: bool,

    /// An IP address.
    #[arg(long, value_name = "ADDRESS", group = "entity", conflicts_with_all = OTHERS)]
    pub ip: Option<String>,

    /// The default for addresses without their own quota.
    #[arg(long, group = "entity", conflicts_with_all = OTHERS, conflicts_with = "ip")]
    pub ip_defaults: bool,
}

/// Options that cannot be combined with an address.
const OTHERS: [&str; 4] = ["user", "user_defaults", "client_id", "client_defaults"];

impl EntityArguments {
    /// The names by type; `None` means the default.
    pub(super) fn parts(&self) -> QuotaEntity {
        let parts = [
            ("user", &self.user, self.user_defaults),
            ("client-id", &self.client_id, self.client_defaults),
            ("ip", &self.ip, self.ip_defaults),
        ];
        let given = parts.into_iter().filter(|(_, name, is_default)| name.is_some() || *is_default);
        given.map(|(kind, name, _)| (kind.to_owned(), name.clone())).collect()
    }
}

/// The entity without whitespace around its names, and without `User:`. A quota for the name as typed would apply to nobody.
fn meant(typed: &QuotaEntity) -> QuotaEntity {
    let name = |kind: &str, typed: &str| match if kind == "user" {
        principal::user_name(typed)
    } else {
        typed.trim()
    } {
        "" => typed.to_owned(),
        name => name.to_owned(),
    };
    typed.iter().map(|(kind, typed)| (kind.clone(), typed.as_deref().map(|it| name(kind, it)))).collect()
}

/// The entity as typed if it has quotas, so that these can be seen and removed; otherwise the one that is meant.
pub(super) async fn existing_or_meant(
    admin: &Admin,
    typed: QuotaEntity,
    filter: QuotaFilter,
) -> Result<QuotaEntity, Failure> {
    let meant = meant(&typed);
    let is_exact = meant == typed || !admin.describe_quotas(&matches(&typed), filter).await?.is_empty();
    Ok(if is_exact { typed } else { meant })
}

/// The entity as text: `user anna, default client-id`. A user with the name default is `user default`.
pub(crate) fn entity_name(entity: &QuotaEntity) -> String {
    let parts = entity.iter().map(|(kind, name)| match name {
        Some(name) => format!("{kind} {name}"),
        None => format!("default {kind}"),
    });
    parts.collect::<Vec<_>>().join(", ")
}

/// The filter that matches this entity.
pub(super) fn matches(entity: &QuotaEntity) -> BTreeMap<String, QuotaMatch> {
    let wanted = |name: &Option<String>| name.clone().map_or(QuotaMatch::Default, QuotaMatch::Exact);
    entity.iter().map(|(kind, name)| (kind.clone(), wanted(name))).collect()
}

/// Refuses to remove missing quotas: clusters accept this, and after a typing error the quota would seem to be removed.
async fn refuse_absent(
    admin: &Admin,
    entity: &QuotaEntity,
    values: &BTreeMap<String, Option<f64>>,
) -> Result<(), Failure> {
    let removed: Vec<&String> =
        values.iter().filter(|(_, value)| value.is_none()).map(|(key, _)| key).collect();
    if removed.is_empty() {
        return Ok(());
    }
    let found = admin.describe_quotas(&matches(entity), QuotaFilter::Strict).await?;
    let known: Vec<&str> = found.iter().flat_map(|(_, values)| values.keys().map(String::as_str)).collect();
    match removed.into_iter().find(|key| !known.contains(&key.as_str())) {
        Some(key) => {
            let meant = or_nearest(nearest(key, known));
            Err(Failure::not_found("no-quota", format!("{} has no quota {key}{meant}", entity_name(entity))))
        }
        None => Ok(()),
    }
}

/// Changes quotas of one entity, and reports it.
pub(super) fn alter(
    caller: &Caller<'_>,
    entity: &EntityArguments,
    values: BTreeMap<String, Option<f64>>,
    arguments: &ChangeArguments,
    participle: &str,
) -> Result<(), Failure> {
    let entity = entity.parts();
    if entity.is_empty() {
        return Err(Failure::usage(
            "entity",
            "name its users or clients: --user, --client-id, --ip, or one of their --…-defaults",
        ));
    }
    let items = caller.ask(&arguments.ask, async |admin| {
        let entity = match values.values().all(Option::is_none) {
            true => existing_or_meant(admin, entity, QuotaFilter::Strict).await?,
            false => meant(&entity),
        };
        let item = |key: &String| {
            Value::object([
                ("name", key.as_str().into()),
                ("entity", entity_name(&entity).into()),
                ("outcome", arguments.done(participle).into()),
            ])
        };
        let items = values.keys().map(item).collect();
        refuse_absent(admin, &entity, &values).await?;
        let changes = once((entity, values)).collect();
        let altered = admin.alter_quotas(&changes, arguments.effect()).await?;
        let outcomes = altered.into_iter().map(|(entity, outcome)| (entity_name(&entity), outcome)).collect();
        Failure::of_all(missing::settle(admin, outcomes).await.1)?;
        Ok(items)
    })?;
    caller.show(&arguments.ask, Report::many(items, View::Sentences("{entity}: {name} {outcome}")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_user_named_default_is_not_the_default() {
        let named = EntityArguments { user: Some("default".to_owned()), ..Default::default() };
        let default = EntityArguments { user_defaults: true, ..Default::default() };
        assert_eq!(named.parts().get("user"), Some(&Some("default".to_owned())));
        assert_eq!(default.parts().get("user"), Some(&None));
        assert_eq!(
            (entity_name(&named.parts()), entity_name(&default.parts())),
            ("user default".to_owned(), "default user".to_owned())
        );
    }
}
