//! The signatures of Standard Webhooks, and those of GitHub.

use aws_lc_rs::{digest, hmac};
use security::Secret;
use types::base64;

use crate::event::Ticket;
use crate::names::random;

/// How far the time of an incoming webhook may be from ours.
const TOLERANCE_SECONDS: u64 = 300;

pub(crate) fn new_secret() -> String {
    format!("whsec_{}", base64::encode(&random::<32>()))
}

pub(crate) fn key(secret: &str) -> Result<hmac::Key, &'static str> {
    let bytes = base64::decode_optional_padding(secret.strip_prefix("whsec_").unwrap_or(secret));
    let bytes = bytes.filter(|bytes| (16..=128).contains(&bytes.len()));
    Ok(hmac::Key::new(hmac::HMAC_SHA256, &bytes.ok_or("a secret is whsec_ and 16 to 128 bytes in Base64")?))
}

/// `webhook-id`: the same in each attempt and after a send-back, and new in a replay.
pub(crate) fn delivery_id(Ticket { run, partition, offset, timestamp_ms, route, .. }: &Ticket) -> String {
    let place = format!("{run}/{partition}/{offset}/{timestamp_ms}/{}/{}", route.rule, route.target);
    format!("msg_{}", hex::encode(&digest::digest(&digest::SHA256, place.as_bytes()).as_ref()[..16]))
}

pub(crate) fn sign(key: &hmac::Key, id: &str, seconds: i64, body: &[u8]) -> String {
    let mut context = hmac::Context::with_key(key);
    context.update(format!("{id}.{seconds}.").as_bytes());
    context.update(body);
    format!("v1,{}", base64::encode(context.sign().as_ref()))
}

/// Takes the headers `webhook-id`, `webhook-timestamp` and `webhook-signature`.
pub(crate) fn verify(secret: &str, headers: [&str; 3], body: &[u8], now_ms: i64) -> Result<(), &'static str> {
    let [id, timestamp, signatures] = headers;
    let seconds = timestamp.parse().ok().filter(|it: &i64| it.abs_diff(now_ms / 1000) <= TOLERANCE_SECONDS);
    let seconds =
        seconds.ok_or("webhook-timestamp is missing, or more than five minutes from the worker's clock")?;
    let expected = Secret::from(sign(&key(secret)?, id, seconds, body));
    let is_signed = signatures.split(' ').any(|given| Secret::from(given) == expected);
    is_signed.then_some(()).ok_or("webhook-signature does not match")
}

/// Takes the header `x-hub-signature-256`.
pub(crate) fn verify_github(secret: &str, signature: &str, body: &[u8]) -> Result<(), &'static str> {
    let tag = hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, secret.as_bytes()), body);
    let is_signed = Secret::from(signature) == Secret::from(format!("sha256={}", hex::encode(tag.as_ref())));
    is_signed.then_some(()).ok_or("x-hub-signature-256 does not match")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_signature_covers_the_id_the_time_and_the_body() {
        let secret = new_secret();
        let signed = format!("v1,other {}", sign(&key(&secret).unwrap(), "a", 1000, b"{}"));
        let check = |id, time, body: &str, now_ms| {
            verify(&secret, [id, time, &signed], body.as_bytes(), now_ms).is_ok()
        };
        assert!(check("a", "1000", "{}", 1_300_000));
        assert!(!check("a", "1000", "{}", 1_301_000) && !check("a", "1000", "{}", 699_000));
        assert!(!check("b", "1000", "{}", 1_000_000) && !check("a", "1001", "{}", 1_000_000));
        assert!(!check("a", "1000", "[]", 1_000_000));
    }
}
