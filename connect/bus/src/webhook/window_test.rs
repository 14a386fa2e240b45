//! Order, retries and limits of one webhook, with a simulated clock.

use io::Entropy;

use super::*;
use crate::fixtures::event;

const DELAYS: Delays = [5, 50, 500, 5000, 50_000];

struct Run {
    window: Window,
    webhook: Webhook,
    now: i64,
}

impl Run {
    /// One event for each letter, which is its key.
    fn new(keys: &str, webhook: Webhook) -> Self {
        let mut window = Window { bytes_max: 8 << 20, ..Window::default() };
        keys.chars()
            .zip(0..)
            .for_each(|(key, offset)| window.push(offset, event(offset, &key.to_string(), ""), 0));
        Self { window, webhook, now: 0 }
    }

    fn start_all(&mut self) -> Vec<i64> {
        std::iter::from_fn(|| self.window.start(&self.webhook, self.now).ok().map(|it| it.0)).collect()
    }

    /// Lets the time pass until something can be sent.
    fn wait(&mut self) -> Vec<i64> {
        self.now = self.window.start(&self.webhook, self.now).unwrap_err().unwrap();
        self.start_all()
    }

    fn finish(&mut self, offset: i64, answer: Answer) -> Option<Exit> {
        self.window.finish((&self.webhook, &DELAYS), offset, answer, (self.now, 0)).map(|it| it.0)
    }

    fn kind(&self) -> Option<TroubleKind> {
        self.window.trouble().map(|it| it.0)
    }
}

fn failed() -> Answer {
    Answer::Failed(Failure::new("500"), None)
}

fn ordered() -> Webhook {
    Webhook { order: Order::Key, ..Webhook::default() }
}

#[test]
fn a_failing_event_holds_back_its_key_and_the_position_until_it_is_a_letter() {
    let mut run = Run::new("aabb", Webhook { max_attempts: Some(2), ..ordered() });
    assert_eq!(run.start_all(), [0, 2]);
    assert!(run.finish(0, failed()).is_none() && run.finish(2, Answer::Delivered).is_none());
    assert_eq!(
        (run.start_all(), run.window.first(), run.kind()),
        (vec![3], Some(0), Some(TroubleKind::Failing))
    );
    assert_eq!((run.wait(), run.now), (vec![0], 1000));
    assert!(matches!(run.finish(0, failed()), Some(Exit::Letter(_))));
    assert_eq!(run.start_all(), [1]);
}

#[test]
fn without_order_the_delay_grows_but_fits_into_the_time_that_is_left() {
    for (attempts, max_age_ms, expected) in
        [(0, 99_999, 0), (2, 99_999, 2), (9, 99_999, 4), (9, 600, 2), (9, 1, 0)]
    {
        let (mut run, mut again) =
            (Run::new("", Webhook { max_age_ms, ..Webhook::default() }), event(0, "", ""));
        again.ticket.attempts = attempts;
        run.window.push(0, again, 0);
        run.start_all();
        assert!(matches!(run.finish(0, failed()), Some(Exit::Retry(step)) if step == expected), "{attempts}");
    }
}

#[test]
fn by_default_an_event_has_eleven_attempts() {
    let (delays, day_ms) = ([5000, 300_000, 1_800_000, 7_200_000, 18_000_000], 86_400_000);
    let mut left_ms = day_ms;
    let steps = (1..).map_while(|attempts| {
        retry_step(&delays, attempts, left_ms, day_ms).inspect(|it| left_ms -= delays[*it])
    });
    assert_eq!(Vec::from_iter(steps), [0, 1, 2, 3, 4, 4, 4, 4, 2, 2]);
}

#[test]
fn a_target_that_is_down_for_an_hour_gets_single_probes_and_then_everything() {
    let mut run = Run::new("abcdefgh", ordered());
    run.start_all().into_iter().for_each(|offset| assert!(run.finish(offset, failed()).is_none()));
    let mut probes = Vec::new();
    while run.now < 3_600_000 {
        let [offset] = run.wait()[..] else { panic!("one probe at a time") };
        probes.push((run.now / 1000, offset));
        assert!(run.finish(offset, failed()).is_none() && run.kind() == Some(TroubleKind::Down));
    }
    assert_eq!((&probes[..4], probes.len()), (&[(1, 0), (3, 1), (7, 2), (15, 3)][..], 20));
    assert_eq!(run.window.expire(&run.webhook, run.now).unwrap_err(), Some(86_400_000));
    assert!(run.window.expire(&run.webhook, 86_400_000).is_ok());
    let probe = run.wait()[0];
    run.finish(probe, Answer::Delivered);
    assert_eq!((run.start_all().len(), run.kind()), (6, None));
}

#[test]
fn retry_after_and_gone_stop_the_whole_target() {
    let mut run = Run::new("ab", Webhook { concurrency: 1, ..Webhook::default() });
    run.start_all();
    assert!(run.finish(0, Answer::Failed(Failure::new("429"), Some(7000))).is_none());
    assert_eq!((run.wait(), run.now), (vec![0], 7000));
    assert!(run.finish(0, Answer::Gone(Failure::new("410"))).is_none());
    assert_eq!(
        (run.window.start(&run.webhook, i64::MAX).err(), run.kind()),
        (Some(None), Some(TroubleKind::Paused))
    );
    run.window.resume();
    assert_eq!(run.start_all(), [0]);
}

#[test]
fn with_any_answers_each_event_ends_once_in_order_and_within_the_limits() {
    for seed in 0..200 {
        let random = Entropy::from_seed(seed);
        let keys = String::from_iter((0..60).map(|_| char::from(b'a' + random.below(9) as u8)));
        let mut run =
            Run::new(&keys, Webhook { concurrency: 4, rate: Some(20.0), max_attempts: Some(6), ..ordered() });
        let (mut flying, mut open, mut starts) = (Vec::new(), BTreeSet::from_iter(0..60), Vec::new());
        while !open.is_empty() {
            match run.window.start(&run.webhook, run.now) {
                Ok((offset, _)) => {
                    let key = |offset: &i64| keys.as_bytes()[*offset as usize];
                    assert_eq!(
                        open.iter().find(|other| key(other) == key(&offset)),
                        Some(&offset),
                        "seed {seed}"
                    );
                    flying.push(offset);
                    starts.push(run.now);
                }
                Err(Some(time)) if flying.is_empty() || random.below(2) == 0 => run.now = time,
                Err(_) => {
                    let (offset, works) = (
                        flying.remove(random.below(flying.len() as u64) as usize),
                        random.below(10) > seed % 9,
                    );
                    if run.finish(offset, if works { Answer::Delivered } else { failed() }).is_some() || works
                    {
                        assert!(open.remove(&offset), "seed {seed}");
                    }
                }
            }
            assert!(flying.len() <= 4 && run.window.first() == open.first().copied(), "seed {seed}");
        }
        assert!(starts.windows(21).all(|times| times[20] - times[0] >= 990), "seed {seed}");
        assert_eq!((run.window.bytes, run.window.in_flight), (0, 0));
    }
}
