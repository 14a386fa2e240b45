//! Converts keys and values to bytes and back, with [`Serializer`] and [`Deserializer`]. [`Plain`] has
//! Kafka's formats for simple types.

/// Converts keys or values to bytes (`key.serializer`, `value.serializer`).
///
/// ```
/// use milena_client::serialization::{Deserializer, Serializer};
///
/// /// Numbers as decimal text.
/// struct Decimal;
///
/// impl Serializer<u64> for Decimal {
///     fn serialize(&self, _topic: &str, number: &u64) -> Result<Vec<u8>, String> {
///         Ok(number.to_string().into_bytes())
///     }
/// }
///
/// impl Deserializer<u64> for Decimal {
///     fn deserialize(&self, _topic: &str, bytes: &[u8]) -> Result<u64, String> {
///         String::from_utf8_lossy(bytes).parse::<u64>().map_err(|error| error.to_string())
///     }
/// }
/// # assert_eq!(Decimal.deserialize("orders", &Decimal.serialize("orders", &7).unwrap()), Ok(7));
/// ```
pub trait Serializer<T: ?Sized>: Send + Sync {
    /// Returns the bytes of a key or value. `topic` is the topic of the record.
    ///
    /// # Errors
    /// A message with the reason, if the value cannot be serialized.
    fn serialize(&self, topic: &str, value: &T) -> Result<Vec<u8>, String>;
}

/// Converts bytes to keys or values (`key.deserializer`, `value.deserializer`).
///
/// Example: [`Serializer`].
pub trait Deserializer<T>: Send + Sync {
    /// Returns the key or value. `topic` is the topic of the record.
    ///
    /// # Errors
    /// A message with the reason, if the bytes cannot be deserialized.
    fn deserialize(&self, topic: &str, bytes: &[u8]) -> Result<T, String>;
}

/// The formats of Kafka's own serializers: text in UTF-8, numbers in big-endian order, bytes unchanged.
/// Invalid UTF-8 is an error for a `String`; deserialize such data as `Vec<u8>`.
///
/// ```
/// use milena_client::serialization::{Deserializer, Plain, Serializer};
///
/// assert_eq!(Plain.serialize("orders", &7_i32), Ok(vec![0, 0, 0, 7]));
/// let text: Result<String, String> = Plain.deserialize("orders", b"paid");
/// assert_eq!(text.as_deref(), Ok("paid"));
/// let other: Result<String, String> = Plain.deserialize("orders", b"\xa3 5");
/// assert_eq!(other, Err("byte 0 is not valid UTF-8".to_owned()));
/// let short: Result<i64, String> = Plain.deserialize("orders", b"paid");
/// assert_eq!(short, Err("8 bytes are needed, not 4".to_owned()));
/// ```
#[derive(Clone, Copy, Debug, Default)]
pub struct Plain;

impl Serializer<[u8]> for Plain {
    fn serialize(&self, _: &str, value: &[u8]) -> Result<Vec<u8>, String> {
        Ok(value.to_vec())
    }
}

impl Deserializer<Vec<u8>> for Plain {
    fn deserialize(&self, _: &str, bytes: &[u8]) -> Result<Vec<u8>, String> {
        Ok(bytes.to_vec())
    }
}

impl Serializer<str> for Plain {
    fn serialize(&self, _: &str, value: &str) -> Result<Vec<u8>, String> {
        Ok(value.as_bytes().to_vec())
    }
}

impl Serializer<String> for Plain {
    fn serialize(&self, topic: &str, value: &String) -> Result<Vec<u8>, String> {
        self.serialize(topic, value.as_str())
    }
}

impl Deserializer<String> for Plain {
    fn deserialize(&self, _: &str, bytes: &[u8]) -> Result<String, String> {
        let text = str::from_utf8(bytes).map(str::to_owned);
        text.map_err(|error| format!("byte {} is not valid UTF-8", error.valid_up_to()))
    }
}

macro_rules! numbers {
    ($($number:ty),+) => {
        $(impl Serializer<$number> for Plain {
            fn serialize(&self, _: &str, value: &$number) -> Result<Vec<u8>, String> {
                Ok(value.to_be_bytes().to_vec())
            }
        }

        impl Deserializer<$number> for Plain {
            fn deserialize(&self, _: &str, bytes: &[u8]) -> Result<$number, String> {
                let needed = size_of::<$number>();
                let bytes = bytes.try_into().map_err(|_| format!("{needed} bytes are needed, not {}", bytes.len()))?;
                Ok(<$number>::from_be_bytes(bytes))
            }
        })+
    };
}

numbers!(i16, i32, i64, f32, f64);
