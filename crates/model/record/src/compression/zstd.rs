//! Zstandard (KIP-110) through the reference library.

use std::io::{self, BufReader, Write};

use zstd::bulk;
use zstd::stream::raw::CParameter;
use zstd::stream::{raw, read, write, zio};

const BUFFER_SIZE: usize = 16 << 10;

/// Data up to this size is compressed as a whole.
const WHOLE_MAX: usize = 1 << 20;

/// From this level on the codec's tables are larger than [`TABLE_LOG`] if it does not know the size of the data.
const LARGE_TABLES_SINCE: i32 = 10;
/// Window and tables, as powers of two: 36 MB in all.
const TABLE_LOG: u32 = 22;

pub type Reader<'a> = BufReader<read::Decoder<'static, &'a [u8]>>;

/// Creates a frame from data that is written in parts.
///
/// The size of the codec's tables depends on the size of the data, if known: 800 MB at level 22 if not. So the start is
/// buffered, and usually that is everything.
pub struct Writer {
    level: i32,
    /// Written, but not passed to the codec yet: it is faster with large parts, and records are small.
    held: Vec<u8>,
    out: Out,
}

enum Out {
    Waiting(Vec<u8>),
    Begun(write::Encoder<'static, Vec<u8>>),
}

impl Writer {
    /// Appends to `out`.
    pub const fn new(out: Vec<u8>, level: i32) -> Self {
        Self { level, held: Vec::new(), out: Out::Waiting(out) }
    }

    /// Bytes in `out`; the codec buffers some more.
    pub fn written(&self) -> usize {
        match &self.out {
            Out::Waiting(out) => out.len(),
            Out::Begun(encoder) => encoder.get_ref().len(),
        }
    }

    pub fn finish(self) -> io::Result<Vec<u8>> {
        let mut encoder = match self.out {
            Out::Waiting(out) => encoder(out, self.level, Some(self.held.len()))?,
            Out::Begun(encoder) => encoder,
        };
        encoder.write_all(&self.held)?;
        encoder.finish()
    }

    /// Passes the buffered data to the codec.
    fn pass_on(&mut self) -> io::Result<()> {
        if let Out::Waiting(out) = &mut self.out {
            self.out = Out::Begun(encoder(std::mem::take(out), self.level, None)?);
        }
        if let Out::Begun(encoder) = &mut self.out {
            encoder.write_all(&self.held)?;
        }
        self.held.clear();
        self.held.shrink_to(BUFFER_SIZE);
        Ok(())
    }

    const fn held_max(&self) -> usize {
        match self.out {
            Out::Waiting(_) => WHOLE_MAX,
            Out::Begun(_) => BUFFER_SIZE,
        }
    }
}

impl Write for Writer {
    fn write(&mut self, buf: &[u8]) -> io::Result<usize> {
        if self.held.len() >= self.held_max() {
            self.pass_on()?;
        }
        let step = buf.len().min(self.held_max() - self.held.len());
        self.held.extend_from_slice(&buf[..step]);
        Ok(step)
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

/// An encoder for so many bytes; `None`: unknown.
fn encoder(out: Vec<u8>, level: i32, size: Option<usize>) -> io::Result<write::Encoder<'static, Vec<u8>>> {
    let mut encoder = raw::Encoder::new(level)?;
    match size {
        Some(size) => encoder.set_pledged_src_size(Some(size as u64))?,
        None if level >= LARGE_TABLES_SINCE => {
            encoder.set_parameter(CParameter::WindowLog(TABLE_LOG))?;
            encoder.set_parameter(CParameter::ChainLog(TABLE_LOG))?;
            encoder.set_parameter(CParameter::HashLog(TABLE_LOG))?;
        }
        None => {}
    }
    Ok(write::Encoder::with_writer(zio::Writer::new(out, encoder)))
}

pub fn reader(compressed: &[u8], window_log_max: u32) -> io::Result<Reader<'_>> {
    refuse_drafts(compressed)?;
    let mut decoder = read::Decoder::with_buffer(compressed)?;
    decoder.window_log_max(window_log_max)?;
    Ok(BufReader::with_capacity(BUFFER_SIZE, decoder))
}

/// Another library links the decoders for the formats before 1.0, which ignore the limit on the window. Most consumers lack them.
fn refuse_drafts(mut frames: &[u8]) -> io::Result<()> {
    loop {
        if let [0x1e..=0x27, 0xb5, 0x2f, 0xfd, ..] | [0xfd, 0x2f, 0xb5, 0x1e, ..] = frames {
            return Err(io::Error::other("a frame in a draft of Zstandard's format"));
        }
        // The decoder reports every other fault.
        let Ok(size @ 1..) = zstd::zstd_safe::find_frame_compressed_size(frames) else { return Ok(()) };
        frames = &frames[size..];
    }
}

/// Creates frames from complete data.
pub struct Compressor {
    level: i32,
    codec: bulk::Compressor<'static>,
}

impl Compressor {
    /// Fails if there is no such level.
    pub fn new(level: i32) -> io::Result<Self> {
        Ok(Self { level, codec: bulk::Compressor::new(level)? })
    }

    pub const fn level(&self) -> i32 {
        self.level
    }

    /// Replaces the content of `out` with a frame of `plain`.
    pub fn replace(&mut self, out: &mut Vec<u8>, plain: &[u8]) -> io::Result<()> {
        out.clear();
        out.reserve(zstd::zstd_safe::compress_bound(plain.len()));
        self.codec.compress_to_buffer(plain, out).map(drop)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    /// A frame whose header requires a window of 2^`window_log` bytes.
    fn frame(window_log: u32) -> Vec<u8> {
        let mut encoder = write::Encoder::new(Vec::new(), 1).expect("level 1 exists");
        encoder.set_parameter(CParameter::WindowLog(window_log)).expect("a legal window");
        encoder.write_all(b"little").expect("vectors take all");
        // Flushed before the end, so that the frame cannot shrink its window to its content.
        encoder.flush().expect("vectors take all");
        encoder.write_all(b" content").expect("vectors take all");
        encoder.finish().expect("vectors take all")
    }

    #[test]
    fn windows_up_to_the_limit_are_taken() {
        for (window_log, limit, expect) in [(20, 23, true), (23, 23, true), (24, 23, false), (27, 27, true)] {
            let frame = frame(window_log);
            let mut out = Vec::new();
            let outcome = reader(&frame, limit).and_then(|mut reader| reader.read_to_end(&mut out));
            assert_eq!(outcome.is_ok(), expect, "2^{window_log} of 2^{limit}: {outcome:?}");
            assert!(!expect || out == b"little content");
        }
    }

    #[test]
    fn a_cut_frame_is_not_a_shorter_one() {
        let frame = frame(20);
        let mut out = Vec::new();
        assert!(reader(&frame[..frame.len() - 3], 27).and_then(|mut r| r.read_to_end(&mut out)).is_err());
    }

    #[test]
    fn a_frame_of_a_draft_is_refused_at_any_place() {
        let draft = [0x27, 0xb5, 0x2f, 0xfd, 0, 0x88, 0xc0, 0, 0];
        assert!(reader(&draft, 23).is_err());
        assert!(reader(&[&frame(20)[..], &draft].concat(), 23).is_err());
        assert!(reader(&[frame(20), frame(20)].concat(), 23).is_ok());
    }

    #[test]
    fn the_extreme_levels_of_kafka_work() {
        for level in [-131_072, 22] {
            assert_eq!(back(b"text", level, 4), b"text");
        }
    }

    /// The output after `text` was written in parts.
    fn back(text: &[u8], level: i32, piece: usize) -> Vec<u8> {
        let mut writer = Writer::new(b"before".to_vec(), level);
        text.chunks(piece).for_each(|piece| writer.write_all(piece).expect("vectors take all"));
        let frame = writer.finish().expect("vectors take all");
        let mut out = Vec::new();
        reader(&frame[6..], 27).and_then(|mut r| r.read_to_end(&mut out)).expect("just written");
        out
    }

    #[test]
    fn what_is_written_comes_back_whether_it_is_held_back_as_a_whole_or_not() {
        let text: Vec<u8> = (0..3 * WHOLE_MAX).map(|at| ((at / 7 * 31) >> 3) as u8).collect();
        for size in [0, 1, BUFFER_SIZE, WHOLE_MAX - 1, WHOLE_MAX, WHOLE_MAX + 1, text.len()] {
            for piece in [1000, text.len()] {
                assert!(back(&text[..size], 1, piece) == text[..size], "{size} bytes in pieces of {piece}");
            }
        }
    }
}
