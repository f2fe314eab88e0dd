//! The page keeps working while a browser translates it.

use driver::{Outcome, Translator, Window};
use kvorum_course::{Entry, Lesson};
use serde_json::json;
use thirtyfour::{By, Key};

const EVENTS: &str = ".event-list";
const SET: &str = "//button[normalize-space(translate(., '«»', '')) = 'Set']";

/// Whether the events contain an element with exactly this text, so without the translator's marks.
const HAS_VERBATIM: &str = "(selector, text) =>
    [...document.querySelectorAll(`.event-list ${selector}`)]
        .some(it => it.textContent === text) || null";

#[tokio::test]
async fn translated_text_keeps_updating_and_names_and_values_stay_untranslated() -> Outcome {
    let lesson = Lesson::parse(Entry::named("leader-lost").ok_or("no such lesson")?.text)?;
    Window::LAPTOP
        .with_site(async |page| {
            for (translator, speed) in Translator::ALL.into_iter().zip([2000, 1999]) {
                page.open_app("?seed=42&speed=2000&mode=study").await?;
                page.find("group", "n1").await?;
                page.translate(translator).await?;
                page.wait_for_translation("#card-2", "").await?;

                // New text is translated, except for the node's name.
                page.click_node_button(2, "Kill").await?;
                page.wait_for_translation("#card-2", "Down").await?;
                page.wait_for_translation(EVENTS, "n2 is killed").await?;
                page.wait_for_js("the node's name", HAS_VERBATIM, &[json!("b"), json!("n2")])
                    .await?;

                // Keys and values aren't translated either. The labels are, so find the fields by
                // ID.
                for (id, text) in [("key", "color"), ("value", "blue")] {
                    page.click_element(&page.driver().find(By::Id(id)).await?).await?;
                    page.press_with_control("a").await?;
                    page.press_keys(text).await?;
                }
                page.click_element(&page.driver().find(By::XPath(SET)).await?).await?;
                page.wait_for_translation(EVENTS, "Saved: color = blue").await?;
                let pair = [json!("code"), json!("color = blue")];
                page.wait_for_js("the key and its value", HAS_VERBATIM, &pair).await?;

                // A lesson's steps are translated as they appear. Each translator uses a different
                // speed, because at the same URL the tab would resume the lesson at its second
                // step.
                page.open_app(&format!("?speed={speed}&lesson=leader-lost")).await?;
                page.find("region", "Guide").await?;
                page.translate(translator).await?;
                for (number, step) in lesson.steps.iter().take(2).enumerate() {
                    if number > 0 {
                        page.press_keys(Key::PageDown + "").await?;
                    }
                    page.wait_for_translation("section.guide", &step.sentence.replace('`', ""))
                        .await?;
                    page.find("button", "«Play»").await?;
                }

                // So is a dialog that opens later.
                page.press_keys("S").await?;
                page.wait_for_translation("dialog[open]", "Settings").await?;
                page.press_keys(Key::Escape + "").await?;

                assert_eq!(
                    page.take_console_errors().await?,
                    Vec::<String>::new(),
                    "{translator:?}"
                );
            }
            Ok(())
        })
        .await
}
