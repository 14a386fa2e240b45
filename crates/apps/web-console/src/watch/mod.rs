//! Samples a cluster in the background, so that no page has to request the state of the whole cluster. A sample is taken every 50 seconds,
//! and every few seconds while a user views a page.
//!
//! | file | content |
//! |---|---|
//! | `details` | the requests of a sample |
//! | `figures` | sums and rates, computed from two samples |
//! | `pace` | how often a sample is taken, and how much it requests |
//! | `node` | the figures of the console's own node, computed from two scrapes of its metrics |
//! | `history` | six hours of figures, by the minute |

mod details;
mod figures;
mod history;
mod node;
mod pace;

use std::sync::Arc;
use std::time::Duration;

use client::admin::{Admin, FencedBrokers};
use client::{ClientConfig, ClientError, Clock, NetworkClient, Secret};
use connection::block_in;
use operations::checks::{self, Finding};
use terminal::failure::{Failure, FailureClass};
use tokio::runtime::Handle;
use tokio::time::Instant;
use types::{Condvar, Mutex};

pub(crate) use self::figures::{Figures, Flow, GroupFigures, TopicFigures};
pub(crate) use self::history::{History, MINUTE_MS, Measure, Subject};
pub(crate) use self::node::NodeFigures;
use self::pace::{Depth, REST_MAX, REST_MIN};
use crate::NodeMetrics;
use crate::services::ServiceAccess;

/// The time between samples while no user views a page. The time is less than a minute, so that each minute has a sample.
const INTERVAL_IDLE: Duration = Duration::from_secs(50);

/// A user's sampler thread pauses when no page has read its samples for this long. Without the pause, each user who has ever logged in
/// would keep a sampler busy.
const UNSEEN_MAX: Duration = Duration::from_secs(3600);

/// A login ends when the cluster has refused it this many times in a row. One refusal is not enough, because it may come from a broker with
/// stale metadata.
const REFUSALS_MAX: u8 = 2;

/// The time between the first and the second sample. Rates need the second sample, so this time is short.
const INTERVAL_FIRST: Duration = Duration::from_secs(1);

/// How long a page waits for a new sample that the page has triggered. After this time, the page shows the previous sample.
const FRESH_SAMPLE_TIMEOUT: Duration = Duration::from_millis(15);

/// How long a page waits for a new sample after the user has made a change. If there is no sample yet, a page waits this long plus the
/// request timeout.
const NEW_SAMPLE_TIMEOUT: Duration = Duration::from_secs(3);

/// The figures and the findings of a cluster at one moment.
pub(crate) struct Sample {
    pub(crate) begun_at: Instant,
    pub(crate) figures: Result<Arc<Figures>, Failure>,
    /// The findings of `milena doctor`. In an outage, the findings take longer to collect than the figures. Until new findings arrive,
    /// this field holds those of the previous sample.
    pub(crate) findings: Option<Arc<[Finding]>>,
    /// The start time of the sample that collected the findings.
    pub(crate) checked_at: Instant,
    /// The round-trip time of a DescribeCluster request, in milliseconds.
    pub(crate) latency_ms: Option<f64>,
    pub(crate) node: Option<NodeFigures>,
}

/// The samples of a cluster, taken with one user's permissions. In a cluster without user logins, all sessions share one `Watch`. Dropping
/// a `Watch` ends its sampler thread.
pub(crate) struct Watch(Arc<Shared>);

struct Shared {
    state: Mutex<State>,
    changed: Condvar,
    history: Arc<Mutex<History>>,
    timeout: Duration,
    /// The password with which the sampler logs in; `None` in a cluster without user logins.
    password: Option<Secret>,
}

#[derive(Default)]
struct State {
    latest: Option<Arc<Sample>>,
    /// Whether a page has asked for a sample since the latest sample began.
    is_looked_at: bool,
    /// Whether `Watch::refresh` has requested a sample. The sampler then begins the next sample at once.
    is_requested: bool,
    /// How many of the latest samples in a row have failed because the cluster refused the login.
    refusals: u8,
    has_ended: bool,
}

impl Watch {
    pub(crate) fn begin(
        config: ClientConfig,
        password: Option<Secret>,
        history: Arc<Mutex<History>>,
        (metrics, services): (Option<NodeMetrics>, Arc<ServiceAccess>),
        runtime: &Handle,
    ) -> Result<Arc<Self>, Failure> {
        let timeout = config.metadata_timeout;
        let shared = Arc::new(Shared {
            state: Mutex::default(),
            changed: Condvar::default(),
            history,
            timeout,
            password,
        });
        let own = shared.clone();
        let runtime = runtime.clone();
        let sample = move || {
            let _context = runtime.enter();
            let admin = Admin::new(NetworkClient::new(config));
            Sampler {
                shared: &own,
                admin,
                runtime: &runtime,
                metrics,
                services,
                figures: Arc::default(),
                thorough_at: None,
                node: None,
            }
            .run();
        };
        let spawned = std::thread::Builder::new().name("milena-watch".to_owned()).spawn(sample);
        spawned.map_err(|error| Failure::runtime("threads", format!("cannot start a thread: {error}")))?;
        Ok(Arc::new(Self(shared)))
    }

    /// Returns the latest sample. The call tells the sampler that a user is viewing a page, so samples become more frequent.
    ///
    /// # Errors
    /// If the first sample does not arrive within the request timeout plus 3 seconds.
    pub(crate) fn look(&self) -> Result<Arc<Sample>, Failure> {
        let since = Instant::now().checked_sub(REST_MAX + REST_MIN);
        let is_fresh = |state: &State| state.latest.as_ref().is_some_and(|it| Some(it.begun_at) > since);
        self.0.update(|state| state.is_looked_at = true);
        self.0.wait(self.0.timeout + NEW_SAMPLE_TIMEOUT, &|state| state.latest.is_some());
        let is_checked = |it: &Arc<Sample>| it.findings.is_some() || it.figures.is_err();
        self.0.wait(FRESH_SAMPLE_TIMEOUT, &|state| {
            is_fresh(state) && state.latest.as_ref().is_some_and(is_checked)
        });
        let silent =
            || Failure::new(FailureClass::Unanswered, "unanswered", "the cluster has not responded yet");
        self.0.state.lock().latest.clone().ok_or_else(silent)
    }

    /// Requests a new sample, and waits up to 3 seconds for that sample. The next page then shows the change that the user has made.
    pub(crate) fn refresh(&self) {
        let now = Instant::now();
        self.0.update(|state| state.is_requested = true);
        self.0.wait(NEW_SAMPLE_TIMEOUT, &|state| state.latest.as_ref().is_some_and(|it| it.begun_at >= now));
    }

    /// Whether the cluster now refuses the login, because the password was changed or the user was deleted.
    pub(crate) fn is_refused(&self) -> bool {
        self.0.is_refused()
    }

    pub(crate) fn is_with(&self, password: &Secret) -> bool {
        self.0.password.as_ref() == Some(password)
    }

    pub(crate) fn history(&self) -> &Mutex<History> {
        &self.0.history
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.0.update(|state| state.has_ended = true);
    }
}

impl Shared {
    fn is_refused(&self) -> bool {
        self.password.is_some() && self.state.lock().refusals >= REFUSALS_MAX
    }

    fn update(&self, change: impl FnOnce(&mut State)) {
        change(&mut self.state.lock());
        self.changed.notify_all();
    }

    fn wait(&self, timeout: Duration, is_over: &dyn Fn(&State) -> bool) {
        let waited = self.changed.wait_timeout_while(self.state.lock(), timeout, |state| !is_over(state));
        drop(waited);
    }
}

/// The thread that takes the samples.
struct Sampler<'a> {
    shared: &'a Shared,
    admin: Admin,
    runtime: &'a Handle,
    metrics: Option<NodeMetrics>,
    services: Arc<ServiceAccess>,
    /// The figures of the previous sample; empty if that sample has failed.
    figures: Arc<Figures>,
    /// When the last thorough sample began.
    thorough_at: Option<Instant>,
    node: Option<node::Counts>,
}

impl Sampler<'_> {
    fn run(mut self) {
        let mut interval = INTERVAL_FIRST;
        let mut seen_at = Instant::now();
        while !self.shared.state.lock().has_ended && !self.shared.is_refused() {
            let begun_at = Instant::now();
            self.shared.update(|state| {
                seen_at = if state.is_looked_at { begun_at } else { seen_at };
                if state.is_requested {
                    self.thorough_at = None;
                }
                state.is_looked_at = false;
                state.is_requested = false;
            });
            // Each sample runs on a new, short-lived thread, to save memory. The allocator keeps a thread's freed memory until the thread
            // works again or ends. If the long-lived sampler thread did the work itself, it would hold that memory while it sleeps.
            let sampled = std::thread::scope(|threads| {
                let sample = || {
                    let _context = self.runtime.enter();
                    self.sample(begun_at);
                };
                std::thread::Builder::new()
                    .spawn_scoped(threads, sample)
                    .is_ok_and(|thread| thread.join().is_ok())
            });
            // If sampling has panicked, or its thread could not start, the next sample begins without earlier figures.
            if !sampled {
                self.figures = Arc::default();
            }
            // A rejected password is checked again soon, so that its sessions end.
            if self.shared.password.is_some() && self.shared.state.lock().refusals > 0 {
                interval = INTERVAL_FIRST;
            }
            let has_failed = self.figures.nodes.is_empty();
            let rest = match has_failed || interval == INTERVAL_FIRST {
                true => interval,
                false => pace::rest(&self.figures, begun_at.elapsed()).max(interval),
            };
            self.shared.wait(rest, &|state| state.has_ended || state.is_requested);
            let is_needed = |state: &State| state.has_ended || state.is_requested || state.is_looked_at;
            if self.shared.password.is_some() && seen_at.elapsed() > UNSEEN_MAX {
                self.figures = Arc::default();
                interval = INTERVAL_FIRST;
                self.shared.update(|state| state.latest = None);
                self.shared.wait(Duration::MAX, &is_needed);
                continue;
            }
            if interval != INTERVAL_FIRST {
                self.shared.wait(INTERVAL_IDLE.saturating_sub(begun_at.elapsed()), &is_needed);
            }
            interval = REST_MIN;
        }
    }

    fn sample(&mut self, begun_at: Instant) {
        let before = std::mem::take(&mut self.figures);
        let depth = pace::depth(&before, self.thorough_at.map_or(Duration::MAX, |at| begun_at - at));
        if depth == Depth::Thorough {
            self.thorough_at = Some(begun_at);
        }
        let measured = block_in(self.runtime, measure(&self.admin, &before, depth));
        let has_topic =
            |name: &str| measured.as_ref().is_ok_and(|(_, figures)| figures.topic(name).is_some());
        let admin = measured.is_ok().then_some(&self.admin);
        block_in(self.runtime, self.services.directory().refresh(admin, &has_topic));
        let is_refused = measured.as_ref().is_err_and(ClientError::is_login_refused);
        let latency_ms = measured.as_ref().ok().map(|(latency_ms, _)| *latency_ms);
        let figures = measured.map_err(Failure::from).map(|(_, figures)| Arc::new(figures));
        self.figures = figures.clone().unwrap_or_default();
        let is_checked =
            depth == Depth::Thorough || pace::has_problem(&before) || pace::has_problem(&self.figures);
        drop(before);
        let counts = self.metrics.as_ref().map(|metrics| node::Counts::of(&metrics(), Instant::now()));
        let node = counts.as_ref().map(|counts| counts.since(self.node.as_ref()));
        self.node = counts;
        let earlier = self.shared.state.lock().latest.as_ref().map(|it| (it.findings.clone(), it.checked_at));
        let (findings, checked_at) = earlier.filter(|_| figures.is_ok()).unwrap_or((None, begun_at));
        let sample =
            Arc::new(Sample { begun_at, figures: figures.clone(), findings, checked_at, latency_ms, node });
        self.shared.history.lock().add(Clock::System.now_ms(), &sample);
        self.shared.update(|state| {
            state.latest = Some(sample);
            state.refusals = if is_refused { state.refusals.saturating_add(1) } else { 0 };
        });
        if figures.is_ok() && is_checked {
            let found = block_in(self.runtime, checks::check(&self.admin));
            let mut found = found.unwrap_or_else(|error| vec![Finding::unanswered("brokers", &error)]);
            found.extend(block_in(
                self.runtime,
                checks::check_services(&self.admin, &self.services.for_checks()),
            ));
            let findings = Some(found.into());
            let sample = Sample { begun_at, figures, findings, checked_at: begun_at, latency_ms, node };
            self.shared.update(|state| state.latest = Some(Arc::new(sample)));
        }
    }
}

/// Measures the latency of a DescribeCluster request, in milliseconds, and requests the cluster's current figures. `before` holds the
/// figures of the previous sample.
async fn measure(admin: &Admin, before: &Figures, depth: Depth) -> Result<(f64, Figures), ClientError> {
    // On Apache Kafka, an open connection stays authenticated after a password change, so only a new connection shows whether the cluster
    // still accepts the login. The first request opens that connection; only the second request is timed.
    let new = Admin::new(NetworkClient::new(admin.client().config().clone()));
    new.describe_cluster(FencedBrokers::Excluded).await?;
    let asked_at = Instant::now();
    new.describe_cluster(FencedBrokers::Excluded).await?;
    let latency_ms = asked_at.elapsed().as_secs_f64() * 1000.0;
    Ok((latency_ms, details::figures(admin, before, depth).await?))
}
