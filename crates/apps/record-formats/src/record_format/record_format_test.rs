use record::{AnyBatch, BatchBuilder, BatchOptions, Codec, Compression, HeaderRef, Limits};
use types::{Offset, ProducerEpoch, ProducerId, Sequence};

use super::*;

fn place(batch: Option<&BatchHeader>) -> Place<'_> {
    Place { topic: "t", partition: 2, batch, number: 3 }
}

fn written(format: &str, key: Option<&[u8]>, value: Option<&[u8]>) -> Vec<u8> {
    let format = RecordFormat::parse(format).expect("a format");
    let record = RecordView { offset: Offset(7), timestamp: 1000, key, value, headers: Default::default() };
    let mut output = Vec::new();
    format.write(&mut output, place(None), &record).expect("memory takes all");
    output
}

#[test]
fn letters_print_the_parts_of_a_record() {
    let all = written("%t-%p@%o %T=%d %k:%K %s=%v:%S=%V [%h]%H %i %%\\t\\x41\\n", Some(b"k"), Some(b"val"));
    assert_eq!(all, b"t-2@7 1000=1000 k:1 val=val:3=3 []0 3 %\tA\n");
    assert_eq!(written("%K%k%S%s", None, None), b"-1-1", "null has no bytes");
    assert_eq!(written("%R", None, Some(b"abc")), [0, 0, 0, 3]);
    assert_eq!(written("%R", None, None), [0xff; 4]);
    assert_eq!(
        written("%v{hex} %k{base64} %k{base64raw} %t{hex} %{%s}%}", Some(b"k"), Some(&[255, 1])),
        b"ff01 aw== aw 74 {\xff\x01}}"
    );
}

#[test]
fn numbers_are_written_as_asked_for() {
    let check = |format, expected: &[u8]| assert_eq!(written(format, None, None), expected, "{format}");
    check("%o{hex8} %p{hex64} %d{hex4}", b"07 0000000000000002 8");
    check("%d{big32}%d{little16}%d{byte}", &[0, 0, 3, 0xe8, 0xe8, 3, 0xe8]);
    check("%o{bool} %H{bool} %o{ascii}", b"true false 7");
    check("%o{} %o{%p}", b"7{} 7{2}");
}

#[test]
fn times_are_written_by_the_calendar() {
    let check = |format, expected: &str| {
        let written = written(format, None, None);
        assert_eq!(String::from_utf8_lossy(&written), expected, "{format}");
    };
    check("%d{strftime[%F %T]}|", "1970-01-01 00:00:01|");
    check("%T{strftime[%d.%m.%Y %H:%M:%S %Z %z %s %%]}", "01.01.1970 00:00:01 UTC +0000 1 %");
}

#[test]
fn batches_tell_who_wrote_a_record_and_how() {
    let options = BatchOptions {
        compression: Compression::of(Codec::Zstd),
        producer_id: ProducerId(9),
        producer_epoch: ProducerEpoch(1),
        base_sequence: Sequence(0),
        ..BatchOptions::default()
    };
    let mut builder = BatchBuilder::new(options).expect("a level of the codec");
    let headers = [HeaderRef { key: b"a", value: Some(b"1") }, HeaderRef { key: b"b", value: Some(&[0xff]) }];
    builder.append(0, None, Some(b"v"), &headers).expect("fits");
    let batch = AnyBatch::new(builder.build().expect("builds").expect("has a record")).expect("a batch");
    let header = batch.header();
    let mut records = batch.records(Limits::default()).expect("readable");
    let record = records.next().expect("readable").expect("there is one");
    let check = |format: &str, batch: Option<&BatchHeader>, expected: &str| {
        let mut output = Vec::new();
        let understood = RecordFormat::parse(format).expect("a format");
        understood.write(&mut output, place(batch), &record).expect("memory takes all");
        assert_eq!(String::from_utf8_lossy(&output), expected, "{format}");
    };
    let header = header.as_batch();
    check("%x %y", header, "9 1");
    check("%a{compression} %a{compression;hex8} %a{timestamp-type}", header, "zstd 04 0");
    check("%a{transactional-bit} %a{control-bit;bool}", header, "0 false");
    check("%e %x %y %a{compression} %a{timestamp-type}", None, "-1 -1 -1 unknown -1");
    check("%h{ %k=%v{hex}%}}|%s", header, " a=31} b=ff}|v");
}

#[test]
fn unknown_letters_are_refused() {
    for typed in
        ["%z", "%", "\\xg0", "\\x4", "%a", "%a{size}", "%h{%k", "%d{strftime[%Q]}", "%d{strftime[%F}"]
    {
        assert!(RecordFormat::parse(typed).is_err(), "{typed}");
    }
    for (typed, meant) in [
        ("%s{base46}", "{base64}"),
        ("%V{litle16}", "{little16}"),
        ("%a{compresion}", "compression"),
        ("%a{compression;bg16}", "big16"),
    ] {
        let refused = RecordFormat::parse(typed).expect_err("a slip");
        assert!(refused.ends_with(&format!("did you mean {meant}?")), "{refused}");
    }
}
