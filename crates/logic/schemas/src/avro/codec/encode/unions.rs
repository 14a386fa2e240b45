//! Chooses the branch of a union: the first candidate that the whole value fits.
//!
//! A candidate that has failed for an object is not tried for it again. Otherwise unions inside unions would take
//! exponential time.

use super::{Encoder, Spelling};
use crate::avro::model::TypeId;
use crate::data::{Checked, Fault, varint};
use crate::json::{Json, listed};

/// About the bytes of a remembered failure, so that the budget also bounds their memory.
const STEPS_TO_REMEMBER: usize = 48;

/// The index of a branch, and the value for it.
type Candidates<'a, 'j> = &'a mut dyn Iterator<Item = (usize, &'j Json)>;

impl Encoder<'_> {
    pub(super) fn union(&mut self, value: &Json, id: TypeId, branches: &[TypeId], depth: usize) -> Checked {
        let union = &self.codec.plans[id].union;
        let wrapped = match value.as_object() {
            Some([(label, inner)]) => union.labelled(label).map(|index| (index, inner)),
            _ => None,
        };
        let bare = |index| (index, value);
        let candidates: Candidates<'_, '_> = match self.spelling {
            Spelling::Default => &mut (0..branches.len()).map(bare),
            Spelling::Avro if !matches!(value, Json::Null) => &mut wrapped.into_iter(),
            Spelling::Avro | Spelling::Plain => {
                &mut wrapped.into_iter().chain(union.candidates(value).map(bare))
            }
        };
        let key = (std::ptr::from_ref(value), id);
        let known = self.failed.get(&key).copied().unwrap_or(0);
        let (start, mut failures, mut closest) = (self.data.len(), known, None);
        // The search for candidates reads all branches, unless a wrapper settles the choice.
        if wrapped.is_none() || known > 0 {
            self.steps.spend(branches.len() / 8)?;
        }
        for (index, inner) in candidates.skip(known) {
            varint::put(index as i64, self.data);
            let attempt = self.value(inner, branches[index], depth);
            let Some(fault) = self.steps.mismatch(attempt)? else { return Ok(()) };
            self.data.truncate(start);
            (failures, closest) = (failures + 1, Some(fault.or_deeper(closest)));
            if matches!(value, Json::Object(_)) && self.failed.insert(key, failures).is_none() {
                self.steps.spend(STEPS_TO_REMEMBER + branches.len() / 8)?;
            }
        }
        Err(match closest {
            Some(fault) if failures == 1 || wrapped.is_some() => fault,
            Some(fault) => fault.after("no branch of the union fits; in the closest, "),
            None => self.no_candidate(value, branches),
        })
    }

    fn no_candidate(&self, value: &Json, branches: &[TypeId]) -> Fault {
        let labels = listed(&mut branches.iter().map(|&id| &*self.codec.plans[id].label));
        let wrapper = if self.spelling == Spelling::Avro { r#" as {"TYPE":VALUE}"# } else { "" };
        Fault::expected(&format!("a value of the union [{labels}]{wrapper}"), value)
    }
}
