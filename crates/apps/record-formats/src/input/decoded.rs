//! Decodes text files: the first bytes show the compression and the encoding.

use std::io::{self, Cursor, Read};

use encoding_rs::{Decoder, DecoderResult, Encoding, UTF_8};
use flate2::read::MultiGzDecoder;

/// The bytes of a file, or of standard input.
pub(super) type Source = Box<dyn Read + Send>;

const GZIP: &[u8] = &[0x1f, 0x8b];

/// The first bytes of files that are not text, and the advice for each kind.
const NO_TEXT: [(&[u8], &str); 12] = [
    (b"PK\x03\x04", "is a workbook or another ZIP archive: save the sheet as CSV, and send that with --csv"),
    (b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1", "is a workbook: save the sheet as CSV, and send that with --csv"),
    (b"\x28\xb5\x2f\xfd", "is compressed with zstd: unpack it first, with zstd -d"),
    (b"\xfd7zXZ\0", "is compressed with xz: unpack it first, with xz -d"),
    (b"BZh91AY&SY", "is compressed with bzip2: unpack it first, with bzip2 -d"),
    (b"\x04\x22\x4d\x18", "is compressed with lz4: unpack it first, with lz4 -d"),
    (b"7z\xbc\xaf\x27\x1c", "is a 7z archive: unpack it first, with 7z x"),
    // A file begins with a page or its description, and both with this byte.
    (b"PAR1\x15", "is a Parquet file: save its rows as CSV, and send that with --csv"),
    (b"ARROW1\0\0", "is an Arrow file: save its rows as CSV, and send that with --csv"),
    (
        b"Obj\x01",
        "is an Avro file: write its records as JSON, with avro-tools tojson, and send that with --json",
    ),
    (b"SQLite format 3\0", "is an SQLite database: export a table as CSV, and send that with --csv"),
    (b"%PDF-", "is a PDF document: save the table as CSV, and send that with --csv"),
];

/// Text can begin with this, too, but does not have control characters right after it.
const ORC: &[u8] = b"ORC";
const ORC_HEAD: usize = 6;
const ORC_ADVICE: &str = "is an ORC file: save its rows as CSV, and send that with --csv";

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
    let has_control = head.iter().any(|byte| byte.is_ascii_control() && !byte.is_ascii_whitespace());
    if head.starts_with(ORC) && has_control {
        return Err(no_text(ORC_ADVICE));
    }
    if let Some((_, advice)) = NO_TEXT.iter().find(|(first, _)| head.starts_with(first)) {
        return Err(no_text(advice));
    }
    let marked = Encoding::for_bom(&head);
    let start = marked.map_or(0, |(_, length)| length);
    let text = Box::new(Cursor::new(head[start..].to_vec()).chain(source));
    Ok(match marked.map(|(encoding, _)| encoding).or(encoding) {
        // Without a known encoding, lines may contain any bytes.
        None => Opened { text, is_unchanged: start == 0 },
        Some(encoding) if encoding == UTF_8 => Opened { text, is_unchanged: start == 0 },
        Some(encoding) => Opened { text: Box::new(Decoding::new(text, encoding)), is_unchanged: false },
    })
}

/// Reads only as many bytes as are needed: at a terminal, the rest is typed later.
fn first_bytes(source: &mut Source) -> io::Result<Vec<u8>> {
    let known = || NO_TEXT.iter().map(|(first, _)| *first).chain(BYTE_ORDER_MARKS).chain([GZIP, ORC]);
    let mut head = Vec::new();
    while known().any(|first| first.len() > head.len() && first.starts_with(&head))
        || (head.starts_with(ORC) && head.len() < ORC_HEAD)
    {
        let mut byte = [0];
        match source.read(&mut byte) {
            Ok(0) => break,
            Ok(_) => head.push(byte[0]),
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
            (b"P".to_vec(), "P"),
            (b"ORCHESTRA\n".to_vec(), "ORCHESTRA\n"),
            (b"ORC\n\nPAR1\n".to_vec(), "ORC\n\nPAR1\n"),
            (Vec::new(), ""),
        ] {
            assert_eq!(read(&saved, None).as_deref(), Ok(expected.as_bytes()));
        }
        assert_eq!(read(b"Z\xfcrich \x80", Some(WINDOWS_1252)).as_deref(), Ok("Zürich €".as_bytes()));
        assert_eq!(read(b"\xff\x00bytes", None).as_deref(), Ok(&b"\xff\x00bytes"[..]));
    }

    #[test]
    fn files_without_text_are_refused_with_a_solution() {
        let check = |bytes: &[u8], words: &str| {
            let refusal = read(bytes, None).expect_err("refused");
            assert!(refusal.contains(words), "{refusal}");
        };
        check(b"PK\x03\x04\x14\0", "save the sheet as CSV");
        check(&packed(b"PK\x03\x04\x14\0"), "save the sheet as CSV");
        check(b"\x28\xb5\x2f\xfd\0", "zstd -d");
        check(b"PAR1\x15\x04\x15", "Parquet");
        check(b"Obj\x01\x04\x14avro.codec", "avro-tools tojson");
        for orc in [b"ORC\n\x06\x12\x04", b"ORC\x11\0\0\n", b"ORC\x08\x03\x10\0"] {
            check(orc, "ORC");
        }
        check(&packed(b"text")[..12], "incomplete deflate stream");
        check(&utf16("odd", u16::to_le_bytes)[..7], "not text in UTF-16LE");
    }
}
