//! Decides which records match a search, and copies them.

use record::RecordView;
use record_formats::filter::Filter;

use super::{ChosenFields, Event, Found, Hits, Listener, Next, Origin, Part, Search, Undecoded};

/// A list keeps at most this many bytes of each chosen JSON field.
const FIELD_BYTES_MAX: usize = 128;

/// What a search does with each record.
#[derive(Debug)]
pub struct Matcher {
    /// The conditions.
    pub filter: Filter,
    /// The fields that are copied from each matching value.
    pub fields: ChosenFields,
    /// The records that [`Self::matched`] has seen only as bytes.
    pub undecoded: Undecoded,
    /// The searched key as it was typed, and as a JSON string.
    key: Option<(String, String)>,
}

impl Matcher {
    /// `key` is the key that the filter looks for.
    pub fn new(filter: Filter, fields: ChosenFields, key: Option<&str>) -> Self {
        let key = key.map(|key| (key.to_owned(), serde_json::Value::from(key).to_string()));
        Self { filter, fields, undecoded: Undecoded::default(), key }
    }

    /// Whether a record matches. A key that its schema decodes to a string is also found without the quotes.
    pub fn wants(&self, partition: i32, record: &RecordView<'_>, origin: &Origin<'_>) -> bool {
        let key = match (&self.key, &origin.decodings[0]) {
            (Some((typed, quoted)), Some(Ok(decoded))) if decoded.json == *quoted => Some(typed.as_bytes()),
            _ => record.key,
        };
        self.filter.wants(partition, &RecordView { key, ..*record })
    }

    /// Copies a record for the list of search results, truncating long keys, values and headers. Returns `None` if the record does not match
    /// the search's filter.
    pub fn matched(&self, partition: i32, record: &RecordView<'_>, origin: &Origin<'_>) -> Option<Found> {
        self.undecoded.note(partition, origin);
        let field = |json: Option<&str>| json.map(|json| Part::of(json.as_bytes(), FIELD_BYTES_MAX));
        self.wants(partition, record, origin).then(|| Found {
            hits: self.filter.text().map(|text| Hits::of(record, text)).unwrap_or_default(),
            fields: self.fields.of(record.value).into_iter().map(field).collect(),
            ..Found::of(partition, record, origin, Found::IN_LIST)
        })
    }

    /// A listener that offers the matching records to `search`. At each tick, it stops the reading unless `goes_on` returns true.
    pub fn listener<'a>(
        &'a self,
        search: &'a mut Search,
        goes_on: &'a mut dyn FnMut(&Search) -> bool,
    ) -> Box<Listener<'a>> {
        Box::new(move |event| match event {
            Event::Record(partition, record, origin) => {
                let bytes = record.key.into_iter().chain(record.value).map(<[u8]>::len).sum();
                let matched = self.matched(partition, record, origin);
                Ok(if search.take(partition, record.offset.0, bytes, matched) {
                    Next::Read
                } else {
                    Next::Skip
                })
            }
            Event::Finished(partition) => {
                search.finish(partition);
                Ok(Next::Read)
            }
            Event::Tick => Ok(if goes_on(search) { Next::Read } else { Next::Stop }),
        })
    }
}
