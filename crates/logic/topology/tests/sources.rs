//! Topics that several streams read, topics that are changelogs, and topics that need equal numbers of partitions.

use std::time::Duration;

use topology::*;

#[test]
fn a_table_that_is_restored_from_its_source_has_the_rows_and_times_of_the_original() -> Result<(), BoxError> {
    let app = Builder::new("app");
    let topic = Topic::<Option<i32>, i64>::with_codecs("in", Nullable(Json), Json).time(|value| *value);
    app.table(Store::with_codec("rows", BigEndian).source_as_changelog(), topic);
    app.on_decoding_error(OnError::DeadLetter("dead".into()));
    let mut driver = TestDriver::with(&app.build()?, TestOptions::new().manual_commits());
    let word = |text: &str| (text != "~").then(|| text.to_owned());
    let records = [(" 1", "7"), ("1", "bad"), ("1", "-5"), ("~", "8"), ("2", "9"), ("2", "~")];
    driver.send_all("in", records.map(|(key, value)| (word(key), word(value))))?;
    driver.commit()?;
    driver.send("in", word("3"), word("10"))?;
    driver.crash()?;
    let rows = driver.store::<Option<i32>, i64>("rows")?;
    assert_eq!(rows.all()?, [(Some(1), 7)]);
    assert_eq!(rows.get_timestamped(&Some(1))?.map(|row| row.timestamp), Some(7));
    driver.commit()?;
    assert_eq!(rows.all()?, [(Some(1), 7), (Some(3), 10)]);
    assert_eq!(driver.read::<String, String>("dead")?.len(), 1);
    Ok(())
}

#[test]
fn a_table_and_a_stream_of_one_topic_have_their_own_times() -> Result<(), BoxError> {
    let app = Builder::new("app");
    app.table::<i32, i64>(Store::new("rows").without_cache(), "in").to("out");
    app.stream(Topic::<i32, i64>::new("in").time(|value| *value)).to("out");
    let mut driver = TestDriver::new(&app.build()?);
    driver.send_at("in", 1, 50_i64, 3)?;
    driver.send_at("in", 1, -1_i64, 4)?;
    assert_eq!(
        Vec::from_iter(driver.read_records::<i32, i64>("out")?.iter().map(|it| it.timestamp)),
        [3, 50, 4]
    );
    assert_eq!(driver.dropped(DropReason::NegativeTime), 1);
    Ok(())
}

#[test]
fn options_that_contradict_each_other_are_mistakes() {
    let (app, reusing) = (Builder::new("app"), |name| Store::<i32, i32>::new(name).source_as_changelog());
    app.stream("a").to_table(reusing("a"));
    app.table(reusing("b").without_changelog(), "b");
    app.table(reusing("c"), "c").expire_after(Duration::from_secs(1));
    app.stream::<i32, i32>("c").to("out");
    app.stream(Topic::<i32, i32>::new("a").offset_reset(OffsetReset::Latest)).to("out");
    app.global_table::<i32, i32>("d", "a");
    let expected = [
        "Builder::table",
        "without_changelog",
        "expire_after",
        "already declared",
        "offset_reset",
        "already declared",
    ];
    let error = app.build().unwrap_err();
    assert_eq!(error.mistakes.len(), expected.len(), "{error}");
    assert!(error.mistakes.iter().zip(expected).all(|(found, part)| found.message.contains(part)), "{error}");
}

#[test]
fn a_cogroup_that_java_cannot_declare_declares_its_repartition_topics() -> Result<(), BoxError> {
    let app = Builder::new("app");
    let [a, b] = ["a", "b"].map(|name| app.stream::<i32, i32>(name).group_by(name, |_, value| *value));
    a.cogroup(|_, value, _| *value).cogroup(b, |_, value, _| *value).aggregate("last", || 0);
    let topology = app.build()?;
    let groups = topology.describe().subtopologies.iter().flat_map(|part| &part.declared_copartition_groups);
    assert_eq!(Vec::from_iter(groups.map(|group| group.join(" "))), ["app-a-repartition app-b-repartition"]);
    Ok(())
}
