//! The policy for panics.

use std::time::Duration;

use topology::*;

const SPAN: Duration = Duration::from_millis(10);

fn checked(number: i32) -> i32 {
    assert!(number != 0, "zero");
    number
}

fn input(app: &Builder) -> Stream<i32, i32> {
    app.stream("in")
}

struct Fragile;

impl Codec<i32> for Fragile {
    fn encode(&self, number: &i32, out: &mut Vec<u8>, place: &mut Place<'_>) -> Result<(), CodecError> {
        BigEndian.encode(&checked(*number), out, place)
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<i32, CodecError> {
        BigEndian.decode(bytes, place).map(checked)
    }
}

/// Forwards each record in the punctuation after it.
struct Later(Option<Record<i32, i32>>);

impl Processor<i32, i32> for Later {
    type Key = i32;
    type Value = i32;

    fn init(&mut self, cx: &mut ProcessorContext<i32, i32>) -> Result<(), BoxError> {
        Ok(cx.schedule(Schedule::stream_time(Duration::from_millis(1))).map(drop)?)
    }

    fn process(
        &mut self,
        _: &mut ProcessorContext<i32, i32>,
        record: Record<i32, i32>,
    ) -> Result<(), BoxError> {
        self.0 = Some(record);
        Ok(())
    }

    fn punctuate(&mut self, cx: &mut ProcessorContext<i32, i32>, _: Timer) -> Result<(), BoxError> {
        let record = self.0.take().ok_or("no record")?;
        checked(record.value);
        Ok(cx.forward(record)?)
    }
}

const PROGRAMS: [fn(&Builder); 10] = [
    |app| input(app).map_values(checked).to("out"),
    |app| input(app).to(Topic::with_codecs("out", BigEndian, Fragile)),
    |app| {
        app.table::<i32, i32>(
            Store::new("rows").source_as_changelog(),
            Topic::with_codecs("in", BigEndian, Fragile),
        )
        .to("out")
    },
    |app| input(app).to_table("rows").to_stream().map_values(|row| row.map(checked)).to("out"),
    |app| input(app).group_by_key().reduce("sums", |sum, next| sum + checked(*next)).to("out"),
    |app| {
        let windows = input(app).group_by_key().window(Tumbling::of(SPAN).emit_on_close());
        windows.aggregate("sums", || 0, |_, next, sum| sum + checked(*next)).to("out");
    },
    |app| {
        let sessions = input(app).group_by_key().window(Sessions::with_gap(SPAN * 5).emit_on_close());
        sessions.reduce("sums", |sum, next| sum + checked(*next)).to("out");
    },
    |app| {
        let other = app.stream::<i32, i32>("other");
        input(app).left_join_stream(other, "pairs", JoinWindow::of(SPAN), |left, _| checked(*left)).to("out");
    },
    |app| {
        let call = |number| async move { Ok::<_, BoxError>(checked(number)) };
        input(app).map_values_async("calls", Calls::at_most(9), call).to("out");
    },
    |app| input(app).process(&[], || Later(None)).to("out"),
];

fn play(program: fn(&Builder), policy: OnError, odd: Option<i32>) -> Result<TestDriver, BoxError> {
    let app = Builder::new("app");
    program(app.on_panic(policy));
    let mut driver = TestDriver::new(&app.build()?);
    for (number, time) in [(Some(1), 1), (odd, 2), (Some(2), 3), (odd, 50), (Some(4), 999)] {
        number.map_or(Ok(()), |number| driver.send_at("in", 7, number, time))?;
        driver.crash()?;
    }
    Ok(driver)
}

#[test]
fn a_panic_follows_its_policy_and_leaves_the_other_results_alone() -> Result<(), BoxError> {
    for (index, program) in PROGRAMS.into_iter().enumerate() {
        let expected = play(program, OnError::Stop, None)?.read::<Vec<u8>, i32>("out")?;
        assert!(!expected.is_empty(), "program {index}");
        let error = play(program, OnError::Stop, Some(0)).err().ok_or("no stop")?;
        assert!(error.to_string().starts_with("processing panicked"), "program {index}: {error}");
        let mut driver = play(program, OnError::DeadLetter("dead".into()), Some(0))?;
        assert_eq!(driver.read::<Option<i32>, Option<i32>>("dead")?.len(), 2, "program {index}");
        assert_eq!(driver.read::<Vec<u8>, i32>("out")?, expected, "program {index}");
    }
    Ok(())
}

#[test]
fn the_dead_letter_of_a_panic_has_the_input_record() -> Result<(), BoxError> {
    let mut driver = play(PROGRAMS[0], OnError::DeadLetter("dead".into()), Some(0))?;
    assert_eq!(driver.read::<i32, i32>("dead")?, [(7, 0), (7, 0)]);
    Ok(())
}
