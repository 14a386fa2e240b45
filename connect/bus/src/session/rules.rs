//! Saves and deletes rules. Each change is a new version, which begins at the present end of the bus.

use std::collections::BTreeMap;

use client::Clock;
use client::admin::acls::AclOperation::Read;

use super::versions::{add_version, check_limits, records};
use super::{Session, secrets};
use crate::error::{Error, Outcome};
use crate::model::{Mark, Rule, Version};
use crate::names::{self, NAME_BYTES_MAX};
use crate::plan::Plan;
use crate::rights::needs;
use crate::settings::ALLOWED;
use crate::store::{BusState, within_limit};
use crate::topics;

const ATTEMPTS: usize = 5;

/// Makes a rule of the present one, if there is one. `None` deletes the rule.
pub(crate) type Change<'a> = dyn Fn(Option<Rule>) -> Outcome<Option<Rule>> + Sync + 'a;

type Visit<'a> = dyn FnMut(&str, &str, Option<&str>, &Rule) + 'a;

/// The result of a change.
#[derive(Default)]
pub struct Saved {
    /// Whether the rule did not exist before.
    pub is_new: bool,
    /// The secrets that were made for webhooks, by the ids of their targets. No other call tells them.
    pub secrets: BTreeMap<String, String>,
}

impl Session {
    /// The rules of a bus by name, without secrets. Webhooks of rules that the user may not change have neither paths, headers nor notes.
    #[io::boxed]
    pub async fn rules(&self, bus: &str) -> Outcome<Vec<(String, Rule)>> {
        let (bus, ownership) = (self.state(bus, Read).await?, self.ownership(bus).await?);
        Ok(bus.present_rules().map(|rule| (rule.name.clone(), secrets::shown(rule, &ownership))).collect())
    }

    /// One rule, as in [`Self::rules`].
    #[io::boxed]
    pub async fn rule(&self, bus: &str, name: &str) -> Outcome<Rule> {
        let (bus, ownership) = (self.state(bus, Read).await?, self.ownership(bus).await?);
        Ok(secrets::shown(bus.rule(name)?, &ownership))
    }

    /// Creates, changes or deletes a rule, and creates its missing topics. `change` gets the present rule, with its logins if the user is its
    /// author. It returns `None` to delete the rule, and can be called more than once.
    /// Events that wait for a removed webhook become dead letters.
    #[io::boxed]
    pub async fn change_rule(
        &self,
        bus: &str,
        name: &str,
        change: &(dyn Fn(Option<Rule>) -> Outcome<Option<Rule>> + Sync),
    ) -> Outcome<Saved> {
        self.change_revision(bus, name, None, change).await
    }

    /// As [`Self::change_rule`]. With a `revision`, the rule must exist, and any other revision fails with `Raced`.
    pub(crate) async fn change_revision(
        &self,
        bus: &str,
        name: &str,
        revision: Option<&str>,
        change: &Change<'_>,
    ) -> Outcome<Saved> {
        names::check("rule", name, NAME_BYTES_MAX)?;
        let _turn = self.buses.turn.lock().await;
        for _ in 0..ATTEMPTS {
            match self.try_change(bus, name, revision, change).await {
                Err(Error::Raced) if revision.is_none() => {}
                saved => return saved,
            }
        }
        Err(Error::Raced)
    }

    /// Calls `visit` with the bus, the name, the author and the settings of each rule that the worker knows. No right is checked.
    pub fn visit_rules(&self, visit: &mut Visit<'_>) {
        let buses = Vec::from_iter(self.store.rules.table.borrow().buses().cloned());
        for bus in buses {
            bus.present_rules().for_each(|it| {
                visit(&bus.name, &it.name, it.current().author.user.as_deref(), &it.current().rule)
            });
        }
    }

    /// Checks a rule as far as that needs no cluster, and numbers the targets that have no ids.
    pub fn check_rule(&self, bus: &str, name: &str, rule: &mut Rule) -> Outcome {
        self.plan(bus, name, rule).map(drop)
    }

    pub(super) fn plan(&self, bus: &str, name: &str, rule: &mut Rule) -> Outcome<Plan> {
        rule.number_targets();
        let plan = Plan::new(bus, name, rule)?;
        rule.topics().try_for_each(|topic| self.check_topic(topic))?;
        if rule
            .targets
            .iter()
            .zip(&plan.targets)
            .any(|(it, plan)| it.topic.as_deref() == Some(bus) && plan.is_whole())
        {
            return Err(Error::invalid(
                "a rule that sends whole events to its own bus would match them again",
            ));
        }
        if rule.targets.iter().any(|target| target.dead_letter_topic.as_deref() == Some(bus)) {
            return Err(Error::invalid("a rule cannot send dead letters to its own bus"));
        }
        let forms = plan.targets.iter().filter_map(|target| target.form.as_ref());
        for host in
            forms.flat_map(|form| form.issuer.iter().chain([&form.address])).map(|address| &address.host)
        {
            if rule.enabled && self.buses.settings.reach.check(host).is_err() {
                return Err(Error::Invalid(format!(
                    "{host} is no public address, and not in {ALLOWED} of the worker"
                )));
            }
        }
        Ok(plan)
    }

    async fn try_change(
        &self,
        bus: &str,
        name: &str,
        revision: Option<&str>,
        change: &Change<'_>,
    ) -> Outcome<Saved> {
        let (mut bus, now_ms) = (self.state(bus, Read).await?, Clock::System.now_ms());
        if let Some(revision) = revision
            && bus.rule(name)?.entry.revision != revision
        {
            return Err(Error::Raced);
        }
        let present = bus.rule(name).ok().map(|rule| rule.current());
        let is_foreign = present.is_some_and(|version| version.author.user.as_deref() != self.user());
        let mut given = present.map(|version| version.rule.clone());
        given
            .iter_mut()
            .filter(|_| is_foreign)
            .flat_map(Rule::webhooks_mut)
            .for_each(|(_, it)| secrets::hide_login(it));
        let mut changed = change(given)?;
        if let Some((rule, present)) = changed.as_mut().zip(present) {
            rule.adopt_text_attributes(&present.rule);
        }
        if changed.is_none() && !bus.exists() {
            return Ok(Saved::default());
        }
        if let Some(present) = present {
            self.ownership(&bus.name).await?.require(&present.author.user, name)?;
        }
        let mut entry = bus.rules.get(name).map(|rule| rule.entry.clone()).unwrap_or_default();
        let known = std::mem::replace(&mut entry.revision, names::new_id());
        entry.is_deleted = changed.is_none();
        let mut rule = changed.unwrap_or(Rule { enabled: false, ..Rule::default() });
        present.inspect(|present| rule.adopt_ids(&present.rule));
        let plan = self.plan(&bus.name, name, &mut rule)?;
        let borrows_login = is_foreign && rule.webhooks_mut().any(|(_, it)| secrets::has_hidden_login(it));
        let secrets = secrets::carry_over((&bus.name, name), &mut entry, &mut rule, now_ms)?;
        // Who has lost a right can still switch a rule off.
        let user = self.author(&if rule.enabled { needs(&bus.name, &rule) } else { Vec::new() }).await?;
        // A rule that is only switched or described stays with its author, and does not gain the rights of an operator.
        let author = match present.filter(|it| it.rule.acts_like(&rule) && (is_foreign || !rule.enabled)) {
            Some(present) => present.author.clone(),
            None if borrows_login => {
                return Err(Error::Forbidden(format!(
                    "{name} has credentials of another user: give its secret again"
                )));
            }
            None => user,
        };
        if present.is_none_or(|it| !it.rule.enabled || it.rule.schedule != rule.schedule) {
            entry.scheduled_ms = now_ms;
        }
        let decide = |bus: &BusState, (end, routed): &(Mark, Mark)| {
            if bus.rules.get(name).map_or("", |rule| &rule.entry.revision) != known {
                return Err(Error::Raced);
            }
            let mut entry = entry.clone();
            let version = Version::new(end.clone(), author.clone(), rule.clone());
            add_version(&mut entry, version, routed)?;
            check_limits(bus, name, &entry, &plan)?;
            Ok(records(bus, name, &entry, routed))
        };
        let (is_new, missing) = (present.is_none(), self.missing_targets(&bus.name, &rule).await?);
        if !bus.exists() || !missing.is_empty() {
            // A rule that is refused must leave no topic behind.
            decide(&bus, &self.marks(&bus).await?).and_then(within_limit)?;
            bus = self.established(bus).await?;
            self.create_topics(self.admin(), &missing).await?;
        }
        let marks = self.marks(&bus).await?;
        self.store.change(&|rules| decide(rules.same_bus(&bus)?, &marks)).await?;
        Ok(Saved { is_new, secrets })
    }

    /// The end of a bus, and how far it is routed.
    async fn marks(&self, bus: &BusState) -> Outcome<(Mark, Mark)> {
        if !bus.exists() {
            return Ok(Default::default());
        }
        let committed = self.buses.admin.list_group_offsets(&names::group(&bus.name)).await?;
        let extent = topics::extent(&self.buses.admin, &bus.name).await?;
        let routed = extent.position(&committed, &bus.entry.since);
        Ok((extent.end, routed))
    }
}
