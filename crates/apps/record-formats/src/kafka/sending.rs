//! Sends the lines of standard input, as `kafka-console-producer` does.

use std::io::{BufRead, IsTerminal};

use client::ClientError;
use client::producer::{Delivery, HeaderRef, Producer, ProducerRecord};
use tokio::sync::mpsc;

use super::line_reader::LineReader;
use crate::sending::Boxed;

/// Lines that are read before the producer has taken the earlier ones.
const LINES_AHEAD: usize = 256;

/// Why the rest of the input is not sent.
#[derive(Debug)]
pub enum LineError {
    /// A line cannot be read or parsed.
    Input(String),
    /// A record for which the command has waited was not acknowledged.
    Refused(ClientError),
}

/// Sends the input up to its end. `watched` receives the deliveries, and `report` the records that the producer refuses at once;
/// without `watched`, the future waits for each record. At a terminal, `prompt` is called before each line is read.
pub fn send_lines<'a>(
    producer: &'a Producer,
    topic: &'a str,
    reader: &'a LineReader,
    watched: Option<&'a mpsc::UnboundedSender<Delivery>>,
    prompt: fn(),
    report: fn(&ClientError),
) -> Boxed<'a, Result<(), LineError>> {
    let unreadable = |error: std::io::Error| LineError::Input(error.to_string());
    Box::pin(async move {
        let mut lines = read_lines(prompt).map_err(unreadable)?;
        let mut number = 0_u64;
        while let Some(line) = lines.recv().await {
            let line = line.map_err(unreadable)?;
            let line = String::from_utf8(line).map_err(|_| {
                let number = number + 1;
                LineError::Input(format!(
                    "Line number {number} is not valid UTF-8; milena produce --raw sends any bytes"
                ))
            })?;
            // As for Java, a carriage return ends a line, too.
            for line in line.strip_suffix('\r').unwrap_or(&line).split('\r') {
                number += 1;
                let parts = reader.parse(line, number).map_err(LineError::Input)?;
                let headers: Vec<_> = parts
                    .headers
                    .iter()
                    .map(|(key, value)| HeaderRef { key: key.as_bytes(), value: value.map(str::as_bytes) })
                    .collect();
                let record = ProducerRecord {
                    topic,
                    partition: None,
                    timestamp: None,
                    key: parts.key.map(str::as_bytes),
                    value: parts.value.map(str::as_bytes),
                    headers: &headers,
                };
                match (producer.send(record).await, watched) {
                    (Ok(delivery), Some(watched)) => drop(watched.send(delivery)),
                    (Err(error), Some(_)) => report(&error),
                    (sent, None) => drop(async { sent?.wait().await }.await.map_err(LineError::Refused)?),
                }
            }
        }
        Ok(())
    })
}

/// The lines of standard input, from a thread that ends with the process.
fn read_lines(prompt: fn()) -> std::io::Result<mpsc::Receiver<std::io::Result<Vec<u8>>>> {
    let (sender, lines) = mpsc::channel(LINES_AHEAD);
    let has_prompt = std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
    let read = move || {
        let mut lines = std::io::stdin().lock().split(b'\n');
        loop {
            if has_prompt {
                prompt();
            }
            if lines.next().is_none_or(|line| sender.blocking_send(line).is_err()) {
                return;
            }
        }
    };
    std::thread::Builder::new().name("input".to_owned()).spawn(read)?;
    Ok(lines)
}

/// Waits for each delivery, and reports the ones that fail.
pub fn report_failures(
    mut sent: mpsc::UnboundedReceiver<Delivery>,
    report: fn(&ClientError),
) -> Boxed<'static, ()> {
    Box::pin(async move {
        while let Some(delivery) = sent.recv().await {
            if let Err(error) = delivery.wait().await {
                report(&error);
            }
        }
    })
}
