//! Teams, their rules, and their ACLs.

use crate::{Action, Change, Limit, NO_TEAM, Teams};

/// `settings` are `KEY=VALUE`, a bare key for an empty value, or `-KEY`.
pub(crate) fn change(team: &str, action: Action, settings: &str) -> Change {
    let setting = |text: &str| match (text.strip_prefix('-'), text.split_once('=')) {
        (Some(key), _) => (key.to_owned(), None),
        (_, Some((key, value))) => (key.to_owned(), Some(value.to_owned())),
        _ => (text.to_owned(), Some(String::new())),
    };
    Change { settings: settings.split_whitespace().map(setting).collect(), ..Change::new(team, action) }
}

fn two_teams() -> Teams {
    let changes = [
        change("risk", Action::Create, "prefix=risk. member/User:ann share/risk.scores/shop/read storage=-1"),
        change("shop", Action::Create, "prefix=shop. member/User:bob member/Group:sales partitions=7"),
        change(NO_TEAM, Action::Update, "storage=100 partitions=5"),
    ];
    Teams::default().changed(&changes).unwrap()
}

fn who(principal: &str) -> Vec<String> {
    vec![principal.to_owned()]
}

#[test]
fn a_limit_is_the_teams_own_or_else_the_default() {
    let teams = two_teams();
    let of = |team| [Limit::Storage, Limit::Partitions].map(|limit| teams.limits(team).get(limit));
    assert_eq!(of("risk"), [None, Some(5)]);
    assert_eq!(of("shop"), [Some(100), Some(7)]);
    assert_eq!(of(NO_TEAM), [Some(100), Some(5)]);
    let holders = ["risk.a", "risk", "sales", "_schemas", "_mine"].map(|topic| teams.holder_of(topic));
    assert_eq!(holders, [Some("risk"), Some(NO_TEAM), Some(NO_TEAM), None, Some(NO_TEAM)]);
}

#[test]
fn a_request_counts_for_the_clients_team_or_else_for_the_owner() {
    let teams = two_teams();
    assert_eq!(teams.payer(&who("User:ann"), "risk.scores"), "risk");
    assert_eq!(teams.payer(&who("Group:sales"), "risk.scores"), "shop");
    assert_eq!(teams.payer(&who("User:bob"), "other"), "shop");
    assert_eq!(teams.payer(&who("User:connect"), "risk.scores"), "risk");
    assert_eq!(teams.payer(&who("User:connect"), "other"), NO_TEAM);
}

#[test]
fn a_member_sees_of_other_teams_only_what_they_share() {
    let teams = two_teams();
    let visible = teams.visible_to(&who("User:bob"));
    assert_eq!(visible.get("shop"), teams.get("shop"));
    assert_eq!(
        Vec::from_iter(visible.get("risk").unwrap().settings().keys()),
        ["share/risk.scores/shop/read"]
    );
    assert_eq!(teams.visible_to(&who("User:ann")).get("shop"), None);
}

#[test]
fn each_acl_of_a_team_is_recognised_and_no_other() {
    let teams = two_teams();
    assert_eq!([teams.acls_of("risk").len(), teams.acls_of("shop").len()], [6 + 4, 12 + 4]);
    for acl in teams.acls_of("risk").into_iter().chain(teams.acls_of("shop")) {
        assert!(teams.granting(&acl).is_some(), "{acl:?}");
        let of_other = security::acl::Acl { principal: "User:eve".to_owned(), ..acl };
        assert_eq!(teams.granting(&of_other), None);
    }
}

#[test]
fn a_deleted_team_loses_the_topics_shared_with_it() {
    let teams = two_teams().changed(&[Change::new("shop", Action::Delete)]).unwrap();
    assert_eq!(teams.get("risk").unwrap().shares().count(), 0);
    assert_eq!(teams.owner_of("shop.a"), None);
}

#[test]
fn two_teams_can_swap_prefixes_in_one_request() {
    let swap =
        [change("risk", Action::Replace, "prefix=shop."), change("shop", Action::Replace, "prefix=risk.")];
    let teams = two_teams().changed(&swap).unwrap();
    assert_eq!(["risk.a", "shop.a"].map(|it| teams.holder_of(it)), [Some("shop"), Some("risk")]);
}

#[test]
fn invalid_changes_are_rejected_with_their_reason() {
    let crowd = (0..2_000).map(|number| format!("member/User:u{number} ")).collect::<String>();
    for (team, action, settings, reason) in [
        ("risk", Action::Create, "prefix=x.", "already exists"),
        ("new", Action::Update, "storage=1", "no team"),
        ("a/b", Action::Create, "prefix=x.", "a name has"),
        ("new", Action::Create, "", "needs a prefix"),
        ("risk", Action::Update, "-prefix", "needs a prefix"),
        ("new", Action::Create, "prefix=risk.eu.", "overlaps risk."),
        ("new", Action::Create, "prefix=ri", "overlaps risk."),
        ("new", Action::Create, "prefix=risk.", "overlaps risk."),
        ("new", Action::Create, "prefix=x*", "only letters"),
        ("new", Action::Create, "prefix=_", "access to __cluster_metadata"),
        ("new", Action::Create, "prefix=schema", "access to schema-registry"),
        ("new", Action::Create, "prefix=cluster", "access to connect-cluster"),
        ("new", Action::Create, "prefix=dl", "dead-letter topics"),
        ("new", Action::Create, "prefix=share.x", "dead letters of share groups"),
        ("new", Action::Create, "prefix=_bus.x", "event buses"),
        ("new", Action::Create, "prefix=connect-x", "sink connectors"),
        ("risk", Action::Update, "member/User:*", "one user or group"),
        ("risk", Action::Update, "member/ann", "one user or group"),
        ("risk", Action::Update, "share/shop.a/shop/read", "does not start with risk."),
        ("risk", Action::Update, "share/risk.a/nobody/read", "no team \"nobody\""),
        ("risk", Action::Update, "share/risk.a//read", "no team \"\""),
        ("risk", Action::Update, "prefix=danger.", "cannot share risk.scores"),
        ("risk", Action::Update, "write=5", "at least 1kB/s"),
        ("risk", Action::Update, "colour=red", "no setting"),
        (NO_TEAM, Action::Update, "member/User:ann", "not a limit"),
        ("risk", Action::Update, &crowd, "use groups"),
    ] {
        let error = two_teams().changed(&[change(team, action, settings)]).unwrap_err().to_string();
        assert!(error.contains(reason), "{team} {settings}: {error}");
    }
}
