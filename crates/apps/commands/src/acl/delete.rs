//! `milena acl delete`.

use clap::{Args, ValueEnum};
use client::admin::acls::{AclOperation, PermissionType};
use operations::acls::principal;
use operations::arguments::ChangeArguments;
use operations::caller::Caller;
use operations::{completion, rights};
use terminal::failure::Failure;
use types::ErrorCode;

use super::add::report;
use super::resource::ResourceArguments;

#[derive(Args, Clone, Debug)]
pub struct DeleteArguments {
    /// The user, or Group:NAME.
    #[arg(value_name = "USER", value_parser = principal::parse, add = completion::scram_users())]
    pub principal: String,

    /// Only ACLs for these operations [default: all ACLs of the user].
    #[arg(value_name = "OPERATION", value_parser = principal::operation, add = completion::words(principal::OPERATIONS, ""))]
    pub operations: Vec<AclOperation>,

    /// Only ACLs that allow, or only ACLs that deny [default: both].
    #[arg(long, value_enum, ignore_case = true)]
    pub permission: Option<PermissionArgument>,

    /// Only ACLs with exactly this address; "*" selects the ACLs that apply to all addresses [default: any].
    #[arg(long, value_name = "ADDRESS")]
    pub host: Option<String>,

    /// Only ACLs with exactly these names.
    #[command(flatten)]
    pub resources: ResourceArguments,

    #[command(flatten)]
    pub change: ChangeArguments,
}

/// What an ACL does.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum PermissionArgument {
    Allow,
    Deny,
}

pub(crate) fn delete(arguments: &DeleteArguments, caller: &Caller<'_>) -> Result<(), Failure> {
    let operations = match &arguments.operations[..] {
        [] => &[AclOperation::Any],
        named => named,
    };
    let change = &arguments.change;
    let deleted = caller.ask(&change.ask, async |admin| {
        if change.dry_run {
            rights::on_cluster(admin, rights::ALTER).await?;
        }
        let mut deleted = Vec::new();
        for mut filter in arguments.resources.filters(|kind| arguments.resources.pattern_type(kind)) {
            filter.principal = Some(arguments.principal.clone());
            filter.host.clone_from(&arguments.host);
            filter.permission_type = match arguments.permission {
                Some(PermissionArgument::Allow) => PermissionType::Allow,
                Some(PermissionArgument::Deny) => PermissionType::Deny,
                None => PermissionType::Any,
            };
            for operation in operations {
                filter.operation = *operation;
                deleted.extend(match change.dry_run {
                    true => admin.describe_acls(&filter).await?,
                    false => admin.delete_acls(&filter).await?,
                });
            }
        }
        Ok(deleted)
    })?;
    if deleted.is_empty() {
        let text =
            format!("{} does not have this ACL; milena acl list shows those that exist", arguments.principal);
        return Err(Failure::not_found(ErrorCode::ResourceNotFound.name(), text));
    }
    caller.show(&change.ask, report(&deleted, &change.done("deleted")))
}
