//! The section `buses`. The partitions and the retention of a bus are those of its topic, in the section `topics`.

use operations::workers::json::{count, member};
use operations::workers::{MEDIA_TYPE, object, text};
use schemas::json::Json;
use terminal::failure::Failure;
use terminal::output::Value;
use web::client::Method;

use super::connectors::NO_WORKER;
use crate::bus::client::{DEFAULT, Survey, judged, parse_name};
use crate::cluster_file::kind::{Kind, entry};
use crate::cluster_file::node::Node;
use crate::cluster_file::plan::{Action, Phase, Plan};
use crate::cluster_file::session::{Session, warn};
use crate::cluster_file::shape::{Field, Shape, optional, required};
use crate::rule::authored::has_buses;

pub(super) const KIND: Kind = Kind {
    section: optional(
        "buses",
        Shape::List(&Shape::Object(FIELDS)),
        "Event buses. The bus default always exists. A bus that keeps rules or has sources is never pruned.",
    ),
    export: |session| Box::pin(export(session)),
    plan: |session, section, plan| Box::pin(compare(session, section, plan)),
};

const FIELDS: &[Field] = &[
    required("name", Shape::Name, "The name of the bus, and of its topic."),
    optional("description", Shape::Text, "A description. It cannot be changed later."),
];

/// The buses of all workers. A request for them makes a worker create their topics, so it is only sent if they exist or are wanted.
pub(super) async fn survey<'a>(session: &'a Session, section: Option<&Node>) -> Result<Survey<'a>, Failure> {
    let is_wanted = section.is_some_and(|it| !it.as_items().is_empty());
    if !is_wanted && !has_buses(&session.admin).await {
        return Ok(Survey::default());
    }
    let mut survey = Survey::take(session.workers().await?).await;
    Failure::of_all(std::mem::take(&mut survey.failures))?;
    if survey.workers.is_empty() {
        return Err(Failure::not_found("connect", format!("{NO_WORKER}; only Milena's worker serves buses")));
    }
    Ok(survey)
}

/// [`survey`] for an export; `None` if the cluster has never had a bus.
pub(super) async fn survey_all(session: &Session) -> Result<Option<Survey<'_>>, Failure> {
    // The permissions on a topic also decide who sees its bus.
    if !session.workers().await?.is_empty() {
        Session::expect_all_topics(&session.admin).await?;
    }
    Ok(Some(survey(session, None).await?).filter(|survey| !survey.workers.is_empty()))
}

async fn export(session: &Session) -> Result<Option<Value>, Failure> {
    let Some(survey) = survey_all(session).await? else { return Ok(None) };
    let mut entries = Vec::new();
    for (bus, report) in &survey.buses {
        if count(report, "sources") > 0 {
            warn(format!("the sources of bus {} are not exported: see milena bus sources", bus.name));
        }
        if bus.name != DEFAULT {
            let description = Some(text(report, "description")).filter(|it| !it.is_empty());
            entries.push(entry(&[("name", bus.name.as_str().into()), ("description", description.into())]));
        }
    }
    Ok(Some(Value::List(entries)))
}

async fn compare<'a>(session: &'a Session, section: &'a Node, plan: &mut Plan<'a>) -> Result<(), Failure> {
    let survey = survey(session, Some(section)).await?;
    for entry in section.as_items() {
        let (name, description) = (entry.name("name"), entry.text("description"));
        if let Err(reason) = parse_name(name) {
            plan.reject(entry.mistake(reason));
        } else if !plan.is_first(entry, &format!("bus {name}")) || name == DEFAULT {
        } else if let Some((_, report)) =
            survey.buses.iter().find(|(bus, it)| bus.name == name && *member(it, "router") != Json::Null)
        {
            if description.is_some_and(|it| it != text(report, "description")) {
                plan.note("unchanged, because the description of a bus cannot be changed", name);
            }
        } else if let [worker] = survey.workers[..] {
            plan.show(Action::Create, format!("bus {name}"), Vec::new());
            let body =
                object(&[("name", name.into()), ("description", description.unwrap_or_default().into())]);
            let create = async move {
                let (status, json) =
                    worker.exchange(&Method::POST, "/buses", MEDIA_TYPE, body.to_string().into()).await?;
                judged(worker, status, json).map(drop).map_err(|it| entry.blame(it))
            };
            plan.step(Phase::Change, Box::pin(create));
        } else {
            plan.reject(entry.mistake("several workers serve buses: choose one with --connect"));
        }
    }
    let rules = plan.chosen.get("rules");
    for (bus, report) in survey.buses {
        let subject = format!("bus {}", bus.name);
        let has_rules = match rules {
            Some(rules) => rules.as_items().iter().any(|rule| rule.text("bus") == Some(&bus.name)),
            None => count(&report, "rules") > 0,
        };
        let protection = (has_rules || count(&report, "sources") > 0)
            .then_some("not pruned, because they have rules or sources");
        if bus.name != DEFAULT && !plan.has(&subject) && plan.prunes(&subject, protection) {
            plan.show(Action::Delete, subject, Vec::new());
            plan.step(
                Phase::Removal,
                Box::pin(async move { bus.send(Method::DELETE, "", String::new()).await.map(drop) }),
            );
        }
    }
    Ok(())
}
