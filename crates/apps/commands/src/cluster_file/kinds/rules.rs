//! The section `rules`. An entry replaces its whole rule, but only `--prune` removes a target.

use std::collections::BTreeMap;

use connection::secrets::HIDDEN;
use operations::caller::Caller;
use operations::workers::json::{count, member};
use operations::workers::{items, segment, text};
use schemas::json::Json;
use terminal::failure::{Failure, FailureClass};
use terminal::output::Value;
use web::client::Method;

use super::buses;
use super::rule_fields::RULE;
use super::rule_json::{comparable, exported, request};
use crate::bus::client::{Bus, DEFAULT, Survey, parse_name};
use crate::cluster_file::kind::{Kind, is_same_json};
use crate::cluster_file::node::Node;
use crate::cluster_file::plan::{Action, Phase, Plan};
use crate::cluster_file::session::{Session, warn};
use crate::cluster_file::shape::{Field, Shape, optional};
use crate::rule::saved::{address, target_in, waiting, warn_of_losses};

pub(super) const KIND: Kind = Kind {
    section: optional(
        "rules",
        Shape::List(&Shape::Object(RULE)),
        "The rules of event buses, with the fields of the REST API.",
    ),
    export: |session| Box::pin(export(session)),
    plan: |session, section, plan| Box::pin(compare(session, section, plan)),
};

/// A rule without its name and its bus, which are in the path of a request.
const DEFINITION: Field = optional("", Shape::Object(RULE.split_at(2).1), "");

/// The reports of all rules, by bus and name.
async fn read<'a>(survey: &Survey<'a>) -> Result<BTreeMap<(String, String), (Bus<'a>, Json)>, Failure> {
    let mut all = BTreeMap::new();
    for (bus, _) in survey.buses.iter().filter(|(_, report)| count(report, "rules") > 0) {
        for report in bus.list("/rules").await? {
            all.insert((bus.name.clone(), text(&report, "name").to_owned()), (bus.clone(), report));
        }
    }
    Ok(all)
}

fn subject(bus: &str, name: &str) -> String {
    format!("rule {name} of bus {bus}")
}

async fn export(session: &Session) -> Result<Option<Value>, Failure> {
    let Some(survey) = buses::survey_all(session).await? else { return Ok(None) };
    let mut entries = Vec::new();
    for ((bus, name), (at, report)) in read(&survey).await? {
        let rule = member(&report, "rule");
        if items(rule, "targets").iter().any(|target| address(target).ends_with(HIDDEN)) {
            let reason = format!(
                "only its author, or a user with ALTER on the topic {bus}, sees the webhooks of rule {name}"
            );
            return Err(at.worker.failure(FailureClass::Denied, &reason));
        }
        let mut entry = exported(session, &format!("rule {bus} {name}"), DEFINITION, rule);
        if let Value::Object(fields) = &mut entry {
            fields.splice(..0, [("name".to_owned(), name.into()), ("bus".to_owned(), bus.into())]);
        }
        entries.push(entry);
    }
    Ok(Some(Value::List(entries)))
}

async fn compare<'a>(session: &'a Session, section: &'a Node, plan: &mut Plan<'a>) -> Result<(), Failure> {
    let survey = buses::survey(session, Some(section)).await?;
    let mut present = read(&survey).await?;
    for entry in section.as_items() {
        let (bus, name) = (entry.text("bus").unwrap_or(DEFAULT), entry.name("name"));
        let found = survey.buses.iter().find(|it| it.0.name == bus).map(|it| it.0.clone());
        if let Err(reason) = parse_name(name) {
            plan.reject(entry.mistake(reason));
        } else if found.is_none() && !plan.has(&format!("bus {bus}")) {
            plan.reject(
                entry.at("bus").mistake(format!("the bus {bus} does not exist: add it to the section buses")),
            );
        } else if plan.is_first(entry, &subject(bus, name)) {
            let report = present.remove(&(bus.to_owned(), name.to_owned())).map_or(Json::Null, |it| it.1);
            // A worker checks a rule by previewing it, which needs a bus that exists.
            let checking = found.unwrap_or(Bus { worker: survey.workers[0], name: DEFAULT.to_owned() });
            let outcome = compare_one(entry, checking, &report, plan).await;
            plan.checked(entry, outcome);
        }
    }
    for ((_, name), (bus, report)) in present {
        if plan.prunes(&subject(&bus.name, &name), None) {
            plan.show(Action::Delete, subject(&bus.name, &name), Vec::new());
            check_losses(&report, &Json::Null, plan);
            let delete = async move {
                bus.send(Method::DELETE, &format!("/rules/{name}"), String::new()).await.map(drop)
            };
            plan.step(Phase::Removal, Box::pin(delete));
        }
    }
    Ok(())
}

/// `report` is null for a new rule.
async fn compare_one<'a>(
    entry: &'a Node,
    checking: Bus<'a>,
    report: &Json,
    plan: &mut Plan<'a>,
) -> Result<(), Failure> {
    let bus = Bus { worker: checking.worker, name: entry.text("bus").unwrap_or(DEFAULT).to_owned() };
    let (name, saved, mistakes) = (entry.name("name"), member(report, "rule"), plan.mistakes.len());
    let (subject, rule) = (subject(&bus.name, name), request(plan, DEFINITION, entry, saved));
    let mut targets = items(&rule, "targets").to_vec();
    for other in items(saved, "targets").iter().filter(|it| *target_in(&rule, it) == Json::Null) {
        if !plan.prunes(&format!("target {} of {subject}", text(other, "id")), None) {
            targets.push(other.clone());
        }
    }
    // The order of targets has no effect, so the saved one stays.
    targets.sort_by_key(|it| {
        items(saved, "targets").iter().position(|old| text(old, "id") == text(it, "id")).unwrap_or(usize::MAX)
    });
    let members = rule.as_object().unwrap_or_default().iter().filter(|it| it.0 != "targets").cloned();
    let rule = Json::Object(members.chain([("targets".to_owned(), Json::Array(targets))]).collect());
    let mut has_secrets = false;
    let [before, after] = [saved, &rule].map(|it| comparable(DEFINITION.shape, it, &mut has_secrets));
    let changed = RULE.iter().filter(|it| !is_same_json(member(&before, it.name), member(&after, it.name)));
    // The values are not shown, because they may contain secrets.
    let mut details = Vec::from_iter(changed.map(|it| it.name.to_owned()));
    let is_new = *saved == Json::Null;
    if !is_new && details.is_empty() && has_secrets && plan.resets(&format!("the secrets of {subject}")) {
        details.push("secrets".to_owned());
    }
    if plan.mistakes.len() > mistakes || !is_new && details.is_empty() {
        return Ok(());
    }
    checking.send(Method::POST, "/preview?limit=1", rule.to_string()).await?;
    check_losses(report, &rule, plan);
    let (action, method, path) = match is_new {
        true => (Action::Create, Method::POST, format!("/rules/{name}")),
        false => (
            Action::Change,
            Method::PUT,
            format!("/rules/{name}?revision={}", segment(text(report, "revision"))),
        ),
    };
    plan.show(action, subject.clone(), if is_new { Vec::new() } else { details });
    let save = async move {
        let response = bus.send(method, &path, rule.to_string()).await.map_err(|it| entry.blame(it))?;
        for (id, _) in member(&response, "secrets").as_object().unwrap_or_default() {
            warn(format!(
                "target {id} of {subject} signs with a random secret; milena rule rotate-secret prints a new one"
            ));
        }
        Ok(())
    };
    plan.step(Phase::Change, Box::pin(save));
    Ok(())
}

fn check_losses(report: &Json, after: &Json, plan: &mut Plan<'_>) {
    warn_of_losses(&Caller::Shell, report, after);
    if items(report, "targets").iter().any(|it| waiting(it) > 0 && *target_in(after, it) == Json::Null) {
        plan.risks.insert("removes targets for which events are waiting".to_owned());
    }
}
