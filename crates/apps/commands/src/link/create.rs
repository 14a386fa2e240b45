//! `milena link check` and `create`.

use clap::Args;
use client::admin::links::{DescribedLink, LINKING_FEATURE, LinkAction, LinkFinding, LinkRequest};
use client::admin::{Admin, Effect, FeatureDirection, FeatureUpdate};
use registry_client::{RegistryClient, Settings};
use terminal::failure::Failure;

use super::source::SourceArguments;
use super::{ask, named, shown, without_problems};
use crate::arguments::{AskArguments, ChangeArguments};
use crate::caller::Caller;
use crate::missing;

#[derive(Args, Clone, Debug)]
pub struct CheckArguments {
    #[command(flatten)]
    pub source: SourceArguments,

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
    pub change: ChangeArguments,
}

pub(super) fn check(arguments: &CheckArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let request = LinkRequest { settings: arguments.source.complete_settings()?, ..Default::default() };
    let link = caller.ask(&arguments.ask, async |admin| plan(admin, request).await)?;
    caller.show(&arguments.ask, shown::plan(&link, "would be copied"))?;
    without_problems(&link, "a link would not copy everything")
}

pub(super) fn create(arguments: &CreateArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let CreateArguments { name, source, change } = arguments;
    let request = LinkRequest { settings: source.complete_settings()?, ..named(name) };
    caller.ask(&change.ask, async |admin| {
        let plan = plan(admin, request.clone()).await?;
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
        without_problems(&link, "the link exists, and tries again by itself")
    })
}

/// The brokers try the source, and this command its registry.
async fn plan(admin: &Admin, request: LinkRequest) -> Result<DescribedLink, Failure> {
    let mut link =
        ask(admin, LinkAction::Create, LinkRequest { is_dry_run: true, ..request.clone() }).await?;
    let pairs = Vec::from_iter(
        request.settings.iter().filter_map(|it| Some((it.name.as_str(), it.value.as_deref()?))),
    );
    if pairs.iter().rfind(|(key, _)| *key == Settings::URL).is_some_and(|(_, url)| !url.trim().is_empty()) {
        match async { RegistryClient::with_settings(Settings::read(&pairs)?)?.all_versions().await }.await {
            Ok(versions) => link.schemas = versions.len() as i32,
            Err(error) => link.findings.push(LinkFinding {
                is_problem: true,
                text: format!("the schemas cannot be read: {error}"),
                remedy: "correct --from-registry, or its login in --from-config".to_owned(),
                ..Default::default()
            }),
        }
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
    caller.note(format!("the feature {LINKING_FEATURE} is on now; until it is lowered, no node of Apache Kafka can join this cluster"));
    Ok(())
}
