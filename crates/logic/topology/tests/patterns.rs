//! Sources with patterns.

use topology::*;

#[test]
fn the_topics_of_a_pattern_share_state_and_keep_their_own_offsets() -> Result<(), BoxError> {
    let app = Builder::new("app");
    let texts = app.stream_matching::<i32, String>("in-.").group_by_key();
    texts.reduce("texts", |text, part| text + part.as_str()).to("out");
    let mut driver = TestDriver::with(&app.build()?, TestOptions::new().partitions(2).manual_commits());
    driver.send_at("in-a", 7, "1".to_owned(), 1)?;
    driver.commit()?;
    for (topic, time) in [("in-a", 3), ("in-b", 2), ("in-b", 4)] {
        driver.send_at(topic, 7, time.to_string(), time)?;
    }
    // The new task finds all three records waiting, and takes them by time.
    driver.crash()?;
    driver.commit()?;
    assert_eq!(driver.read::<i32, String>("out")?, [(7, "1".into()), (7, "1234".into())]);
    let error = driver.send("in-c", 7, ()).unwrap_err().to_string();
    assert!(error.contains("topic in-c"), "{error}");
    Ok(())
}

#[test]
fn a_topic_has_one_source() -> Result<(), BoxError> {
    let app = Builder::new("app");
    app.stream_matching::<i32, i32>("a|b").to("out");
    app.stream_matching::<i32, i32>("[ab].*").group_by("r", |_, it| *it).count("s").to("out");
    app.stream::<i32, i32>("b").to("out");
    let topology = app.build()?;
    let topics = ["a", "ab", "app-r-repartition", "b", "app-s-changelog", "ca"];
    let readers = topics.map(|topic| topology.source_of(topic).map(|(subtopology, _)| subtopology));
    assert_eq!(readers, [Some(0), Some(1), Some(2), Some(3), None, None]);
    assert_eq!(topology.outline().to_string().parse::<Outline>()?, topology.outline());
    Ok(())
}

#[test]
fn useless_patterns_are_mistakes() {
    for (pattern, expected) in [("a)(b", "is invalid"), ("a | b", "has spaces"), ("d.*", "own dead letters")]
    {
        let app = Builder::new("app");
        app.on_decoding_error(OnError::DeadLetter("dead".into()));
        app.stream_matching::<i32, i32>(pattern).to("out");
        let error = app.build().unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}
