//! `milena jms purge` and `delete`.

use std::slice;

use client::ErrorCode;
use client::admin::Admin;
use operations::caller::Caller;
use operations::jms::{self, Entry};
use operations::loss;
use operations::rights::ALTER;
use operations::workers::json::{count, is};
use operations::workers::{items, segment, text};
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};
use web::client::Method;

use super::ChangingArguments;

pub(super) fn purge(arguments: &ChangingArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    change(arguments, caller, "purged", async |entry, _| {
        if entry.kind == "topic" {
            return Err(Failure::usage(
                "jms",
                format!("{} is a topic: purge one of its subscriptions", entry.name),
            ));
        }
        warn_of_waiting(entry, caller);
        if !arguments.change.dry_run {
            entry.server.call(Method::POST, &format!("{}/purge", path(entry)), None).await?;
        }
        Ok(())
    })
}

pub(super) fn delete(arguments: &ChangingArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    change(arguments, caller, "deleted", async |entry, admin| {
        let is_applied = !arguments.change.dry_run;
        if entry.kind == "subscription" {
            warn_of_waiting(entry, caller);
            return if is_applied {
                entry.server.call(Method::DELETE, &path(entry), None).await.map(drop)
            } else {
                Ok(())
            };
        }
        let (topic, subscriptions) =
            (text(&entry.destination, "topic").to_owned(), items(&entry.destination, "subscriptions"));
        let consumers = subscriptions.iter().map(|it| items(it, "consumers").len() as i64).sum::<i64>();
        if consumers + count(&entry.destination, "other_subscribers") + count(&entry.destination, "producers")
            > 0
        {
            return Err(Failure::usage(
                "jms",
                format!(
                    "{} has producers or consumers, which would create it again: stop them first",
                    entry.name
                ),
            ));
        }
        let durable = subscriptions.iter().filter(|it| text(it, "kind") == "topic").count();
        if durable > 0 {
            caller.warn(format!("this deletes {}", words::counted(durable, "durable subscription")));
        }
        if is(&entry.destination, "is_topic") && entry.kind == "queue" {
            caller
                .warn(format!("this also deletes the JMS topic {}, which has the same records", entry.name));
        }
        match admin.describe_topics(slice::from_ref(&topic)).await?.into_values().next().transpose() {
            Err(error) if error.code() == Some(ErrorCode::UnknownTopicOrPartition) => {}
            _ if !is(&entry.destination, "is_trimmed") => {
                caller.warn(format!("the topic {topic} stays, because the server has not created it; a new queue would start with its oldest record"));
            }
            described => {
                loss::warn_of_deletion(admin, caller, &Vec::from_iter(&described?)).await;
                if is_applied {
                    admin.delete_topics(&[topic]).await?.into_values().collect::<Result<(), _>>()?;
                }
            }
        }
        if is_applied {
            entry
                .server
                .call(Method::DELETE, &format!("/destinations/{}", segment(&entry.name)), None)
                .await?;
        }
        Ok(())
    })
}

fn change(
    ChangingArguments { name, servers, change }: &ChangingArguments,
    caller: &Caller<'_>,
    done: &str,
    work: impl AsyncFnOnce(&Entry, &Admin) -> Result<(), Failure>,
) -> Result<(), Failure> {
    let kind = caller.ask(&change.ask, async |admin| {
        let entry =
            jms::named(jms::entries(servers, admin, &change.ask.cluster, caller, ALTER).await?, name)?
                .remove(0);
        work(&entry, admin).await.map(|()| entry.kind)
    })?;
    let item = Value::object([
        ("name", name.as_str().into()),
        ("kind", kind.into()),
        ("outcome", change.done(done).into()),
    ]);
    caller.show(&change.ask, Report::one(item, View::Sentences("{kind} {name} {outcome}")))
}

fn path(entry: &Entry) -> String {
    format!("/subscriptions/{}", segment(text(&entry.subscription, "id")))
}

fn warn_of_waiting(Entry { subscription, name, .. }: &Entry, caller: &Caller<'_>) {
    let waiting = count(subscription, "backlog") - count(subscription, "unacknowledged");
    if waiting > 0 {
        caller.warn(format!(
            "this drops up to {} of {name} that nobody has received",
            words::counted(waiting, "message")
        ));
    }
}
