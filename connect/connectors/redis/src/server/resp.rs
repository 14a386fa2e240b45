//! The part of Redis's protocol (RESP 2) that is needed here: commands, and replies that are one value or a flat array.

use std::io::{self, ErrorKind};

use tokio::io::{AsyncBufRead, AsyncBufReadExt, AsyncReadExt};

/// No command of this crate has a longer reply.
const REPLY_BYTES_MAX: u64 = 256 << 10;

/// The values of a reply as texts, or the message of an error.
pub(crate) type Reply = Result<Vec<String>, String>;

/// A command, or a part of one. Each word has its length before it, so it can contain any bytes.
#[derive(Debug, Default, PartialEq)]
pub(crate) struct Words {
    count: usize,
    bytes: Vec<u8>,
}

impl Words {
    pub(crate) fn of(words: impl IntoIterator<Item: AsRef<[u8]>>) -> Self {
        let mut all = Self::default();
        words.into_iter().for_each(|word| all.push(word));
        all
    }

    /// Runs a script. Its text is short, so it is sent each time, and a restarted server needs no preparation.
    pub(crate) fn eval(script: &str, keys: &Self, arguments: &Self) -> Self {
        let mut command = Self::of(["EVAL", script, &keys.count.to_string()]);
        command.append(keys);
        command.append(arguments);
        command
    }

    pub(crate) fn push(&mut self, word: impl AsRef<[u8]>) {
        let word = word.as_ref();
        self.count += 1;
        for part in [format!("${}\r\n", word.len()).as_bytes(), word, b"\r\n"] {
            self.bytes.extend_from_slice(part);
        }
    }

    pub(crate) fn append(&mut self, other: &Self) {
        self.count += other.count;
        self.bytes.extend_from_slice(&other.bytes);
    }

    pub(crate) fn count(&self) -> usize {
        self.count
    }

    pub(super) fn encoded(&self) -> Vec<u8> {
        [format!("*{}\r\n", self.count).as_bytes(), &self.bytes].concat()
    }
}

/// Reads one reply. Its values must not contain line feeds.
pub(super) async fn read(stream: impl AsyncBufRead + Unpin) -> io::Result<Reply> {
    let foreign = || io::Error::new(ErrorKind::InvalidData, "the reply is not in the protocol of Redis");
    let (mut stream, mut values, mut count) = (stream.take(REPLY_BYTES_MAX), Vec::new(), None);
    while values.len() < count.unwrap_or(1) {
        match line(&mut stream).await?.split_at_checked(1).ok_or_else(foreign)? {
            ("-", message) if count.is_none() => return Ok(Err(message.into())),
            ("*", number) if count.is_none() => count = Some(number.parse().map_err(|_| foreign())?),
            ("+" | ":", value) => values.push(value.into()),
            ("$", length) => {
                let length: usize = length.parse().map_err(|_| foreign())?;
                values.push(
                    Some(line(&mut stream).await?)
                        .filter(|value| value.len() == length)
                        .ok_or_else(foreign)?,
                );
            }
            _ => return Err(foreign()),
        }
    }
    Ok(Ok(values))
}

async fn line(mut stream: impl AsyncBufRead + Unpin) -> io::Result<String> {
    let mut line = String::new();
    stream.read_line(&mut line).await?;
    let cut = || io::Error::new(ErrorKind::UnexpectedEof, "the connection has ended without a whole reply");
    line.strip_suffix("\r\n").map(str::to_owned).ok_or_else(cut)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_word_cannot_begin_another_command() {
        assert_eq!(Words::of(["GET", "a\r\nb"]).encoded(), b"*2\r\n$3\r\nGET\r\n$4\r\na\r\nb\r\n");
    }

    #[tokio::test]
    async fn only_a_whole_reply_is_read() {
        let reply = b"*3\r\n:7\r\n$0\r\n\r\n$2\r\nab\r\n";
        assert_eq!(read(&reply[..]).await.unwrap().unwrap(), ["7", "", "ab"]);
        assert_eq!(read(&b"-OOM full\r\n"[..]).await.unwrap().unwrap_err(), "OOM full");
        for length in 0..reply.len() {
            assert!(read(&reply[..length]).await.is_err(), "{length}");
        }
        for foreign in ["HTTP/1.1 400\r\n", "ä\r\n", "*1\r\n*1\r\n", &format!("+{}\r\n", "a".repeat(300_000))]
        {
            assert!(read(foreign.as_bytes()).await.is_err());
        }
    }
}
