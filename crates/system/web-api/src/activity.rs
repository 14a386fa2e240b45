//! What a connection is doing. Its socket, its bodies and the listener have no other way to reach each other, because hyper is between them.

use std::sync::Arc;

use tokio::time::Instant;
use types::Mutex;

pub(crate) type SharedActivity = Arc<Mutex<Activity>>;

pub(crate) struct Activity {
    /// When the connection was accepted, or the last response ended; `None` during a request.
    pub(crate) idle_since: Option<Instant>,
    /// Since when the application waits for more of a body.
    pub(crate) awaits_body_since: Option<Instant>,
    /// Since when all of the response exists, so that only its reader can delay it.
    pub(crate) answered_since: Option<Instant>,
    /// Whether the body of the request is not read to its end.
    pub(crate) has_unread_body: bool,
    /// Whether the response is a stream that resets its connection unless it is completed.
    pub(crate) resets_unless_complete: bool,
    /// Whether the request outlasts the end of the input. It is cleared when the response is written.
    pub(crate) answers_half_closed: bool,
    /// Whether the writer of a stream has failed.
    pub(crate) is_broken: bool,
}

impl Activity {
    pub(crate) fn shared() -> SharedActivity {
        Arc::new(Mutex::new(Self {
            idle_since: Some(Instant::now()),
            awaits_body_since: None,
            answered_since: None,
            has_unread_body: false,
            resets_unless_complete: false,
            answers_half_closed: false,
            is_broken: false,
        }))
    }

    /// Since when the server waits for bytes of the client; `None` if it is the server's turn.
    pub(crate) fn silent_since(&self) -> Option<Instant> {
        self.idle_since.or(self.awaits_body_since)
    }
}
