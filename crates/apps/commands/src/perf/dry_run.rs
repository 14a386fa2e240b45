//! `--dry-run` of measurements that send records.

use client::admin::Admin;
use client::producer::Acks;
use operations::arguments::ChangeArguments;
use operations::refusals;
use terminal::failure::Failure;
use terminal::output::{Report, Value, View, words};

/// Checks that the topic takes records from this user, and prints how many records would be sent.
pub(super) async fn preview(
    admin: &Admin,
    topic: &str,
    records: u64,
    acks: Acks,
    change: &ChangeArguments,
) -> Result<(), Failure> {
    refusals::of_writing(admin, topic, None, acks).await?;
    let outcome = format!("{} would be sent", words::counted(records, "record"));
    let item = Value::object([("name", topic.into()), ("outcome", outcome.into())]);
    Report::one(item, View::Sentences("{outcome} to {name}")).print(&change.ask.output.output)
}
