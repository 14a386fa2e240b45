//! The registration of a schema that its subject has already, which every serializer sends when it starts.

use crate::entities::{Content, Deleted, RuleSet, SchemaRequest, Subject, Version};
use crate::queries::{Normalize, Search, Work};
use crate::state::Registry;

impl Registry {
    /// The response of [`Self::decide_register`], if the subject has the schema exactly as the request spells it. Nothing is parsed.
    /// `None` means only that the decision has to tell.
    pub fn registered_verbatim(
        &self,
        subject: &Subject,
        request: &SchemaRequest,
        normalize: Normalize,
    ) -> Option<&Version> {
        let subject = &self.follow_alias(subject);
        let search = Search::new(self, subject, normalize);
        let changes_tags = request.propagates_tags || !request.tags.is_empty();
        if changes_tags || search.normalizes || search.config.has_defaults_or_overrides() {
            return None;
        }
        subject.check_for_schemas().ok()?;
        request.content.rule_set.as_ref().map_or(Ok(()), RuleSet::check).ok()?;
        let given = self.pin_references(subject, &request.content).ok()?;
        // A search whose budget is spent only compares texts.
        let spent = Work::default();
        spent.add(usize::MAX);
        self.known_version(&search, request, vec![given], &spent)
    }

    /// The version that has one of the variants, and the id and the number that the request names.
    pub(super) fn known_version<'a>(
        &self,
        search: &Search<'a>,
        request: &SchemaRequest,
        variants: Vec<Content>,
        work: &Work,
    ) -> Option<&'a Version> {
        let place = match request.version {
            Some(version) => Some(&self.table.select(&search.subject, version, Deleted::Hidden)?.place),
            None => None,
        };
        let admits = |known: &Version| {
            !known.deleted
                && request.imported_id().is_none_or(|id| id == known.id)
                && place.is_none_or(|place| *place == known.place)
        };
        // An invalid schema is reported later, when it is parsed as strictly as the mode requires.
        search.find(variants, &admits, work).ok()?
    }
}
