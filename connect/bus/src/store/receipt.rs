//! Whether a change was committed although its commit has failed. The table alone cannot tell: a later change may have replaced it.

use connect_model::topics::Encoded;
use types::Mutex;

/// One record of the change that this worker is writing, and whether the reader of the topic has seen it since.
#[derive(Default)]
pub(super) struct Receipt(Mutex<(Option<Encoded>, bool)>);

impl Receipt {
    pub fn watch_for(&self, record: Option<&Encoded>) {
        *self.0.lock() = (record.cloned(), false);
    }

    /// An equal record of another worker counts, too, because it has the same effect.
    pub fn see(&self, key: &[u8], value: Option<&[u8]>) {
        let (awaited, has_arrived) = &mut *self.0.lock();
        if awaited.take_if(|it| it.key == key && it.value.as_deref() == value).is_some() {
            *has_arrived = true;
        }
    }

    pub fn has_arrived(&self) -> bool {
        self.0.lock().1
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_change_has_arrived_also_if_another_has_replaced_it() {
        let receipt = Receipt::default();
        receipt.watch_for(Some(&Encoded { key: "a".into(), value: Some("own".into()) }));
        let arrived = [("a", "earlier"), ("b", "own"), ("a", "own"), ("a", "later")].map(|(key, value)| {
            receipt.see(key.as_bytes(), Some(value.as_bytes()));
            receipt.has_arrived()
        });
        assert_eq!(arrived, [false, false, true, true]);
        receipt.watch_for(None);
        assert!(!receipt.has_arrived());
    }
}
