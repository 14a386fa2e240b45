//! Filters through the public interface: the record, the language, the limits, and arbitrary input.

use cel_filter::{EvaluationError, Filter, Record};
use proptest::prelude::*;

const RECORD: Record<'static> = Record {
    partition: 1,
    offset: 100,
    timestamp_ms: 1_714_564_800_000,
    key: Some(br#"{ "name" : { "first" : "user1" } }"#),
    value: Some(
        br#"{"price":399,"rate":0.1,"field":{"inner":null},"tags":["a","\u00e9\"",null],"n":1,"n":2}"#,
    ),
    headers: &[(b"k1", Some(b"old")), (b"k1", Some(b"v1")), (b"trace-id", None), (b"raw", Some(b"\xff"))],
};

#[test]
fn the_fields_are_those_of_kafka_ui() {
    all_hold(
        &RECORD,
        r#"record.partition == 1 && record.offset == 100 && record.timestampMs == 1714564800000
        has(record.key.name.first) && record.key.name.first == 'user1' && !has(record.key.name.second)
        has(record.keyAsText) && record.keyAsText.matches(".*[Uu]ser.*")
        record.value.price == 399 && record.value.price > 300 && record.value.price < 399.5
        record.value.rate == 0.1 && record.value.n == 2 && record.value.tags == ['a', 'é"', null]
        has(record.value.field.inner) && record.value.field.inner == null
        record.headers.size() == 3 && record.headers['k1'] == 'v1' && !has(record.headers.k2)
        record.headers.`trace-id` == null && record.headers.raw == '\ufffd'
        timestamp(record.timestampMs / 1000) == timestamp('2024-05-01T14:00:00+02:00')"#,
    );
}

#[test]
fn a_null_key_or_value_is_absent() {
    let empty = Record { key: None, value: None, headers: &[], ..RECORD };
    all_hold(
        &empty,
        "!has(record.key) && !has(record.keyAsText) && !has(record.value) && !has(record.valueAsText)
        !has(record.headers) || record.headers.size() == 0",
    );
    assert!(matches!(run("record.value == null", &empty), Err(EvaluationError::Failed(_))));
}

#[test]
fn what_is_not_a_json_object_stays_text() {
    for text in ["not json", "", "12", "null", "[1]", "{", r#"{"a":1,}"#, r#"{"a":01}"#, r#"{"a":"\é"}"#] {
        all_hold(&with_value(text), "record.value == record.valueAsText");
    }
    all_hold(
        &with_value("test.aGVsbG8="),
        "string(base64.decode(record.value.split('.')[1])).contains('ell')",
    );
}

#[test]
fn the_language_is_cel() {
    all_hold(
        &RECORD,
        r#"1 + 2 * 3 - 4 / 2 == 5 && -7 % 3 == -1 && 0x10u == 16u && .5e1 == 5.0 // a comment
        -9223372036854775808 < 18446744073709551615u && 1 == 1.0 && 1u == 1 && 1 != '1'
        0.0 / 0.0 != 0.0 / 0.0 && !(0.0 / 0.0 < 1)
        r'\n' == '\\n' && '''a'b''' == "a'b" && '\101\x41\u0041' == 'AAA' && size(b'\xffé') == 3
        (1 / 0 == 1 || true) && !(1 / 0 == 1 && false) && (true ? true : 1 / 0)
        2 in [1, 2.0] && 'a' in {'a': 1} && {1: 'x', true: 'y'}[1u] == 'x' && [1] + [2] == [1, 2]
        'b' in ['a', 'b'] && !('b' in ['a', 'bb']) && !('a' in []) && 'ab' in ['a', 1, 'a' + 'b']
        {'a': 1, 'b': [2]} == {'b': [2.0], 'a': 1}
        [0, 1].exists(n, 1 / n == 1) && ![0, 2].all(n, 2 / n == 2) && [1, 2].exists_one(n, n > 1)
        [1, 2, 3].filter(n, n > 1).map(n, n < 3, [n].map(record, record + n)) == [[4]]
        int('-3') == -3 && uint(2.9) == 2u && double('1e3') == 1000.0 && string(1.5) == '1.5' && bool('t')
        'aéb'.size() == 3 && 'aéb'.charAt(1) == 'é' && 'aéb'.substring(1, 3) == 'éb'
        'éaéa'.indexOf('a', 2) == 3 && 'éaéa'.lastIndexOf('é', 1) == 0 && ' Ab '.trim().upperAscii() == 'AB'
        'a,b,c'.split(',', 2) == ['a', 'b,c'] && 'aé'.split('').join('-') == 'a-é'
        'aaa'.replace('a', 'b', 2) == 'bba' && base64.encode(b'ab') == 'YWI=' && base64.decode('YQ') == b'a'
        'ab-12'.matches(r'^(?P<w>\w+)-[\d]{2}$') && !'é'.matches(r'\w') && 'É'.matches('(?i)' + 'é')
        '[&'.matches('^[[&&]+$') && 'a{'.matches('[[:alpha:]]{') && 'é'.matches(r'\p{L}')
        string(timestamp('2024-02-28T23:00:00.50Z') + duration('1h30m')) == '2024-02-29T00:30:00.5Z'
        timestamp(60) - timestamp(0) > duration('59.9s') && string(duration('-1500ms')) == '-1.5s'"#,
    );
}

#[test]
fn failures_say_what_is_wrong() {
    for (text, expected) in [
        ("record.value.nothing == 1", "no such field or key: `nothing`"),
        ("record.offset", "expected a bool, found int"),
        ("1 + 1.0 == 2", "wrong type for `+`: int, double"),
        ("9223372036854775807 + 1 > 0", "overflow: the result is out of the range of its type"),
        ("1 / 0 == 1 || false", "division by zero"),
        ("[1][-1] == 1", "the index is outside the list"),
        ("{1: 1, 1u: 2} == {}", "a map has a key twice"),
        ("timestamp('2023-02-29T00:00:00Z') == 1", "this string cannot be converted to timestamp"),
    ] {
        assert_eq!(run(text, &RECORD), Err(EvaluationError::Failed(expected.to_owned())), "{text}");
    }
}

#[test]
fn refusals_have_a_column_and_a_reason() {
    for (text, expected) in [
        ("", "column 1: expected a value"),
        ("'é' = 1", "column 5: unexpected `=`"),
        ("value == 1", "column 1: unknown variable `value`"),
        ("record.topic", "column 8: `record` has no field `topic`"),
        ("record.key.getHours()", "column 12: unknown function `getHours`"),
        ("'a'.contains()", "column 5: wrong number of arguments"),
        ("'a'.matches('(')", "column 5: invalid pattern: unclosed group"),
        ("'a'.matches('(a{999}){999}')", "column 5: the pattern is too large"),
        ("[1].all(a, true) && a", "column 21: unknown variable `a`"),
        ("(true", "column 6: expected `)`"),
        (&" ".repeat(4097), "column 4097: the filter is longer"),
        (&format!("''.matches(r'(?i){}')", r"\p{Any}".repeat(99)), "column 4: the patterns take too long"),
        (&["''.matches('')"; 17].join("||"), "column 260: the filter has more than 16 patterns"),
    ] {
        let message = Filter::parse(text).unwrap_err().to_string();
        assert!(message.starts_with(expected), "{text}: {message}");
    }
}

#[test]
fn costly_filters_are_stopped_and_nothing_absorbs_that() {
    let long = format!("'{}'", "a".repeat(1000));
    for costly in [
        format!("['ab']{} == []", ".map(a, a + a)".repeat(40)),
        format!("[[1]]{} == []", ".map(a, a + a)".repeat(40)),
        format!("[1]{}.all(a, a == a)", ".map(a, [a, a])".repeat(60)),
        format!("[1]{} == []", ".map(a, [[[[a]]]])".repeat(40)),
        format!("{}true{}", "[1, 2, 3, 4].all(a, ".repeat(20), ")".repeat(20)),
        format!("[{long}].all(a, a.replace('', a).replace('', a) == '')"),
        format!("[{long}].all(a, a.split('').join(a).matches('(a|b){{200}}c'))"),
        format!("{long}.split('').exists(a, 'b'.matches(a))"),
    ] {
        assert_eq!(run(&format!("{costly} || true"), &RECORD), Err(EvaluationError::TooCostly), "{costly}");
    }
}

#[test]
fn a_record_of_a_megabyte_allows_several_passes() {
    let items = vec![r#"{"id":12345,"name":"some product","price":12.5}"#; 21_000].join(",");
    all_hold(
        &with_value(&format!(r#"{{"items":[{items}]}}"#)),
        "record.value.items.all(item, item.price > 1 && item.name.startsWith('some'))
        !record.valueAsText.lowerAscii().contains('x')
        !record.valueAsText.matches('[Ee]rror')",
    );
}

#[test]
fn fields_that_the_expression_does_not_read_take_no_memory() {
    let large = format!(r#"{{"order":{{"lines":[{}],"id":8}}}}"#, vec![r#"{"a":[1]}"#; 50_000].join(","));
    let large = with_value(&large);
    assert_eq!(run("record.value['order'].id == 8 && !has(record.value.id)", &large), Ok(true));
    assert_eq!(run("record.value.order.lines.size() > 0", &large), Err(EvaluationError::TooCostly));
    all_hold(
        &with_value(r#"{"a":{"b":1,"c":2},"d":3}"#),
        "record.value.a.b == 1 && record.value.a.size() == 2
        'd' in record.value && record.value.a.c == 2
        (true ? record.value : {}).d == 3",
    );
    assert!(run("record.value.a == 1", &with_value(r#"{"a":1,"b":[1 2]}"#)).is_err(), "it is not JSON");
}

#[test]
fn json_is_read_only_when_it_is_used() {
    let deep = format!(r#"{{"a":{}"#, "[".repeat(100_000));
    assert_eq!(run("has(record.value) && record.valueAsText != ''", &with_value(&deep)), Ok(true));
    assert_eq!(run("has(record.value.a)", &with_value(&deep)), Err(EvaluationError::TooCostly));
}

#[test]
fn the_deepest_filters_fit_a_stack_of_two_mebibytes() {
    let json = format!(r#"{{"a":{}{}}}"#, "[".repeat(127), "]".repeat(127));
    let pattern = format!("''.matches('{}a{}' + '')", "(".repeat(15), ")+".repeat(15));
    let shapes =
        [("(", ")"), ("[", "]"), ("{1:", "}"), ("dyn(", ")"), ("!", ""), ("", "+1"), ("", ".a"), ("", "[0]")];
    let more =
        [("[1].all(a,", ")"), ("[1].map(a,", ")"), ("true?1:", ""), ("1<1+1*(", ")"), ("''.contains(", ")")];
    let check = move || {
        for (before, after) in shapes.into_iter().chain(more) {
            for core in ["record.value == record.value", &pattern] {
                let nested =
                    |count| Filter::parse(&[&before.repeat(count), core, &after.repeat(count)].concat());
                let deepest = (1..=101).rev().find_map(|count| nested(count).ok()).unwrap();
                assert_ne!(deepest.matches(&with_value(&json)), Err(EvaluationError::TooCostly));
                assert!(nested(4000 / (before.len() + after.len())).is_err(), "{before}{after}");
            }
        }
    };
    std::thread::Builder::new().stack_size(2 << 20).spawn(check).unwrap().join().unwrap();
    all_hold(&RECORD, &format!("{}true", "false || ".repeat(400)));
}

#[test]
fn a_filter_can_be_shared_between_threads() {
    fn check<T: Send + Sync + std::fmt::Debug>() {}
    check::<Filter>();
}

proptest! {
    #[test]
    fn no_text_panics(text in r#"([-rbux019.e'"`\\(){}\[\],:?!<é ]|\PC){0,12}"#) {
        let _ = Filter::parse(&text).map(|filter| filter.matches(&RECORD));
    }

    #[test]
    fn no_expression_panics(text in expression(), value in any::<Vec<u8>>()) {
        let _ = run(&text, &Record { value: Some(&value), ..RECORD });
    }

    #[test]
    fn no_pattern_or_time_in_a_record_panics(text in r"([-(){}\[\]\\^:?ipx<é,.019hms]|2024-02-|T00:00:00){0,10}") {
        let filter = "[record.valueAsText].all(t, t.matches(t) == 1 || timestamp(t) == 1 || duration(t) == 1)";
        let _ = run(filter, &with_value(&text));
    }

    #[test]
    fn json_is_what_serde_json_accepts(item in r#"([\[\]{},:"\\ é]|-?[01]|\.5|e1|null|"a"|"a":){1,6}"#) {
        let text = format!(r#"{{"a":[{item}]}}"#);
        let mut values = serde_json::Deserializer::from_str(&text).into_iter::<serde_json::Value>();
        let is_valid = values.next().is_some_and(|value| value.is_ok());
        prop_assert_eq!(run("record.value != record.valueAsText", &with_value(&text)), Ok(is_valid));
    }

    #[test]
    fn a_timestamp_survives_its_text(seconds in -62_135_596_800_i64..253_402_300_800) {
        all_hold(&RECORD, &format!("int(timestamp(string(timestamp({seconds})))) == {seconds}"));
    }
}

/// Valid syntax with arbitrary types.
fn expression() -> impl Strategy<Value = String> {
    let choose = |options: &'static str| prop::sample::select(options.split(' ').collect::<Vec<_>>());
    let leaves = "0 1 -1 -9223372036854775808 18446744073709551615u 1e308 (0.0/0.0) '' 'aé' 'é' b'\\xff' null true \
                  record.key record.value record.headers timestamp(0) duration('1h')";
    let forms = "(X+Y) (X-Y) (X*Y) (X/Y) (X%Y) (X<Y) (X==Y) (X||Y) (X?Y:Z) (-X) (X)in(Y) [X,Y] {X:Y,Z:X} X[Y] \
                 X.map(x,x+Y) X.all(x,x==Y) X.split(Y,Z) X.replace(Y,Z) X.substring(Y,Z) X.charAt(Y) X.join(Y) \
                 X.indexOf(Y,Z) X.lastIndexOf(Y,Z) int(X) uint(X) string(X) timestamp(X) base64.decode(X)";
    choose(leaves).prop_map(str::to_owned).prop_recursive(3, 20, 3, move |inner| {
        (choose(forms), inner.clone(), inner.clone(), inner).prop_map(|(form, a, b, c)| {
            form.replace("X.", "(X).").replace('X', &a).replace('Y', &b).replace('Z', &c)
        })
    })
}

/// Each line of `filters` is true for `record`.
fn all_hold(record: &Record<'_>, filters: &str) {
    for filter in filters.lines() {
        assert_eq!(run(filter, record), Ok(true), "{filter}");
    }
}

fn run(text: &str, record: &Record<'_>) -> Result<bool, EvaluationError> {
    Filter::parse(text).unwrap_or_else(|error| panic!("{text}: {error}")).matches(record)
}

fn with_value(text: &str) -> Record<'_> {
    Record { value: Some(text.as_bytes()), ..RECORD }
}
