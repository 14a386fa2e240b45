//! Decoding, references, and the limits of the caches.

use std::collections::BTreeMap;

use serde::Deserialize;
use tokio::time::Instant;

use super::{Scripted, client_of, found, unknown};
use crate::cache::{Cache, MISS_LIFETIME, MISSES_MAX, Misses};
use crate::{Decoded, Encoded, JsonStyle, Part, RegistryClient, RegistryError, SchemaId};

async fn decode(
    client: &RegistryClient,
    header: Option<&[u8]>,
    bytes: &[u8],
) -> Result<String, RegistryError> {
    Ok(client.decode(Encoded { topic: "t", part: Part::Value, header, bytes }, JsonStyle::Plain).await?.json)
}

#[tokio::test]
async fn a_schema_is_fetched_once_with_the_references_of_its_context() {
    const REFERENCE: &str =
        r#","subject":":.lab:t-value","references":[{"name":"E","subject":"e","version":2}]"#;
    let registry = Scripted::start(|line| match line {
        "GET /schemas/ids/1?referenceFormat=qualified&subject=t-value" => found(r#"["null","E"]"#, REFERENCE),
        // It refers to itself.
        "GET /subjects/%3A%2Elab%3Ae/versions/2?deleted=true" => {
            found(r#"{"type":"enum","name":"E","symbols":["A"]}"#, REFERENCE)
        }
        "GET /schemas/guids/01010101-0101-0101-0101-010101010101?referenceFormat=qualified" => {
            found(r#""int""#, "")
        }
        _ => unknown(),
    });
    let client = client_of(&registry.url, &[]);
    for _ in 0..3 {
        assert_eq!(decode(&client, None, &[0, 0, 0, 0, 1, 2, 0]).await.as_deref(), Ok(r#""A""#));
        assert_eq!(decode(&client, Some(&[1; 17]), &[14]).await.as_deref(), Ok("7"));
        assert!(matches!(decode(&client, None, &[0, 0, 0, 0, 1, 9]).await, Err(RegistryError::Data(_))));
        assert!(matches!(decode(&client, None, b"text").await, Err(RegistryError::NoId(_))));
    }
    assert_eq!(registry.count(), 3);
}

#[tokio::test]
async fn noise_costs_few_requests_and_hides_no_small_id() {
    let registry =
        Scripted::start(|line| if line.contains("/ids/1?") { found(r#""int""#, "") } else { unknown() });
    let client = client_of(&registry.url, &[]);
    for number in 1..5000_u64 {
        let noise = (number.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> 8).to_be_bytes();
        assert!(decode(&client, None, &noise).await.unwrap_err().is_about_record());
    }
    assert_eq!(decode(&client, None, &[0, 0, 0, 0, 1, 2]).await.as_deref(), Ok("1"));
    assert!(registry.count() < 1000, "{}", registry.count());
}

#[test]
fn an_unknown_id_is_asked_for_again_later() {
    let (mut misses, now, id) = (Misses::default(), Instant::now(), SchemaId::Number);
    (0..MISSES_MAX as i32)
        .for_each(|number| misses.note(id(number), RegistryError::UnknownId(id(number)), now));
    assert_eq!(misses.refusal(id(1), now), Some(RegistryError::UnknownId(id(1))));
    assert_eq!(misses.refusal(id(999), now), Some(RegistryError::NotAsked(id(999))));
    assert_eq!(misses.refusal(id(1), now + MISS_LIFETIME), None);
}

#[test]
fn a_full_cache_keeps_what_is_in_use() {
    let mut cache = Cache::default();
    for key in 0..1100 {
        cache.insert(key, (), 1);
        assert!(cache.get(&0).is_some());
    }
    assert_eq!((cache.get(&100), cache.get(&101)), (None, Some(())));
    cache.insert(-1, (), 9 << 20);
    assert_eq!((cache.get(&0), cache.get(&-1)), (None, Some(())));
}

#[test]
fn serde_reads_quoted_integers_and_exact_decimals() {
    #[derive(Debug, PartialEq, Deserialize)]
    enum Choice {
        Bare,
        Wrapped(Option<u8>),
    }
    let decoded = |json: &str| Decoded { json: json.into(), id: SchemaId::Number(1) };
    let json = decoded(r#"["9007199254740993",1.10,{"1":"Bare","2":{"Wrapped":null}}]"#);
    let choices = BTreeMap::from([(1, Choice::Bare), (2, Choice::Wrapped(None))]);
    assert_eq!(json.deserialize().ok(), Some((9_007_199_254_740_993_i64, "1.10".to_owned(), choices)));
    assert!(decoded("300").deserialize::<u8>().is_err());
}
