//! A link that is too long for the place where it goes.

use kvorum_course::MAX_FORM_FIELD_CHARS;
use yew::LocalServerRenderer;

use crate::ui::widgets::link::{Audience, Link, MAX_LINK_BYTES, Props};

async fn markup(length: usize) -> String {
    let props = Props {
        id: "link",
        label: "Link",
        target: "x".repeat(length),
        file: "answer.txt".to_string(),
        audience: Audience::Teacher,
        has_inline_code: false,
    };
    LocalServerRenderer::<Link>::with_props(props).hydratable(false).render().await
}

#[tokio::test]
async fn a_link_that_a_form_would_cut_offers_its_file() {
    let is_primary = |markup: &str, label: &str| {
        markup.split("<button").any(|button| button.contains("primary") && button.contains(label))
    };
    let short = markup(MAX_FORM_FIELD_CHARS).await;
    assert!(is_primary(&short, "Copy link") && !is_primary(&short, "Save as file"), "{short}");
    assert!(!short.contains("the file instead"));

    let long = markup(MAX_FORM_FIELD_CHARS + 1).await;
    assert!(is_primary(&long, "Save as file") && !is_primary(&long, "Copy link"), "{long}");
    assert!(long.contains("Submit the file instead.") && long.contains("<textarea"), "{long}");

    let huge = markup(MAX_LINK_BYTES + 1).await;
    assert_eq!(huge.matches("the file instead").count(), 1, "{huge}");
    assert!(is_primary(&huge, "Save as file") && !huge.contains("Copy link"), "{huge}");
}
