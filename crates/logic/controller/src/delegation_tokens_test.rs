//! The life of a delegation token, and which groups it has.

use security::{GroupSource, Groups, Identity, Principal, TokenSecret};
use types::{NodeId, Uuid};

use crate::ControllerError::*;
use crate::delegation_tokens::{NewToken, REQUESTED_MAX};
use crate::fixture::Cluster;
use crate::token_index::TokenIndex;

const ID: Uuid = Uuid::from_halves(7, 7);

fn member(name: &str, groups: &[&str]) -> Identity {
    Identity { groups: Groups::new(groups).ok(), ..Identity::from(Principal::user(name)) }
}

/// Ann asks for it, and bob may renew it.
fn new_token(owner: &str, groups: &[&str]) -> NewToken {
    NewToken {
        owner: Principal::user(owner),
        requester: member("ann", groups),
        renewers: vec![Principal::user("bob")],
        lifetime_ms_max: 150,
    }
}

/// A cluster with a token that expires at 100, and its HMAC.
fn issue(new: &NewToken, uses_groups: bool) -> (Cluster, Vec<u8>) {
    let mut cluster = Cluster::of(0);
    let settings: &[&str] = if uses_groups { &[config::GROUPS_CLAIM] } else { &[] };
    cluster.register_with(NodeId(1), |new| new.features.extend(metadata::group_features(settings)));
    assert_eq!(cluster.controller.decide_create_token(new, ID, 0), Err(TokensDisabled));
    cluster.controller.settings.properties.set("delegation.token.secret.key", " k ");
    cluster.controller.settings.properties.set("delegation.token.expiry.time.ms", "100");
    let decision = cluster.controller.decide_create_token(new, ID, 0).expect("created");
    cluster.append(&decision.records);
    (cluster, TokenSecret::new("k").hmac(&ID.to_string()))
}

fn stored_groups(cluster: &Cluster) -> Option<Groups> {
    cluster.controller.image().delegation_tokens.owner(&ID.to_string()).expect("it exists").groups
}

#[test]
fn the_tokens_of_a_requester_are_limited_in_size_and_number() {
    let new = new_token("joe", &[]);
    let (mut cluster, _) = issue(&new, false);
    let crowded = NewToken { renewers: vec![Principal::user("bob"); 5000], ..new.clone() };
    assert!(matches!(cluster.controller.decide_create_token(&crowded, ID, 0), Err(InvalidRequest { .. })));
    let mut token = cluster.controller.decide_create_token(&new, ID, 0).expect("created").response;
    let more = (1..REQUESTED_MAX).map(|number| {
        token.token_id = number.to_string();
        metadata::MetadataRecord::from(token.clone())
    });
    cluster.append(&more.collect::<Vec<_>>());
    assert_eq!(cluster.controller.decide_create_token(&new, ID, 0), Err(TooManyTokens));
    let of_joe = NewToken { requester: Identity::from(Principal::user("joe")), ..new };
    assert!(cluster.controller.decide_create_token(&of_joe, ID, 0).is_ok());
}

#[test]
fn owner_and_renewers_change_a_token_within_its_lifetime() {
    let (cluster, hmac) = issue(&new_token("joe", &[]), false);
    let controller = &cluster.controller;
    for (user, period_ms, now_ms, renewed, expired) in [
        ("joe", 5, 10, Ok(15), Ok(15)),
        ("bob", -1, 10, Ok(110), Ok(10)),
        ("bob", i64::MAX, 10, Ok(110), Ok(150)),
        ("bob", 0, 100, Ok(150), Ok(100)),
        ("ann", 5, 10, Err(TokenOfOthers), Err(TokenOfOthers)),
        ("ann", 5, 101, Err(TokenExpired), Err(TokenOfOthers)),
        ("joe", 5, 101, Err(TokenExpired), Err(TokenExpired)),
        ("joe", -1, 101, Err(TokenExpired), Ok(101)),
    ] {
        let user = member(user, &[]);
        assert_eq!(
            controller.decide_renew_token(&user, &hmac, period_ms, now_ms).map(|it| it.response),
            renewed
        );
        assert_eq!(
            controller.decide_expire_token(&user, &hmac, period_ms, now_ms).map(|it| it.response),
            expired
        );
        assert_eq!(controller.decide_renew_token(&user, &[], period_ms, now_ms), Err(UnknownToken));
    }
    assert_eq!([100, 101].map(|now_ms| controller.decide_sweep_tokens(now_ms).records.len()), [0, 1]);
}

#[test]
fn a_token_keeps_the_groups_of_an_owner_who_has_asked_for_it() {
    let groups = |new: NewToken, uses_groups| {
        let (mut cluster, hmac) = issue(&new, uses_groups);
        let renewed =
            cluster.controller.decide_renew_token(&member("bob", &["other"]), &hmac, 5, 1).expect("renewed");
        cluster.append(&renewed.records);
        stored_groups(&cluster)
    };
    assert_eq!(groups(new_token("ann", &["ops"]), true), Groups::new(&["ops"]).ok());
    assert_eq!(groups(new_token("ann", &[]), true), Some(Groups::default()));
    assert_eq!(groups(new_token("joe", &["ops"]), true), None);
}

#[test]
fn a_token_of_a_user_with_unknown_groups_has_unknown_groups() {
    let settings = GroupSource::ALL.map(GroupSource::setting);
    assert_eq!(settings, [config::GROUPS_CLAIM, config::GROUPS_CERTIFICATE_FIELD]);
    let new = NewToken { requester: Principal::user("ann").into(), ..new_token("ann", &[]) };
    assert_eq!(stored_groups(&issue(&new, true).0), None);
}

#[test]
fn an_owner_cannot_prolong_the_groups_that_it_has_left() {
    // Ann holds the token that she has requested for joe, so it must not get his groups.
    for (owner, groups, latest_ms) in [("ann", Groups::new(&["guests"]).ok(), 110), ("joe", None, 150)] {
        let (mut cluster, hmac) = issue(&new_token(owner, &["ops"]), true);
        let moved = member(owner, &["guests"]);
        let renewed = cluster.controller.decide_renew_token(&moved, &hmac, -1, 10).expect("renewed");
        let delayed = cluster.controller.decide_expire_token(&moved, &hmac, i64::MAX, 10).expect("delayed");
        assert_eq!(delayed.response, latest_ms);
        for decision in [renewed, delayed] {
            cluster.append(&decision.records);
            assert_eq!(stored_groups(&cluster), groups);
        }
    }
}

#[test]
fn long_lists_of_renewers_use_up_the_room_of_a_requester() {
    let new = NewToken { renewers: vec![Principal::user("bob"); 4000], ..new_token("ann", &[]) };
    let (mut cluster, _) = issue(&new, false);
    // 131 tokens of 32,016 bytes fit.
    for number in 1..131 {
        let created = cluster.controller.decide_create_token(&new, Uuid::from_halves(8, number), 0);
        cluster.append(&created.expect("it fits").records);
    }
    assert_eq!(cluster.controller.decide_create_token(&new, ID, 0), Err(TooManyTokens));
}

#[test]
fn the_index_finds_a_token_by_its_whole_hmac_until_it_is_removed() {
    let (mut cluster, hmac) = issue(&new_token("ann", &[]), false);
    let (secret, id) = (TokenSecret::new("k"), ID.to_string());
    let loaded = TokenIndex::of(cluster.controller.image(), &cluster.controller.settings.properties);
    let mut similar = hmac.clone();
    similar[63] ^= 1;
    for index in [&loaded, &cluster.controller.token_index] {
        assert_eq!(index.find(&secret, &hmac), Some(id.as_str()));
        assert_eq!([index.find(&secret, &similar), index.find(&secret, &hmac[..32])], [None, None]);
    }
    let swept = cluster.controller.decide_sweep_tokens(101);
    cluster.append(&swept.records);
    assert_eq!(cluster.controller.token_index.find(&secret, &hmac), None);
}
