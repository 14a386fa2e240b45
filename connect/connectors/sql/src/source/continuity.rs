//! Before each poll: whether the table has rows up to the position that were never sent.
//!
//! | what has happened | its sign | what follows |
//! |---|---|---|
//! | a late row has the last time or count, or a limit has cut such rows apart | more ties than were sent | the trail finds them, or all ties are sent again |
//! | the last rows are gone, so their numbers can be used again | a lower last row | the position goes back to that row |
//! | the table was created again or emptied, or another server has it | another identity, and another last row | the task fails |
//!
//! The position goes back only in the mode `incrementing`, because times go on rising.

use connector::Fault;

use super::cursor::Cursor;
use super::place::{Place, Position, Witness};
use crate::database::{Session, Shape};

pub(super) struct Survey<'a> {
    pub(super) session: &'a mut Session,
    pub(super) cursor: &'a Cursor,
    pub(super) shape: &'a Shape,
    /// Empty for a query.
    pub(super) table: &'a [String],
}

impl Survey<'_> {
    /// Corrects the place, and returns the number of its ties if some of them are not sent.
    pub(super) async fn check(&mut self, place: &mut Place) -> Result<Option<i64>, Fault> {
        let identity = self.session.identity(self.table).await?.map(|it| it.checksum);
        let found = if let Some(query) = self.cursor.last_rows(place.position).filter(|_| identity.is_some())
        {
            self.follow_last_row(&query, place).await?
        } else if let Some(query) = self.cursor.count_of_ties(place.position) {
            self.session.count(&query).await?
        } else {
            0
        };
        if place.position.time.is_some() && place.table != identity && place.ties > Some(found) {
            return Err(Fault::lasting(
                "it may have been replaced, and its rows up to the last timestamp would not be read",
                "stop the connector; delete the table's offset to read all rows, or set one without the members milena_* to continue there",
            ));
        }
        place.table = identity;
        let has_more = place.ties.is_some_and(|sent| found > sent);
        // A user's offset can lie ahead of all rows, and must not be taken for that of a deleted row.
        if !has_more && (found > 0 || place.ties.is_some()) {
            place.ties = Some(found);
        }
        Ok(has_more.then_some(found))
    }

    /// Returns the number of rows at the new position.
    async fn follow_last_row(&mut self, query: &str, place: &mut Place) -> Result<i64, Fault> {
        let known = place.witness.take();
        let mut last = Position::default();
        let mut found = 0;
        let mut is_known = false;
        self.cursor.start(self.session, query).await?;
        while let Some(mut row) = self.session.next_row().await? {
            last = self.cursor.take(&mut row)?;
            found += 1;
            let witness = place.witness.insert(Witness::of(&row, self.shape));
            is_known |= known.as_ref().is_none_or(|known| known.matches(witness));
        }
        let has_fallen = place.ties.is_some() && last.count < place.position.count;
        // The identity is read again, because the table can have been replaced just before that query.
        if found > 0
            && !is_known
            && let Some(identity) = self.session.identity(self.table).await?
        {
            let counts_again = has_fallen
                && self.cursor.is_serial
                && identity.next_serial.is_some_and(|next| Some(next) <= place.position.count);
            if counts_again || place.table != Some(identity.checksum) {
                return Err(Fault::lasting(
                    "it was recreated, emptied or moved to another server, and lacks the last row that was read",
                    "stop the connector; delete the table's offset to read all rows, or set one with only `incrementing` to continue there",
                ));
            }
        }
        if has_fallen {
            place.position = last;
            place.ties = Some(found);
        }
        Ok(if last.count == place.position.count { found } else { 0 })
    }
}
