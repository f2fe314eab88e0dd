//! “Save as…” in the dialog of the runs: the downloaded files are readable by other tools.

use clojure_reader::edn;
use driver::{Outcome, Page, Window};
use roxmltree::{Document, ParsingOptions};
use thirtyfour::error::WebDriverResult;

/// Captures the text of each download, and the address of a picture.
pub(crate) const CAPTURE_DOWNLOADS: &str = "
    const make = URL.createObjectURL;
    URL.createObjectURL = blob => {
        window.blob = blob;
        blob.text().then(text => window.saved = text);
        return make.call(URL, blob);
    };
    const click = HTMLAnchorElement.prototype.click;
    HTMLAnchorElement.prototype.click = function () {
        if (this.href.startsWith('data:')) window.saved = this.href;
        return click.call(this);
    };";

/// Presses a button that saves a file, and returns what is in it.
pub(crate) async fn saved(page: &Page, button: &str) -> WebDriverResult<String> {
    page.run_js("window.saved = null").await?;
    page.click("button", button).await?;
    page.wait_until("the file", async || {
        let saved = page.run_js("return window.saved").await?;
        Ok(saved.as_str().map(ToString::to_string))
    })
    .await
}

#[tokio::test]
async fn a_run_is_saved_for_other_programs() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.click_node_button(2, "Kill").await?;
            page.run_console_command("set color \"light, blue\" &").await?;
            page.run_js(CAPTURE_DOWNLOADS).await?;
            page.click_menu_item("Saved runs…").await?;
            page.find("dialog", "Saved runs").await?;
            page.run_js("document.querySelector('.save-as summary').click()").await?;

            let table = saved(page, "Save Events as a table").await?;
            let mut reader = csv::Reader::from_reader(table.as_bytes());
            let rows: Vec<[String; 5]> = reader.deserialize().map(Result::unwrap).collect();
            let has = |words: &str| rows.iter().any(|[.., event]| event.contains(words));
            assert!(has("n2 is killed") && has("`set color \"light, blue\"`"), "{table}");

            let history = saved(page, "Save Client history").await?;
            let line = edn::read_string(&history).expect("EDN").to_string();
            assert!(line.contains(":value \"light, blue\""), "{history}");
            page.wait_for_text("Saved as kvorum-5-nodes-seed-42-color.edn.").await?;

            let html = saved(page, "Save Storyboard").await?;
            let options = ParsingOptions { allow_dtd: true, ..ParsingOptions::default() };
            Document::parse_with_options(&html, options).expect("well-formed");
            assert!(html.contains("n2 is killed"), "{html}");

            let svg = saved(page, "Save Cluster as SVG").await?;
            Document::parse(&svg).expect("XML");
            // The page may draw it with its own security policy.
            let png = saved(page, "Save Cluster as PNG").await?;
            assert!(png.starts_with("data:image/png;base64,") && png.len() > 20_000);
            page.wait_for_text("Saved as kvorum-5-nodes-seed-42-stage.png.").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn each_view_is_saved_as_a_picture_and_a_stretch_as_a_film() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000", async |page| {
            page.wait_for_leader_except(&[]).await?;
            page.press_keys(" ").await?;
            page.run_js(CAPTURE_DOWNLOADS).await?;
            page.click_menu_item("Saved runs…").await?;
            page.find("dialog", "Saved runs").await?;
            page.run_js("document.querySelector('.save-as summary').click()").await?;
            for view in ["Logs", "Space-time", "Clients", "Charts"] {
                page.run_js(&format!(
                    "const select = document.querySelector('.save-as select');
                    select.value = '{view}';
                    select.dispatchEvent(new Event('change', {{ bubbles: true }}));"
                ))
                .await?;
                let svg = saved(page, &format!("Save {view} as SVG")).await?;
                Document::parse(&svg).expect("XML");
                let png = saved(page, &format!("Save {view} as PNG")).await?;
                assert!(png.starts_with("data:image/png;base64,") && png.len() > 5_000, "{view}");
            }
            page.run_js(
                "const select = document.querySelectorAll('.save-as select')[1];
                select.value = '3';
                select.dispatchEvent(new Event('change', { bubbles: true }));",
            )
            .await?;
            let gif = saved(page, "Save animation as GIF").await?;
            assert!(gif.starts_with("GIF89a"));
            // The browser's own decoder reads it.
            let read = page
                .driver()
                .execute_async(
                    "const done = arguments[0];
                    (async () => {
                        const decoder =
                            new ImageDecoder({ data: window.blob.stream(), type: 'image/gif' });
                        await decoder.completed;
                        const { image } = await decoder.decode({ frameIndex: 29 });
                        return [
                            decoder.tracks.selectedTrack.frameCount,
                            image.displayWidth, image.displayHeight
                        ];
                    })().then(done, error => done(String(error)));",
                    Vec::new(),
                )
                .await?;
            assert_eq!(*read.json(), serde_json::json!([30, 800, 600]));
            Ok(())
        })
        .await
}
