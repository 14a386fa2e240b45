//! A service on loopback that answers as a test wants.

use std::sync::Arc;
use std::time::Duration;

use security::base64;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use types::Mutex;

/// What the service does with a request.
#[derive(Clone, Debug)]
pub(crate) enum Act {
    /// Sends these bytes and closes the connection.
    Send(Vec<u8>),
    /// Sends these bytes, and then the others as long as anybody reads.
    Flood(&'static str, &'static [u8]),
    /// The same with a pause after each byte.
    Drip(&'static str),
}

/// Ends with the test.
pub(crate) struct Service {
    /// `http://127.0.0.1:PORT`.
    pub(crate) url: String,
    requests: Arc<Mutex<Vec<String>>>,
    task: JoinHandle<()>,
}

impl Service {
    /// Each request gets the next act; the last one is repeated.
    pub(crate) async fn start(acts: Vec<Act>) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port is free");
        let url = format!("http://{}", listener.local_addr().expect("it is bound"));
        let requests = Arc::new(Mutex::new(Vec::new()));
        let seen = requests.clone();
        let task = tokio::spawn(async move {
            loop {
                let (mut stream, _) = listener.accept().await.expect("somebody connects");
                let request = read(&mut stream).await;
                let count = {
                    let mut seen = seen.lock();
                    seen.push(request);
                    seen.len()
                };
                perform(&acts[count.min(acts.len()) - 1], &mut stream).await;
            }
        });
        Self { url, requests, task }
    }

    /// The requests so far, head and body.
    pub(crate) fn requests(&self) -> Vec<String> {
        self.requests.lock().clone()
    }
}

impl Drop for Service {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// A request with all of its body.
async fn read(stream: &mut TcpStream) -> String {
    let mut request = Vec::new();
    loop {
        let text = String::from_utf8_lossy(&request).into_owned();
        if let Some((head, body)) = text.split_once("\r\n\r\n") {
            let length = head
                .lines()
                .find_map(|line| line.to_lowercase().strip_prefix("content-length: ")?.parse().ok());
            if body.len() >= length.unwrap_or(0_usize) {
                return text;
            }
        }
        if stream.read_buf(&mut request).await.unwrap_or(0) == 0 {
            return text;
        }
    }
}

async fn perform(act: &Act, stream: &mut TcpStream) {
    // An error means that the client has gone, as some of the tests want it to.
    match act {
        Act::Send(bytes) => {
            let _ = stream.write_all(bytes).await;
        }
        Act::Flood(head, more) => {
            let _ = stream.write_all(head.as_bytes()).await;
            while stream.write_all(more).await.is_ok() {}
        }
        Act::Drip(head) => {
            let _ = stream.write_all(head.as_bytes()).await;
            while stream.write_all(b" ").await.is_ok() {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
        }
    }
}

/// An answer with a status and a body.
pub(crate) fn answer(status: &str, body: &str) -> Act {
    Act::Send(format!("HTTP/1.1 {status}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).into_bytes())
}

/// A token with these claims, whose signature nobody has made.
pub(crate) fn token(claims: &str) -> String {
    let part = |text: &str| base64::encode_url(text.as_bytes());
    format!("{}.{}.c2ln", part(r#"{"alg":"EdDSA","kid":"new"}"#), part(claims))
}
