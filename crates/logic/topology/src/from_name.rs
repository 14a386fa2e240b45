//! Lets a name that is computed at run time stand wherever a `&str` can.

use crate::codec::Data;
use crate::join::{ForeignKeyJoin, StreamJoin};
use crate::store::Store;
use crate::stream::Repartition;
use crate::topic::Topic;

/// One implementation for all `AsRef<str>` would conflict with the conversions of applications.
macro_rules! from_string {
    ($name:ident<$($parameter:ident: $bound:tt),+>) => {
        impl<$($parameter: $bound),+> From<String> for $name<$($parameter),+> {
            fn from(name: String) -> Self {
                Self::new(name)
            }
        }
    };
}

from_string!(Topic<K: Data, V: Data>);
from_string!(Store<K: 'static, V: Data>);
from_string!(Repartition<K: Data, V: Data>);
from_string!(StreamJoin<V: Data, W: Data>);
from_string!(ForeignKeyJoin<K: 'static, V: Data, F: 'static, W: Data, R: Data>);

/// The other types convert only one kind of reference, so that released programs can pass them `name.as_ref()`.
impl<K: Data, V: Data> From<&String> for Topic<K, V> {
    fn from(name: &String) -> Self {
        Self::new(name)
    }
}
