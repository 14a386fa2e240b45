//! The wait of records for a group without members. The client program reports it: a coordinator does not know where the logs end.

use super::Explanation;

impl Explanation {
    /// The wait of one partition, in which a group without members has a lag of `lag` offsets.
    pub fn of_group_without_members(lag: i64) -> Self {
        Self::of(
            "group.no-members",
            "nobody reads as a member: the group has a lag, and no members",
            format!("the lag is {lag}"),
            "the start of a consumer of this group",
        )
    }
}
