//! Copies the ACLs of a link's topics and groups.

use linking::acls::{self, Names};
use metadata::{acl_record, encode_record};
use protocol::link_codes::{LinkState, LinkStep};
use protocol::private_messages::link_change::LinkChange;
use security::acl::Acl;
use types::{ErrorCode, Uuid};

use super::{Purpose, Round};
use crate::findings::{acl_text, note, problem, some_of};
use crate::mirror::mirrors;
use crate::source::SourceGroup;

const ACLS_PER_STEP: usize = 2_000;

impl Round<'_> {
    /// Returns whether new mirrors may be created.
    pub(super) async fn sync_acls(&mut self, chosen: &[String], groups: &[SourceGroup]) -> bool {
        let (is_wanted, has_authorizer) =
            (!self.source.settings.acls.is_empty(), self.links.surroundings.has_authorizer);
        if !is_wanted && self.purpose != Purpose::Check {
            return true;
        }
        let without = format!("or leave ACLs out with -c acls.include= for the link {}", self.record.name);
        let finding = match self.source.acls().await {
            Ok(source) if is_wanted && has_authorizer => {
                match self.copy_acls(&source, chosen, groups).await {
                    Ok(()) => return true,
                    Err(reason) => problem(
                        "",
                        format!("this cluster refuses an ACL, so no topic is added: {reason}"),
                        format!("narrow acls.include, {without}"),
                    ),
                }
            }
            Ok(source) if source.is_empty() || !is_wanted => return true,
            Ok(source) => problem(
                "",
                format!(
                    "the source has {} ACLs and this cluster has no authorizer, so no topic is added: every client could read the mirrors",
                    source.len()
                ),
                format!("set authorizer.class.name in this cluster, {without}"),
            ),
            Err(refusal) if refusal.code == ErrorCode::SecurityDisabled => return true,
            Err(refusal) if is_wanted => {
                // The earlier copies still apply.
                self.found.acls =
                    self.links.image().links.by_id(self.record.id).map_or(0, |it| it.acls.len());
                let remedy = format!("the link's user needs DESCRIBE on the cluster; {without}");
                problem(
                    "",
                    format!("the ACLs of the source cannot be read, so no topic is added: {refusal}"),
                    remedy,
                )
            }
            Err(refusal) => note(
                "",
                format!(
                    "the source lists only the topics and groups that the link's user may describe ({refusal} for its ACLs)"
                ),
                "",
            ),
        };
        let may_create = !finding.is_problem;
        self.found.findings.push(finding);
        may_create
    }

    async fn copy_acls(
        &mut self,
        source: &[Acl],
        chosen: &[String],
        groups: &[SourceGroup],
    ) -> Result<(), String> {
        let image = self.links.image();
        let in_state = |states: &[LinkState]| -> Vec<&str> {
            mirrors(&image, self.record.id)
                .filter(|it| states.contains(&it.state))
                .map(|it| &*it.topic.name)
                .collect()
        };
        let topics =
            [chosen.iter().map(String::as_str).collect(), in_state(&[LinkState::Failed, LinkState::Cutting])]
                .concat();
        let is_own = |id| image.links.mirror(id).is_none_or(|it| it.link_id != self.record.id);
        let own_topics: Vec<_> = image
            .topics
            .iter()
            .filter(|it| is_own(it.id) && !config::INTERNAL_TOPICS.contains(&&*it.name))
            .map(|it| &*it.name)
            .collect();
        let groups: Vec<_> = groups.iter().map(|it| it.name.as_str()).collect();
        let names = Names {
            topics: &topics,
            groups: &groups,
            own_topics: &own_topics,
            promoted: &in_state(&[LinkState::Stopping, LinkState::Stopped]),
        };
        let made = image.links.by_id(self.record.id).map(|it| it.acls.clone()).unwrap_or_default();
        let mut plan =
            acls::plan(&self.source.settings, names, source, &image.acls.iter().collect::<Vec<_>>(), &made);
        self.found.acls = plan.copied;
        for (acls, text, remedy) in [
            (
                &plan.far_reaching,
                "copied ACLs also apply to other topics of this cluster",
                "acls.include chooses the ACLs",
            ),
            (
                &plan.outdated,
                "ACLs that the source has removed stay in force, because they also apply to promoted topics",
                "milena acl delete removes them",
            ),
        ] {
            let acls = Vec::from_iter(acls.iter().map(acl_text));
            self.found
                .findings
                .extend((!acls.is_empty()).then(|| note("", format!("{text}: {}", some_of(&acls)), remedy)));
        }
        if plan.other_kinds > 0 {
            let text = format!(
                "{} ACLs for the cluster, transactional ids or tokens are not copied",
                plan.other_kinds
            );
            self.found.findings.push(note(
                "",
                text,
                "milena acl allow creates those that the applications need",
            ));
        }
        // Those that deny something come first, and removals last, so that nobody has more rights in between.
        plan.new.sort_by_key(|it| it.permission_type != security::acl::PermissionType::Deny);
        while !self.is_dry() && plan.new.len() + plan.removed.len() > 0 {
            let encoded =
                |acl| encode_record(&acl_record(Uuid::default(), &acl).into(), image.metadata_version());
            let new_acls = plan
                .new
                .drain(..plan.new.len().min(ACLS_PER_STEP))
                .map(encoded)
                .collect::<Result<_, _>>()
                .map_err(|error| error.to_string())?;
            let removed = if plan.new.is_empty() { plan.removed.len().min(ACLS_PER_STEP) } else { 0 };
            let change = LinkChange {
                new_acls,
                removed_acls: plan.removed.drain(..removed).collect(),
                ..Default::default()
            };
            self.links
                .change(self.record.id, LinkStep::Acls, change)
                .await
                .map_err(|refusal| refusal.reason)?;
        }
        Ok(())
    }
}
