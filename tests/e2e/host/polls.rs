//! Tests how a class's questions are typed and its votes are counted.

use driver::{Outcome, Window};
use thirtyfour::Key;

use super::servers::ClassServer;

#[tokio::test]
#[ignore = "thorough"]
async fn a_browser_has_one_vote_which_still_counts_after_it_leaves() -> Outcome {
    let server = ClassServer::start().await;
    Window::LAPTOP
        .open_at(&server.seeded_host_url(), async |host| {
            server.close_invitation(host).await?;
            host.click("button", "Class 0").await?;
            host.fill("Ask the class", "Who leads next?").await?;
            host.fill("Answers, one per line", "n1\nn2").await?;
            host.click("button", "Ask").await?;

            Window::PHONE
                .open_at(&server.class_url, async |anna| {
                    anna.click("button", "n1").await?;
                    host.wait_for_text("1 of 1 have answered").await?;

                    // Anna scans the code again. The new tab knows her vote, and she changes it.
                    let first_tab = anna.driver().window().await?;
                    anna.switch_to_tab(anna.driver().new_tab().await?).await?;
                    anna.open_app_at(&server.class_url).await?;
                    anna.wait_for_text("Answer sent").await?;
                    anna.click("button", "n2").await?;

                    // The first tab shows the change too.
                    anna.driver().close_window().await?;
                    anna.switch_to_tab(first_tab).await?;
                    let is_n2_chosen = "() => document.querySelector('.answer[aria-pressed=true]')
                        ?.textContent.includes('n2')";
                    anna.wait_for_js("her new vote", is_n2_chosen, &[]).await?;

                    // She closes this tab too. Only navigating away could leave it in the cache.
                    let empty_tab = anna.driver().new_tab().await?;
                    anna.driver().close_window().await?;
                    anna.switch_to_tab(empty_tab).await?;
                    Ok(())
                })
                .await?;

            // She has no tab left now.
            host.click("button", "Show all answers").await?;
            host.find("button", "Class 0").await?;
            host.wait_for_text("1 of 1 have answered").await?;
            let tally =
                "return [...document.querySelectorAll('.tally b')].map(it => it.textContent)";
            assert_eq!(host.run_js(tally).await?, serde_json::json!(["0", "1"]));
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_half_typed_question_is_kept_until_it_is_asked() -> Outcome {
    let server = ClassServer::start().await;
    Window::LAPTOP
        .open_at(&server.seeded_host_url(), async |host| {
            server.close_invitation(host).await?;
            host.click("button", "Class 0").await?;
            host.fill("Ask the class", "How many may fail?").await?;
            host.press_keys(Key::Escape + "").await?;

            // The host comes back to finish it, with the lines that prepared questions use.
            host.click("button", "Class 0").await?;
            host.fill("Answers, one per line", "One\nTwo\nAnswer: B\nWhy: majority").await?;
            host.click("button", "Ask").await?;
            host.wait_for_text_in("region", "Question for the class", "How many may fail?").await?;
            host.click("button", "Show all answers").await?;
            host.wait_for_text_in("list", "How the class answered", "✓ Two").await?;

            // The form is empty for the next question.
            host.click("button", "Remove the question").await?;
            host.click("button", "Class 0").await?;
            let field = host.find("textbox", "Ask the class").await?;
            assert_eq!(field.prop("value").await?.as_deref(), Some(""));
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_long_question_fits_on_a_projector_with_all_of_its_answers() -> Outcome {
    const FITS: &str = "() => {
        const guide = document.querySelector('.guide[data-kind=class]');
        const rows = guide.querySelectorAll('.answer, .tally li');
        return rows.length === 8 && guide.scrollHeight <= guide.clientHeight
            && guide.getBoundingClientRect().bottom <= innerHeight;
    }";

    let question = "Which node leads after the network has been partitioned? ".repeat(6);
    let answer = "the one whose log is at least as up to date as that of a majority of the nodes";
    let answers: Vec<String> = (1..=8).map(|node| format!("n{node}, {answer}")).collect();

    let server = ClassServer::start().await;
    Window::LAPTOP
        .open_at(&server.seeded_host_url(), async |host| {
            server.close_invitation(host).await?;
            host.click("button", "Class 0").await?;
            host.fill("Ask the class", &question).await?;
            host.fill("Answers, one per line", &answers.join("\n")).await?;
            host.click("button", "Ask").await?;
            host.wait_until_gone("dialog", "Class").await?;

            host.resize(1280, 720).await?;
            host.find("main", "Cluster view").await?.focus().await?;
            host.press_keys("p").await?;
            let is_projector = "() => !!document.querySelector('.page[data-projector]')";
            host.wait_for_js("projector mode", is_projector, &[]).await?;
            host.wait_for_js("the answers to fit", FITS, &[]).await?;

            host.click("button", "Show all answers").await?;
            host.find("list", "How the class answered").await?;
            host.wait_for_js("the tally to fit", FITS, &[]).await?;
            Ok(())
        })
        .await
}
