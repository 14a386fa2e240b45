//! Mistakes in topologies, and records that fail.

use topology::*;

#[test]
fn all_mistakes_are_reported_with_their_lines() {
    let app = Builder::new("app");
    let line = line!();
    let rows = app.table::<i32, i32>("rows", "no spaces");
    app.stream::<i32, i32>("in").group_by_key().count("rows");
    app.global_table::<i32, i32>("all", "in");
    rows.to_stream().repartition(Repartition::new("none").partitions(0)).to("out");
    rows.materialize("again");
    app.key_value_store::<i32, i32>("unused");
    let error = app.build().unwrap_err();
    let places: Vec<_> =
        error.mistakes.iter().map(|mistake| (mistake.location.file(), mistake.location.line())).collect();
    assert_eq!(places, [1, 2, 3, 4, 5, 6].map(|below| (file!(), line + below)), "{error}");
}

#[test]
fn a_panic_names_its_record_and_commits_nothing_of_it() -> Result<(), BoxError> {
    let app = Builder::new("app");
    app.on_processing_error(OnError::Skip);
    let numbers = app.stream::<i32, i32>("in");
    numbers.clone().group_by_key().count(Store::new("counts").without_cache()).to("out");
    numbers.for_each(|_, value| assert!(value > 0, "too small"));
    let mut driver = TestDriver::new(&app.build()?);
    let error = driver.send_all("in", [(1, 1), (1, 0)]).unwrap_err();
    assert_eq!(error.to_string(), "processing panicked at topic in, partition 0, offset 1: too small");
    assert!(driver.commit().is_err());
    assert_eq!(driver.read::<i32, i64>("out")?, [(1, 1)]);
    assert_eq!(driver.store("counts")?.get(&1)?, Some(1_i64));
    Ok(())
}

#[test]
fn a_dead_letter_from_behind_a_cache_has_the_input_record() -> Result<(), BoxError> {
    let app = Builder::new("app");
    app.on_producing_error(OnError::DeadLetter("dead".into()));
    app.stream::<i32, i32>("in")
        .group_by_key()
        .count("counts")
        .to(Topic::new("out").partition_by(|key: &i32, _, _| [*key]));
    let mut driver = TestDriver::with(&app.build()?, TestOptions::new().manual_commits());
    driver.send_all("in", [(0, 10), (5, 11), (0, 12)])?;
    driver.commit()?;
    assert_eq!(driver.read::<i32, i64>("out")?, [(0, 2)]);
    let [letter] = &driver.read_records::<i32, i32>("dead")?[..] else { panic!("not one letter") };
    assert_eq!((letter.key, letter.value), (5, 11));
    assert_eq!(letter.headers.get("__streams.errors.offset"), Some(&b"1"[..]));
    assert_eq!(letter.headers.get("__streams.errors.message"), Some(&b"out has no partition 5"[..]));
    Ok(())
}

#[test]
fn input_of_another_format_is_explained() -> Result<(), BoxError> {
    let app = Builder::new("app");
    app.stream::<(), i32>("in").to("out");
    let topology = app.build()?;
    for (key, value, expected) in [
        (Some(1), None, "expected null for the type (), found 4 bytes"),
        (None, None, "the value is null; read it as Option<i32>"),
        (None, Some(1_i64), "expected 4 bytes, found 8"),
    ] {
        assert_eq!(
            TestDriver::new(&topology).send("in", key, value).unwrap_err().cause.to_string(),
            expected
        );
    }
    Ok(())
}
