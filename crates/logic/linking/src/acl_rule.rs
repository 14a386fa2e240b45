//! The setting that chooses ACLs.

use security::acl::Acl;

use crate::selection::Pattern;

/// An entry of `acls.include`: `TYPE;NAME;OPERATION;PERMISSION;PRINCIPAL`. Each field is a pattern, or `*` or missing for everything.
#[derive(Clone, Debug)]
pub struct AclRule(Vec<Option<Pattern>>);

impl AclRule {
    pub(crate) fn list(text: &str) -> Result<Vec<Self>, String> {
        let field =
            |text: &str| Some(text.trim()).filter(|it| !["", "*"].contains(it)).map(Pattern::new).transpose();
        let rule = |text: &str| {
            let fields = text.split(';').map(field).collect::<Result<Vec<_>, _>>()?;
            let has_type = fields[0].as_ref().is_none_or(|it| it.matches("TOPIC") || it.matches("GROUP"));
            let wrong = format!(
                "{text} is not TYPE;NAME;OPERATION;PERMISSION;PRINCIPAL with the type TOPIC, GROUP or *"
            );
            (has_type && fields.len() <= 5).then_some(Self(fields)).ok_or(wrong)
        };
        text.split(',').filter(|it| !it.trim().is_empty()).take(100).map(rule).collect()
    }

    pub(crate) fn matches(&self, acl: &Acl) -> bool {
        let Acl { resource_type, resource_name, operation, permission_type, principal, .. } = acl;
        let fields = [
            &resource_type.to_string(),
            resource_name,
            &operation.to_string(),
            &permission_type.to_string(),
            principal,
        ];
        self.0.iter().zip(fields).all(|(pattern, field)| pattern.as_ref().is_none_or(|it| it.matches(field)))
    }
}
