//! The rows of `milena usage`, the largest first.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use client::admin::teams::{AccountUsage, TopicUsage, Usage};
use operations::teams::{name, stored_bytes};
use teams::{Teams, is_service_topic};
use terminal::output::{Column, Value, column};

/// The row for the topics of brokers and services.
const INTERNAL: &str = "(internal)";

const STORED: Column = column("STORED", "stored_bytes");
const LOCAL: Column = column("LOCAL", "local_bytes");
const REMOTE: Column = column("REMOTE", "remote_bytes");
const WRITTEN: Column = column("WRITTEN", "written_bytes");
const READ: Column = column("READ", "read_bytes");
const LAST_USED: Column = column("LAST-USED", "last_used");
const PARTITIONS: Column = column("PARTITIONS", "partitions");
const TOPIC: Column = column("TOPIC", "name");
const TEAM: Column = column("TEAM", "team");

const OF_TEAMS: &[Column] =
    &[column("TEAM", "name"), column("TOPICS", "topics"), PARTITIONS, STORED, LOCAL, REMOTE, WRITTEN, READ];
const OF_TOPICS: &[Column] = &[TOPIC, TEAM, PARTITIONS, STORED, LOCAL, REMOTE, WRITTEN, READ, LAST_USED];
const OF_USERS: &[Column] = &[column("USER", "name"), TEAM, WRITTEN, READ, LAST_USED];
const OF_IDLE: &[Column] = &[TOPIC, TEAM, PARTITIONS, STORED, LOCAL, REMOTE];

type Rows = (&'static [Column], Vec<Value>);

/// The topics and the accounts of one row.
#[derive(Default)]
struct Sum<'a> {
    team: Option<&'a str>,
    topics: Vec<&'a TopicUsage>,
    accounts: Vec<&'a AccountUsage>,
    lacks_sizes: bool,
}

/// A member sees what other teams have read of its topics by topic, and here only its own teams.
pub(super) fn by_team(usage: &Usage, teams: &Teams, sees_all: bool) -> Rows {
    let own = teams.iter().filter(|team| !team.prefix().is_empty());
    let mut sums = BTreeMap::<&str, Sum<'_>>::from_iter(own.map(|team| (team.name(), Sum::default())));
    usage.topics.iter().for_each(|topic| sums.entry(owner(topic)).or_default().topics.push(topic));
    for account in usage.accounts.iter().filter(|it| it.written_bytes + it.read_bytes > 0) {
        if sees_all || sums.contains_key(&*account.team) {
            sums.entry(name(&account.team)).or_default().accounts.push(account);
        }
    }
    items(OF_TEAMS, sums)
}

/// A deleted topic, and one that another team owns, has a row without sizes.
pub(super) fn by_topic(usage: &Usage, sees_all: bool) -> Rows {
    let mut sums = BTreeMap::from_iter(usage.topics.iter().map(of_topic));
    for account in &usage.accounts {
        let is_used = account.written_bytes + account.read_bytes > 0;
        if is_used && (sees_all || !account.user.is_empty()) || sums.contains_key(&*account.topic) {
            sums.entry(&account.topic)
                .or_insert(Sum { lacks_sizes: true, ..Sum::default() })
                .accounts
                .push(account);
        }
    }
    items(OF_TOPICS, sums)
}

/// A user in several teams has a row for each.
pub(super) fn by_user(usage: &Usage) -> Rows {
    let mut sums = BTreeMap::<(&str, &str), Sum<'_>>::new();
    for account in usage.accounts.iter().filter(|it| !it.user.is_empty()) {
        let new = || Sum { team: Some(name(&account.team)), ..Sum::default() };
        sums.entry((&account.user, &account.team)).or_insert_with(new).accounts.push(account);
    }
    items(OF_USERS, sums.into_iter().map(|((user, _), sum)| (user, sum)))
}

pub(super) fn idle(usage: &Usage) -> Rows {
    let used = BTreeSet::from_iter(usage.accounts.iter().map(|account| &account.topic));
    let idle = usage.topics.iter().filter(|it| !used.contains(&it.name) && !is_service_topic(&it.name));
    items(OF_IDLE, idle.map(of_topic))
}

fn owner(topic: &TopicUsage) -> &str {
    if is_service_topic(&topic.name) { INTERNAL } else { name(&topic.team) }
}

fn of_topic(topic: &TopicUsage) -> (&str, Sum<'_>) {
    (&topic.name, Sum { team: Some(owner(topic)), topics: vec![topic], ..Sum::default() })
}

fn items<'a>(columns: &'static [Column], sums: impl IntoIterator<Item = (&'a str, Sum<'a>)>) -> Rows {
    let mut sums = Vec::from_iter(sums);
    sums.sort_by_cached_key(|(_, sum)| {
        Reverse((sum.size(|it| it.stored_bytes), sum.traffic(|it| it.written_bytes + it.read_bytes)))
    });
    let item = |(name, sum): (&str, Sum<'_>)| {
        let Value::Object(mut fields) = sum.item(name) else { unreachable!("an item is an object") };
        fields.retain(|(key, _)| columns.iter().any(|column| column.key == key));
        Value::Object(fields)
    };
    (columns, sums.into_iter().map(item).collect())
}

impl Sum<'_> {
    fn size(&self, part: fn(&TopicUsage) -> i64) -> i64 {
        self.topics.iter().map(|topic| part(topic)).sum()
    }

    fn traffic(&self, part: fn(&AccountUsage) -> i64) -> i64 {
        self.accounts.iter().map(|account| part(account)).sum()
    }

    fn item(&self, name: &str) -> Value {
        let is_known = !self.lacks_sizes && self.topics.iter().all(|topic| stored_bytes(topic).is_some());
        let size = |part| is_known.then(|| Value::bytes(self.size(part))).into();
        Value::object([
            ("name", name.into()),
            ("team", self.team.into()),
            ("topics", self.topics.len().into()),
            ("partitions", (!self.lacks_sizes).then(|| self.size(|it| it.partitions.into())).into()),
            ("stored_bytes", size(|it| it.stored_bytes)),
            ("local_bytes", size(|it| it.local_bytes)),
            ("remote_bytes", size(|it| it.remote_bytes)),
            ("written_bytes", Value::bytes(self.traffic(|it| it.written_bytes))),
            ("read_bytes", Value::bytes(self.traffic(|it| it.read_bytes))),
            ("last_used", self.accounts.iter().map(|it| it.last_ms).max().map(Value::time_ms).into()),
        ])
    }
}
