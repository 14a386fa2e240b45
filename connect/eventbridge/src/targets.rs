//! The operations on targets. A request changes all of its targets or none.

use bus::{BusInfo, Error, Mode, Outcome, Rule, Target, Webhook};
use serde_json::Value;

use crate::call::Call;
use crate::failure::{Answer, Failure};
use crate::json::{Json, note, object, set_note};
use crate::shape::ARN;
use crate::shape::Shape::{self, Integer, List, Map, Name, Object, Text};
use crate::uses::Services;
use crate::{rules, uses, webhook};

const PARAMETER: &Shape = &Text(0, 512);
const HTTP: Shape = Object(&[
    ("PathParameterValues", List(&Text(1, 2048), 0, 100)),
    ("HeaderParameters", Map(PARAMETER)),
    ("QueryStringParameters", Map(PARAMETER)),
]);
const RETRIES: Shape =
    Object(&[("MaximumRetryAttempts", Integer(0, 185)), ("MaximumEventAgeInSeconds", Integer(60, 86_400))]);
pub(crate) const TARGET: Shape = Object(&[
    ("Id!", Name(64)),
    ("Arn!", ARN),
    ("RoleArn", ARN),
    ("Input", Text(0, 8192)),
    ("InputPath", Text(0, 256)),
    ("InputTransformer", Object(&[("InputPathsMap", Map(&Text(0, 256))), ("InputTemplate!", Text(1, 8192))])),
    ("HttpParameters", HTTP),
    ("RetryPolicy", RETRIES),
    ("DeadLetterConfig", Object(&[("Arn", Text(0, 1600))])),
    ("SqsParameters", Object(&[("MessageGroupId", Text(0, 128))])),
]);
/// The members that the target of a rule does not have in this form.
const NOTED: &str = "Arn RoleArn HttpParameters RetryPolicy DeadLetterConfig SqsParameters";

pub(crate) async fn put(call: &Call) -> Answer {
    let (bus, all) = (call.bus()?, call.input.items("Targets"));
    for (at, given) in all.iter().enumerate() {
        if all[..at].iter().any(|earlier| earlier["Id"] == given["Id"]) {
            return Err(Failure::invalid(format!("two targets have the Id {}", given.text("Id"))));
        }
        if let Ok(other) = call.resource("event-bus", given.text("Arn")) {
            call.session.bus(other).await?;
        }
    }
    let services = Services::read(call).await?;
    let change = |rule: &mut Rule| {
        rules::protect(call, rule)?;
        for given in all {
            let id = given.text("Id");
            let at = rule.targets.iter().position(|target| target.id == id).unwrap_or_else(|| {
                rule.targets.push(Target { id: id.into(), ..Target::default() });
                rule.targets.len() - 1
            });
            assign(call, &services, given, &mut rule.targets[at]).map_err(|error| match error {
                Error::Invalid(reason) => Error::Invalid(format!("the target {id}: {reason}")),
                error => error,
            })?;
        }
        Ok(())
    };
    rules::edit(call, bus, call.input.text("Rule"), &change).await?;
    // An update in the meantime may have missed these targets.
    uses::spread(call, &Services::read(call).await?.changed_since(&services, all)).await?;
    Ok(no_failures())
}

pub(crate) async fn remove(call: &Call) -> Answer {
    let change = |rule: &mut Rule| {
        rule.targets.retain(|target| call.input.items("Ids").iter().all(|id| *id != target.id));
        rules::protect(call, rule)
    };
    rules::edit(call, call.bus()?, call.input.text("Rule"), &change).await?;
    Ok(no_failures())
}

pub(crate) async fn list(call: &Call) -> Answer {
    let (rule, buses) =
        (call.session.rule(call.bus()?, call.input.text("Rule")).await?, call.session.buses().await?);
    call.page("Targets", rule.targets.iter().map(|it| (it.id.clone(), shown(call, &buses, it))).collect())
}

pub(crate) async fn list_rules(call: &Call) -> Answer {
    let (mut rules, buses) = (call.session.rules(call.bus()?).await?, call.session.buses().await?);
    rules.retain(|(_, rule)| rule.targets.iter().any(|it| call.input["TargetArn"] == arn(call, &buses, it)));
    call.page("RuleNames", rules.into_iter().map(|(name, _)| (name.clone(), name.into())).collect())
}

/// What EventBridge has no member for stays, such as the order of a webhook.
fn assign(call: &Call, services: &Services<'_>, given: &Value, target: &mut Target) -> Outcome {
    let (arn, transformer) = (given.text("Arn"), &given["InputTransformer"]);
    let transforms = [given.filled("Input"), given.filled("InputPath"), transformer.filled("InputTemplate")];
    [target.input, target.input_path, target.template] = transforms.map(|text| text.map(Into::into));
    let transforms = transforms.iter().flatten().count();
    if transforms > 1 {
        return Err(Error::invalid("it can have only one of Input, InputPath and InputTransformer"));
    }
    (target.topic, target.mode, target.variables, target.max_wait_ms) = Default::default();
    target.empty_if_missing = target.template.is_some();
    target.dead_letter_topic = match given["DeadLetterConfig"].filled("Arn").map(queue) {
        Some(None) => return Err(Error::invalid("DeadLetterConfig.Arn is no SQS queue")),
        name => name.flatten().map(Into::into),
    };
    // Records of one key keep their order, as the messages of one group do.
    target.key = given["SqsParameters"].filled("MessageGroupId").map(Into::into);
    if target.key.is_some() && queue(arn).is_none() {
        return Err(Error::invalid("SqsParameters is only for a queue"));
    }
    let policy = &given["RetryPolicy"];
    for (name, path) in transformer.pairs("InputPathsMap") {
        if name.starts_with(webhook::VARIABLE) {
            return Err(Error::Invalid(format!("InputPathsMap: the name {name:.64} is reserved")));
        }
        target.variables.insert(name.into(), path.into());
    }
    NOTED.split(' ').for_each(|name| set_note(&mut target.notes, name, given[name].clone()));
    let topic = match Vec::from_iter(arn.splitn(6, ':'))[..] {
        ["arn", _, "events", _, _, resource] if resource.starts_with("api-destination/") => {
            let webhook = target.webhook.get_or_insert_default();
            if !given["HttpParameters"].pairs("HeaderParameters").is_empty() {
                webhook.encode_headers.get_or_insert(false);
            }
            webhook.max_attempts = policy["MaximumRetryAttempts"].as_u64().map(|retries| retries as u32 + 1);
            webhook.max_age_ms = max_age_ms(policy);
            return services.aim(target);
        }
        ["arn", _, "events", _, _, resource] if resource.starts_with("event-bus/") => {
            if transforms > 0 {
                return Err(Error::invalid("a bus takes none of Input, InputPath and InputTransformer"));
            }
            target.mode = Some(Mode::Original);
            call.resource("event-bus", arn)?
        }
        _ => queue(arn)
            .ok_or_else(|| Error::Invalid(format!("{arn} is no bus, SQS queue or API destination")))?,
    };
    if topic == call.bus()? {
        return Err(Error::invalid("it is the rule's own bus"));
    }
    (target.topic, target.webhook) = (Some(topic.into()), None);
    target.max_wait_ms =
        (!policy.is_null() || target.dead_letter_topic.is_some()).then(|| max_wait_ms(policy));
    match given.get("HttpParameters").is_some_and(|it| *it != object()) {
        true => Err(Error::invalid("HttpParameters is supported only for an API destination")),
        false => Ok(()),
    }
}

/// The name in the ARN of a queue.
fn queue(arn: &str) -> Option<&str> {
    let ["arn", _, "sqs", _, _, name] = Vec::from_iter(arn.splitn(6, ':'))[..] else { return None };
    Some(name)
}

fn max_age_ms(policy: &Value) -> i64 {
    policy.time_ms("MaximumEventAgeInSeconds").unwrap_or(Webhook::default().max_age_ms)
}

/// The router watches a topic all the time, so retries count as the pauses before them. AWS's 185 fill its day.
fn max_wait_ms(policy: &Value) -> i64 {
    let retries = policy["MaximumRetryAttempts"].as_u64().unwrap_or(185);
    (0..retries).map(|retry| 1000_i64 << retry.min(9)).sum::<i64>().min(max_age_ms(policy))
}

fn arn(call: &Call, buses: &[BusInfo], target: &Target) -> String {
    let account = call.session.account();
    match (target.arn(), &target.topic) {
        (Some(arn), _) => arn.into(),
        (None, Some(topic)) if buses.iter().any(|bus| bus.name == *topic) => call.arn("event-bus", topic),
        (None, Some(topic)) => format!("arn:aws:sqs:{}:{}:{topic}", account.region, account.id),
        (None, None) => {
            let host = target.webhook.as_ref().and_then(|it| it.url.split(['/', '?', '#']).nth(2));
            call.arn("webhook", host.unwrap_or_default())
        }
    }
}

fn shown(call: &Call, buses: &[BusInfo], target: &Target) -> Value {
    let mut noted = note(&target.notes).only(NOTED).with("Id", &*target.id);
    if target.arn().is_none() || TARGET.check(&mut noted, "").is_err() {
        noted = noted.only("Id");
    }
    let variables = target.variables.iter().filter(|(name, _)| !name.starts_with(webhook::VARIABLE));
    let paths = variables.fold(Value::Null, |paths, (name, path)| paths.with(name, &path[..]));
    let transformer = |text: &str| object().with("InputTemplate", text).with("InputPathsMap", paths);
    noted
        .with("Arn", arn(call, buses, target))
        .with("Input", target.input.as_deref())
        .with("InputPath", target.input_path.as_deref())
        .with("InputTransformer", target.template.as_deref().map(transformer))
}

fn no_failures() -> Value {
    object().with("FailedEntryCount", 0_usize).with("FailedEntries", Value::Array(Vec::new()))
}
