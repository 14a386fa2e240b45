//! Responses, lists, contexts, aliases, configs and modes.

use super::*;

fn filled() -> Topic {
    let mut topic = Topic::default();
    for (subject, schema) in [("a", INT), ("a", LONG), ("b", INT), (":.lab:ab", STRING)] {
        topic.register(subject, &plain(schema)).unwrap();
    }
    topic.delete("b", Deletion::Soft).unwrap();
    topic
}

#[test]
fn only_clients_that_accept_them_get_the_newer_members() {
    let topic = filled();
    let shown = |view, fields| text(topic.get("a", 1).unwrap().to_json(view, fields));
    assert_eq!(shown(View::Registered, Fields::Classic), r#"{"id":1}"#);
    assert_eq!(
        shown(View::InSubject, Fields::Classic),
        r#"{"subject":"a","version":1,"id":1,"schema":"\"int\""}"#
    );
    let max_id = topic.registry.highest_id(&name("a"));
    assert_eq!(shown(View::ById { max_id }, Fields::Classic), r#"{"schema":"\"int\"","maxId":2}"#);
    let rest = r#""guid":"ef524ea1-b91e-7317-3d93-8ade36c1db32","schemaType":"AVRO","schema":"\"int\"","ts":0,"deleted":false"#;
    assert_eq!(shown(View::ByGuid, Fields::All), format!("{{{rest}}}"));
    assert_eq!(
        shown(View::ById { max_id: None }, Fields::All),
        format!(r#"{{"subject":"a","version":1,{rest}}}"#)
    );
}

#[test]
fn lists_are_selected_by_prefix_deletion_and_page() {
    let Topic { registry, .. } = filled();
    for (prefix, deleted, expected) in [
        (":*:", Deleted::Hidden, r#"[":.lab:ab","a"]"#),
        (":*:ab", Deleted::Hidden, r#"[":.lab:ab"]"#),
        (":.lab::*:", Deleted::Hidden, r#"[":.lab:ab"]"#),
        (":.la", Deleted::Hidden, "[]"),
        ("", Deleted::Included, r#"["a","b"]"#),
        ("", Deleted::Only, r#"["b"]"#),
    ] {
        assert_eq!(text(registry.subjects(&name(prefix), deleted)), expected, "{prefix}");
    }
    assert_eq!(text(registry.subjects_of_id(1, &name(""), Deleted::Included).unwrap()), r#"["a","b"]"#);
    assert_eq!(
        text(registry.versions_of_id(1, &name(""), Deleted::Hidden).unwrap()),
        r#"[{"subject":"a","version":1}]"#
    );
    let page = |limit| Page { offset: 1, limit }.of(0..9, 2);
    assert_eq!([1, -1, 5].map(page), [vec![1], vec![1, 2], vec![1, 2]]);
}

#[test]
fn a_subject_without_a_context_is_searched_in_all_contexts() {
    let topic = filled();
    let found = |subject| topic.by_id(1, subject).map(|found| &*found.content.text);
    assert_eq!(
        ["", "ab", "c", ":.lab:", ":.lab:c"].map(found),
        [Ok(INT), Ok(STRING), Ok(INT), Ok(STRING), Err(40403)]
    );
    assert_eq!(topic.get("ab", 1).unwrap().place.subject, name(":.lab:ab"));
    assert_eq!(topic.look_up("ab", &plain(STRING)), Ok((1, 1)));
    assert_eq!(topic.look_up(":.lab:a", &plain(INT)), Err(40401));
    assert!(Subject::of_context("a:b").is_err());
}

#[test]
fn a_guid_has_an_id_in_each_context() {
    let mut topic = filled();
    topic.register(":.lab:c", &plain(INT)).unwrap();
    let guid = topic.get("a", 1).unwrap().guid.to_string();
    assert_eq!(code(topic.registry.schema_by_guid(&guid)), topic.get("a", 1));
    assert_eq!(
        text(topic.registry.ids_of_guid(&guid).unwrap()),
        r#"[{"context":".","id":1},{"context":".lab","id":2}]"#
    );
    assert_eq!(code(topic.registry.schema_by_guid("é")), Err(40403));
}

#[test]
fn an_alias_is_followed_once_and_within_its_context() {
    let mut topic = filled();
    for (alias, target) in [("x", "a"), ("y", "x"), (":.lab:z", "ab")] {
        topic.configure(alias, &format!(r#"{{"alias":"{target}"}}"#)).unwrap();
    }
    assert_eq!(topic.register("x", &plain(LONG)), Ok((2, 2)));
    assert_eq!(topic.get("y", 1), Err(40401));
    assert_eq!(topic.by_id(1, ":.lab:z"), topic.get(":.lab:ab", 1));
    let search = SchemaSearch { prefix: name("x"), aliases: true, latest_only: true, ..Default::default() };
    let listed =
        Vec::from_iter(topic.registry.schemas(&search).iter().map(|item| item.to_json(Fields::Classic)));
    assert_eq!(text(listed), r#"[{"subject":"a","version":2,"id":2,"schema":"\"long\"","aliases":["x"]}]"#);
}

#[test]
fn the_nearest_config_is_in_force() {
    let mut topic = Topic::default();
    for (scope, level, expected) in [
        (":.__GLOBAL:", "NONE", ["NONE", "NONE", "NONE"]),
        ("", "FULL", ["FULL", "NONE", "NONE"]),
        (":.lab:", "FORWARD", ["FULL", "FORWARD", "FORWARD"]),
        (":.lab:a", "BACKWARD", ["FULL", "BACKWARD", "FORWARD"]),
    ] {
        topic.configure(scope, &format!(r#"{{"compatibility":"{level}"}}"#)).unwrap();
        let in_force =
            |subject| topic.registry.config(&name(subject), Fallback::Inherited).unwrap().level().name();
        assert_eq!(["a", ":.lab:a", ":.lab:b"].map(in_force), expected);
    }
}

#[test]
fn an_update_changes_only_the_members_that_it_has() {
    let mut topic = Topic::default();
    topic.configure("", r#"{"validateFields":true}"#).unwrap();
    topic.configure("a", r#"{"compatibility":"full","alias":"b"}"#).unwrap();
    assert_eq!(
        topic.configure("a", r#"{"normalize":false,"alias":null}"#).unwrap(),
        r#"{"normalize":false,"compatibility":"FULL"}"#
    );
    assert_eq!(topic.configure("a", r#"{"compatibility":"SOME"}"#), Err(42203));
    assert_eq!(topic.configure("a", r#"{"normalize":7}"#), Err(400));
    let in_force = topic.registry.config(&name("a"), Fallback::Inherited).unwrap();
    assert_eq!(text(in_force), r#"{"normalize":false,"validateFields":true,"compatibilityLevel":"FULL"}"#);
    let mut delete =
        || topic.commit(topic.registry.decide_delete_config(&name("a"))).map(|former| former.level());
    assert_eq!([delete(), delete()], [Ok(Level::Full), Err(40401)]);
}

#[test]
fn modes_are_checked_and_deleted_within_their_context() {
    let mut topic = Topic::default();
    assert_eq!(code(Mode::from_json(&json(r#"{"mode":"open"}"#))), Err(42204));
    assert_eq!(topic.set_mode("", Mode::Forward), Err(42204));
    for scope in ["a", ":.lab:", ":.lab:a"] {
        topic.set_mode(scope, Mode::ReadOnly).unwrap();
    }
    assert_eq!(
        topic.commit(topic.registry.decide_delete_mode(&name(":.lab:"), Reach::Recursive)),
        Ok(Mode::ReadOnly)
    );
    assert_eq!(code(topic.registry.decide_delete_mode(&name(":.lab:a"), Reach::Own)), Err(40401));
    topic.set_mode(":.__GLOBAL:", Mode::Forward).unwrap();
    let in_force = |subject| topic.registry.mode(&name(subject), Fallback::Inherited).unwrap();
    assert_eq!(["a", ":.lab:a"].map(in_force), [Mode::ReadOnly, Mode::Forward]);
    let mut fixed = Topic::with(RegistrySettings { mode_mutability: false, ..Default::default() });
    assert_eq!(fixed.set_mode("", Mode::ReadOnly), Err(42205));
}
