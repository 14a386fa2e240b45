//! What the log says of clients that fail.

use super::*;

#[derive(Clone, Default)]
pub(super) struct Lines(Arc<Mutex<Vec<u8>>>);

impl std::io::Write for Lines {
    fn write(&mut self, bytes: &[u8]) -> std::io::Result<usize> {
        self.0.lock().extend_from_slice(bytes);
        Ok(bytes.len())
    }

    fn flush(&mut self) -> std::io::Result<()> {
        Ok(())
    }
}

impl Lines {
    /// What this thread logs while the guard exists.
    pub(super) fn capture() -> (Self, tracing::subscriber::DefaultGuard) {
        // With a single dispatcher, tracing asks only the thread that reaches a line first whether anybody wants it.
        static SECOND: std::sync::OnceLock<tracing::Dispatch> = std::sync::OnceLock::new();
        SECOND.get_or_init(|| tracing::Dispatch::new(tracing::subscriber::NoSubscriber::new()));
        let lines = Self::default();
        let writer = lines.clone();
        let logging = tracing_subscriber::fmt().with_ansi(false).with_writer(move || writer.clone()).finish();
        (lines, tracing::subscriber::set_default(logging))
    }

    /// What was written since the last call.
    pub(super) fn take(&self) -> Vec<String> {
        let text = String::from_utf8(std::mem::take(&mut *self.0.lock())).unwrap();
        text.lines().map(str::to_owned).collect()
    }
}

#[test]
fn a_line_is_captured_although_another_test_has_reached_it_first() {
    let (lines, _guard) = Lines::capture();
    let log = || tracing::warn!("a line");
    std::thread::spawn(log).join().unwrap();
    log();
    assert_eq!(lines.take().len(), 1);
}

#[tokio::test(start_paused = true)]
async fn an_outdated_client_in_a_loop_writes_a_line_a_second_with_its_id_and_address() {
    let (lines, _guard) = Lines::capture();
    let server = Server::new(ServerSettings::default());
    let shared = server.shared.clone();
    let telling = tokio::spawn(async move { shared.log.write_repeated().await });
    let service =
        script(|_| async { Answer::Close(CloseReason::refused("version 2 of Produce is not served")) });
    let mut bytes = request(1, b"");
    bytes.splice(12..14, [0, 3, b'o', b'l', b'd']);
    let length = (bytes.len() - 4) as i32;
    bytes[..4].copy_from_slice(&length.to_be_bytes());
    for number in 0..60 {
        let (near, mut peer) = duplex(1024);
        let address = format!("10.1.2.3:{}", 2000 + number).parse().unwrap();
        let serving = server.serve_stream(near, "TEST", Some(address), service.clone());
        let (reason, ()) = tokio::join!(serving, async {
            peer.write_all(&bytes).await.unwrap();
            assert_eq!(rest(&mut peer).await, b"");
        });
        assert!(matches!(reason, CloseReason::Refused { .. }), "{reason}");
    }
    let told = lines.take();
    assert!(told.len() == 1 && !told[0].contains("times"), "{told:#?}");
    for part in ["10.1.2.3:2000", "client_id=\"old\"", "version 2 of Produce is not served"] {
        assert!(told[0].contains(part), "{told:#?}");
    }
    tokio::time::sleep(Duration::from_millis(1100)).await;
    let told = lines.take();
    assert!(
        told.len() == 1 && told[0].contains("times=59") && told[0].contains("10.1.2.3:2059"),
        "{told:#?}"
    );
    tokio::time::sleep(Duration::from_secs(10)).await;
    assert_eq!(lines.take(), Vec::<String>::new());
    telling.abort();
}
