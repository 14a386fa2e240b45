//! An HTTP client that can send while it reads, and that tells a broken response from a complete one.

use std::net::SocketAddr;

use serde_json::Value;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

pub(super) struct Wire {
    socket: BufReader<TcpStream>,
    pub(super) status: u16,
    pub(super) head: String,
    unread: Vec<u8>,
    /// `None` until the response has ended.
    pub(super) is_complete: Option<bool>,
    /// The id of the last event.
    pub(super) id: String,
}

impl Wire {
    /// `request` has the method and the path, and then a line for each header. Without a body, [`Self::send`] sends it in parts.
    pub(super) async fn open(address: SocketAddr, request: &str, body: Option<&[u8]>) -> Self {
        let length = body
            .map_or("transfer-encoding: chunked".to_owned(), |it| format!("content-length: {}", it.len()));
        let head = format!("{request}\nhost: localhost\nconnection: close\n{length}\n\n");
        let head = head.replacen('\n', " HTTP/1.1\n", 1).replace('\n', "\r\n");
        let mut socket = BufReader::new(TcpStream::connect(address).await.unwrap());
        socket.write_all(&[head.as_bytes(), body.unwrap_or_default()].concat()).await.unwrap();
        let mut head = String::new();
        while socket.read_line(&mut head).await.unwrap() > 2 {}
        let status = head[9..12].parse().unwrap();
        Self { socket, status, head, unread: Vec::new(), is_complete: None, id: String::new() }
    }

    /// An empty part ends the body.
    pub(super) async fn send(&mut self, part: &str) {
        self.socket.write_all(format!("{:x}\r\n{part}\r\n", part.len()).as_bytes()).await.unwrap();
    }

    /// The next line, or the data of the next event; `None` at the end.
    pub(super) async fn next(&mut self) -> Option<Value> {
        loop {
            let Some(end) = self.unread.iter().position(|byte| *byte == b'\n') else {
                if self.is_complete.is_some() {
                    return None;
                }
                self.fill().await;
                continue;
            };
            let line = String::from_utf8(self.unread.drain(..=end).collect()).unwrap();
            if let Some(id) = line.strip_prefix("id: ") {
                id.trim().clone_into(&mut self.id);
            } else if !line.starts_with(['\n', ':']) && !line.starts_with("event: ") {
                return Some(serde_json::from_str(line.trim_start_matches("data: ")).expect(&line));
            }
        }
    }

    async fn fill(&mut self) {
        if !self.head.contains("chunked") {
            self.is_complete = Some(self.socket.read_to_end(&mut self.unread).await.is_ok());
            return;
        }
        let mut line = String::new();
        let _ = self.socket.read_line(&mut line).await;
        match usize::from_str_radix(line.trim(), 16) {
            Ok(length @ 1..) => {
                let mut chunk = vec![0; length + 2];
                self.socket.read_exact(&mut chunk).await.unwrap();
                self.unread.extend_from_slice(&chunk[..length]);
            }
            last => self.is_complete = Some(last.is_ok()),
        }
    }
}
