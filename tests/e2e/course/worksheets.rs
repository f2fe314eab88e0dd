//! How a lesson's worksheet falls onto pages.

use driver::{Outcome, Page, Window, files};
use kvorum_course::{LESSONS, Lesson, Worksheet};
use kvorum_export::lesson::sheet::{Reader, sheet};
use serde_json::json;

/// The width between the margins of A4 paper, in CSS pixels.
const PAGE_WIDTH: u32 = 703;

/// Lists the questions that are taller than a page of US Letter paper. The first one has to share
/// its page with the title.
const TOO_TALL: &str = "
    const millimeters = pixels => Math.round(pixels / 96 * 25.4);
    return [...document.querySelectorAll('section:has(> .question)')]
        .map(it => it.getBoundingClientRect())
        .map((box, index) => [index + 1, millimeters(index === 0 ? box.bottom : box.height)])
        .filter(([, height]) => height > 255)
        .map(([number, height]) => `question ${number} needs ${height} mm`)";

#[tokio::test]
#[ignore = "thorough"]
async fn every_question_fits_on_one_page_and_the_first_is_on_the_first() -> Outcome {
    kvorum_sim::program::install(&kvorum_js::JavaScript);

    let scenario = async |page: &Page| {
        page.resize(PAGE_WIDTH, 1_000).await?;
        let print = json!({ "media": "print" });
        page.driver().cdp().send_raw("Emulation.setEmulatedMedia", print).await?;

        let mut problems = Vec::new();
        for entry in LESSONS {
            let worksheet = Worksheet::of(&Lesson::parse(entry.text)?)?;
            let path = files::output_path(&format!("sheet-{}.html", entry.id));
            std::fs::write(&path, sheet(&worksheet, Reader::Student))?;

            page.load_url(&format!("file://{}", path.display())).await?;
            let found: Vec<String> = serde_json::from_value(page.run_js(TOO_TALL).await?)?;
            problems.extend(found.iter().map(|it| format!("{}: {it}", entry.id)));
        }
        assert!(problems.is_empty(), "{problems:#?}");
        Ok(())
    };
    Window::FRESH_BROWSER.with_site(scenario).await
}
