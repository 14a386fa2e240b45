//! Keeps the credentials of a store. The library renews credentials some minutes before they expire, but fails each request if the
//! renewal fails. It also panics at credentials that cannot be a header.

use std::fmt;
use std::sync::Arc;
use std::time::Duration;

use async_trait::async_trait;
use io::TaskSet;
use object_store::CredentialProvider;
use object_store::aws::AwsCredential;
use object_store::azure::AzureCredential;
use object_store::gcp::GcpCredential;
use remote_storage::{Cause, StoreError};
use tokio::sync::Mutex;
use tokio::time::{Instant, timeout_at};

use super::refusal::{failed, for_library};

/// The pause between two questions to a provider. The library's providers answer from their cache until a renewal is due.
pub(super) const RENEWAL_PAUSE: Duration = Duration::from_secs(10);
/// How long requests wait for a renewal before they use the earlier credentials, which may have expired while the node was idle.
const RENEWAL_WAIT: Duration = Duration::from_secs(2);

type Provider<T> = Arc<dyn CredentialProvider<Credential = T>>;
/// Makes a provider whose cache is empty.
pub(super) type Source<T> = Box<dyn Fn() -> object_store::Result<Provider<T>> + Send>;

/// The credentials of one of the clouds.
pub(super) trait Credential: fmt::Debug + Send + Sync + Sized + 'static {
    /// Removes white space around each value; `None` if a value still cannot be a header.
    fn cleaned(self: Arc<Self>) -> Option<Arc<Self>>;

    /// The access token, if that is what the credentials are.
    fn token(&self) -> Option<&str> {
        None
    }
}

/// The latest good credentials of a provider.
pub(super) struct Kept<T>(Mutex<State<T>>);

struct State<T> {
    source: Source<T>,
    provider: Provider<T>,
    /// The latest good credentials. If there are none, the latest failure; `None` before the first renewal.
    latest: Option<Result<Arc<T>, StoreError>>,
    /// At most one task, which returns its outcome and the time of its end.
    renewal: TaskSet<(Result<Arc<T>, StoreError>, Instant)>,
    /// When the running renewal began, or else when the last one ended.
    since: Instant,
    /// When refused credentials were last dropped.
    forgotten_at: Option<Instant>,
}

impl<T: Credential> Kept<T> {
    pub(super) fn new(source: Source<T>) -> object_store::Result<Self> {
        let (provider, renewal, since) = (source()?, TaskSet::new(), Instant::now());
        Ok(Self(Mutex::new(State { source, provider, latest: None, renewal, since, forgotten_at: None })))
    }

    /// Fails only if there are no earlier credentials. Whether those still hold is for the store to decide.
    pub(super) async fn get(&self) -> Result<Arc<T>, StoreError> {
        let asked = Instant::now();
        let mut state = self.0.lock().await;
        loop {
            if !state.renewal.is_empty() {
                state.await_renewal().await;
            }
            match &state.latest {
                Some(Ok(held)) if !state.renewal.is_empty() || asked < state.since + RENEWAL_PAUSE => {
                    return Ok(held.clone());
                }
                // Requests that have waited for the same renewal share its failure.
                Some(Err(error)) if asked <= state.since => return Err(error.clone()),
                _ => state.start_renewal(),
            }
        }
    }

    /// Drops credentials that the store has `refused`, unless they are replaced already. A store that refuses all credentials causes one
    /// renewal for each [`RENEWAL_PAUSE`], because issuers throttle their clients.
    pub(super) async fn forget(&self, refused: &Arc<T>) {
        let mut state = self.0.lock().await;
        let is_due = state.forgotten_at.is_none_or(|at| at.elapsed() >= RENEWAL_PAUSE);
        if is_due && matches!(&state.latest, Some(Ok(held)) if Arc::ptr_eq(held, refused)) {
            (state.latest, state.forgotten_at) = (None, Some(Instant::now()));
            state.clear_cache();
        }
    }
}

impl<T: Credential> State<T> {
    /// Replaces the provider, which would return useless credentials until they expire.
    fn clear_cache(&mut self) {
        if let Ok(provider) = (self.source)() {
            self.provider = provider;
        }
    }

    fn start_renewal(&mut self) {
        let provider = self.provider.clone();
        self.since = Instant::now();
        self.renewal.spawn(async move {
            let issued = provider
                .get_credential()
                .await
                .map_err(|error| Cause::Credentials.because(failed(&error).detail));
            (issued.and_then(|issued| issued.cleaned().ok_or_else(no_header)), Instant::now())
        });
    }

    async fn await_renewal(&mut self) {
        let has_earlier = matches!(self.latest, Some(Ok(_)));
        let ended = match has_earlier {
            true => timeout_at(self.since + RENEWAL_WAIT, self.renewal.join_next()).await.ok().flatten(),
            false => self.renewal.join_next().await,
        };
        let Some(ended) = ended else { return };
        // The library panics at a token that cannot be a header.
        let (outcome, at) = ended.unwrap_or_else(|_| (Err(no_header()), Instant::now()));
        self.since = at;
        if outcome.is_err() {
            self.clear_cache();
        }
        match outcome {
            Err(error) if has_earlier => {
                tracing::warn!(
                    error = error.detail,
                    "the object storage credentials were not renewed: the earlier ones stay in use"
                );
            }
            outcome => self.latest = Some(outcome),
        }
    }
}

#[async_trait]
impl<T: Credential> CredentialProvider for Kept<T> {
    type Credential = T;

    async fn get_credential(&self) -> object_store::Result<Arc<T>> {
        self.get().await.map_err(for_library)
    }
}

impl<T> fmt::Debug for Kept<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Kept")
    }
}

/// A provider that reads a file at each call.
#[derive(Debug)]
pub(super) struct InFile<T> {
    pub(super) path: String,
    pub(super) read: fn(&str) -> Result<T, String>,
}

#[async_trait]
impl<T: Credential> CredentialProvider for InFile<T> {
    type Credential = T;

    async fn get_credential(&self) -> object_store::Result<Arc<T>> {
        (self.read)(&self.path)
            .map(Arc::new)
            .map_err(|reason| for_library(Cause::Credentials.because(reason)))
    }
}

pub(super) fn no_header() -> StoreError {
    Cause::Credentials.because("an id and a token may only have visible ASCII")
}

/// The text without white space around it, if the rest is visible ASCII.
pub(super) fn for_header(text: &str) -> Option<String> {
    Some(text.trim().to_owned()).filter(|text| text.bytes().all(|byte| byte.is_ascii_graphic()))
}

impl Credential for AwsCredential {
    fn cleaned(self: Arc<Self>) -> Option<Arc<Self>> {
        let token = Some(for_header(self.token.as_deref().unwrap_or_default())?).filter(|it| !it.is_empty());
        Some(Arc::new(Self {
            key_id: for_header(&self.key_id)?,
            secret_key: self.secret_key.trim().to_owned(),
            token,
        }))
    }
}

impl Credential for GcpCredential {
    fn cleaned(self: Arc<Self>) -> Option<Arc<Self>> {
        Some(Arc::new(Self { bearer: for_header(&self.bearer)? }))
    }

    fn token(&self) -> Option<&str> {
        Some(self.bearer.as_str()).filter(|token| !token.is_empty())
    }
}

impl Credential for AzureCredential {
    fn cleaned(self: Arc<Self>) -> Option<Arc<Self>> {
        match &*self {
            Self::BearerToken(token) => Some(Arc::new(Self::BearerToken(for_header(token)?))),
            Self::AccessKey(_) | Self::SASToken(_) => Some(self),
        }
    }

    fn token(&self) -> Option<&str> {
        if let Self::BearerToken(token) = self { Some(token) } else { None }
    }
}

#[cfg(test)]
mod tests {
    use tokio::time::sleep;

    use super::*;

    /// Gives its answers in turn, each after its seconds.
    #[derive(Debug)]
    struct Scripted(types::Mutex<Vec<(u64, Option<&'static str>)>>);

    #[async_trait]
    impl CredentialProvider for Scripted {
        type Credential = GcpCredential;

        async fn get_credential(&self) -> object_store::Result<Arc<GcpCredential>> {
            let (seconds, bearer) = self.0.lock().remove(0);
            sleep(Duration::from_secs(seconds)).await;
            let bearer = bearer.ok_or_else(|| for_library(Cause::Away.because("scripted")))?;
            Ok(Arc::new(GcpCredential { bearer: bearer.to_owned() }))
        }
    }

    #[tokio::test(start_paused = true)]
    async fn earlier_credentials_are_used_while_their_renewal_fails_or_hangs() {
        let answers = vec![
            (5, None),
            (5, Some("one\n")),
            (1, None),
            (1, Some("t\nwo")),
            (30, None),
            (1, Some("three")),
        ];
        let provider: Provider<_> = Arc::new(Scripted(types::Mutex::new(answers)));
        let kept = Kept::new(Box::new(move || Ok(provider.clone()))).expect("a provider");
        let (first, second) = tokio::join!(kept.get(), kept.get());
        assert!(first.is_err() && second.is_err(), "they share one failure");
        for (pause, bearer, waited) in [
            (1, "one", 5),
            (9, "one", 0),
            (1, "one", 1),
            (10, "one", 1),
            (10, "one", 2),
            (15, "one", 0),
            (60, "three", 1),
        ] {
            sleep(Duration::from_secs(pause)).await;
            let began = Instant::now();
            let held = kept.get().await.expect("there are some");
            assert_eq!(
                (held.bearer.as_str(), began.elapsed().as_secs()),
                (bearer, waited),
                "after {pause} s"
            );
        }
    }
}
