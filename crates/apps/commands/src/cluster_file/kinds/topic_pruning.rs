//! Which topics `--prune` deletes. It keeps those that a service, an application or a link has created for itself.

use std::collections::BTreeSet;

use client::admin::Admin;
use operations::caller::Caller;
use operations::{loss, mirrors, refusals};
use terminal::failure::Failure;
use terminal::output::words;

use super::topic_requests::resource;
use crate::cluster_file::configs;
use crate::cluster_file::node::Node;
use crate::cluster_file::plan::{Action, Phase, Plan};
use crate::topic::is_of_services;

const TOPICS_PER_REQUEST: usize = 200;

/// The topics of Kafka Streams and MirrorMaker. Their names are the only sign that outlives an application's group.
const OWNED_ENDS: [&str; 5] = [
    "-changelog",
    "-repartition",
    "-subscription-registration-topic",
    "-subscription-response-topic",
    ".internal",
];

/// Plans the deletion of those `existing` topics that the file does not have.
pub(super) async fn prune<'a>(
    admin: &'a Admin,
    mut existing: Vec<String>,
    plan: &mut Plan<'a>,
) -> Result<(), Failure> {
    existing.retain(|name| !is_of_services(name) && !plan.has(&configs::subject(&resource(name))));
    let mirrors = if plan.may_prune() && !existing.is_empty() {
        mirrors::running(admin).await?
    } else {
        BTreeSet::new()
    };
    let used = used_by_buses(plan.document);
    existing.retain(|name| {
        let is_owned = name.starts_with('_')
            || OWNED_ENDS.iter().any(|end| name.ends_with(end))
            || config::is_default_dead_letter_topic(name.trim_end_matches(".sent-back"));
        let protection = match () {
            () if mirrors.contains(name) => Some("not pruned, because a cluster link copies them"),
            () if used.contains(name.as_str()) => {
                Some("not pruned, because the file's buses or rules use them")
            }
            () if is_owned => {
                Some("not pruned, because an application seems to own them (use milena topic delete)")
            }
            () => None,
        };
        plan.prunes(&configs::subject(&resource(name)), protection)
    });
    if existing.is_empty() {
        return Ok(());
    }
    let described = refusals::of_deleting_topics(admin, &existing).await?;
    let topics = std::rc::Rc::new(described.into_values().collect::<Result<Vec<_>, _>>()?);
    for name in &existing {
        plan.show(Action::Delete, configs::subject(&resource(name)), Vec::new());
    }
    plan.risks.insert(format!("deletes {}", words::counted(existing.len(), "topic")));
    let measured = topics.clone();
    let warn = async move {
        loss::warn_of_deletion(admin, &Caller::Shell, &Vec::from_iter(&*measured)).await;
        Ok(())
    };
    plan.step(Phase::Preview, Box::pin(warn));
    let delete = async move {
        loss::save_tails(admin, &Caller::Shell, &Vec::from_iter(&*topics)).await;
        for names in existing.chunks(TOPICS_PER_REQUEST) {
            let outcomes = admin.delete_topics(names).await?.into_values();
            Failure::of_all(outcomes.filter_map(Result::err).map(Failure::from))?;
        }
        Ok(())
    };
    plan.step(Phase::Removal, Box::pin(delete));
    Ok(())
}

/// A worker creates these topics itself, so the section `topics` need not list them.
fn used_by_buses(document: &Node) -> BTreeSet<&str> {
    let mut names = BTreeSet::from_iter(document.items("buses").iter().map(|bus| bus.name("name")));
    for rule in document.items("rules") {
        names.insert(rule.text("bus").unwrap_or(crate::bus::client::DEFAULT));
        let targets = rule.items("targets").iter();
        names.extend(targets.flat_map(|it| [it.text("topic"), it.text("dead_letter_topic")]).flatten());
    }
    names
}
