//! `milena link check` and `create`.

use clap::Args;
use client::admin::links::{DescribedLink, LINKING_FEATURE, LinkAction, LinkRequest};
use client::admin::{Admin, Effect, FeatureDirection, FeatureUpdate};
use operations::arguments::{AskArguments, ChangeArguments};
use operations::caller::Caller;
use operations::missing;
use operations::registry::RegistryArguments;
use terminal::failure::Failure;

use super::schemas::Registries;
use super::source::SourceArguments;
use super::{ask, named, shown, without_problems};

#[derive(Args, Clone, Debug)]
pub struct CheckArguments {
    #[command(flatten)]
    pub source: SourceArguments,

    #[command(flatten)]
    pub registry: RegistryArguments,

    #[command(flatten)]
    pub ask: AskArguments,
}

#[derive(Args, Clone, Debug)]
pub struct CreateArguments {
    /// The name of the link.
    pub name: String,

    #[command(flatten)]
    pub source: SourceArguments,

    #[command(flatten)]
    pub registry: RegistryArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

pub(super) fn check(arguments: &CheckArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let request = LinkRequest { settings: arguments.source.complete_settings()?, ..Default::default() };
    let registries = Registries::find(&request.settings, &arguments.registry, &arguments.ask.cluster)?;
    let link = caller.ask(&arguments.ask, async |admin| {
        plan(admin, LinkAction::Create, &request, registries.as_ref()).await
    })?;
    caller.show(&arguments.ask, shown::plan(&link, "would be copied"))?;
    without_problems(&link, "a link would not copy everything")
}

pub(super) fn create(arguments: &CreateArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let CreateArguments { name, source, registry, change } = arguments;
    let request = LinkRequest { settings: source.complete_settings()?, ..named(name) };
    let registries = Registries::find(&request.settings, registry, &change.ask.cluster)?;
    caller.ask(&change.ask, async |admin| {
        let plan = plan(admin, LinkAction::Create, &request, registries.as_ref()).await?;
        let is_possible = without_problems(&plan, "the link is not created");
        if is_possible.is_err() || change.dry_run {
            return caller.show(&change.ask, shown::plan(&plan, "would be copied")).and(is_possible);
        }
        enable_feature(admin, caller).await?;
        let created = ask(admin, LinkAction::Create, request).await?;
        let problems = created.findings.iter().filter(|it| it.is_problem).cloned();
        let mut link = plan;
        link.findings.extend(problems);
        caller.show(&change.ask, shown::plan(&link, "are being copied"))?;
        caller.advise(format_args!("milena link describe {name} shows the lag"));
        without_problems(&link, "the link exists, and retries automatically")
    })
}

/// The dry run of `action`.
pub(super) async fn plan(
    admin: &Admin,
    action: LinkAction,
    request: &LinkRequest,
    registries: Option<&Registries>,
) -> Result<DescribedLink, Failure> {
    let mut link = ask(admin, action, LinkRequest { is_dry_run: true, ..request.clone() }).await?;
    if let Some(registries) = registries {
        registries.check(admin, &mut link).await?;
    }
    Ok(link)
}

pub(super) async fn enable_feature(admin: &Admin, caller: &Caller<'_>) -> Result<(), Failure> {
    // Nodes list Milena's own features only while they are on.
    if admin.describe_features().await?.contains_key(LINKING_FEATURE) {
        return Ok(());
    }
    let update =
        [(LINKING_FEATURE.to_owned(), FeatureUpdate { level: 1, direction: FeatureDirection::Upgrade })];
    let updated = admin.update_features(&update.into(), Effect::Apply).await?;
    Failure::of_all(missing::settle(admin, updated).await.1)?;
    caller.note(format!("the feature {LINKING_FEATURE} is on now; until it is lowered, no Apache Kafka node can join this cluster"));
    Ok(())
}
