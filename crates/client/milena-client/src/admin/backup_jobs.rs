//! Checks, verifies, erases from and takes over a cluster's own backup. Each is a job of one broker, like a restore.

use protocol::private_messages::restore_request::RestoreRequest;
use protocol::restore_codes::Action;
use types::Uuid;

use super::restore::RestoreReport;
use super::{Admin, Effect};
use crate::error::ClientError;

fn request(action: Action, effect: Effect) -> RestoreRequest {
    RestoreRequest { action: action as i8, is_dry_run: effect.is_validate_only(), ..Default::default() }
}

impl Admin {
    /// Reports what a new cluster would get from this cluster's newest catalog, according to the store's
    /// listings, manifests and indexes. Changes nothing. Needs ALTER on the cluster.
    ///
    /// # Errors
    /// Those of [`Admin::restore_until`].
    #[io::boxed]
    pub async fn check_backup(&self, progress: &(dyn Fn(&str) + Sync)) -> Result<RestoreReport, ClientError> {
        self.run_job(request(Action::Check, Effect::ValidateOnly), progress).await
    }

    /// Like [`Admin::check_backup`], but reads every object.
    ///
    /// ```
    /// async fn is_intact(admin: &milena_client::admin::Admin) -> Result<bool, milena_client::ClientError> {
    ///     let report = admin.verify_backup(&|step| println!("{step}")).await?;
    ///     Ok(report.catalog_ms.is_some() && report.losses.is_empty())
    /// }
    /// ```
    ///
    /// # Errors
    /// Those of [`Admin::restore_until`].
    #[io::boxed]
    pub async fn verify_backup(
        &self,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<RestoreReport, ClientError> {
        self.run_job(request(Action::Verify, Effect::ValidateOnly), progress).await
    }

    /// Erases the saved records of a topic that is deleted or no longer archived. The report has `objects`,
    /// `bytes` and `notes`. Needs ALTER on the cluster.
    ///
    /// # Errors
    /// Those of [`Admin::restore_until`].
    #[io::boxed]
    pub async fn erase_from_backup(
        &self,
        topic: &str,
        effect: Effect,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<RestoreReport, ClientError> {
        self.erase_from_backup_of(Uuid::ZERO, topic, effect, progress).await
    }

    /// Like [`Admin::erase_from_backup`], for what another cluster has saved in this cluster's store. It is
    /// refused while that cluster runs. A `source_id` of zero stands for this cluster.
    ///
    /// # Errors
    /// Those of [`Admin::restore_until`].
    #[io::boxed]
    pub async fn erase_from_backup_of(
        &self,
        source_id: Uuid,
        topic: &str,
        effect: Effect,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<RestoreReport, ClientError> {
        let request =
            RestoreRequest { source_id, topic: Some(topic.to_owned()), ..request(Action::Erase, effect) };
        self.run_job(request, progress).await
    }

    /// Makes a cluster that has started from an older disk the owner of its objects again. The report has
    /// `notes` and `losses`. Needs ALTER on the cluster.
    ///
    /// # Errors
    /// Those of [`Admin::restore_until`].
    #[io::boxed]
    pub async fn take_over_backup(
        &self,
        effect: Effect,
        progress: &(dyn Fn(&str) + Sync),
    ) -> Result<RestoreReport, ClientError> {
        self.run_job(request(Action::TakeOver, effect), progress).await
    }
}
