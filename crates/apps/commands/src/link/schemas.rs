//! What stands in the way of a link's schemas. Brokers ask no registries, so the command does.

use std::collections::BTreeMap;

use client::admin::links::{DescribedLink, GivenSetting, LinkFinding};
use client::admin::{Admin, FencedBrokers};
use operations::arguments::ClusterArguments;
use operations::registry::RegistryArguments;
use record_formats::registry::failure;
use registry_client::{RegistryClient, Settings};
use schemas::json::Json;
use terminal::failure::Failure;

/// The registries on both sides of a link.
pub(super) struct Registries {
    source: RegistryClient,
    own: Result<RegistryClient, Failure>,
}

impl Registries {
    /// `None` if the settings name no registry. The call blocks.
    pub(super) fn find(
        settings: &[GivenSetting],
        own: &RegistryArguments,
        cluster: &ClusterArguments,
    ) -> Result<Option<Self>, Failure> {
        let pairs =
            Vec::from_iter(settings.iter().filter_map(|it| Some((it.name.as_str(), it.value.as_deref()?))));
        if pairs.iter().rfind(|(key, _)| *key == Settings::URL).is_none_or(|(_, url)| url.trim().is_empty()) {
            return Ok(None);
        }
        let source = Settings::read(&pairs).and_then(RegistryClient::with_settings).map_err(failure)?;
        Ok(Some(Self { source, own: own.find(cluster, &[]).and_then(|it| it.client()) }))
    }

    /// Adds the number of schemas, or a problem, to the plan of a link.
    pub(super) async fn check(&self, admin: &Admin, plan: &mut DescribedLink) -> Result<(), Failure> {
        let cluster_id = admin.describe_cluster(FencedBrokers::Excluded).await?.cluster_id;
        match self.compare(&cluster_id).await {
            Ok(versions) => plan.schemas = versions as i32,
            Err((text, remedy)) => {
                plan.findings.push(LinkFinding {
                    is_problem: true,
                    text,
                    remedy: remedy.to_owned(),
                    ..Default::default()
                });
            }
        }
        Ok(())
    }

    async fn compare(&self, cluster_id: &str) -> Result<usize, (String, &'static str)> {
        const CORRECT: &str = "correct --from-registry, or its credentials in --from-config";
        let theirs = self
            .source
            .all_versions()
            .await
            .map_err(|error| (format!("the schemas cannot be read: {error}"), CORRECT))?;
        let id = self.source.get_route("/v1/metadata/id").await.unwrap_or(Json::Null);
        if ["scope", "clusters", "kafka-cluster"]
            .iter()
            .try_fold(&id, |it, name| it.get(name))
            .and_then(Json::as_str)
            == Some(cluster_id)
        {
            return Err(("the source's registry is this cluster's own registry".to_owned(), CORRECT));
        }
        let ours = match async { self.own.clone()?.all_versions().await.map_err(failure) }.await {
            Ok(ours) => ours,
            // The registry compares them later.
            Err(failure) if failure.is_denied() => Vec::new(),
            Err(failure) => {
                return Err((
                    format!("no registry of this cluster responds: {failure}"),
                    "run milena registry, or name it with --registry",
                ));
            }
        };
        let known = BTreeMap::from_iter(ours.iter().flat_map(|(listed, _)| claims(listed)));
        let mut wanted = theirs.iter().flat_map(|(listed, _)| claims(listed));
        match wanted.find(|(what, value)| known.get(what).is_some_and(|own| own != value)) {
            Some((what, _)) => Err((
                format!("{what} belongs to another schema here"),
                "delete that schema here permanently, if no record needs it",
            )),
            None => Ok(theirs.len()),
        }
    }
}

/// A version takes its place for its id, and its id for its text. Registries lay out texts in different ways.
fn claims(listed: &Json) -> [(String, String); 2] {
    let member = |name| {
        listed
            .get(name)
            .map(|it| it.as_str().map_or_else(|| it.to_string(), str::to_owned))
            .unwrap_or_default()
    };
    let (subject, id) = (member("subject"), member("id"));
    let id_in_context = format!("the id {}", registry_client::in_context_of(&subject, &id));
    [
        (id_in_context, member("schema").split_whitespace().collect()),
        (format!("version {} of {subject}", member("version")), id),
    ]
}
