//! The inputs of `milena produce`: standard input or files, and the progress bar.

use std::fs::File;
use std::io::{self, IsTerminal, Read};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use encoding_rs::Encoding;
use indicatif::{ProgressBar, ProgressStyle};
use terminal::failure::Failure;

use super::decoded::{self, Source};

/// The name of standard input in a list of files.
const STDIN: &str = "-";

/// For less than this, no progress bar is shown.
const LONG_INPUT: u64 = 8 << 20;

/// All inputs, in order.
pub struct Input {
    pub(super) sources: Vec<Named>,
    /// The total size in bytes, if it is known.
    pub size: Option<u64>,
}

/// One of the inputs.
pub(super) struct Named {
    /// The name in messages; `None` if standard input is the only input.
    pub(super) name: Option<Arc<str>>,
    pub(super) content: Content,
}

/// The bytes of an input.
pub(super) enum Content {
    /// A file, decoded.
    Text(Source),
    /// Standard input, which is not read before the cluster is reached: its first bytes may come late.
    NotBegun(Source),
}

/// The decoding of the inputs.
#[derive(Clone, Copy, Debug, Default)]
pub struct Encoded {
    /// The encoding from the command line.
    pub encoding: Option<&'static Encoding>,
    /// With `--raw`, nothing is decoded or unpacked.
    pub is_raw: bool,
}

impl Input {
    /// Opens all of them, so that a wrong name, or a file without text, is reported before anything is sent.
    pub fn open(files: &[PathBuf], encoded: Encoded) -> Result<Self, Failure> {
        let stdin = [PathBuf::from(STDIN)];
        let files = if files.is_empty() { &stdin[..] } else { files };
        let (mut sources, mut size) = (Vec::new(), Some(0));
        for path in files {
            let name = (files != stdin).then(|| path.display().to_string().into());
            let (content, bytes) = match path.as_os_str() == STDIN {
                true => (Content::NotBegun(Box::new(io::stdin())), None),
                false => open(path, encoded)?,
            };
            size = size.zip(bytes).map(|(before, bytes)| before + bytes);
            sources.push(Named { name, content });
        }
        Ok(Self { sources, size })
    }

    /// Whether all inputs are regular files, which can be opened and read once more.
    pub fn is_repeatable(&self) -> bool {
        self.sources.iter().all(|source| matches!(source.content, Content::Text(_)))
    }
}

impl Content {
    /// The text, decoded.
    ///
    /// # Errors
    /// If it cannot be read, or is not text.
    pub(super) fn text(self, encoded: Encoded) -> io::Result<Source> {
        match self {
            Self::Text(text) => Ok(text),
            Self::NotBegun(source) if encoded.is_raw => Ok(source),
            Self::NotBegun(source) => Ok(decoded::open(source, encoded.encoding)?.text),
        }
    }
}

/// The whole text of a file, or of standard input for `-`.
///
/// # Errors
/// If it cannot be read, is neither UTF-8 nor UTF-16 with a byte-order mark, or has more than `bytes_max` bytes.
pub fn whole_text(path: &Path, bytes_max: usize) -> Result<String, Failure> {
    let wrong = |reason: String| Failure::usage("input", reason).about(path.display());
    let mut bytes = Vec::new();
    for source in Input::open(&[path.to_owned()], Encoded::default())?.sources {
        let text = source.content.text(Encoded::default());
        text.and_then(|text| text.take(bytes_max as u64 + 1).read_to_end(&mut bytes))
            .map_err(|error| wrong(error.to_string()))?;
    }
    if bytes.len() > bytes_max {
        return Err(wrong(format!("has more than {bytes_max} bytes")));
    }
    let text = String::from_utf8(bytes).ok().filter(|text| !text.contains('\0'));
    text.ok_or_else(|| wrong("has an unknown encoding: save it as UTF-8".to_owned()))
}

/// A file's text, and its length if that is known.
fn open(path: &Path, encoded: Encoded) -> Result<(Content, Option<u64>), Failure> {
    let failed = |error: io::Error| {
        let failure = match error.kind() {
            io::ErrorKind::InvalidData => Failure::usage("input", &error),
            _ => Failure::unreadable("input", &error),
        };
        failure.about(path.display())
    };
    let file = File::open(path).map_err(failed)?;
    let facts = file.metadata().map_err(failed)?;
    if facts.is_dir() {
        return Err(Failure::usage("input", "is a directory").about(path.display()));
    }
    let source = Box::new(file);
    if !facts.is_file() || path.starts_with("/dev/fd") || path == Path::new("/dev/stdin") {
        // The next bytes of a pipe may take a long time. On macOS, all readers of an inherited descriptor share one position.
        return Ok((Content::NotBegun(source), None));
    }
    if encoded.is_raw {
        return Ok((Content::Text(source), Some(facts.len())));
    }
    let opened = decoded::open(source, encoded.encoding).map_err(failed)?;
    Ok((Content::Text(opened.text), opened.is_unchanged.then_some(facts.len())))
}

/// Shows the progress of a long input at a terminal.
pub fn progress(size: Option<u64>) -> ProgressBar {
    // There is no progress bar while a person types the input.
    let is_typed = size.is_none() && io::stdin().is_terminal();
    if !io::stderr().is_terminal() || is_typed || size.is_some_and(|size| size < LONG_INPUT) {
        return ProgressBar::hidden();
    }
    let (bar, template) = match size {
        Some(size) => {
            (ProgressBar::new(size), "{wide_bar} {bytes}/{total_bytes} {bytes_per_sec} {msg} {eta}")
        }
        None => (ProgressBar::new_spinner(), "{spinner} {bytes} {bytes_per_sec} {msg}"),
    };
    bar.enable_steady_tick(Duration::from_millis(200));
    match ProgressStyle::with_template(template) {
        Ok(style) => bar.with_style(style),
        Err(_) => bar,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_file_is_opened_before_anything_is_read() {
        let directory = tempfile::tempdir().expect("a temporary directory");
        let path = |name: &str| directory.path().join(name);
        std::fs::write(path("a"), "one\n").expect("written");
        std::fs::write(path("b"), "two\n").expect("written");
        std::fs::write(path("c.xlsx"), "PK\x03\x04").expect("written");
        let open = |names: &[&str]| {
            let files: Vec<_> = names.iter().map(|name| path(name)).collect();
            Input::open(&files, Encoded::default())
        };
        let input = open(&["a", "b"]).expect("both are there");
        assert_eq!((input.size, input.sources.len()), (Some(8), 2));
        let refusal = |names: &[&str]| open(names).err().expect("refused").to_string();
        assert!(refusal(&["a", "c"]).contains("No such file"));
        assert!(refusal(&["a", ""]).contains("is a directory"));
        let workbook = refusal(&["a", "c.xlsx"]);
        assert!(workbook.contains("c.xlsx: is a workbook"), "{workbook}");
    }
}
