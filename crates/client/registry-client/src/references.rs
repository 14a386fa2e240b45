//! Fetches the schemas that a schema refers to, and prepares the schema for data.

use std::collections::BTreeSet;

use schemas::{Codec, Referenced};

use crate::RegistryClient;
use crate::calls::Deleted;
use crate::entities::{Reference, SchemaText, Version};
use crate::error::{Outcome, RegistryError};
use crate::naming::in_context_of;

/// The names and texts of referenced schemas, each after those that it refers to.
#[derive(Clone, Debug, Default)]
pub struct ReferencedTexts(pub Vec<(String, String)>);

impl ReferencedTexts {
    /// The most schemas that one schema may use, as in Milena's registry.
    pub const SCHEMAS_MAX: usize = 1000;
    /// The most bytes in those schemas.
    pub const BYTES_MAX: usize = 16 << 20;

    /// The form that parsers take.
    pub fn borrowed(&self) -> Vec<Referenced<'_>> {
        self.0.iter().map(|(name, text)| Referenced { name, text }).collect()
    }
}

enum Step {
    Fetch(Reference),
    Finish { name: String, text: String },
}

impl RegistryClient {
    /// All schemas that these references in `subject` lead to. Only the first reference with a name is followed, which ends cycles.
    ///
    /// # Errors
    /// [`RegistryError::Schema`] if a reference is missing or a limit is exceeded; or if the registry fails.
    #[io::boxed]
    pub async fn referenced(&self, subject: &str, references: &[Reference]) -> Outcome<ReferencedTexts> {
        let (mut texts, mut seen, mut bytes) = (Vec::new(), BTreeSet::new(), 0);
        let mut steps = fetches(subject, references);
        while let Some(step) = steps.pop() {
            match step {
                Step::Finish { name, text } => texts.push((name, text)),
                Step::Fetch(Reference { name, subject, version }) if seen.insert(name.clone()) => {
                    let schema = match self
                        .version_in_any_context(&subject, Version::Number(version), Deleted::Included)
                        .await
                    {
                        Err(error) if error.is_not_found() => {
                            return Err(RegistryError::Schema(format!("the reference {name:?}: {error}")));
                        }
                        found => found?.schema,
                    };
                    let size =
                        |it: &Reference| size_of::<Step>() + it.name.len() + subject.len() + it.subject.len();
                    bytes += schema.text.len() + schema.references.iter().map(size).sum::<usize>();
                    if seen.len() > ReferencedTexts::SCHEMAS_MAX || bytes > ReferencedTexts::BYTES_MAX {
                        return Err(RegistryError::Schema(
                            "its references exceed 1,000 schemas or 16 MiB".to_owned(),
                        ));
                    }
                    steps.push(Step::Finish { name, text: schema.text });
                    steps.extend(fetches(&subject, &schema.references));
                }
                Step::Fetch(_) => {}
            }
        }
        Ok(ReferencedTexts(texts))
    }

    /// The codec of a schema, and the bytes of all texts in the codec.
    #[io::boxed]
    pub(crate) async fn compile(&self, subject: &str, schema: SchemaText) -> Outcome<(Codec, usize)> {
        let texts = self.referenced(subject, &schema.references).await?;
        let bytes = schema.text.len() + texts.0.iter().map(|(_, text)| text.len()).sum::<usize>();
        let parse = move || Codec::new(&schema.schema_type, &schema.text, &texts.borrowed());
        Ok((io::Blocking::Threads.run(parse).await?, bytes))
    }
}

/// In reverse order, because the steps are a stack.
fn fetches(parent: &str, references: &[Reference]) -> Vec<Step> {
    let qualified = |it: &Reference| Reference { subject: in_context_of(parent, &it.subject), ..it.clone() };
    references.iter().rev().map(qualified).map(Step::Fetch).collect()
}
