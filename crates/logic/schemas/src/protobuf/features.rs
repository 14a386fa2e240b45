//! How the fields and enums of a file behave: by its syntax, or by the options `features` of an edition.
//!
//! Confluent's Java clients cannot parse the statement `edition`. So a file of an edition is stored as Confluent's registry stores its
//! descriptor: without a syntax, with the label `optional`, and with its features. Only a feature tells such a text from proto2, so a file
//! that sets none gets a mark: an option that repeats a default of the editions.

use super::scalar::Scalar;
use super::setting::{Setting, Value, flag};
use super::tree::{Enum, Field, File, Label, Message, Notation};
use super::wire::WireType;

/// The name of the option.
pub(super) const FEATURES: &str = "features";
/// The feature and the value of the mark.
const MARK: (&str, &str) = ("enum_type", "OPEN");

/// The features that matter for data.
#[derive(Clone, Copy)]
pub(super) struct Features {
    /// Whether zero and no value are the same.
    pub is_implicit: bool,
    pub is_required: bool,
    pub is_packed: bool,
    /// Whether a message is written as a group.
    pub is_delimited: bool,
    /// Whether an enum takes numbers without a constant.
    pub is_open: bool,
    can_be_set: bool,
}

impl Features {
    pub fn of_file(file: &File) -> Self {
        let is_recent = file.is_proto3() || file.has_features;
        let defaults = Self {
            is_implicit: file.is_proto3(),
            is_required: false,
            is_packed: is_recent,
            is_delimited: false,
            is_open: is_recent,
            can_be_set: file.has_features,
        };
        defaults.with(&file.body.options)
    }

    pub fn of_enum(self, declared: &Enum) -> Self {
        self.with(&declared.options)
    }

    pub fn of_field(mut self, field: &Field) -> Self {
        // In the stored text of an edition, `optional` means nothing.
        self.is_implicit &= self.can_be_set || field.label != Some(Label::Optional);
        self.is_packed = flag(&field.options, "packed").unwrap_or(self.is_packed);
        self.with(&field.options)
    }

    fn with(mut self, options: &[Setting]) -> Self {
        if !self.can_be_set {
            return self;
        }
        for (name, value) in options.iter().filter(|option| option.name == FEATURES).flat_map(standard) {
            let Value::Word(word) = value else { continue };
            match name.as_str() {
                "field_presence" => {
                    self.is_implicit = word == "IMPLICIT";
                    self.is_required = word == "LEGACY_REQUIRED";
                }
                "repeated_field_encoding" => self.is_packed = word == "PACKED",
                "message_encoding" => self.is_delimited = word == "DELIMITED",
                "enum_type" => self.is_open = word == "OPEN",
                _ => {}
            }
        }
        self
    }
}

/// What an option `features` sets, without the features of single languages, whose files are not built in.
pub(super) fn standard(option: &Setting) -> Vec<(String, Value)> {
    let mut members = option.whole_value().into_members();
    members.retain(|(name, _)| !name.starts_with('['));
    members
}

/// Marks a file of an edition, if its stored text would otherwise have the closed enums or the unpacked numbers of proto2.
pub(super) fn marked(mut file: File) -> File {
    if !file.has_features && differs_in_proto2(&file.body) {
        let members = vec![(MARK.0.to_owned(), Value::Word(MARK.1.to_owned()))];
        file.body.options.push(Setting::new(FEATURES, Value::Message(members)));
        file.has_features = true;
    }
    file
}

/// The file for a look-up. The texts of Confluent's registry and of its Java clients lack the mark.
pub(super) fn unmarked(mut file: File) -> File {
    file.body.options.retain(|option| {
        option.name != FEATURES
            || !matches!(&option.whole_value().into_members()[..], [(name, Value::Word(word))] if (&**name, &**word) == MARK)
    });
    file
}

fn differs_in_proto2(message: &Message) -> bool {
    let is_packed = |field: &Field| {
        (field.notation, field.label) == (Notation::Plain, Some(Label::Repeated))
            && Scalar::named(&field.type_name).is_some_and(|scalar| scalar.wire_type() != WireType::Sized)
    };
    !message.enums.is_empty()
        || message.fields.iter().chain(message.extensions()).any(is_packed)
        || message.nested().any(differs_in_proto2)
}
