//! Topics whose brokers refuse records without a valid schema id.

use super::Site;

const ON: &str = "confluent.value.schema.validation=true";

#[test]
fn only_the_ids_of_the_topics_subject_pass_while_the_setting_is_on() {
    let site = Site::start(&[]);
    site.done(&format!("topic create orders -c {ON}"));
    site.done("schema register orders-value order.avsc");
    site.produce("orders --schema", r#"{"id":7}"#);

    site.save("text.avsc", r#""string""#);
    site.done("schema register notes-value text.avsc");
    site.save("foreign", [0_u8, 0, 0, 0, 2, 0]);
    site.ends("produce orders foreign", 4, "id 2, which is not registered under the subject orders-value");
    site.save("plain", "hello");
    site.ends("produce orders plain", 4, "the value has no schema id");

    site.done("config set topic orders confluent.value.schema.validation=false");
    site.done("produce orders plain");
    assert_eq!(site.done("consume orders --exit-at-end --format %o,"), "0,1,");
}

#[test]
fn the_registrys_own_topic_is_never_checked() {
    let site = Site::start(&[]);
    site.done("schema register first-value order.avsc");
    site.done(&format!("config set topic _schemas {ON}"));
    site.done("schema register second-value order.avsc");
}
