//! The application that Kafka's `RelationalSmokeTest` expects: articles get the number of their comments, and
//! comments get the beginning of their article. The names are those that Java generates.
//!
//! | row | bytes |
//! |---|---|
//! | article | id (4), time (8), length (4), text |
//! | comment | the same, and the id of its article (4) |
//! | article in the result | the article, and a count (8) |
//! | comment in the result | the comment, a length (4), and up to ten letters |

use milena_streams::{Builder, ForeignKeyJoin};

const COUNTS: &str = "KTABLE-AGGREGATE-STATE-STORE-0000000007";
const TEXT_START: usize = 16;

pub(crate) fn application() -> Builder {
    let app = Builder::new("relational");
    let articles = app.table::<i32, Vec<u8>>("in-article-STATE-STORE-0000000000", "in-article");
    let comments = app.table::<i32, Vec<u8>>("in-comment-STATE-STORE-0000000003", "in-comment");

    let counts = comments.group_by(COUNTS, |_, comment| (article_of(&comment), 1_i16)).count(COUNTS);
    articles
        .left_join(&counts, |article, count| [&article[..], &count.unwrap_or(&0).to_be_bytes()].concat())
        .materialize("KTABLE-MERGE-STATE-STORE-0000000011")
        .to("out-augmented-article");

    let names = ForeignKeyJoin::new("quoted").internal_names(
        "KTABLE-FK-JOIN-SUBSCRIPTION-REGISTRATION-0000000017-topic",
        "KTABLE-FK-JOIN-SUBSCRIPTION-STATE-STORE-0000000021",
        "KTABLE-FK-JOIN-SUBSCRIPTION-RESPONSE-0000000025-topic",
    );
    comments
        .join_by_foreign_key(&articles, names, |_, row| Some(article_of(row)), |row, of| quote(row, of))
        .to("out-augmented-comment");
    app
}

fn article_of(comment: &[u8]) -> i32 {
    i32::from_be_bytes(*comment.last_chunk().expect("the driver writes whole comments"))
}

fn quote(comment: &[u8], article: &[u8]) -> Vec<u8> {
    let letters = &article[TEXT_START..article.len().min(TEXT_START + 10)];
    [comment, &(letters.len() as i32).to_be_bytes(), letters].concat()
}
