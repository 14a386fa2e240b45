//! The rules that use API destinations. A webhook is a copy of its destination and its connection, so an update saves those rules again.
//!
//! Saving makes the user the author of a rule. So the rule of another author is never saved: it would get this user's rights and login.

use bus::{DEFAULT_BUS, Error, Outcome, Rule, Target};
use serde_json::Value;

use crate::call::Call;
use crate::failure::{Answer, Failure};
use crate::json::{Json, note, object, set_note};
use crate::objects::{CONNECTION, DESTINATION, Objects};
use crate::{rules, webhook};

/// Another update can overtake this one, so rules are saved until a round finds none to change.
const ROUNDS_MAX: usize = 4;

/// What webhooks are made of.
pub(crate) struct Services<'a> {
    pub connections: Objects<'a>,
    pub destinations: Objects<'a>,
}

/// A rule with a target for a destination.
pub(crate) struct Use {
    pub bus: String,
    pub name: String,
    is_own: bool,
    rule: Rule,
}

impl<'a> Services<'a> {
    pub async fn read(call: &'a Call) -> Outcome<Self> {
        let connections = Objects::read(call, CONNECTION).await?;
        Ok(Self { connections, destinations: Objects::read(call, DESTINATION).await? })
    }

    /// Makes the webhook for the ARN in the notes of a target.
    pub fn aim(&self, target: &mut Target) -> Outcome {
        let (destination, connection) = self.parts(note(&target.notes).text("Arn"))?;
        webhook::aim(target, destination, connection)
    }

    /// The ARNs of those targets of a request whose destinations or connections have changed.
    pub fn changed_since<'b>(&self, earlier: &Self, targets: &'b [Value]) -> Vec<&'b str> {
        targets.iter().map(|it| it.text("Arn")).filter(|arn| self.parts(arn) != earlier.parts(arn)).collect()
    }

    pub fn destinations_of(&self, connection: &Value) -> Vec<&Value> {
        self.destinations
            .all
            .values()
            .filter(|it| it["ConnectionArn"] == connection["ConnectionArn"])
            .collect()
    }

    fn parts(&self, arn: &str) -> Outcome<(&Value, &Value)> {
        let destination = self.destinations.usable(arn)?;
        Ok((destination, self.connections.usable(destination.text("ConnectionArn"))?))
    }
}

/// The rules of all users with a target for one of these destinations.
pub(crate) fn find(call: &Call, arns: &[&str]) -> Vec<Use> {
    let mut found = Vec::new();
    call.session.visit_rules(&mut |bus, name, author, rule| {
        if rule.targets.iter().any(|target| is_for(target, arns)) {
            let is_own = author == call.session.user();
            found.push(Use { bus: bus.into(), name: name.into(), is_own, rule: rule.clone() });
        }
    });
    found
}

/// Fails unless the two give a valid webhook, by themselves and in each rule that would be saved.
pub(crate) fn check(call: &Call, destination: &Value, connection: &Value) -> Outcome {
    let values = vec![Value::from("a"); webhook::stars(destination.text("InvocationEndpoint"))];
    let mut target = Target { id: "webhook".into(), ..Target::default() };
    set_note(&mut target.notes, "HttpParameters", object().with("PathParameterValues", values));
    webhook::aim(&mut target, destination, connection)?;
    call.session.check_rule(DEFAULT_BUS, "trial", &mut Rule { targets: vec![target], ..Rule::default() })?;
    let arns = [destination.text("ApiDestinationArn")];
    for Use { bus, name, mut rule, .. } in find(call, &arns).into_iter().filter(|it| it.is_own) {
        renew(&mut rule, &arns, &|target| webhook::aim(target, destination, connection))
            .and_then(|()| call.session.check_rule(&bus, &name, &mut rule))
            .map_err(|error| Error::Invalid(format!("the rule {name} of the bus {bus}: {error}")))?;
    }
    Ok(())
}

/// Brings the stored state of these destinations into all rules that can take it, and names the first one that cannot.
pub(crate) async fn spread(call: &Call, arns: &[&str]) -> Answer<()> {
    if arns.is_empty() {
        return Ok(());
    }
    for _ in 0..ROUNDS_MAX {
        let (services, mut failure, mut has_saved) = (Services::read(call).await?, None, false);
        let renew = |rule: &mut Rule| renew(rule, arns, &|target| services.aim(target));
        for Use { bus, name, rule, .. } in find(call, arns) {
            let mut renewed = rule.clone();
            if renew(&mut renewed).is_ok() && renewed == rule {
                continue;
            }
            let change = |rule: &mut Rule| require_author(call, &bus, &name).and_then(|()| renew(rule));
            match rules::edit(call, &bus, &name, &change).await {
                Ok(()) => has_saved = true,
                Err(error) => {
                    let message = format!(
                        "the change is stored, but the rule {name} of the bus {bus} keeps the former settings: {error}"
                    );
                    failure.get_or_insert(Failure { message, ..error.into() });
                }
            }
        }
        if !has_saved {
            return failure.map_or(Ok(()), Err);
        }
    }
    Err(Error::Raced.into())
}

/// Within a change, this holds until the rule is saved.
fn require_author(call: &Call, bus: &str, name: &str) -> Outcome {
    let (own, mut is_own) = ((bus, name, call.session.user()), false);
    call.session.visit_rules(&mut |bus, name, author, _| is_own |= (bus, name, author) == own);
    is_own.then_some(()).ok_or_else(|| Error::Forbidden("another user has saved it last".into()))
}

fn renew(rule: &mut Rule, arns: &[&str], aim: &dyn Fn(&mut Target) -> Outcome) -> Outcome {
    rule.targets.iter_mut().filter(|target| is_for(target, arns)).try_for_each(aim)
}

fn is_for(target: &Target, arns: &[&str]) -> bool {
    target.webhook.is_some() && target.arn().is_some_and(|arn| arns.contains(&arn))
}
