//! Stores whose keys have windows, and whose rows expire.

mod cursor;
mod handle;
mod key;
mod key_codec;
mod layout;
mod session_store;
mod view;
mod window_store;

use std::sync::Arc;

pub(crate) use cursor::Keys;
pub use handle::WindowRows;
pub use key::{Session, WindowKey, Windowed};
pub(crate) use key_codec::End;
pub use key_codec::{SessionCodec, WindowCodec};
pub(crate) use layout::{Slot, WindowLayout, raise_floor};
pub use session_store::SessionStore;
pub use view::WindowView;
pub use window_store::WindowStore;

use crate::builder::Plan;
use crate::codec::SharedCodec;
use crate::store::{Store, TypedStore};

impl<K: Clone + 'static, V: 'static> Store<K, V> {
    /// As `declare`, for keys with windows. Also returns the codec that these keys have outside the store.
    #[track_caller]
    pub(crate) fn declare_windowed<W: WindowKey<Key = K>>(
        self,
        plan: &Plan,
        layout: WindowLayout,
        end: Option<End>,
        key: SharedCodec<K>,
        value: Option<SharedCodec<V>>,
    ) -> (Arc<TypedStore<W, V>>, SharedCodec<W>) {
        let key = self.key.unwrap_or(key);
        let codec = |format| -> SharedCodec<W> {
            let codec = Arc::new(key_codec::Formatted(key.clone(), format));
            match end.clone() {
                Some(end) => Arc::new(key_codec::Ended(codec, end)),
                None => codec,
            }
        };
        let (inside, outside) = match layout.size_ms {
            Some(size) => (key_codec::Format::StoredWindow(size), key_codec::Format::Window(Some(size))),
            None => (key_codec::Format::Session, key_codec::Format::Session),
        };
        (
            self.options.declare(plan, Arc::new(layout), codec(inside), self.value.resolve(value)),
            codec(outside),
        )
    }
}
