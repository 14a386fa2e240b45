//! The operations on rules. A rule that EventBridge cannot express appears as a managed rule, which AWS's tools leave alone.

use bus::{Error, Outcome, Rule, View};
use serde_json::Value;

use crate::call::Call;
use crate::failure::{Answer, Failure};
use crate::json::{Json, filled, note, object, set_note};
use crate::shape::Shape::{Choice, Text};
use crate::shape::{ARN, BUS, DESCRIPTION, Member, NAME, PATTERN};
use crate::tags;

const MANAGED: &str =
    "the rule sees CloudEvents or has a condition: change it with `milena rule`, or remove it with Force";

pub(crate) const PUT: &[Member] = &[
    NAME,
    BUS,
    DESCRIPTION,
    ("EventPattern", PATTERN),
    ("ScheduleExpression", Text(0, 256)),
    ("State", Choice("ENABLED DISABLED")),
    ("RoleArn", ARN),
    ("Tags", tags::TAGS),
];

pub(crate) async fn put(call: &Call) -> Answer {
    let (input, bus, name) = (&call.input, call.bus()?, call.input.text("Name"));
    let (pattern, schedule) = (input.filled("EventPattern"), input.filled("ScheduleExpression"));
    pattern
        .or(schedule)
        .ok_or_else(|| Failure::invalid("a rule needs EventPattern or ScheduleExpression"))?;
    if schedule.is_some_and(|text| text.contains("rate") && !is_rate(text)) {
        return Err(Failure::invalid(
            "ScheduleExpression is not valid: a rate is 1 minute, hour or day, or several minutes, hours or days",
        ));
    }
    let change = |present: Option<Rule>| {
        let mut rule = present.unwrap_or(Rule { view: View::EventBridge, ..Rule::default() });
        protect(call, &rule)?;
        (rule.pattern, rule.schedule) = (pattern.map(Into::into), schedule.map(Into::into));
        (rule.description, rule.enabled) = (input.text("Description").into(), input["State"] != "DISABLED");
        set_note(&mut rule.notes, "RoleArn", input["RoleArn"].clone());
        tags::apply(input, &mut rule.notes)?;
        Ok(Some(rule))
    };
    call.session.change_rule(bus, name, &change).await?;
    Ok(object().with("RuleArn", call.session.account().rule_arn(bus, name)))
}

pub(crate) async fn describe(call: &Call) -> Answer {
    let (bus, name) = (call.bus()?, call.input.text("Name"));
    let rule = call.session.rule(bus, name).await?;
    Ok(shown(call, bus, name, &rule).with("CreatedBy", &*call.session.account().id))
}

pub(crate) async fn list(call: &Call) -> Answer {
    let bus = call.bus()?;
    let rules = call.session.rules(bus).await?;
    // A bus can have thousands of rules, so only those of the page become JSON.
    let mut page =
        call.page("Rules", rules.iter().enumerate().map(|(at, it)| (it.0.clone(), at.into())).collect())?;
    let chosen = page.items("Rules").iter().filter_map(|at| rules.get(at.as_u64()? as usize));
    page["Rules"] = chosen.map(|(name, rule)| shown(call, bus, name, rule)).collect();
    Ok(page)
}

pub(crate) async fn switch(call: &Call, enabled: bool) -> Answer {
    let change = |rule: &mut Rule| {
        rule.enabled = enabled;
        Ok(())
    };
    edit(call, call.bus()?, call.input.text("Name"), &change).await?;
    Ok(object())
}

pub(crate) async fn delete(call: &Call) -> Answer {
    let change = |present: Option<Rule>| {
        let Some(rule) = present else { return Ok(None) };
        protect(call, &rule)?;
        rule.targets
            .is_empty()
            .then_some(None)
            .ok_or(Error::invalid("the rule has targets: remove them first"))
    };
    call.session.change_rule(call.bus()?, call.input.text("Name"), &change).await?;
    Ok(object())
}

/// Changes a rule that exists.
pub(crate) async fn edit(
    call: &Call,
    bus: &str,
    name: &str,
    change: &(dyn Fn(&mut Rule) -> Outcome + Sync),
) -> Outcome {
    let change = |present: Option<Rule>| {
        let mut rule = present.ok_or_else(|| Error::NotFound(format!("the rule {name} of the bus {bus}")))?;
        change(&mut rule).map(|()| Some(rule))
    };
    call.session.change_rule(bus, name, &change).await.map(drop)
}

/// Fails for a managed rule, unless the request has `Force`.
pub(crate) fn protect(call: &Call, rule: &Rule) -> Outcome {
    if is_managed(rule) && call.input["Force"] != true { Err(Error::Managed(MANAGED.into())) } else { Ok(()) }
}

/// The own routes also take seconds, further blanks, and a unit that does not agree with its number.
fn is_rate(text: &str) -> bool {
    let parts = text.strip_prefix("rate(").and_then(|rest| rest.strip_suffix(')')?.split_once(' '));
    matches!(
        parts.filter(|(count, _)| !count.starts_with('+')).map(|(count, unit)| (count.parse::<u32>(), unit)),
        Some((Ok(1), "minute" | "hour" | "day") | (Ok(2..), "minutes" | "hours" | "days"))
    )
}

fn is_managed(rule: &Rule) -> bool {
    rule.view != View::EventBridge || rule.condition.is_some()
}

fn shown(call: &Call, bus: &str, name: &str, rule: &Rule) -> Value {
    object()
        .with("Name", name)
        .with("Arn", call.session.account().rule_arn(bus, name))
        .with("EventBusName", bus)
        .with("EventPattern", rule.pattern.as_deref())
        .with("ScheduleExpression", rule.schedule.as_deref())
        .with("State", if rule.enabled { "ENABLED" } else { "DISABLED" })
        .with("Description", filled(&rule.description))
        .with("RoleArn", note(&rule.notes).filled("RoleArn"))
        .with("ManagedBy", is_managed(rule).then_some("milena"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rate_has_whole_minutes_and_a_unit_that_agrees() {
        let takes = |inner| is_rate(&format!("rate({inner})"));
        assert_eq!(["1 minute", "5 minutes", "1 hour", "30 days"].map(takes), [true; 4]);
        assert_eq!(
            ["1 days", "2 hour", "30 seconds", "0 days", "+2 days", " 2 days", "2  days"].map(takes),
            [false; 7]
        );
    }
}
