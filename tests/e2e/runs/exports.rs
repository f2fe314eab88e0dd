//! *Save as…* in the *Saved runs* dialog downloads files that other tools can read.

use clojure_reader::edn;
use driver::{Outcome, Page, Window};
use roxmltree::{Document, ParsingOptions};
use thirtyfour::error::WebDriverResult;

/// Stores each download in `window.saved`, as text or as a data URL.
pub(crate) const CAPTURE_DOWNLOADS: &str = "
    const make = URL.createObjectURL;
    URL.createObjectURL = blob => {
        window.blob = blob;
        blob.text().then(text => window.saved = text);
        return make.call(URL, blob);
    };";

/// The first bytes of a PNG file, as `download_file` returns them. The very first isn't UTF-8.
const PNG_SIGNATURE: &str = "\u{fffd}PNG\r\n";

/// Clicks `button` and returns the file that it downloads. Run `CAPTURE_DOWNLOADS` first.
pub(crate) async fn download_file(page: &Page, button: &str) -> WebDriverResult<String> {
    page.run_js("window.saved = null").await?;
    page.click("button", button).await?;
    page.wait_until("the file", async || {
        let saved = page.run_js("return window.saved").await?;
        Ok(saved.as_str().map(ToString::to_string))
    })
    .await
}

/// Starts capturing downloads, and expands *Save as…* in the *Saved runs* dialog.
async fn open_export_options(page: &Page) -> Outcome {
    page.run_js(CAPTURE_DOWNLOADS).await?;
    page.click_menu_item("Saved runs…").await?;
    page.find("dialog", "Saved runs").await?;
    page.run_js("document.querySelector('.save-as summary').click()").await?;
    Ok(())
}

#[tokio::test]
async fn a_run_exports_as_valid_csv_edn_html_svg_and_png() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.click_node_button(2, "Kill").await?;

            // The comma and quotes have to be escaped in the exports.
            page.run_console_command("set color \"light, blue\" &").await?;
            open_export_options(page).await?;

            let table = download_file(page, "Save Events as a table").await?;
            let mut reader = csv::Reader::from_reader(table.as_bytes());
            let rows: Vec<[String; 5]> = reader.deserialize().map(Result::unwrap).collect();
            let has_event = |text: &str| rows.iter().any(|[.., event]| event.contains(text));
            assert!(
                has_event("n2 is killed") && has_event("`set color \"light, blue\"`"),
                "{table}"
            );

            let history = download_file(page, "Save Client history").await?;
            let line = edn::read_string(&history).expect("EDN").to_string();
            assert!(line.contains(":value \"light, blue\""), "{history}");
            page.wait_for_text("Saved as kvorum-5-nodes-seed-42-color.edn.").await?;

            let html = download_file(page, "Save Storyboard").await?;
            let options = ParsingOptions { allow_dtd: true, ..ParsingOptions::default() };
            Document::parse_with_options(&html, options).expect("well-formed");
            assert!(html.contains("n2 is killed"), "{html}");

            let svg = download_file(page, "Save Cluster as SVG").await?;
            Document::parse(&svg).expect("XML");

            // The PNG is drawn in the browser, so this checks that the content security policy
            // allows it.
            let png = download_file(page, "Save Cluster as PNG").await?;
            assert!(png.starts_with(PNG_SIGNATURE) && png.len() > 20_000);
            page.wait_for_text("Saved as kvorum-5-nodes-seed-42-stage.png.").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn each_view_exports_as_an_image_and_the_run_as_a_gif() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000", async |page| {
            page.wait_for_leader_except(&[]).await?;
            page.press_keys(" ").await?;
            open_export_options(page).await?;

            for view in ["Logs", "Space-time", "Clients", "Charts"] {
                page.run_js(&format!(
                    "const select = document.querySelector('.save-as select');
                    select.value = '{view}';
                    select.dispatchEvent(new Event('change', {{ bubbles: true }}));"
                ))
                .await?;
                let svg = download_file(page, &format!("Save {view} as SVG")).await?;
                Document::parse(&svg).expect("XML");
                let png = download_file(page, &format!("Save {view} as PNG")).await?;
                assert!(png.starts_with(PNG_SIGNATURE) && png.len() > 5_000, "{view}");
            }

            // Export an animation that lasts three seconds.
            page.run_js(
                "const select = document.querySelectorAll('.save-as select')[1];
                select.value = '3';
                select.dispatchEvent(new Event('change', { bubbles: true }));",
            )
            .await?;
            let gif = download_file(page, "Save animation as GIF").await?;
            assert!(gif.starts_with("GIF89a"));

            // The browser's own decoder finds 30 frames of 800 by 600 pixels.
            let frames_and_size = page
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
            assert_eq!(*frames_and_size.json(), serde_json::json!([30, 800, 600]));
            Ok(())
        })
        .await
}
