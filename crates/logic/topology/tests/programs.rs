//! Whole programs of different kinds, as applications write them.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use topology::*;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
struct Order {
    customer: i64,
    at: i64,
}

impl Data for Order {
    type Codec = Json;
}

#[test]
fn orders_meet_their_customers_in_any_partition() -> Result<(), BoxError> {
    let app = Builder::new("shop");
    let orders = Topic::<(), Order>::new("orders").time(|order| order.at);
    let by_customer = app.stream(&orders).select_key(|_, order| order.customer).repartition("by-customer");
    let names = app.table("names", Topic::<i64, String>::new("customers"));
    by_customer.join(&names, |_, name| name).to("out");
    let topology = app.build()?;

    let [first, second] = &topology.describe().subtopologies[..] else { panic!("{topology:?}") };
    assert_eq!(first.repartition_sinks, ["shop-by-customer-repartition".into()]);
    assert_eq!(second.copartition_groups, [["shop-by-customer-repartition".into(), "customers".into()]]);
    assert_eq!(second.sources[0].repartition.as_ref().unwrap().configs["retention.ms"], "-1");
    assert_eq!(second.stores[0].changelog.as_ref().unwrap().configs["cleanup.policy"], "compact");

    let mut driver = TestDriver::with(&topology, TestOptions::new().partitions(4));
    for customer in 0..10 {
        driver.send("customers", customer, format!("c{customer}"))?;
        driver.send_all(&orders, [((), Order { customer, at: 77 }), ((), Order { customer, at: -1 })])?;
        assert_eq!(driver.read_records("out")?, [Record::new(customer, format!("c{customer}"), 77)]);
    }
    assert_eq!(driver.dropped(DropReason::NegativeTime), 10);
    Ok(())
}

#[test]
fn a_histogram_is_right_with_any_caches_commits_and_crashes() -> Result<(), BoxError> {
    for seed in 0..24_u8 {
        let app = Builder::new("app");
        let store = if seed < 12 { Store::new("counts") } else { Store::new("counts").without_cache() };
        let counts = app.stream::<(), u32>("in").group_by("by-value", |_, value| *value).count(store);
        counts.group_by("by-rest", |value, count| (count % 3, *value)).count("histogram");
        let options = TestOptions::new().partitions(i32::from(seed % 4) + 1).manual_commits();
        let mut driver =
            TestDriver::with(&app.build()?, options.cache_bytes_max(usize::from(seed % 3) * 300));
        let mut counts = [0; 16];
        for step in 0..100 {
            match types::murmur2(&[seed, step]) % 19 {
                16 => driver.crash()?,
                17.. => driver.commit()?,
                value => {
                    counts[value as usize] += 1;
                    driver.send("in", (), value)?;
                }
            }
        }
        driver.commit()?;
        for rest in 0..3_i64 {
            let expected = counts.iter().filter(|count| **count > 0 && **count % 3 == rest).count() as i64;
            assert_eq!(
                driver.store::<i64, i64>("histogram")?.get(&rest)?.unwrap_or(0),
                expected,
                "seed {seed}"
            );
        }
    }
    Ok(())
}

type Cx<'a> = ProcessorContext<'a, i32, i32>;

struct Closure<F>(F);

impl<F: Fn(&mut Cx, Record<i32, i32>) -> Result<(), Halt> + 'static> Processor<i32, i32> for Closure<F> {
    type Key = i32;
    type Value = i32;

    fn process(&mut self, cx: &mut Cx, record: Record<i32, i32>) -> Result<(), BoxError> {
        Ok(self.0(cx, record)?)
    }
}

#[test]
fn deduplication_forgets_the_least_recently_used_key_also_after_a_crash() -> Result<(), BoxError> {
    let app = Builder::new("app");
    let seen = app.lru_store("seen", 2);
    let first = move |cx: &mut Cx, record: Record<i32, i32>| match seen.get(cx, &record.key)? {
        Some(_) => Ok(()),
        None => seen.put(cx, &record.key, &true).and_then(|()| cx.forward(record)),
    };
    app.stream("in").process(&[&seen], move || Closure(first)).to("out");
    let mut driver = TestDriver::new(&app.build()?);
    (0..).zip([9, 2, 9, 3]).try_for_each(|(time, key)| driver.send_at("in", key, 0, time))?;
    driver.crash()?;
    driver.send_all("in", [(2, 0), (3, 0)])?;
    assert_eq!(driver.read::<i32, i32>("out")?, [(9, 0), (2, 0), (3, 0), (2, 0)]);
    assert_eq!(driver.store::<i32, bool>("seen")?.all()?, [(2, true), (3, true)]);
    Ok(())
}

#[test]
fn scans_of_an_index_merge_committed_and_uncommitted_rows() -> Result<(), BoxError> {
    let app = Builder::new("app");
    let index = app.key_value_store::<i32, i32>("index");
    let command = move |cx: &mut Cx, record: Record<i32, i32>| {
        let mut rows = match record.value {
            1.. => return index.put(cx, &record.key, &record.value),
            0 => return index.delete(cx, &record.key),
            -1 => index.range(cx, record.key..=280)?,
            _ => index.prefix([0, 0, 0]).backward(),
        };
        while let Some(row) = rows.next(cx)? {
            cx.forward(row)?;
        }
        Ok(())
    };
    app.stream("in").process(&[&index], move || Closure(command)).to("out");
    let mut driver = TestDriver::with(&app.build()?, TestOptions::new().manual_commits());
    let (mut model, mut expected) = (std::collections::BTreeMap::new(), Vec::new());
    for round in 0..12 {
        for step in 0..100 {
            let random = (types::murmur2(&[round, step]) >> 1) as i32;
            let (key, value) = (random % 300, random / 300 % 4);
            model.insert(key, value);
            driver.send("in", key, value)?;
        }
        driver.send_all("in", [(20, -1), (290, -1), (0, -2)])?;
        model.retain(|_, value| *value != 0);
        expected
            .extend(model.range(20..=280).chain(model.range(..256).rev()).map(|(key, value)| (*key, *value)));
        if round % 2 == 1 {
            driver.commit()?;
        }
    }
    assert_eq!(driver.read::<i32, i32>("out")?, expected);
    Ok(())
}

/// Emits the times of its punctuations, up to the first one at or after 50.
struct Heartbeat(Schedule);

impl Processor<i32, i32> for Heartbeat {
    type Key = i32;
    type Value = i32;

    fn init(&mut self, cx: &mut Cx) -> Result<(), BoxError> {
        Ok(cx.schedule(self.0).map(drop)?)
    }

    fn process(&mut self, _: &mut Cx, _: Record<i32, i32>) -> Result<(), BoxError> {
        Ok(())
    }

    fn punctuate(&mut self, cx: &mut Cx, timer: Timer) -> Result<(), BoxError> {
        if cx.timestamp() >= 50 {
            cx.cancel(timer);
        }
        Ok(cx.forward(Record::new(0, 0, cx.timestamp()))?)
    }
}

#[test]
fn heartbeats_follow_their_schedules_and_skip_missed_times() -> Result<(), BoxError> {
    let ten = Duration::from_millis(10);
    for (schedule, expected) in [
        (Schedule::stream_time(ten), &[3, 10, 47, 50][..]),
        (Schedule::stream_time(ten).anchored_at(5), &[9, 47, 70]),
        (Schedule::wall_clock(ten), &[10, 47, 50]),
        (Schedule::wall_clock(ten).anchored_at(-1), &[9, 47, 50]),
    ] {
        let app = Builder::new("app");
        app.stream("in").process(&[], move || Heartbeat(schedule)).to("out");
        let mut driver = TestDriver::new(&app.build()?);
        for step in [3, 6, 1, 37, 3, 20, 20] {
            driver.advance_clock(Duration::from_millis(step))?;
            driver.send("in", 0, 0)?;
        }
        let times: Vec<_> =
            driver.read_records::<i32, i32>("out")?.iter().map(|record| record.timestamp).collect();
        assert_eq!(times, expected, "{schedule:?}");
    }
    Ok(())
}
