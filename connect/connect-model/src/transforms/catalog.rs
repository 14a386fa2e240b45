//! The classes of all transforms.

use super::debezium::{logical_table, new_state, outbox, reads_as_inserts, zones};
use super::{
    Side, Transform, Verdict, cast, confluent, extract, flatten, headers, insert, mask, replace, routers,
    timestamp,
};
use crate::settings::Plugin;

/// A class in `sided` exists twice, with `$Key` and with `$Value`.
macro_rules! catalog {
    (
        sided { $($name:literal, $keys:expr, $create:expr, $summary:literal;)* }
        $($package:literal { $($whole_name:literal, $whole_keys:expr, $whole_create:expr, $whole_summary:literal;)* })*
    ) => {&[
        $(
            catalog!(@one "org.apache.kafka.connect", concat!($name, "$Key"), $keys, |it| $create(it, Side::Key), $summary),
            catalog!(@one "org.apache.kafka.connect", concat!($name, "$Value"), $keys, |it| $create(it, Side::Value), $summary),
        )*
        $($(catalog!(@one $package, $whole_name, $whole_keys, $whole_create, $whole_summary),)*)*
    ]};
    (@one $package:expr, $name:expr, $keys:expr, $create:expr, $summary:expr) => {
        Plugin { class: concat!($package, ".transforms.", $name), summary: $summary, keys: $keys, create: $create }
    };
}

/// All transforms.
pub static TRANSFORMS: &[Plugin<Transform>] = catalog! {
    sided {
        "Cast", cast::KEYS, cast::create, "Changes the types of fields, or of the whole key or value.";
        "ExtractField", extract::EXTRACT_KEYS, extract::extract, "Replaces a struct or a map with one of its fields.";
        "Flatten", flatten::KEYS, flatten::create, "Moves nested fields to the top level, with joined names.";
        "HeaderFrom", headers::FROM_KEYS, headers::from_fields, "Moves or copies fields into headers.";
        "HoistField", extract::HOIST_KEYS, extract::hoist, "Puts the key or value into a struct or a map.";
        "InsertField", insert::KEYS, insert::create, "Adds fields with facts about the record, or with a constant.";
        "MaskField", mask::KEYS, mask::create, "Overwrites fields.";
        "ReplaceField", replace::FIELD_KEYS, replace::fields, "Removes and renames fields.";
        "SetSchemaMetadata", replace::METADATA_KEYS, replace::metadata, "Sets the name or version of the schema.";
        "TimestampConverter", timestamp::KEYS, timestamp::create, "Converts a time into another form.";
    }
    "org.apache.kafka.connect" {
        "DropHeaders", headers::DROP_KEYS, headers::remove, "Removes headers.";
        "Filter", &[], |_| Ok(Box::new(|_| Ok(Verdict::DROP))), "Drops the records that its predicate selects.";
        "InsertHeader", headers::INSERT_KEYS, headers::insert, "Adds a constant header.";
        "RegexRouter", routers::REGEX_KEYS, routers::by_regex, "Changes the topic with a regular expression.";
        "TimestampRouter", routers::TIMESTAMP_KEYS, routers::by_timestamp, "Puts the record's time into the topic.";
        "ValueToKey", extract::TO_KEY_KEYS, extract::value_to_key, "Makes a new key of fields of the value.";
    }
    "io.debezium" {
        "ByLogicalTableRouter", &logical_table::keys("__dbz__physicalTableIdentifier"), logical_table::create,
            "Sends the changes of several tables to one topic.";
        "ToLogicalTopicRouter", &logical_table::keys("__dbz__sourceIdentifier"), logical_table::create,
            "The newer name of `ByLogicalTableRouter`, with another default of `key.field.name`.";
        "ExtractNewRecordState", new_state::KEYS, new_state::create, "Replaces a change event with its row.";
        "outbox.EventRouter", outbox::KEYS, outbox::create, "Turns the new rows of an outbox table into events.";
        "TimezoneConverter", zones::KEYS, zones::create, "Gives the times in the rows of a change event another zone.";
    }
    "io.debezium.connector.mysql" {
        "ReadToInsertEvent", &[], |_| reads_as_inserts(), "Gives the rows of a snapshot the operation `c`.";
    }
    "io.confluent.connect" {
        "Drop$Key", confluent::DROP_KEYS, |it| confluent::drop(it, Side::Key), "Replaces the key or the value with null.";
        "Drop$Value", confluent::DROP_KEYS, |it| confluent::drop(it, Side::Value), "Replaces the key or the value with null.";
        "ExtractTopic$Key", confluent::TOPIC_KEYS, |it| confluent::extract_topic(it, Side::Key), "Takes the topic from the record.";
        "ExtractTopic$Value", confluent::TOPIC_KEYS, |it| confluent::extract_topic(it, Side::Value), "Takes the topic from the record.";
        "Filter$Key", confluent::FILTER_KEYS, |it| confluent::filter(it, Side::Key), "Keeps or drops records by their fields.";
        "Filter$Value", confluent::FILTER_KEYS, |it| confluent::filter(it, Side::Value), "Keeps or drops records by their fields.";
        "TombstoneHandler", confluent::TOMBSTONE_KEYS, confluent::handle_tombstones, "Drops or rejects tombstones.";
    }
};
