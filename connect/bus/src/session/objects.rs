//! JSON that another API keeps beside the rules, such as the connections of EventBridge. That API decides who may use it.

use std::collections::BTreeMap;

use serde_json::Value;

use super::Session;
use crate::error::{Error, Outcome};
use crate::model::Key;

const OBJECTS_MAX: usize = 3000;

impl Session {
    /// All objects of a kind, by name. No right is checked.
    #[io::boxed]
    pub async fn objects(&self, kind: &str) -> Outcome<BTreeMap<String, Value>> {
        self.store.refresh().await?;
        let table = self.store.rules.table.borrow();
        Ok(table
            .objects
            .iter()
            .filter(|(key, _)| key.0 == kind)
            .map(|(key, it)| (key.1.clone(), it.clone()))
            .collect())
    }

    /// Replaces an object by what `change` makes of it; `None` is no object. `change` can be called more than once. No right is checked.
    #[io::boxed]
    pub async fn change_object(
        &self,
        kind: &str,
        name: &str,
        change: &(dyn Fn(Option<&Value>) -> Outcome<Option<Value>> + Sync),
    ) -> Outcome {
        self.store
            .change(&|rules| {
                let (key, present) =
                    (Key::Object(kind.into(), name.into()), rules.objects.get(&(kind.into(), name.into())));
                let is_full = present.is_none()
                    && rules.objects.keys().filter(|key| key.0 == kind).count() >= OBJECTS_MAX;
                match change(present)? {
                    Some(_) if is_full => {
                        Err(Error::Limit(format!("there can be at most {OBJECTS_MAX} of the kind {kind}")))
                    }
                    Some(value) => Ok(vec![key.with(&value)]),
                    None => Ok(vec![key.removed()]),
                }
            })
            .await
    }
}
