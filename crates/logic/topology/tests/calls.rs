//! Async operators.

use std::collections::BTreeMap;
use std::future::{pending, poll_fn, ready};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::task::{self, Poll, Wake, Waker};
use std::time::Duration;

use topology::*;
use types::{Mutex, Offset};

type Answer = Result<i32, &'static str>;

/// A remote system that answers when the test says so.
#[derive(Default)]
struct Service {
    asked: Mutex<Vec<i32>>,
    answers: Mutex<BTreeMap<i32, Answer>>,
    wakers: Mutex<BTreeMap<i32, Waker>>,
}

impl Service {
    fn ask(self: Arc<Self>, question: i32) -> impl Future<Output = Answer> {
        self.asked.lock().push(question);
        poll_fn(move |cx| {
            self.wakers.lock().insert(question, cx.waker().clone());
            let answer = self.answers.lock().remove(&question);
            assert_ne!(answer, Some(Err("panic")));
            answer.map_or(Poll::Pending, Poll::Ready)
        })
    }

    fn answer(&self, question: i32, answer: Answer) {
        self.answers.lock().insert(question, answer);
        self.wakers.lock()[&question].wake_by_ref();
    }

    fn asked(&self) -> Vec<i32> {
        std::mem::take(&mut self.asked.lock())
    }
}

/// Each input record is a list of questions.
fn start(calls: Calls, policy: OnError, questions: &[i32]) -> Result<(TestDriver, Arc<Service>), BoxError> {
    let (app, service) = (Builder::new("app"), Arc::new(Service::default()));
    let remote = service.clone();
    app.on_processing_error(policy)
        .stream::<(), Vec<i32>>("in")
        .flat_map_values(|questions| questions)
        .map_values_async("calls", calls, move |question| remote.clone().ask(question))
        .to("out");
    let mut driver = TestDriver::new(&app.build()?);
    driver.send_record("in", traced(questions.to_vec()))?;
    Ok((driver, service))
}

fn traced<V>(value: V) -> Record<(), V> {
    let mut record = Record::new((), value, 77);
    record.headers.push("trace", "a");
    record
}

fn output_after(driver: &mut TestDriver, ms: u64) -> Result<Vec<Record<(), i32>>, TaskError> {
    driver.advance_clock(Duration::from_millis(ms))?;
    driver.read_records("out")
}

#[test]
fn calls_are_bounded_and_results_keep_order_times_and_headers() -> Result<(), BoxError> {
    let (mut driver, service) = start(Calls::at_most(2), OnError::Stop, &[1, 2, 3])?;
    driver.send("in", (), vec![4, 5])?;
    service.answer(2, Ok(20));
    assert_eq!((output_after(&mut driver, 0)?, service.asked()), (vec![], vec![1, 2]));
    assert_eq!(
        driver.read::<Vec<u8>, Vec<u8>>("app-calls-changelog")?.len(),
        3,
        "the second record is not read"
    );
    service.answer(1, Ok(10));
    assert_eq!((output_after(&mut driver, 0)?, service.asked()), (vec![traced(10), traced(20)], vec![3, 4]));
    Ok(())
}

#[test]
fn only_open_calls_are_made_again_after_a_crash_and_the_store_ends_empty() -> Result<(), BoxError> {
    let (mut driver, service) = start(Calls::at_most(8), OnError::Stop, &[1, 2])?;
    for (question, asked) in [(1, vec![1, 2, 2]), (2, vec![])] {
        service.answer(question, Ok(-question));
        assert_eq!(output_after(&mut driver, 0)?, [traced(-question)]);
        driver.crash()?;
        assert_eq!(service.asked(), asked);
    }
    let saved = BTreeMap::from_iter(driver.read::<Vec<u8>, Option<Vec<u8>>>("app-calls-changelog")?);
    assert_eq!(Vec::from_iter(saved.into_values()), [None, None]);
    Ok(())
}

#[test]
fn pauses_double_up_to_their_limit_and_the_last_timeout_stops_the_task() -> Result<(), BoxError> {
    let ms = Duration::from_millis;
    let calls = Calls::at_most(1).retries(3).timeout(ms(5)).backoff(ms(10), ms(30));
    let (mut driver, service) = start(calls, OnError::Stop, &[1])?;
    let mut starts = Vec::new();
    for now in 0..79 {
        starts.extend(service.asked().iter().map(|_| now));
        output_after(&mut driver, 1)?;
    }
    assert_eq!(starts, [0, 15, 40, 75]);
    let error = output_after(&mut driver, 1).unwrap_err().to_string();
    assert!(
        error.contains("topic in, partition 0, offset 0") && error.ends_with("no result after 5 ms"),
        "{error}"
    );
    Ok(())
}

#[test]
fn a_call_that_waits_for_its_blocked_task_does_not_time_out() -> Result<(), BoxError> {
    let (mut driver, service) = start(Calls::at_most(1), OnError::Stop, &[1])?;
    service.wakers.lock()[&1].wake_by_ref();
    assert_eq!(output_after(&mut driver, 60_000)?, []);
    assert_eq!(output_after(&mut driver, 30_000).unwrap_err().stage, Stage::Processing);
    Ok(())
}

#[test]
fn a_full_operator_pauses_punctuations() -> Result<(), BoxError> {
    struct Ticks;
    impl Processor<(), ()> for Ticks {
        type Key = ();
        type Value = ();

        fn process(&mut self, cx: &mut ProcessorContext<(), ()>, _: Record<(), ()>) -> Result<(), BoxError> {
            cx.schedule(Schedule::wall_clock(Duration::from_millis(1)))?;
            Ok(())
        }

        fn punctuate(&mut self, cx: &mut ProcessorContext<(), ()>, _: Timer) -> Result<(), BoxError> {
            Ok(cx.forward(traced(()))?)
        }
    }
    let (app, store) = (Builder::new("app"), Store::<(), ()>::new("calls").key_codec(Void));
    app.stream::<(), ()>("in")
        .process(&[], || Ticks)
        .map_values_async(store, Calls::at_most(2), |()| pending::<Answer>())
        .to("out");
    let mut driver = TestDriver::new(&app.build()?);
    driver.send("in", (), ())?;
    (0..9).try_for_each(|_| driver.advance_clock(Duration::from_millis(1)))?;
    assert_eq!(driver.read::<Vec<u8>, Vec<u8>>("app-calls-changelog")?.len(), 2);
    Ok(())
}

#[test]
fn a_restored_call_that_fails_makes_its_input_a_dead_letter() -> Result<(), BoxError> {
    let (mut driver, service) = start(Calls::at_most(8), OnError::DeadLetter("dead".into()), &[1, 2])?;
    driver.crash()?;
    service.answer(1, Err("refused"));
    service.answer(2, Ok(20));
    assert_eq!(output_after(&mut driver, 60_000)?, [traced(20)]);
    let letter = driver.read_records::<(), Vec<i32>>("dead")?.remove(0);
    assert_eq!((letter.value, letter.timestamp), (vec![1, 2], 77));
    let headers = ["trace", "__streams.errors.message"].map(|key| letter.headers.get(key));
    assert_eq!(headers, ["a", "refused"].map(|value| Some(value.as_bytes())));
    Ok(())
}

#[test]
fn a_panic_names_the_record_of_its_call_and_is_not_retried() -> Result<(), BoxError> {
    let (mut driver, service) = start(Calls::at_most(8).retries(3), OnError::Skip, &[1])?;
    driver.send_all("in", [((), vec![2]), ((), vec![3])])?;
    service.answer(2, Err("panic"));
    let error = output_after(&mut driver, 0).unwrap_err();
    assert_eq!((error.stage, error.record.unwrap().1), (Stage::Panic, Offset(1)));
    Ok(())
}

#[test]
fn a_test_that_awaits_calls_is_woken_and_skips_pauses() -> Result<(), BoxError> {
    struct Flag(AtomicBool);
    impl Wake for Flag {
        fn wake(self: Arc<Self>) {
            self.0.store(true, Ordering::Relaxed);
        }
    }
    let (mut driver, service) = start(Calls::at_most(1).retries(1), OnError::Stop, &[1])?;
    let flag = Arc::new(Flag(false.into()));
    let mut poll = || pin!(driver.finish_calls()).poll(&mut task::Context::from_waker(&flag.clone().into()));
    for answer in [Err("busy"), Ok(10)] {
        assert!(poll().is_pending());
        service.answer(1, answer);
        assert!(flag.0.swap(false, Ordering::Relaxed));
    }
    assert!(matches!(poll(), Poll::Ready(Ok(()))));
    assert_eq!(driver.read_records("out")?, [traced(10)]);
    Ok(())
}

#[test]
fn options_that_cannot_work_are_named() {
    let (app, zero) = (Builder::new("app"), Duration::ZERO);
    let (store, calls) = (
        Store::new("a").with_cache().without_changelog(),
        Calls::at_most(0).timeout(zero).backoff(zero, zero),
    );
    app.stream::<i32, i32>("in")
        .map_values_async(store, calls, |_| pending::<Answer>())
        .select_key(|_, value| *value)
        .for_each_async("b", Calls::at_most(1), |_, _| ready(Err("never")));
    let error = app.build().unwrap_err().to_string();
    for name in [
        "with_cache",
        "without_changelog",
        "at_most",
        "timeout",
        "first pause",
        "without retries",
        "key_codec",
    ] {
        assert!(error.contains(name), "{name}: {error}");
    }
}
