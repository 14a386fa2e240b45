//! Rows that a store cannot take.

use std::time::Duration;

use topology::*;

const SPAN: Duration = Duration::from_millis(10);

type Texts = Stream<String, String>;

/// Reads any text, and writes none with an exclamation mark.
struct Picky;

impl Codec<String> for Picky {
    fn encode(&self, text: &String, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        if text.contains('!') { Err(CodecError::invalid("too loud")) } else { Text.encode(text, out, place) }
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<String, CodecError> {
        Text.decode(bytes, place)
    }
}

struct Remember(KeyValueStore<String, String>);

impl Processor<String, String> for Remember {
    type Key = String;
    type Value = String;

    fn process(
        &mut self,
        cx: &mut ProcessorContext<String, String>,
        record: Record<String, String>,
    ) -> Result<(), BoxError> {
        self.0.put(cx, &record.key, &record.value)?;
        Ok(cx.forward(record)?)
    }
}

fn topic() -> Topic<String, String> {
    Topic::with_codecs("in", Text, Picky)
}

fn input(app: &Builder) -> Texts {
    app.stream(topic())
}

fn append(all: String, next: &impl AsRef<str>) -> String {
    all + next.as_ref()
}

const PROGRAMS: [fn(&Builder); 9] = [
    |app| {
        input(app)
            .group_by_key()
            .reduce(Store::new("all").without_cache(), append)
            .expire_after(SPAN)
            .to("out")
    },
    |app| {
        input(app).group_by_key().window(Tumbling::of(SPAN).emit_on_close()).reduce("all", append).to("out")
    },
    |app| {
        input(app)
            .group_by_key()
            .window(Sessions::with_gap(SPAN).emit_on_close())
            .reduce("all", append)
            .to("out")
    },
    |app| app.table(Store::new("rows").source_as_changelog(), topic()).to("out"),
    |app| app.table(Store::new("rows").versioned(SPAN), topic()).to("out"),
    |app| {
        let other: Texts = app.stream("other");
        input(app).left_join_stream(other, "pairs", JoinWindow::of(SPAN), |left, _| left.clone()).to("out");
    },
    |app| {
        let rows = app.table::<String, String>(Store::new("rows").versioned(SPAN), "other");
        input(app).left_join_with_grace(&rows, JoinGrace::new("held", SPAN), |left, _| left).to("out");
    },
    |app| {
        let seen = app.key_value_store(Store::with_codec("seen", Picky));
        input(app).process(&[&seen], move || Remember(seen)).to("out");
    },
    |app| {
        input(app).to_table("beside");
        input(app).filter(|key, text| key.len() == 1 && text != "!").to("out");
    },
];

fn play(program: fn(&Builder), policy: OnError, odd: Option<(&str, &str)>) -> Result<TestDriver, BoxError> {
    let app = Builder::new("app");
    app.on_producing_error(policy);
    program(&app);
    let mut driver = TestDriver::new(&app.build()?);
    let records = [(Some(("k", "a")), 1), (odd, 2), (Some(("k", "b")), 3), (odd, 50), (Some(("k", "c")), 99)];
    for ((key, text), time) in records.into_iter().filter_map(|(record, time)| Some((record?, time))) {
        driver.send_at("in", key.to_owned(), text.to_owned(), time)?;
        if time == 3 {
            driver.crash()?;
        }
    }
    Ok(driver)
}

#[test]
fn a_refused_row_follows_the_policy_and_leaves_the_other_results_alone() -> Result<(), BoxError> {
    let long = "k".repeat(70_000);
    let results = |mut driver: TestDriver| driver.read::<Vec<u8>, Option<String>>("out");
    for (index, program) in PROGRAMS.into_iter().enumerate() {
        let expected = results(play(program, OnError::Stop, None)?)?;
        assert!(!expected.is_empty(), "program {index}");
        for odd in [(&*long, "x"), ("k", "!")] {
            assert!(play(program, OnError::Stop, Some(odd)).is_err(), "program {index}");
            let mut driver = play(program, OnError::DeadLetter("dead".into()), Some(odd))?;
            assert_eq!(driver.read::<String, String>("dead")?.len(), 2, "program {index}");
            assert_eq!(results(driver)?, expected, "program {index}");
        }
    }
    Ok(())
}

#[test]
fn an_open_call_that_cannot_be_saved_is_given_up() -> Result<(), BoxError> {
    let app = Builder::new("app");
    app.on_producing_error(OnError::Skip);
    let never = |_| std::future::pending::<Result<String, BoxError>>();
    input(&app).map_values_async("calls", Calls::at_most(9), never).to("out");
    let mut driver = TestDriver::new(&app.build()?);
    driver.send_all("in", ["a", "!", "b", "!"].map(|text| ("k".to_owned(), text.to_owned())))?;
    assert_eq!(driver.dropped(DropReason::Failed(Stage::Producing)), 2);
    Ok(driver.crash()?)
}

#[test]
fn a_refused_row_evicts_no_other() -> Result<(), BoxError> {
    let program = |app: &Builder| {
        let seen = app.lru_store(Store::with_codec("seen", Picky), 1);
        input(app).process(&[&seen], move || Remember(seen)).to("out");
    };
    let mut driver = play(program, OnError::Skip, None)?;
    driver.send("in", "other".to_owned(), "!".to_owned())?;
    assert_eq!(driver.store::<String, String>("seen")?.all()?, [("k".into(), "c".into())]);
    Ok(())
}

#[test]
fn an_update_that_cannot_wait_for_a_time_limit_passes_with_the_right_old_value() -> Result<(), BoxError> {
    let program = |app: &Builder| {
        app.table(Store::with_codec("rows", Text), topic())
            .suppress(Store::with_codec("held", Picky), Until::time_limit(SPAN))
            .group_by("all", |_, text| (0, text))
            .aggregate(
                "steps",
                String::new,
                |_, new, all| format!("{all}+{new}"),
                |_, old, all| format!("{all}-{old}"),
            )
            .to("out");
    };
    let driver = play(program, OnError::Skip, Some(("k", "!")))?;
    assert_eq!(driver.dropped(DropReason::Failed(Stage::Producing)), 0);
    assert_eq!(driver.store("steps")?.get(&0)?, Some("+a-a+!-!+b-b+!-!+c".to_owned()));
    Ok(())
}

#[test]
fn a_final_result_has_the_update_after_a_refused_one() -> Result<(), BoxError> {
    let program = |app: &Builder| {
        let windows = input(app).group_by_key().window(Tumbling::of(SPAN));
        let last = windows.reduce(Store::with_codec("last", Text), |_, next| next.clone());
        last.suppress(Store::with_codec("held", Picky), Until::window_closes())
            .to_stream()
            .select_key(|window, _| window.start)
            .to("out");
    };
    let mut driver = play(program, OnError::DeadLetter("dead".into()), Some(("k", "!")))?;
    assert_eq!(driver.read::<String, String>("dead")?.len(), 2);
    assert_eq!(driver.read::<i64, String>("out")?, [(0, "b".into())]);
    Ok(())
}
