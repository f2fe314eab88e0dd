//! The widget for sharing a link, which offers a file instead when the link is too long.

use kvorum_course::MAX_FORM_FIELD_CHARS;

use crate::features::shared::link::{Audience, Link, MAX_LINK_BYTES, Props};

async fn render_link(length: usize) -> String {
    let props = Props {
        id: "link",
        label: "Link",
        target: "x".repeat(length),
        file: "answer.txt".to_string(),
        audience: Audience::Teacher,
        has_inline_code: false,
    };
    super::render::<Link>(props).await
}

fn has_primary_button(html: &str, label: &str) -> bool {
    html.split("<button").any(|button| button.contains("primary") && button.contains(label))
}

#[tokio::test]
async fn copying_is_recommended_for_a_link_that_fits_in_a_form_field() {
    let html = render_link(MAX_FORM_FIELD_CHARS).await;

    assert!(has_primary_button(&html, "Copy link"), "{html}");
    assert!(!has_primary_button(&html, "Save as file"), "{html}");
    assert!(!html.contains("the file instead"), "{html}");
}

#[tokio::test]
async fn a_file_is_recommended_for_a_link_that_a_form_field_would_truncate() {
    let html = render_link(MAX_FORM_FIELD_CHARS + 1).await;

    assert!(has_primary_button(&html, "Save as file"), "{html}");
    assert!(!has_primary_button(&html, "Copy link"), "{html}");
    assert!(html.contains("Submit the file instead."), "{html}");
    assert!(html.contains("<textarea"), "the link should still be shown: {html}");
}

#[tokio::test]
async fn only_a_file_is_offered_for_a_link_over_the_size_limit() {
    let html = render_link(MAX_LINK_BYTES + 1).await;

    assert!(has_primary_button(&html, "Save as file"), "{html}");
    assert!(!html.contains("Copy link"), "{html}");
    assert_eq!(html.matches("the file instead").count(), 1, "{html}");
}
