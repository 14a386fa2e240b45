//! `POST /groups/{group}/ack`: tells the brokers what has become of records, and answers when they have stored that.

use std::collections::BTreeMap;

use client::share_consumer::AcknowledgeType;
use types::{Offset, PartitionIndex, Uuid};

use super::queue::{Member, parse_receipt};
use crate::call::{Answer, Call, no_content};
use crate::error::{ApiError, Code};
use crate::json::{Json, object};
use crate::lease::Lease;

const RECEIPTS_MAX: usize = 10_000;

/// The acknowledgements for one member, each with its receipt.
type Wanted<'a> = BTreeMap<((PartitionIndex, Offset), Uuid), (AcknowledgeType, &'a str)>;

pub(crate) async fn acknowledge(mut call: Call) -> Answer {
    let body: BTreeMap<String, Vec<String>> = call.body().await?;
    let invalid = |reason: String| Code::InvalidBody.because(reason);
    if body.values().map(Vec::len).sum::<usize>() > RECEIPTS_MAX {
        return Err(invalid(format!("a request has at most {RECEIPTS_MAX} receipts")));
    }
    let mut by_member = BTreeMap::<_, Wanted<'_>>::new();
    for (word, receipts) in &body {
        let kind = match word.as_str() {
            "accept" => AcknowledgeType::Accept,
            "release" => AcknowledgeType::Release,
            "reject" => AcknowledgeType::Reject,
            "renew" => AcknowledgeType::Renew,
            _ => return Err(invalid(format!("expected accept, release, reject or renew, not {word}"))),
        };
        for receipt in receipts {
            let (member, place, delivery) =
                parse_receipt(receipt).ok_or_else(|| invalid(format!("{receipt:?} is no receipt")))?;
            if by_member.entry(member).or_default().insert((place, delivery), (kind, receipt)).is_some() {
                return Err(invalid(format!("{receipt} occurs twice")));
            }
        }
    }
    let mut failures = Vec::new();
    for (name, wanted) in by_member {
        if let Some(lease) =
            Lease::<Member>::find(&call.user, &(call.path.text("group").to_owned(), name.to_owned()))
            && let Some(mut member) = lease.hold().await
        {
            settle(&mut member, wanted, &mut failures).await;
        } else {
            failures.extend(wanted.into_values().map(|(_, receipt)| not_locked(receipt)));
        }
    }
    if failures.is_empty() {
        return no_content();
    }
    let error = Code::NotLocked
        .because("the records in `failures` may be delivered again; all others are acknowledged");
    Ok(call.respond(error.status(), &error.json().with("failures", &failures)))
}

async fn settle(member: &mut Member, wanted: Wanted<'_>, failures: &mut Vec<Json>) {
    let mut sent = Vec::new();
    for ((place, delivery), (kind, receipt)) in wanted {
        match member.locked.get(&place).filter(|locked| locked.delivery == delivery) {
            Some(locked) if member.consumer.acknowledge(&locked.record, kind).is_ok() => {
                sent.push((locked.record.partition.clone(), receipt));
                if kind != AcknowledgeType::Renew {
                    member.locked.remove(&place);
                }
            }
            _ => failures.push(not_locked(receipt)),
        }
    }
    let results = member.consumer.commit().await;
    for (partition, receipt) in sent {
        match results.get(&partition) {
            Some(Ok(())) => {}
            Some(Err(error)) => failures.push(failure(receipt, &error.clone().into())),
            None => failures.push(not_locked(receipt)),
        }
    }
}

fn not_locked(receipt: &str) -> Json {
    failure(
        receipt,
        &Code::NotLocked.because("the receipt is used or expired, or is from another server, group or login"),
    )
}

fn failure(receipt: &str, error: &ApiError) -> Json {
    object! { "receipt": receipt }.and(&error.json())
}
