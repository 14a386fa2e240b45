//! Caches, old values, nulls and the bytes of internal topics.

use topology::*;

#[test]
fn a_cache_emits_in_the_order_of_last_updates_and_hides_rows_that_came_and_went() -> Result<(), BoxError> {
    let app = Builder::new("app");
    app.table::<i32, i32>("rows", "in").to("out");
    let mut driver = TestDriver::with(&app.build()?, TestOptions::new().manual_commits());
    driver.send_all("in", [(1, Some(1)), (2, Some(2)), (3, Some(3)), (1, Some(4)), (3, None)])?;
    assert_eq!(driver.store::<i32, i32>("rows")?.all()?, []);
    driver.commit()?;
    for topic in ["out", "app-rows-changelog"] {
        assert_eq!(driver.read::<i32, i32>(topic)?, [(2, 2), (1, 4)]);
    }
    Ok(())
}

#[test]
fn an_aggregate_drops_nulls_keeps_the_largest_time_and_deletes_null_results() -> Result<(), BoxError> {
    let app = Builder::new("app");
    let grouped = app.stream::<Option<i32>, Option<i32>>("in").group_by_key();
    grouped.reduce("sums", |sum, value| Some(sum? + (*value)?).filter(|sum| *sum != 0)).to("out");
    let mut driver = TestDriver::new(&app.build()?);
    driver.send_all("in", [(None, Some(1)), (Some(1), None)])?;
    [(1, 9), (1, 5), (-2, 10), (7, 2)]
        .into_iter()
        .try_for_each(|(value, time)| driver.send_at("in", 1, value, time))?;
    let expected = [(Some(1), 9), (Some(2), 9), (None, 10), (Some(7), 2)];
    assert_eq!(driver.read_records("out")?, expected.map(|(value, time)| Record::new(1, value, time)));
    assert_eq!([DropReason::NullKey, DropReason::NullValue].map(|reason| driver.dropped(reason)), [1, 1]);
    Ok(())
}

#[test]
fn a_table_on_demand_gets_its_store_from_a_lookup_and_not_from_a_filter() -> Result<(), BoxError> {
    let app = Builder::new("app");
    let table = |name: &str| {
        app.table::<i32, i32>(Store::new(name).only_if_needed(), name).filter(|_, value| *value > 0)
    };
    table("a").to("out");
    app.stream::<i32, i32>("in").left_join(&table("b").map_values(|value| value * 2), |_, row| row).to("out");
    let mut driver = TestDriver::new(&app.build()?);
    ["a", "b", "in"].into_iter().try_for_each(|topic| driver.send_all(topic, [(1, -1), (2, 4)]))?;
    assert_eq!(driver.read::<i32, Option<i32>>("out")?, [(1, None), (2, Some(4)), (1, None), (2, Some(8))]);
    assert_eq!(["a", "b"].map(|name| driver.store::<i32, i32>(name).is_ok()), [false, true]);
    Ok(())
}

#[test]
fn a_materialized_self_join_adds_each_row_once_with_any_cache() -> Result<(), BoxError> {
    for bytes in [0, 1, 1 << 20] {
        let app = Builder::new("app");
        let rows = app.table::<i32, i32>("rows", "in");
        let squares = rows.join(&rows, |left, right| left * right).materialize("squares");
        squares.group_by("all", |_, square| (0, square)).reduce(
            "sum",
            |sum, new| sum + new,
            |sum, old| sum - old,
        );
        let mut driver = TestDriver::with(&app.build()?, TestOptions::new().cache_bytes_max(bytes));
        driver.send_all("in", [(1, 2), (2, 3), (1, 4)])?;
        assert_eq!(driver.store("sum")?.get(&0)?, Some(25));
    }
    Ok(())
}

#[test]
fn a_grouped_table_writes_old_and_new_values_and_refuses_damaged_ones() -> Result<(), BoxError> {
    let app = Builder::new("app");
    app.on_decoding_error(OnError::Skip);
    app.table::<i32, Vec<u8>>("rows", "in").group_by("all", |_, row| (0, row)).count("count").to("out");
    let mut driver = TestDriver::new(&app.build()?);
    let long = vec![7_u8; 64];
    driver.send_all("in", [(1, Some(vec![9])), (1, Some(long.clone())), (1, None)])?;
    let expected = [vec![9, 1], [&[0x80, 1], &long[..], &[9, 2]].concat(), [&long[..], &[0]].concat()];
    assert_eq!(driver.read::<i32, Vec<u8>>("app-all-repartition")?, expected.map(|bytes| (0, bytes)));
    let damaged = [vec![], vec![2_u8], vec![1, 2], vec![4, 0, 2], vec![0xff, 2], vec![9]];
    driver.send_all("app-all-repartition", damaged.map(|bytes| (0, bytes)))?;
    assert_eq!(driver.dropped(DropReason::Failed(Stage::Decoding)), 6);
    assert_eq!(driver.read::<i32, i64>("out")?, [(0, 1), (0, 1), (0, 0)]);
    Ok(())
}

#[test]
fn internal_topics_inherit_the_codecs_of_the_input() -> Result<(), BoxError> {
    let app = Builder::new("app");
    let input = Topic::<i32, i32>::with_codecs("in", Json, Json);
    app.stream(&input).filter(|_, _| true).repartition("again").to_table("rows");
    let mut driver = TestDriver::new(&app.build()?);
    driver.send(input, 1, 2)?;
    for topic in ["app-again-repartition", "app-rows-changelog"] {
        assert_eq!(driver.read::<String, String>(topic)?, [("1".into(), "2".into())]);
    }
    Ok(())
}
