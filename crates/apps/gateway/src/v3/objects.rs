//! Finds the JSON objects in a body. They follow each other with or without whitespace, and each can have many lines.

use std::mem::take;
use std::sync::Arc;

use bytes::{Buf, Bytes};
use tokio::sync::OwnedSemaphorePermit;
use types::text::without_bom;
use web_api::{Body, Refusal};

use crate::user::Common;

pub(super) struct Objects {
    body: Body,
    common: Arc<Common>,
    /// Bytes that have arrived, and were not looked at yet.
    part: Bytes,
    /// Covers the last object that had to be collected from several parts.
    permit: Option<OwnedSemaphorePermit>,
}

impl Objects {
    pub(super) fn new(body: Body, common: Arc<Common>) -> Self {
        Self { body, common, part: Bytes::new(), permit: None }
    }

    /// What has arrived from the `{` of the next object on, up to the limit for an object; `None` at the end of the body.
    pub(super) async fn peek(&mut self) -> Result<Option<Bytes>, Refusal> {
        self.permit = None;
        loop {
            self.part.advance(self.part.len() - without_bom(&self.part).trim_ascii_start().len());
            match self.part.first() {
                Some(b'{') => break,
                Some(_) => {
                    return Err(Refusal::Malformed("expected a JSON object for each record".to_owned()));
                }
                None => match self.body.next_part().await? {
                    Some(part) => self.part = part,
                    None => return Ok(None),
                },
            }
        }
        Ok(Some(self.part.slice(..self.part.len().min(self.common.body_bytes_max))))
    }

    /// Passes an object of this length, which the caller has found at the front of [`Self::peek`].
    pub(super) fn skip(&mut self, bytes: usize) {
        self.part.advance(bytes);
    }

    /// The text from the `{` of [`Self::peek`] to its `}`. This slow way is for an object that is invalid or continues in later parts.
    #[io::boxed]
    pub(super) async fn collect(&mut self) -> Result<Bytes, Refusal> {
        let (mut object, mut nesting) = (Vec::new(), Nesting::default());
        loop {
            let end = self.part.iter().position(|byte| nesting.ends_with(*byte));
            let piece = match end {
                Some(end) => self.part.split_to(end + 1),
                None => take(&mut self.part),
            };
            if object.len() + piece.len() > self.common.body_bytes_max {
                return Err(Refusal::TooLarge(self.common.body_bytes_max));
            }
            let permit = self.common.unfinished_bytes.clone().try_acquire_many_owned(piece.len() as u32);
            let permit = permit.map_err(|_| Refusal::Busy("bytes in flight"))?;
            match &mut self.permit {
                Some(earlier) => earlier.merge(permit),
                None => self.permit = Some(permit),
            }
            object.extend_from_slice(&piece);
            if end.is_some() {
                return Ok(object.into());
            }
            let part = self.body.next_part().await?;
            self.part =
                part.ok_or_else(|| Refusal::Malformed("the body ends inside an object".to_owned()))?;
        }
    }
}

/// The state inside an object, whose first byte is `{`.
#[derive(Default)]
struct Nesting {
    depth: usize,
    is_text: bool,
    is_escaped: bool,
}

impl Nesting {
    fn ends_with(&mut self, byte: u8) -> bool {
        match byte {
            _ if self.is_escaped => self.is_escaped = false,
            b'\\' => self.is_escaped = self.is_text,
            b'"' => self.is_text = !self.is_text,
            b'{' if !self.is_text => self.depth += 1,
            b'}' if !self.is_text => self.depth -= 1,
            _ => {}
        }
        self.depth == 0
    }
}
