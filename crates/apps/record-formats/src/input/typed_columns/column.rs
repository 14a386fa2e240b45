//! How the cells of one column are read.

use std::borrow::Cow;
use std::ops::Range;

use schemas::avro::TimeType;
use schemas::json::{Comments, Json};
use terminal::log_output;

use super::row::Content;
use crate::input::spelling::{Number, Spelling, boolean, is_plain_fraction, plain_integer};

/// From 1973 to 2191. A present time in any other unit lies outside.
const USUAL_SECONDS: Range<i64> = 100_000_000..7_000_000_000;

/// A longer number may exceed a limit of JSON.
const FRACTION_BYTES_MAX: usize = 100;

/// The errors of its methods say why a cell can be read in two ways.
#[derive(Clone, Debug, Default)]
pub(super) struct Column {
    field: String,
    /// The decimal mark.
    pub mark: Option<char>,
    /// What a number means, if the field holds dates or times.
    pub time: Option<TimeType>,
    /// Whether the schema has accepted a text that is no number.
    pub takes_words: bool,
    /// Whether the schema has rejected a text that spells another value.
    is_typed: bool,
    rejects_empty: bool,
    rejects_null: bool,
    /// Whether the column has caused a warning.
    is_doubted: bool,
}

impl Column {
    pub fn new(field: &str, mark: Option<char>) -> Self {
        Self { field: field.to_owned(), mark, ..Self::default() }
    }

    /// What a cell is taken for, after all that the schema has rejected so far.
    #[inline]
    pub fn read<'a>(&mut self, text: &'a str, spelling: &Spelling) -> Result<Content<'a>, String> {
        let mut content = match self.time {
            _ if text.is_empty() && self.rejects_empty => Content::Null,
            Some(time) if !text.is_empty() => self.read_time(text, time, spelling)?,
            _ => Content::Text(text.into()),
        };
        if self.is_typed {
            self.convert(&mut content)?;
        }
        Ok(if self.rejects_null && matches!(content, Content::Null) { Content::Missing } else { content })
    }

    /// Remembers a verdict that holds for all rows.
    pub fn note_rejected(&mut self, content: &Content<'_>) {
        self.rejects_empty |= matches!(content, Content::Text(text) if text.is_empty());
        self.rejects_null |= matches!(content, Content::Null);
    }

    /// Gives a rejected cell its next meaning; false if it has none.
    pub fn reread(&mut self, content: &mut Content<'_>) -> Result<bool, String> {
        if let Content::Null = content {
            *content = Content::Missing;
            return Ok(true);
        }
        let is_converted = self.convert(content)?;
        self.is_typed |= is_converted && !matches!(content, Content::Null);
        Ok(is_converted)
    }

    /// Whether this text may be a number with a point between its thousands.
    #[inline]
    pub fn may_be_grouped(&self, content: &Content<'_>) -> bool {
        self.mark == Some(',')
            && !self.takes_words
            && matches!(content, Content::Text(text) if matches!(Number::read(text), Some(Number::Twofold('.', ..))))
    }

    /// Replaces a text by the value that it spells; false if it spells none.
    #[inline]
    fn convert(&mut self, content: &mut Content<'_>) -> Result<bool, String> {
        let Content::Text(text) = content else { return Ok(false) };
        let value = match plain_integer(text) {
            Some(number) => Some(Content::Integer(number)),
            None if text.len() <= FRACTION_BYTES_MAX && is_plain_fraction(text, self.mark) => {
                self.mark = Some('.');
                Some(Content::Json(Json::Number(text.to_string())))
            }
            None => self.spelled(text.trim())?,
        };
        Ok(value.map(|value| *content = value).is_some())
    }

    fn spelled(&mut self, text: &str) -> Result<Option<Content<'static>>, String> {
        if text.is_empty() {
            return Ok(Some(Content::Null));
        }
        if let Some(truth) = boolean(text) {
            return Ok(Some(Content::Json(Json::Bool(truth))));
        }
        let number = Number::read(text).map(|number| number.json(text, &mut self.mark)).transpose()?;
        Ok(Json::parse(number.as_deref().unwrap_or(text), Comments::Refused).ok().map(|json| match json {
            Json::Null => Content::Null,
            Json::String(text) => Content::Text(text.into()),
            json => Content::Json(json),
        }))
    }

    fn read_time<'a>(
        &mut self,
        text: &'a str,
        time: TimeType,
        spelling: &Spelling,
    ) -> Result<Content<'a>, String> {
        if let Some(number) = time.parse(text) {
            return Ok(Content::Integer(number));
        }
        let text = self.date_of_number(text, time).map_or(Cow::Borrowed(text), Cow::Owned);
        if let Some(number) = time.parse(&text) {
            return Ok(Content::Integer(number));
        }
        Ok(Content::Text(spelling.time(&text, time)?.map_or(text, Cow::Owned)))
    }

    /// Eight digits are a date: as days, they would lie 27,000 years ahead. Any other number is Avro's, but may be meant otherwise.
    fn date_of_number(&mut self, text: &str, time: TimeType) -> Option<String> {
        let number = text.trim().parse::<f64>().ok()?;
        let whole = number as i64;
        match time {
            // The schema refuses a fraction.
            _ if number.fract() != 0.0 => {}
            TimeType::Date if (10_000_000..100_000_000).contains(&whole) => {
                return Some(format!("{}-{:02}-{:02}", whole / 10_000, whole / 100 % 100, whole % 100));
            }
            TimeType::Utc(digits) | TimeType::Local(digits)
                if USUAL_SECONDS.contains(&(whole / 10_i64.pow(digits))) => {}
            _ if !std::mem::replace(&mut self.is_doubted, true) => {
                let (column, mut text) = (&self.field, String::new());
                let meaning = time.print(whole, &mut text).map_or("out of range", |()| &text);
                log_output::print(format_args!(
                    "warning: the column {column} has numbers, which count as Avro's, so {whole} is {meaning}; if that is \
                     wrong, write them as 2026-11-21, 15:04:05 or 2026-11-21T15:04:05Z"
                ));
            }
            _ => {}
        }
        None
    }
}
