//! The default codec of each type.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use super::formats::{BigEndian, Json, Nullable, Raw, Text, Void};
use super::{Codec, SharedCodec};

/// A type with a default codec.
///
/// Text, numbers and bytes have the formats of Kafka's serializers. Tuples and collections are JSON. `None` and `()` are null.
///
/// ```
/// # use topology::*;
/// # let app = Builder::new("app");
/// #[derive(Clone, serde::Serialize, serde::Deserialize)]
/// struct Order { cents: i32 }
/// impl Data for Order { type Codec = Json; }
///
/// app.stream::<i32, i32>("in").map_values(|cents| Order { cents }).to("out");
/// let mut driver = TestDriver::new(&app.build()?);
/// driver.send_all("in", [(1, 250)])?;
/// assert_eq!(driver.read::<i32, String>("out")?, [(1, r#"{"cents":250}"#.into())]);
/// # Ok::<(), BoxError>(())
/// ```
#[diagnostic::on_unimplemented(
    message = "`{Self}` has no default codec",
    note = "for JSON, add `impl Data for {Self} {{ type Codec = Json; }}`",
    note = "or name a codec with `Topic::with_codecs`, `Repartition::with_codecs` or `Store::with_codec`"
)]
pub trait Data: Clone + 'static {
    /// The codec of topics and stores that name no other.
    type Codec: Codec<Self> + Default;
}

/// A value in a table, an aggregate or a join, which have rules for null. All [`Data`] types are items.
#[diagnostic::on_unimplemented(
    message = "`{Self}` cannot be a value in a table, an aggregate or a join",
    note = "implement `Data` for it, or add `impl Item for {Self} {{}}` if it needs no default codec"
)]
pub trait Item: Clone + 'static {
    /// Whether the value stands for Kafka's null.
    fn is_null(&self) -> bool {
        false
    }
}

#[diagnostic::do_not_recommend]
impl<T: Data> Item for T {
    fn is_null(&self) -> bool {
        Codec::is_null(&T::Codec::default(), self)
    }
}

pub(crate) fn non_null<T: Item>(value: T) -> Option<T> {
    (!value.is_null()).then_some(value)
}

pub(crate) fn default_codec<T: Data>() -> SharedCodec<T> {
    Arc::new(T::Codec::default())
}

macro_rules! defaults {
    ($codec:ty: $($data:ty),*) => {
        $(impl Data for $data {
            type Codec = $codec;
        })*
    };
}

defaults!(Text: String, types::Uuid);
defaults!(BigEndian: bool, i16, i32, i64, u16, u32, u64, f32, f64);
defaults!(Raw: Vec<u8>, bytes::Bytes);
defaults!(Void: ());
defaults!(Json: serde_json::Value);

impl<T: Data> Data for Option<T> {
    type Codec = Nullable<T::Codec>;
}

macro_rules! json {
    ($data:ty: $($part:ident),*) => {
        impl<$($part: Data),*> Data for $data where Json: Codec<Self> {
            type Codec = Json;
        }
    };
}

json!(Vec<A>: A);
json!(BTreeSet<A>: A);
json!(BTreeMap<A, B>: A, B);
json!((A, B): A, B);
json!((A, B, C): A, B, C);
