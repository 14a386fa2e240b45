//! The records of the input, with a progress bar.

use indicatif::ProgressBar;
use operations::caller::Caller;
use record_formats::input::{self, Chunk, Encoders, Form, Input, InputError};
use terminal::failure::Failure;
use tokio::sync::mpsc;

use super::ProduceArguments;

/// One pass over the input.
pub(super) struct Records<'a> {
    arguments: &'a ProduceArguments,
    pub(super) form: Form,
    record_bytes_max: usize,
    is_repeatable: bool,
    is_format_checked: bool,
    /// The chunk that [`Self::check`] has read ahead.
    pub(super) first: Option<Chunk>,
    chunks: mpsc::Receiver<Result<Chunk, InputError>>,
    pub(super) bar: ProgressBar,
    pub(super) encoders: Option<Encoders>,
    /// The error of the record after the last chunk, which did not fit its schema.
    misfit: Option<InputError>,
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
            is_format_checked: false,
            first: None,
            chunks,
            bar: ProgressBar::hidden(),
            encoders: None,
            misfit: None,
        })
    }

    /// Another pass from the beginning; `None` if the input can be read only once, as a pipe.
    pub(super) fn again(&self) -> Result<Option<Self>, Failure> {
        if !self.is_repeatable {
            return Ok(None);
        }
        let input = Input::open(&self.arguments.places().1, self.arguments.input.encoded())?;
        let mut again = Self::read(self.arguments, self.form.clone(), input, self.record_bytes_max)?;
        again.encoders = self.encoders.clone();
        Ok(Some(again))
    }

    /// Looks for mistakes before any record is taken: in the whole of files, and in the first row or object of a pipe.
    pub(super) async fn check(&mut self) -> Result<(), Failure> {
        if self.is_repeatable {
            // This pass closes the files before they are opened again: there may be hundreds.
            while self.next_chunk().await?.is_some() {}
            *self = self.again()?.expect("the input is repeatable");
            self.first = self.next_chunk().await?;
        } else if self.encoders.is_some() || !matches!(self.form, Form::Lines(_)) {
            // Lines without a schema need no check: any line is a record, and the first line may come much later.
            self.first = self.next_chunk().await?;
            self.report_misfit()?;
        }
        Ok(())
    }

    pub(super) async fn next_chunk(&mut self) -> Result<Option<Chunk>, Failure> {
        if self.first.is_some() {
            return Ok(self.first.take());
        }
        self.report_misfit()?;
        let Some(chunk) = self.chunks.recv().await else { return Ok(None) };
        let chunk = chunk.map_err(|error| Failure::usage("input", error))?;
        self.bar.inc(chunk.size() as u64);
        let Some(encoders) = &mut self.encoders else { return Ok(Some(chunk)) };
        let (fitting, misfit) = chunk.encoded(&self.form, encoders);
        self.misfit = misfit;
        Ok(Some(fitting))
    }

    /// Warns if the first chunk of a pass looks like a format whose option is missing.
    pub(super) fn warn_of_format(&mut self, chunk: &Chunk) {
        if !std::mem::replace(&mut self.is_format_checked, true)
            && let Some(hint) = chunk.format_hint(&self.form)
        {
            Caller::Shell.warn(hint.to_owned());
        }
    }

    fn report_misfit(&mut self) -> Result<(), Failure> {
        self.misfit.take().map_or(Ok(()), |error| Err(Failure::usage("input", error)))
    }
}

impl Drop for Records<'_> {
    fn drop(&mut self) {
        self.bar.finish_and_clear();
    }
}
