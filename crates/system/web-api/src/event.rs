//! Server-sent events, as the HTML standard defines them.

use std::time::Duration;

use crate::response::{Broken, Response, Sink, Writer};

/// The time between two comments. They keep proxies from closing a quiet stream, and reveal clients that have vanished.
const COMMENT_INTERVAL: Duration = Duration::from_secs(15);

/// One event of a stream.
#[derive(Clone, Copy, Debug, Default)]
pub struct Event<'a> {
    /// The type of the event; `None` means `message`.
    pub name: Option<&'a str>,
    /// What a browser sends as `Last-Event-ID` after a break.
    pub id: Option<&'a str>,
    /// The text. Each kind of line end arrives as a line feed. Without a text, a browser only remembers the id.
    pub data: &'a str,
}

impl Event<'_> {
    /// Appends the event to a part of a stream. Line ends in the name and the id are left out, because they would begin another field.
    pub fn write_to(&self, part: &mut Vec<u8>) {
        for (field, value) in [("event: ", self.name), ("id: ", self.id)] {
            if let Some(value) = value {
                part.extend_from_slice(field.as_bytes());
                part.extend(value.bytes().filter(|byte| !matches!(byte, b'\r' | b'\n')));
                part.push(b'\n');
            }
        }
        let last_line = self.data.ends_with('\n').then_some("");
        for line in self.data.lines().flat_map(|line| line.split('\r')).chain(last_line) {
            part.extend_from_slice(b"data: ");
            part.extend_from_slice(line.as_bytes());
            part.push(b'\n');
        }
        part.push(b'\n');
    }
}

impl Response {
    /// A [stream](Self::stream) whose parts consist of whole [`Event`]s. The server adds a comment every 15 seconds. When the server stops,
    /// the stream breaks at once, so that the client continues elsewhere.
    pub fn events<F>(writer: impl FnOnce(Sink) -> F + Send + 'static) -> Self
    where
        F: Future<Output = Result<(), Broken>> + Send + 'static,
    {
        Self::of_events(Box::new(|sink| Box::pin(writer(sink))))
    }

    fn of_events(writer: Writer) -> Self {
        Self::stream("text/event-stream", |sink| async move {
            tokio::select! {
                biased;
                () = sink.stopping() => Err(Broken),
                written = writer(sink.clone()) => written,
                broken = comment(&sink) => broken,
            }
        })
    }
}

async fn comment(sink: &Sink) -> Result<(), Broken> {
    loop {
        tokio::time::sleep(COMMENT_INTERVAL).await;
        sink.send(":\n\n").await?;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_text_begins_another_field_or_event() {
        let mut part = Vec::new();
        Event { name: Some("a\nb"), id: Some("1\r"), data: " x\r\n\nid: 2\ry\n" }.write_to(&mut part);
        Event { id: Some("3"), ..Event::default() }.write_to(&mut part);
        assert_eq!(part, b"event: ab\nid: 1\ndata:  x\ndata: \ndata: id: 2\ndata: y\ndata: \n\nid: 3\n\n");
    }
}
