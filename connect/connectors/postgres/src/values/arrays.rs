//! Arrays, `hstore` and sparse vectors.

use std::borrow::Cow;

use connect_model::converters::JsonFormat;
use connect_model::{Map, Value};

/// A text, or null.
type Item<'a> = Option<Cow<'a, str>>;

/// The elements of `{a,"b c",NULL}`, also after bounds such as `[0:2]=`. `None` for more than one dimension.
pub(crate) fn array_items(text: &str, delimiter: char) -> Option<Vec<Item<'_>>> {
    let (mut rest, mut items) = (text.split_once('{')?.1.strip_suffix('}')?, Vec::new());
    while !rest.is_empty() {
        if rest.starts_with('{') {
            return None;
        }
        items.push(item(&mut rest, delimiter)?);
    }
    Some(items)
}

/// The entries of `"a"=>"b", "c"=>NULL`.
pub(super) fn hstore(mut rest: &str) -> Option<Map> {
    let mut entries = Vec::new();
    while !rest.is_empty() {
        let key = item(&mut rest, '=')??;
        rest = rest.strip_prefix('>')?;
        entries.push((Value::from(&*key), Value::from(item(&mut rest, ',')?.as_deref())));
        rest = rest.trim_start();
    }
    Some(Map::from_iter(entries).in_java_order())
}

pub(super) fn json(map: Map) -> Option<Value> {
    let mut out = Vec::new();
    JsonFormat::default().write(None, &map.into(), &mut out).ok()?;
    String::from_utf8(out).ok().map(Into::into)
}

/// pgvector's `{1:0.5,3:2}/5`.
pub(super) fn sparse_vector(text: &str) -> Option<Value> {
    let (entries, dimensions) = text.strip_prefix('{')?.split_once("}/")?;
    let entry = |entry: &str| {
        entry.split_once(':').and_then(|(at, number)| at.parse::<i16>().ok().zip(number.parse::<f64>().ok()))
    };
    let entries: Map = entries.split_terminator(',').map(entry).collect::<Option<_>>()?;
    Some(Value::Struct(vec![Value::Int16(dimensions.parse().ok()?), entries.into()]))
}

/// Takes an item and its delimiter from `rest`.
fn item<'a>(rest: &mut &'a str, delimiter: char) -> Option<Item<'a>> {
    let Some(quoted) = rest.strip_prefix('"') else {
        let (word, after) = rest.split_once(delimiter).unwrap_or((rest, ""));
        *rest = after;
        return Some((word != "NULL").then_some(word.into()));
    };
    let (mut letters, mut text) = (quoted.chars(), String::new());
    loop {
        match letters.next()? {
            '"' => break,
            '\\' => text.push(letters.next()?),
            letter => text.push(letter),
        }
    }
    letters.next();
    *rest = letters.as_str();
    Some(Some(text.into()))
}
