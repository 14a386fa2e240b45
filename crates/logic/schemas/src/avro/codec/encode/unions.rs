//! Chooses the branch of a union: the first candidate that the whole value fits.
//!
//! A candidate that has failed for an object is not tried for it again. Otherwise unions inside unions would take
//! exponential time.

use super::{Encoder, Place, Spelling};
use crate::avro::model::{Kind, TypeId};
use crate::data::{Checked, Datum, Fault, Writer, varint};
use crate::json::{Json, listed};

/// About the bytes of a remembered failure, so that the budget also bounds their memory.
const STEPS_TO_REMEMBER: usize = 48;

/// The index of a branch, and the value for it.
type Candidates<'a, 'j> = &'a mut dyn Iterator<Item = (usize, &'j Json)>;

impl<'a> Encoder<'a> {
    /// Writes the index of the branch for a scalar, if no other branch could take it.
    #[inline]
    pub(super) fn evident_branch(
        &mut self,
        id: TypeId,
        branches: &[TypeId],
        datum: Datum<'_>,
    ) -> Option<&'a Kind> {
        let union = &self.codec.plans[id].union;
        let index = match datum {
            Datum::Null => union.null?,
            _ => union.only.filter(|_| self.spelling == Spelling::Plain)?,
        };
        varint::put(index as i64, self.data);
        Some(&self.codec.types[branches[index]].kind)
    }

    /// Writes the index of the branch that a wrapper names.
    pub(super) fn labelled_branch(&mut self, id: TypeId, branches: &[TypeId], label: &str) -> Option<TypeId> {
        let index = self.codec.plans[id].union.labelled(label)?;
        varint::put(index as i64, self.data);
        Some(branches[index])
    }

    pub(super) fn union(&mut self, value: &Json, Place { id, depth }: Place, branches: &[TypeId]) -> Checked {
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
            let attempt = self.json(Place { id: branches[index], depth }, inner);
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

    pub(super) fn no_candidate(&self, value: &Json, branches: &[TypeId]) -> Fault {
        let labels = listed(&mut branches.iter().map(|&id| &*self.codec.plans[id].label));
        let wrapper = if self.spelling == Spelling::Avro { r#" as {"TYPE":VALUE}"# } else { "" };
        Fault::expected(&format!("a value of the union [{labels}]{wrapper}"), value)
    }
}
