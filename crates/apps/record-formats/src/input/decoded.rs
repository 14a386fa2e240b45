//! Decodes text files: the first bytes show the compression and the encoding.

use std::io::{self, Cursor, Read};

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8};
use flate2::read::MultiGzDecoder;

/// The bytes of a file, or of standard input.
pub(super) type Source = Box<dyn Read + Send>;

const GZIP: &[u8] = &[0x1f, 0x8b];

/// As in Git and grep, a zero byte within this many bytes marks a binary file.
const HEAD_BYTES: usize = 8 << 10;
const BINARY: &str = "is not text (it contains zero bytes): unpack it, or export it as CSV or JSON; \
    for UTF-16 without a byte-order mark, add --encoding utf-16le or utf-16be; if the records contain zero bytes, add --encoding utf-8";

const BYTE_ORDER_MARKS: [&[u8]; 3] = [b"\xef\xbb\xbf", b"\xff\xfe", b"\xfe\xff"];

/// The beginning of a file.
pub(super) struct Opened {
    /// The content, unpacked and without byte-order mark; in UTF-8 if the encoding is known.
    pub(super) text: Source,
    /// Whether `text` has the same length as the file.
    pub(super) is_unchanged: bool,
}

/// Reads enough of `source` to choose a decoder. A byte-order mark overrides `encoding`.
///
/// # Errors
/// If it cannot be read, or is not text. The message continues a sentence that begins with the file's name.
pub(super) fn open(mut source: Source, encoding: Option<&'static Encoding>) -> io::Result<Opened> {
    let head = first_bytes(&mut source)?;
    if head.starts_with(GZIP) {
        let packed = Cursor::new(head).chain(source);
        let mut text: Source = Box::new(MultiGzDecoder::new(packed));
        let head =
            first_bytes(&mut text).map_err(|error| no_text(&format!("cannot be unpacked: {error}")))?;
        return Ok(Opened { is_unchanged: false, ..open_text(head, text, encoding)? });
    }
    open_text(head, source, encoding)
}

fn open_text(head: Vec<u8>, source: Source, encoding: Option<&'static Encoding>) -> io::Result<Opened> {
    let (encoding, start) = match (Encoding::for_bom(&head), encoding) {
        (Some(marked), _) => marked,
        (None, Some(given)) => (given, 0),
        (None, None) if head.contains(&0) => return Err(no_text(BINARY)),
        (None, None) => (UTF_8, 0),
    };
    let text = Box::new(Cursor::new(head[start..].to_vec()).chain(source));
    Ok(match encoding == UTF_8 {
        // Lines are not validated, so they may contain other bytes, too.
        true => Opened { text, is_unchanged: start == 0 },
        false => Opened { text: Box::new(Decoding::new(text, encoding)), is_unchanged: false },
    })
}

/// Reads what is available, and waits for more only to complete a signature: at a terminal, the rest is typed later.
fn first_bytes(source: &mut Source) -> io::Result<Vec<u8>> {
    let (mut head, mut buffer) = (Vec::new(), [0; HEAD_BYTES]);
    while BYTE_ORDER_MARKS
        .iter()
        .chain([&GZIP])
        .any(|mark| mark.len() > head.len() && mark.starts_with(&head))
    {
        match source.read(&mut buffer) {
            Ok(0) => break,
            Ok(count) => head.extend(&buffer[..count]),
            Err(error) if error.kind() == io::ErrorKind::Interrupted => {}
            Err(error) => return Err(error),
        }
    }
    Ok(head)
}

fn no_text(words: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, words)
}

/// The size of a read in bytes.
const RAW_BYTES: usize = 64 << 10;

/// Text in another encoding, which is converted to UTF-8.
struct Decoding<R> {
    source: R,
    decoder: Decoder,
    raw: Box<[u8]>,
    /// The part of `raw` that is not decoded yet.
    undecoded: std::ops::Range<usize>,
    has_ended: bool,
    text: Cursor<Vec<u8>>,
}

impl<R: Read> Decoding<R> {
    fn new(source: R, encoding: &'static Encoding) -> Self {
        Self {
            source,
            decoder: encoding.new_decoder_without_bom_handling(),
            raw: vec![0; RAW_BYTES].into_boxed_slice(),
            undecoded: 0..0,
            has_ended: false,
            text: Cursor::default(),
        }
    }

    /// Decodes the next part. Then `text` is empty only at the end of the input.
    fn decode(&mut self) -> io::Result<()> {
        let mut text = std::mem::take(&mut self.text).into_inner();
        text.clear();
        while text.is_empty() && !(self.has_ended && self.undecoded.is_empty()) {
            if self.undecoded.is_empty() {
                let count = self.source.read(&mut self.raw)?;
                self.undecoded = 0..count;
                self.has_ended = count == 0;
            }
            let raw = &self.raw[self.undecoded.clone()];
            let most = self.decoder.max_utf8_buffer_length_without_replacement(raw.len());
            text.resize(most.unwrap_or(4 * RAW_BYTES), 0);
            let (result, read, written) =
                self.decoder.decode_to_utf8_without_replacement(raw, &mut text, self.has_ended);
            text.truncate(written);
            self.undecoded.start += read;
            if let DecoderResult::Malformed(..) = result {
                return Err(no_text(&format!("is not text in {}", self.decoder.encoding().name())));
            }
            if self.has_ended {
                break;
            }
        }
        self.text = Cursor::new(text);
        Ok(())
    }
}

impl<R: Read> Read for Decoding<R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.text.position() == self.text.get_ref().len() as u64 && !self.has_ended {
            self.decode()?;
        }
        self.text.read(buffer)
    }
}

#[cfg(test)]
mod tests {
    use std::io::Write;

    use encoding_rs::WINDOWS_1252;

    use super::*;

    fn read(bytes: &[u8], encoding: Option<&'static Encoding>) -> Result<Vec<u8>, String> {
        let mut text = Vec::new();
        open(Box::new(Cursor::new(bytes.to_vec())), encoding)
            .and_then(|mut opened| opened.text.read_to_end(&mut text))
            .map(|_| text)
            .map_err(|error| error.to_string())
    }

    fn packed(bytes: &[u8]) -> Vec<u8> {
        let mut packer = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::fast());
        packer.write_all(bytes).expect("memory takes all");
        packer.finish().expect("memory takes all")
    }

    fn utf16(text: &str, to_bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        std::iter::once(0xfeff).chain(text.encode_utf16()).flat_map(to_bytes).collect()
    }

    #[test]
    fn a_file_is_decoded_by_its_first_bytes() {
        let text = "Zürich 🚂\r\n";
        let marked = ["\u{feff}", text].concat().into_bytes();
        let long = text.repeat(20_000);
        for (saved, expected) in [
            (text.as_bytes().to_vec(), text),
            (marked.clone(), text),
            (utf16(text, u16::to_le_bytes), text),
            (utf16(&long, u16::to_be_bytes), &long),
            (packed(text.as_bytes()), text),
            (packed(&marked), text),
            ([packed(b"a\n"), packed(b"b\n")].concat(), "a\nb\n"),
            (Vec::new(), ""),
        ] {
            assert_eq!(read(&saved, None).as_deref(), Ok(expected.as_bytes()));
        }
        assert_eq!(read(b"Z\xfcrich \x80", Some(WINDOWS_1252)).as_deref(), Ok("Zürich €".as_bytes()));
        assert_eq!(read(b"a\0\n\0", Some(encoding_rs::UTF_16LE)).as_deref(), Ok(&b"a\n"[..]));
        assert_eq!(read(b"a\0b\n", Some(UTF_8)).as_deref(), Ok(&b"a\0b\n"[..]));
        assert_eq!(read(b"\xff\x01bytes", None).as_deref(), Ok(&b"\xff\x01bytes"[..]));
    }

    #[test]
    fn files_without_text_are_refused_with_a_solution() {
        let check = |bytes: &[u8], words: &str| {
            let refusal = read(bytes, None).expect_err("refused");
            assert!(refusal.contains(words), "{refusal}");
        };
        check(b"PK\x03\x04\x14\0", "export it as CSV");
        check(&packed(b"PK\x03\x04\x14\0"), "export it as CSV");
        check(b"PAR1\x15\x04\x15\x10\x15\x14\x4c\x15\x02\x15\0", "is not text");
        check(&utf16("a,b\n", u16::to_le_bytes)[2..], "--encoding utf-16le");
        check(&packed(b"text")[..12], "incomplete deflate stream");
        check(&utf16("odd", u16::to_le_bytes)[..7], "not text in UTF-16LE");
    }
}
