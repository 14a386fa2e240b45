//! Stored rows that cannot be decoded, here the null that stands for an infinite float.

use std::time::Duration;

use topology::*;

const SPAN: Duration = Duration::from_millis(10);

type Program = fn(&Builder, Stream<i32, f64>);

/// Writes null for an infinite float, and cannot read that back.
struct Lossy;

impl Codec<f64> for Lossy {
    fn encode(&self, value: &f64, out: &mut Vec<u8>, _: &mut Place<'_>) -> Result<(), CodecError> {
        serde_json::to_writer(out, value).map_err(CodecError::invalid)
    }

    fn decode(&self, bytes: &[u8], place: &Place<'_>) -> Result<f64, CodecError> {
        Json.decode(bytes, place)
    }
}

/// The key 1 gets the bad row.
fn play(program: Program, policy: OnError) -> Result<TestDriver, BoxError> {
    let app = Builder::new("app");
    app.on_decoding_error(OnError::Skip).on_undecodable_row(policy);
    program(&app, app.stream(Topic::with_codecs("in", BigEndian, Lossy)));
    let mut driver = TestDriver::new(&app.build()?);
    for (key, text, time) in [(1, r#""Infinity""#, 1), (2, "2", 2), (1, "3", 50), (2, "4", 99)] {
        driver.send_at("in", key, text.to_owned(), time)?;
        driver.crash()?;
    }
    Ok(driver)
}

fn check(program: Program, expected: &str) -> Result<(), BoxError> {
    let error = play(program, OnError::Stop).err().ok_or("no stop")?;
    assert!(error.to_string().starts_with("a store failed"), "{error}");
    let mut driver = play(program, OnError::DeadLetter("dead".into()))?;
    let mut letters = driver.read::<(), String>("dead")?;
    letters.dedup();
    assert_eq!(letters, [((), "null".into())]);
    let results = driver.read::<Vec<u8>, String>("out")?;
    assert_eq!(Vec::from_iter(results.into_iter().map(|(_, text)| text)).join(" "), expected);
    Ok(())
}

#[test]
fn an_aggregate_begins_anew() -> Result<(), BoxError> {
    check(
        |_, input| {
            input
                .group_by_key()
                .reduce("sums", |sum, next| sum + next)
                .map_values(|it| it.to_string())
                .to("out")
        },
        "2 3 6",
    )
}

#[test]
fn the_other_windows_close() -> Result<(), BoxError> {
    let program: Program = |_, input| {
        let windows = input.group_by_key().window(Tumbling::of(SPAN).emit_on_close());
        windows.reduce("sums", |sum, next| sum + next).map_values(|it| it.to_string()).to("out");
    };
    check(program, "2 3")
}

#[test]
fn buffers_release_their_other_records() -> Result<(), BoxError> {
    let unmatched: Program = |app, input| {
        let other = app.stream::<i32, i32>("other");
        input.left_join_stream(other, "pairs", JoinWindow::of(SPAN), |left, _| left.to_string()).to("out");
    };
    let grace: Program = |app, input| {
        let rows = app.table::<i32, i32>(Store::new("rows").versioned(SPAN), "other");
        input.left_join_with_grace(&rows, JoinGrace::new("held", SPAN), |left, _| left.to_string()).to("out");
    };
    let suppressed: Program = |_, input| {
        let rows = input.to_table(Store::new("rows").without_cache());
        rows.suppress("held", Until::time_limit(SPAN / 10)).map_values(|it| it.to_string()).to("out");
    };
    [unmatched, grace, suppressed].into_iter().try_for_each(|program| check(program, "2 3"))
}

#[test]
fn the_calls_behind_a_saved_one_finish() -> Result<(), BoxError> {
    let program: Program = |_, input| {
        let call = |number: f64| async move {
            if number.is_finite() {
                Ok::<_, BoxError>(number.to_string())
            } else {
                std::future::pending().await
            }
        };
        input.map_values_async("calls", Calls::at_most(9), call).to("out");
    };
    check(program, "2 3 4")
}
