//! The records of the input, with a progress bar.

use indicatif::ProgressBar;
use record_formats::input::{self, Chunk, Form, Input, InputError};
use terminal::failure::Failure;
use tokio::sync::mpsc;

use super::ProduceArguments;

/// One pass over the input.
pub(super) struct Records<'a> {
    arguments: &'a ProduceArguments,
    pub(super) form: Form,
    record_bytes_max: usize,
    is_repeatable: bool,
    /// The chunk that [`Self::check`] has read ahead.
    first: Option<Chunk>,
    chunks: mpsc::Receiver<Result<Chunk, InputError>>,
    pub(super) bar: ProgressBar,
}

impl<'a> Records<'a> {
    /// Begins to read. The progress bar is hidden until the caller replaces it.
    pub(super) fn read(
        arguments: &'a ProduceArguments,
        form: Form,
        input: Input,
        record_bytes_max: usize,
    ) -> Result<Self, Failure> {
        let is_repeatable = input.is_repeatable();
        let (encoded, skip) = (arguments.input.encoded(), arguments.input.skip);
        let chunks = input::read_in_thread(input, form.clone(), encoded, skip, record_bytes_max)
            .map_err(|error| Failure::runtime("threads", format!("cannot start a thread: {error}")))?;
        Ok(Self {
            arguments,
            form,
            record_bytes_max,
            is_repeatable,
            first: None,
            chunks,
            bar: ProgressBar::hidden(),
        })
    }

    /// Another pass from the beginning; `None` if the input can be read only once, as a pipe.
    pub(super) fn again(&self) -> Result<Option<Self>, Failure> {
        if !self.is_repeatable {
            return Ok(None);
        }
        let input = Input::open(&self.arguments.places().1, self.arguments.input.encoded())?;
        Self::read(self.arguments, self.form.clone(), input, self.record_bytes_max).map(Some)
    }

    /// Looks for mistakes before any record is taken: in the whole of files, and in the first row or object of a pipe.
    pub(super) async fn check(&mut self) -> Result<(), Failure> {
        if self.is_repeatable {
            // This pass closes the files before they are opened again: there may be hundreds.
            while self.next_chunk().await?.is_some() {}
            *self = self.again()?.expect("the input is repeatable");
        } else if !matches!(self.form, Form::Lines(_)) {
            // Lines need no check: any line is a record, and the first line may come much later.
            self.first = self.next_chunk().await?;
        }
        Ok(())
    }

    pub(super) async fn next_chunk(&mut self) -> Result<Option<Chunk>, Failure> {
        if self.first.is_some() {
            return Ok(self.first.take());
        }
        let Some(chunk) = self.chunks.recv().await else { return Ok(None) };
        let chunk = chunk.map_err(|error| Failure::usage("input", error))?;
        self.bar.inc(chunk.size() as u64);
        Ok(Some(chunk))
    }
}

impl Drop for Records<'_> {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
