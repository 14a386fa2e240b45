//! Prefixes and headers. The expected bytes are model-labelled.

use crate::payload::{Payload, PayloadError, SchemaId};

#[test]
fn an_id_is_read_from_the_prefix_and_from_a_header() {
    let cases: [(SchemaId, &[i32], &[u8]); 4] = [
        (SchemaId::Number(258), &[], b"\0\0\0\x01\x02"),
        (SchemaId::Number(7), &[0], b"\0\0\0\0\x07\0"),
        (SchemaId::Number(7), &[64, 0], b"\0\0\0\0\x07\x04\x80\x01\0"),
        (SchemaId::Guid(*b"0123456789abcdef"), &[1], b"\x010123456789abcdef\x02\x02"),
    ];
    for (id, indexes, expected) in cases {
        let (mut written, data) = (Vec::new(), &b"\0data"[..]);
        id.write(indexes, &mut written);
        assert_eq!(written, expected);
        written.extend(data);
        for payload in [Payload::read(None, &written).unwrap(), Payload::read(Some(expected), data).unwrap()]
        {
            assert_eq!(payload.id, id);
            match indexes {
                [] => assert_eq!(payload.data(), data),
                _ => assert_eq!(payload.indexes_and_data(), Ok((indexes.to_vec(), data))),
            }
        }
    }
}

#[test]
fn other_bytes_name_no_schema() {
    assert_eq!(Payload::read(None, b"{}"), Err(PayloadError::UnknownFormat(b'{')));
    assert_eq!(Payload::read(None, &[0; 4]), Err(PayloadError::TooShort));
    assert_eq!(Payload::read(Some(&[]), &[0; 5]), Err(PayloadError::TooShort));
    for indexes in [&[][..], &[1], &[2, 1], &[4, 0], &[0xfe, 0xff, 0xff, 0xff, 0x0f], &[0xff; 11]] {
        let bytes = [&[0; 5], indexes].concat();
        assert_eq!(
            Payload::read(None, &bytes).unwrap().indexes_and_data(),
            Err(PayloadError::InvalidIndexes)
        );
    }
}
