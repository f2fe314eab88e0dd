//! The title and note of a shared run, and embedding in another page.

use driver::{Outcome, Page, Window};
use serde_json::json;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

/// The link in the open dialog, once it differs from another one.
async fn link(page: &Page, before: &str) -> WebDriverResult<String> {
    let field = page.find("textbox", "Link").await?;
    page.wait_until("another link", async || {
        let link = field.prop("value").await?.unwrap_or_default();
        Ok((link != before && link.contains("#run=")).then_some(link))
    })
    .await
}

#[tokio::test]
async fn a_link_has_a_title_a_note_and_where_to_start() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000", async |page| {
            page.wait_for_leader_except(&[]).await?;
            page.click_node_button(2, "Kill").await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            page.press_keys(" ").await?;
            page.press_keys("s").await?;
            let plain = link(page, "").await?;
            page.run_js("document.querySelector('.introduction summary').click()").await?;
            page.find("textbox", "Title").await?.focus().await?;
            page.press_keys("Who leads now?").await?;
            page.tab_to("textbox", "Note (what to look for)").await?;
            page.press_keys("Look at <b>n3</b>." + Key::Enter + "And its term?").await?;
            let said = link(page, &plain).await?;
            page.click("radio", "At the beginning").await?;
            let link = link(page, &said).await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Share this run").await?;
            page.wait_until("the window's name", async || {
                Ok((page.driver().title().await? == "Who leads now? · Kvorum").then_some(()))
            })
            .await?;

            page.load_url("about:blank").await?;
            page.load_url(&link).await?;
            page.wait_for_text("Who leads now?").await?;
            page.wait_for_text("Look at <b>n3</b>.\nAnd its term?").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.000 s").await?;
            page.wait_for_text_in("list", "The cluster now", "In the past").await?;
            page.click("button", "OK: close this message").await?;
            // The title belongs to the run, so it survives a reload and is in the next link.
            page.reload().await?;
            page.wait_until("the window's name", async || {
                Ok((page.driver().title().await? == "Who leads now? · Kvorum").then_some(()))
            })
            .await?;
            page.find("main", "Cluster view").await?;
            page.press_keys("s").await?;
            let title = page.find("textbox", "Title").await?;
            assert_eq!(title.prop("value").await?.as_deref(), Some("Who leads now?"));
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_frame_for_another_page_is_written_and_shown() -> Outcome {
    /// The address in the text for the other page and that of the preview, how large the preview
    /// is, and how many cards are in it.
    const FRAME: &str = "const text = document.querySelector('.embed textarea')?.value ?? '';
        const written = new DOMParser().parseFromString(text, 'text/html').querySelector('iframe');
        const frame = document.querySelector('.preview iframe');
        const inner = frame?.contentDocument;
        return [written?.src === frame?.src, written?.src,
            [frame?.clientWidth, frame?.clientHeight], inner?.querySelectorAll('.card').length,
            inner?.querySelector('.page')?.dataset.embed, inner?.body.innerText];";
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.press_keys("s").await?;
            page.click("button", "Embed…").await?;
            page.find("dialog", "Embed in another page").await?;
            let shows = async |what: &str, is_it: &dyn Fn(&serde_json::Value) -> bool| {
                page.wait_until(what, async || {
                    let frame = page.run_js(FRAME).await?;
                    Ok((frame[0] == true && is_it(&frame)).then_some(frame))
                })
                .await
            };
            let run =
                shows("the run", &|frame| frame[3] == 5 && frame[4] == "stage timeline").await?;
            assert!(run[1].as_str().is_some_and(|src| src.contains("#run=1.")), "{run}");
            assert_eq!(run[2], json!([920, 560]));
            page.click("radio", "Small").await?;
            page.click("checkbox", "Requests").await?;
            shows("a smaller frame with a form", &|frame| {
                frame[2] == json!([640, 540]) && frame[4] == "stage timeline request"
            })
            .await?;
            page.run_js(
                "const select = document.querySelector('.embed select');
                select.value = 'lesson=split-vote';
                select.dispatchEvent(new Event('change', { bubbles: true }));",
            )
            .await?;
            let lesson = shows("a lesson", &|frame| {
                frame[5].as_str().is_some_and(|text| text.contains("Split vote"))
            })
            .await?;
            assert!(lesson[1].as_str().is_some_and(|src| src.contains("&lesson=split-vote")));
            // The lesson leaves the focus to the page around it. Escape closes the dialog from
            // inside the preview too.
            assert_ne!(page.run_js("return document.activeElement.tagName").await?, "IFRAME");
            // The lesson has a use of its own for Escape.
            let focus = "() => {
                const inner = document.querySelector('.preview iframe').contentDocument;
                inner.querySelector('.guide button:enabled')?.focus();
                return inner.hasFocus() && !!inner.activeElement.closest('.guide');
            }";
            page.wait_for_js("the focus in the lesson", focus, &[]).await?;
            page.press_keys(Key::Escape).await?;
            page.wait_for_js(
                "the closed dialog",
                "() => !document.querySelector('.embed[open]')",
                &[],
            )
            .await?;
            Ok(())
        })
        .await
}
