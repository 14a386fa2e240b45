//! A checked request, and what many operations have in common: ARNs and pages.

use bus::{DEFAULT_BUS, Error, Outcome, Session};
use serde_json::Value;
use web_api::HeaderMap;

use crate::failure::{Answer, Failure};
use crate::json::{Json, object};

/// A token is this and the last key of its page, so it stays valid while items come and go.
const AFTER: &str = "after:";

/// A request whose members fit its operation.
pub(crate) struct Call {
    pub(crate) session: Session,
    pub(crate) headers: HeaderMap,
    pub(crate) input: Value,
}

impl Call {
    pub(crate) fn arn(&self, kind: &str, name: &str) -> String {
        self.session.account().arn(&format!("{kind}/{name}"))
    }

    /// What follows `KIND/` in an ARN. One of another account or region does not mean the local thing of that name.
    pub(crate) fn resource<'a>(&self, kind: &str, arn: &'a str) -> Outcome<&'a str> {
        let start = self.arn(kind, "");
        arn.strip_prefix(&start).ok_or_else(|| {
            let settings = "milena.bus.aws.region and milena.bus.aws.account";
            Error::Invalid(format!("{arn} does not begin with {start}, which has the worker's {settings}"))
        })
    }

    /// The bus of a name, of an ARN, or of an empty text.
    pub(crate) fn bus_of<'a>(&self, text: &'a str) -> Outcome<&'a str> {
        match text {
            "" => Ok(DEFAULT_BUS),
            arn if arn.starts_with("arn:") => self.resource("event-bus", arn),
            name => Ok(name),
        }
    }

    pub(crate) fn bus(&self) -> Outcome<&str> {
        self.bus_of(self.input.text("EventBusName"))
    }

    /// The bus and the name in the ARN of a rule.
    pub(crate) fn rule_of<'a>(&self, arn: &'a str) -> Outcome<(&'a str, &'a str)> {
        self.resource("rule", arn).map(|path| path.split_once('/').unwrap_or((DEFAULT_BUS, path)))
    }

    /// The answer of a listing. Keys are unique, and begin with the names of their items.
    pub(crate) fn page(&self, member: &str, mut items: Vec<(String, Value)>) -> Answer {
        let input = &self.input;
        let last = input.filled("NextToken").unwrap_or(AFTER).strip_prefix(AFTER);
        let last = last.ok_or_else(|| Failure::invalid("NextToken is not from an earlier response"))?;
        items.retain(|(key, item)| {
            let passes = |filter: &&str| input.get(filter).is_none_or(|wanted| *wanted == item[filter]);
            &key[..] > last
                && key.starts_with(input.text("NamePrefix"))
                && ["State", "ConnectionState", "ConnectionArn", "EventSourceArn"].iter().all(passes)
        });
        items.sort_unstable_by(|a, b| a.0.cmp(&b.0));
        let limit = input["Limit"].as_u64().unwrap_or(100) as usize;
        let token = (items.len() > limit).then(|| format!("{AFTER}{}", items[limit - 1].0));
        let shown = Value::from_iter(items.into_iter().take(limit).map(|(_, item)| item));
        Ok(object().with(member, shown).with("NextToken", token))
    }
}
