//! The *Share* dialog: a link's title and note, its QR code, and embedding in another page.

use driver::stories::show_more_ways_to_share;
use driver::{Outcome, Page, Site, Window, files};
use kvorum_playground::{Archive, Bookmark, SavedRun};
use serde_json::json;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use super::exports::{CAPTURE_DOWNLOADS, download_file};
use crate::course::homework::{open_from_lessons_dialog, wait_for_link};

/// Waits until the link in the *Share* dialog differs from `before`, and returns it.
async fn wait_for_new_link(page: &Page, before: &str) -> WebDriverResult<String> {
    let field = page.find("textbox", "Link").await?;
    page.wait_until("another link", async || {
        let link = field.prop("value").await?.unwrap_or_default();
        Ok((link != before && link.contains("#run=")).then_some(link))
    })
    .await
}

async fn wait_for_window_title(page: &Page, title: &str) -> WebDriverResult<()> {
    page.wait_for("the window's title", async || Ok(page.driver().title().await? == title)).await
}

#[tokio::test]
async fn a_link_carries_its_title_note_and_starting_point() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000", async |page| {
            page.wait_for_leader_except(&[]).await?;
            page.click_node_button(2, "Kill").await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            page.press_keys(" ").await?;

            // Add a title and a note, and make the link start at the beginning.
            page.press_keys("s").await?;
            let plain_link = wait_for_new_link(page, "").await?;
            page.run_js("document.querySelector('.introduction summary').click()").await?;
            page.find("textbox", "Title").await?.focus().await?;
            page.press_keys("Who leads now?").await?;
            page.tab_to("textbox", "Note (what to look for)").await?;
            page.press_keys("Look at <b>n3</b>." + Key::Enter + "And its term?").await?;
            let titled_link = wait_for_new_link(page, &plain_link).await?;
            page.click("radio", "At the beginning").await?;
            let link = wait_for_new_link(page, &titled_link).await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Share this run").await?;
            wait_for_window_title(page, "Who leads now? · Kvorum").await?;

            // The link shows all three, and doesn't treat the note as HTML.
            page.load_url("about:blank").await?;
            page.load_url(&link).await?;
            page.wait_for_text("Who leads now?").await?;
            page.wait_for_text("Look at <b>n3</b>.\nAnd its term?").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.000 s").await?;
            page.wait_for_text_in("list", "The cluster now", "In the past").await?;
            page.click("button", "OK: close this message").await?;

            // The title belongs to the run, so it survives a reload and is in the next link.
            page.reload().await?;
            wait_for_window_title(page, "Who leads now? · Kvorum").await?;
            page.find("main", "Cluster view").await?;
            page.press_keys("s").await?;
            let title = page.find("textbox", "Title").await?;
            assert_eq!(title.prop("value").await?.as_deref(), Some("Who leads now?"));
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_embed_dialog_previews_the_iframe_that_it_generates() -> Outcome {
    /// Describes the preview, and the `<iframe>` in the HTML snippet that you would copy.
    const READ_PREVIEW: &str =
        "const text = document.querySelector('.embed textarea')?.value ?? '';
        const written = new DOMParser().parseFromString(text, 'text/html').querySelector('iframe');
        const src = written?.getAttribute('src');
        const frame = document.querySelector('.preview iframe');
        const inner = frame?.contentDocument;
        return {
            matchesSnippet: !!frame && src?.replace(/^kvorum.html/, '') === frame.src.replace(/^[^?]*/, ''),
            src,
            size: [frame?.clientWidth, frame?.clientHeight],
            cards: inner?.querySelectorAll('.card').length,
            parts: inner?.querySelector('.page')?.dataset.embed,
            text: inner?.body.innerText,
        };";

    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.press_keys("s").await?;
            page.click("button", "Embed…").await?;
            page.find("dialog", "Embed in a slide or page").await?;

            let wait_for_preview =
                async |what: &str, is_ready: &dyn Fn(&serde_json::Value) -> bool| {
                    page.wait_until(what, async || {
                        let frame = page.run_js(READ_PREVIEW).await?;
                        Ok((frame["matchesSnippet"] == true && is_ready(&frame)).then_some(frame))
                    })
                    .await
                };

            // By default, it embeds the current run as a slide.
            wait_for_preview("a slide", &|frame| frame["cards"] == 5 && frame["parts"] == "slide")
                .await?;

            // The app's own layout starts with the timeline.
            page.run_js("document.querySelector('.embed-layout summary').click()").await?;
            page.click("radio", "App").await?;
            let run = wait_for_preview("the run", &|frame| {
                frame["cards"] == 5 && frame["parts"] == "stage timeline"
            })
            .await?;
            assert!(run["src"].as_str().is_some_and(|src| src.contains("#run=1.")), "{run}");
            assert_eq!(run["size"], json!([920, 560]));

            // Change the size, and add the request form.
            page.click("radio", "Small").await?;
            page.click("checkbox", "Requests").await?;
            wait_for_preview("a smaller frame with a form", &|frame| {
                frame["size"] == json!([640, 540]) && frame["parts"] == "stage timeline request"
            })
            .await?;

            // Embed a lesson instead of the run.
            page.select_option("Content", "Split vote").await?;
            let lesson = wait_for_preview("a lesson", &|frame| {
                frame["text"].as_str().is_some_and(|text| text.contains("Split vote"))
            })
            .await?;
            assert!(lesson["src"].as_str().is_some_and(|src| src.contains("&lesson=split-vote")));

            // The embedded lesson doesn't steal the focus.
            assert_ne!(page.run_js("return document.activeElement.tagName").await?, "IFRAME");

            // Escape closes the dialog even from inside the lesson, which also handles that key.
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

#[tokio::test]
#[ignore = "thorough"]
async fn the_embeds_html_and_its_two_files_make_a_slide_that_works_offline() -> Outcome {
    const SHOWS_CAPTION: &str = "(caption) => document.body.innerText.includes(caption)";
    const LESSON: &str = "# Takeover\n#\n#id takeover\n#chapter mine\ncluster 3 seed 7\n\
        #: An election.\nwait leader\n#: A pause.\n#note Secret.\nwait 100ms\n\
        #: The leader dies.\nkill leader\nwait leader\n";

    let story = async |page: &Page| {
        // A lesson with a mistake has no link and no embed.
        page.find("group", "n1").await?;
        page.drop_files(&[("takeover.kvorum", &LESSON.replace("kill leader", "kill n9"))]).await?;
        page.wait_for_text_in("region", "Guide", "An election.").await?;
        open_from_lessons_dialog(page, "Embed…").await?;
        page.wait_for_text("This lesson has mistakes.").await?;
        assert!(page.find_all("textbox", "HTML to paste into your page").await?.is_empty());

        // Embed the corrected lesson from its second step.
        page.reload().await?;
        page.find("region", "Guide").await?;
        page.drop_files(&[("takeover.kvorum", &LESSON.replace("An election", "A vote"))]).await?;
        page.wait_for_text_in("region", "Guide", "A vote.").await?;
        page.run_js(CAPTURE_DOWNLOADS).await?;
        open_from_lessons_dialog(page, "Embed…").await?;
        page.select_option("First step", "2. A pause.").await?;
        let html = wait_for_link(page, "HTML to paste into your page", "step=2").await?;

        for name in ["slides.js", "kvorum.html"] {
            let text = download_file(page, &format!("Save {name}")).await?;
            std::fs::write(files::output_path(name), text)?;
        }
        let deck = files::output_path("my-slides.html");
        std::fs::write(&deck, format!("<!DOCTYPE html><title>Slides</title>{html}"))?;

        page.load_url(&format!("file://{}", deck.display())).await?;
        page.wait_for_js("the deck", "() => document.title === 'Slides' && !!frames[0]", &[])
            .await?;
        page.driver().enter_frame(0).await?;
        page.wait_for_js("the second step", SHOWS_CAPTION, &[json!("A pause.")]).await?;
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&paused", story).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_qr_code_of_a_run_fills_the_screen() -> Outcome {
    let site = Site::start().await;
    Window::LAPTOP
        .open_at(&format!("{}?seed=42&paused", site.url()), async |page| {
            page.press_keys("s").await?;
            show_more_ways_to_share(page).await?;
            page.click("button", "Show QR code").await?;

            let code = page.find("img", "QR code for this link").await?;
            let area = code.rect().await?;
            assert!(area.width.min(area.height) >= 800.0, "it fills the screen: {area:?}");

            // Escape closes the code first, and then the dialog.
            page.press_keys(Key::Escape + "").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Share this run").await?;
            assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_link_the_dialog_and_the_file_show_one_moment_while_the_cluster_plays() -> Outcome {
    let story = async |page: &Page| {
        page.wait_for_leader_except(&[]).await?;
        page.run_js(CAPTURE_DOWNLOADS).await?;
        page.click_menu_item("Share…").await?;
        let link = wait_for_new_link(page, "").await?;

        // Let the cluster run for another second behind the dialog.
        let clock = "parseFloat(document.querySelector('[role=timer]').textContent)";
        page.run_js(&format!("window.sharedAt = {clock}")).await?;
        let is_later = format!("() => {clock} > sharedAt + 1");
        page.fast_forward(page.wait_for_js("a later time", &is_later, &[])).await?;
        show_more_ways_to_share(page).await?;
        let file = download_file(page, "Save as file").await?;

        let linked = Archive::from(Bookmark::parse(&link)?).branches.remove(0);
        let saved = SavedRun::parse(&file)?.archive.branches.remove(0);
        assert_eq!((saved.shown, saved.digest), (linked.shown, linked.digest));
        let dialog = page.text_of("dialog", "Share this run").await?;
        assert!(dialog.contains(&linked.digest.expect("a digest").to_string()), "{dialog}");
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&speed=1000", story).await
}
