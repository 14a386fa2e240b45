//! The ACLs of a former source. The reversed link takes them over, so that a revocation in the other cluster reaches this one.

use linking::acls::{self, Names};
use linking::settings::{LinkSettings, SERVERS};
use protocol::private_messages::link_response::DescribedLink;
use types::{ErrorCode, Uuid};

use crate::Links;
use crate::findings::{acl_text, note};
use crate::refusal::Refusal;
use crate::source::Source;

/// The settings of an earlier link that decide which ACLs it has copied, and the one without which no settings are valid.
const SCOPE: [&str; 4] = ["acls.include", "groups.include", "groups.exclude", SERVERS];

impl Links {
    /// Returns the ACLs of the `cut` topics and the chosen groups that the link adopts, and names in `plan` each that the source lacks.
    /// `earlier` are the links by which the source has copied from this cluster.
    pub(super) async fn adopted_acls(
        &self,
        source: &Source,
        earlier: &[DescribedLink],
        cut: &[&str],
        plan: &mut DescribedLink,
    ) -> Result<Vec<Uuid>, Refusal> {
        if cut.is_empty() || source.settings.acls.is_empty() || !self.surroundings.has_authorizer {
            return Ok(Vec::new());
        }
        let of_source = match source.acls().await {
            Err(refusal) if refusal.code == ErrorCode::SecurityDisabled => return Ok(Vec::new()),
            // The plan has this problem with its remedy.
            Err(_) if plan.findings.iter().any(|it| it.is_problem) => return Ok(Vec::new()),
            read => read?,
        };
        let scopes = earlier.iter().filter_map(|link| {
            let scope = link.settings.iter().filter(|it| SCOPE.contains(&&*it.name));
            LinkSettings::new(scope.map(|it| (it.name.clone(), it.value.clone())).collect()).ok()
        });
        let groups = Vec::from_iter(plan.groups.iter().map(|it| it.name.as_str()));
        let names = Names { topics: cut, groups: &groups, own_topics: &[], promoted: &[] };
        let own = Vec::from_iter(self.image().acls.iter());
        let adoption = acls::adopt(&source.settings, &Vec::from_iter(scopes), names, &of_source, &own);
        for (acls, text, remedy) in [
            (
                adoption.revoked,
                "the source lacks this ACL, so it is removed here",
                "to keep it, create it in the source first",
            ),
            (
                adoption.kept,
                "the source lacks this ACL, and it stays in force here",
                "milena acl delete removes it",
            ),
        ] {
            plan.findings
                .extend(acls.iter().map(|acl| note("", format!("{text}: {}", acl_text(acl)), remedy)));
        }
        Ok(adoption.adopted)
    }
}
