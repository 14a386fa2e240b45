//! The definition of a column, and how DDL spells it.

use super::tokens::{Token, Tokens};

/// Other names of types, the longest first.
const SYNONYMS: [(&str, &[&str]); 13] = [
    ("varchar", &["character varying", "char varying", "varcharacter", "varchar2"]),
    ("char", &["character"]),
    ("mediumblob", &["long varbinary"]),
    ("mediumtext", &["long varchar", "long char varying", "long"]),
    ("double", &["double precision", "real", "float8"]),
    ("float", &["float4"]),
    ("decimal", &["dec", "fixed", "numeric"]),
    ("tinyint", &["int1"]),
    ("smallint", &["int2"]),
    ("mediumint", &["int3", "middleint"]),
    ("int", &["integer", "int4"]),
    ("bigint", &["int8"]),
    ("geometrycollection", &["geomcollection"]),
];
const NATIONAL: [(&str, &[&str]); 2] = [
    (
        "varchar",
        &[
            "national character varying",
            "national char varying",
            "national varchar",
            "nchar varchar",
            "nchar varying",
            "nvarchar",
        ],
    ),
    ("char", &["national character", "national char", "nchar"]),
];

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Column {
    pub(crate) name: String,
    /// In lower case, as `SHOW CREATE TABLE` has it; but `boolean` stays.
    pub(crate) kind: String,
    /// The first number after the type. For times, it is the digits after the second.
    pub(crate) length: Option<u32>,
    pub(crate) scale: Option<u32>,
    /// Of an `ENUM` or a `SET`.
    pub(crate) labels: Vec<String>,
    /// Whether a `?` in the labels may stand for an emoji, which the server does not show in a definition.
    pub(crate) has_doubtful_labels: bool,
    pub(crate) is_unsigned: bool,
    /// Empty for a type without letters, and until the table has given its default.
    pub(crate) charset: String,
    pub(crate) is_required: bool,
    pub(crate) is_counter: bool,
    pub(crate) is_generated: bool,
    /// `None` also for an expression.
    pub(crate) default: Option<Literal>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Literal {
    /// A string or a number.
    Text(String),
    Bytes(Vec<u8>),
    /// `CURRENT_TIMESTAMP`.
    Now,
}

/// A column with what its definition says about its table.
#[derive(Debug, Default)]
pub(super) struct Declared {
    pub(super) column: Column,
    pub(super) is_primary: bool,
    pub(super) is_unique: bool,
    /// `Some(None)` is `FIRST`.
    pub(super) after: Option<Option<String>>,
}

impl Column {
    pub(crate) fn is(&self, name: &str) -> bool {
        self.name == name || self.name.to_lowercase() == name.to_lowercase()
    }

    pub(crate) fn has_letters(&self) -> bool {
        self.kind.ends_with("char")
            || self.kind.ends_with("text")
            || self.kind == "enum"
            || self.kind == "set"
    }
}

/// Reads from the name to the end of the definition.
pub(super) fn read(tokens: &mut Tokens<'_>) -> Option<Declared> {
    let mut declared = Declared::default();
    let column = &mut declared.column;
    column.name = tokens.column_name()?.into();
    read_type(tokens, column)?;
    (declared.is_unique, column.is_counter, column.is_required) =
        (column.kind == "serial", column.kind == "serial", column.kind == "serial");
    if column.kind == "serial" {
        (column.kind, column.is_unsigned) = ("bigint".into(), true);
    }
    while !tokens.0.is_empty() {
        if let Some(charset) = charset(tokens) {
            column.charset = charset;
        } else if tokens.eat_any(&["unsigned", "zerofill"]) {
            column.is_unsigned = true;
        } else if tokens.eat("not null") {
            column.is_required = true;
        } else if tokens.eat("serial default value") {
            (declared.is_unique, column.is_counter, column.is_required) = (true, true, true);
        } else if tokens.eat("auto_increment") {
            (column.is_counter, column.is_required) = (true, true);
        } else if tokens.eat("null") {
            column.is_required = column.is_counter;
        } else if tokens.eat("default") {
            column.default = literal(tokens);
        } else if tokens.eat_any(&["unique key", "unique"]) {
            declared.is_unique = true;
        } else if tokens.eat_any(&["primary key", "key"]) {
            declared.is_primary = true;
        } else if tokens.eat("as") {
            column.is_generated = true;
        } else if tokens.eat("first") {
            declared.after = Some(None);
        } else if tokens.eat("after") {
            declared.after = Some(Some(tokens.name()?.into()));
        } else if tokens.eat("ascii") {
            column.charset = "latin1".into();
        } else if tokens.eat("unicode") {
            column.charset = "ucs2".into();
        } else if tokens.eat("byte") {
            column.charset = "binary".into();
        } else if !tokens.eat_any(&["set null", "set default", "column_format default", "storage default"]) {
            // The name after these could be any of the words above.
            _ = tokens.eat_any(&["references", "constraint"]) || tokens.symbol('.');
            tokens.next();
        }
    }
    column.charset.retain(|_| {
        column.kind.ends_with("char") || column.kind.ends_with("text") || !column.labels.is_empty()
    });
    Some(declared)
}

fn read_type(tokens: &mut Tokens<'_>, column: &mut Column) -> Option<()> {
    let mut find = |table: &[(&'static str, &[&str])]| {
        table.iter().find(|(_, others)| tokens.eat_any(others)).map(|(kind, _)| *kind)
    };
    let national = find(&NATIONAL);
    column.charset = national.map_or("", |_| "utf8mb3").into();
    column.kind = match national.or_else(|| find(&SYNONYMS)).or_else(|| find(&[("boolean", &["bool"])])) {
        Some(kind) => kind.into(),
        None => tokens.name()?.to_lowercase(),
    };
    let arguments = tokens.group().into_iter().flat_map(Tokens::parts);
    if column.kind == "enum" || column.kind == "set" {
        let label = |mut part: Tokens<'_>| match literal(&mut part)? {
            Literal::Text(label) => Some(label.trim_end_matches(' ').to_owned()),
            _ => None,
        };
        column.labels = arguments.map(label).collect::<Option<_>>()?;
    } else {
        let mut numbers = arguments.map(|mut part| part.name()?.parse().ok());
        (column.length, column.scale) = (numbers.next().flatten(), numbers.next().flatten());
    }
    column.length.take_if(|length| *length == 0 && column.kind == "decimal");
    if column.kind == "float" && column.scale.is_none() && column.length.take() > Some(24) {
        column.kind = "double".into();
    }
    Some(())
}

/// Reads `CHARACTER SET x` or `COLLATE x`, and returns the character set. Nothing is taken for a collation that fits several.
pub(super) fn charset(tokens: &mut Tokens<'_>) -> Option<String> {
    let mut rest = *tokens;
    rest.eat_any(&["character set", "char set", "charset", "collate"]).then_some(())?;
    rest.symbol('=');
    let name = rest.name()?.split('_').next()?.to_lowercase();
    (name != "default" && !name.starts_with("uca")).then_some(())?;
    *tokens = rest;
    Some(if name == "utf8" { "utf8mb3".into() } else { name })
}

/// Reads a default, but leaves an expression to the caller.
pub(super) fn literal(tokens: &mut Tokens<'_>) -> Option<Literal> {
    let binary = |digits: &str, radix: u32| {
        let width = if radix == 2 { 8 } else { 2 };
        let bytes = digits
            .as_bytes()
            .rchunks(width)
            .rev()
            .map(|digits| u8::from_str_radix(str::from_utf8(digits).ok()?, radix).ok());
        bytes.collect::<Option<_>>().map(Literal::Bytes)
    };
    if tokens.eat_any(&["current_timestamp", "now", "localtime", "localtimestamp"]) {
        return Some(Literal::Now);
    }
    let (literal, count) = match tokens.0 {
        [Token::Word(word), Token::Text(digits), ..] if word.eq_ignore_ascii_case("b") => {
            (binary(digits, 2), 2)
        }
        [Token::Word(word), Token::Text(digits), ..] if word.eq_ignore_ascii_case("x") => {
            (binary(digits, 16), 2)
        }
        // A character set, or a type.
        [Token::Word(_), Token::Text(text), ..] => (Some(Literal::Text(text.clone())), 2),
        [Token::Text(text), ..] => (Some(Literal::Text(text.clone())), 1),
        [Token::Word(word), ..] if word.starts_with("0x") => (binary(&word[2..], 16), 1),
        [Token::Word(word), ..] if word.starts_with("0b") => (binary(&word[2..], 2), 1),
        [Token::Word(word), ..] if word.eq_ignore_ascii_case("true") => (Some(Literal::Text("1".into())), 1),
        [Token::Word(word), ..] if word.eq_ignore_ascii_case("false") => (Some(Literal::Text("0".into())), 1),
        [Token::Word(word), ..] if word.eq_ignore_ascii_case("null") => (None, 1),
        _ => {
            let mut number = String::new();
            while let Some(token) = tokens.0.first() {
                match token {
                    Token::Symbol(symbol @ ('-' | '+' | '.')) => number.push(*symbol),
                    Token::Word(digits) if digits.starts_with(|first: char| first.is_ascii_digit()) => {
                        number += digits
                    }
                    _ => break,
                }
                tokens.next();
            }
            (Some(Literal::Text(number)).filter(|number| *number != Literal::Text(String::new())), 0)
        }
    };
    tokens.0 = &tokens.0[count..];
    literal
}
