//! The counterexamples: two branches from one seed in the split view, where they diverge, and where
//! one breaks a property.

use driver::stories::read_share_dialog;
use driver::{Outcome, Page, Window};
use kvorum_course::RuleCounterexample;
use kvorum_raft::Rule;
use kvorum_script::Runner;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

pub(crate) const RULE: &str = "current-term-commit";

/// Opens the counterexample of the rule of Figure 8, by keyboard.
pub(crate) async fn open(page: &Page) -> WebDriverResult<()> {
    // The page handles keys only once it is mounted.
    page.find("button", "Menu").await?;
    page.press_with_control("k").await?;
    page.wait_for_focus("combobox", "Question or command").await?;
    page.find("combobox", "Question or command").await?.send_keys(format!("famous {RULE}")).await?;
    page.press_keys(Key::Enter + "").await?;
    page.wait_for_text_in("region", "Where they differ", "The branches first differ at").await
}

/// The safety of an entry on a node's card, on the stage with this selector.
async fn safety(page: &Page, stage: &str, node: u32, entry: u64) -> WebDriverResult<String> {
    let block = format!("{stage} [data-node=\"{node}\"] [data-entry=\"{entry}\"]");
    let script = format!("return document.querySelector('{block}')?.dataset.safety ?? 'none'");
    Ok(page.run_js(&script).await?.as_str().unwrap_or_default().to_string())
}

#[tokio::test]
async fn a_famous_run_shows_where_its_branches_diverge_and_pauses_at_the_break() -> Outcome {
    Window::LAPTOP
        .open("?seed=42", async |page| {
            open(page).await?;
            page.wait_for_text_in("list", "The cluster now", &format!("{RULE} off")).await?;
            let stages = ["main.stage", ".onlooker"];
            for name in ["n1", "n2", "n3"] {
                page.find("group", name).await?;
                page.find("group", &format!("{name} in with {RULE}")).await?;
            }
            page.find("region", &format!("Cluster view of with {RULE}")).await?;
            assert!(page.find_all("button", "Kill n1").await?.len() == 1, "one is only looked at");

            // Where they diverge one has committed the entry, the other has not.
            page.click("button", "Pause").await?;
            page.click("button", "Go there").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.406").await?;
            page.wait_until("the other stage at that instant", async || {
                let there =
                    [safety(page, stages[0], 1, 2).await?, safety(page, stages[1], 1, 2).await?];
                Ok((there == ["committed", "disk"]).then_some(()))
            })
            .await?;
            page.wait_for_text_in("region", "Where they differ", "Entry 2 is committed").await?;
            let words = "return document.getElementById('timeline-words').textContent";
            let words = page.run_js(words).await?.to_string();
            assert!(
                words.contains("The two branches being compared diverge at 0.406 s."),
                "{words}"
            );

            // A step back restores both.
            page.press_keys(",").await?;
            page.wait_until("both stages a step before", async || {
                let there =
                    [safety(page, stages[0], 1, 2).await?, safety(page, stages[1], 1, 2).await?];
                Ok((there == ["disk", "disk"]).then_some(()))
            })
            .await?;

            page.press_keys("+++").await?;
            page.click("button", "Play").await?;
            let (ours, theirs) = (format!("Branch without {RULE}"), format!("Branch with {RULE}"));
            page.wait_for_text_in("region", &ours, " violated").await?;
            page.find("button", "Play").await?;
            page.wait_for_text_in("region", &theirs, "No violations").await?;
            page.wait_for_text_in("list", "The cluster now", "leader-completeness").await?;
            page.wait_for_text_in("group", "n3", "Leader").await?;
            let mut runner = Runner::default();
            runner.run_script(RuleCounterexample::of(Rule::CurrentTermCommit).text)?;
            let digest = runner.run().cluster().digest().to_string();
            assert_eq!(read_share_dialog(page).await?.1, digest, "where the script breaks");
            Ok(())
        })
        .await
}

#[tokio::test]
async fn where_nothing_is_compared_the_view_says_how() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000", async |page| {
            page.wait_for_leader_except(&[]).await?;
            page.press_keys("y").await?;
            page.wait_for_text_in(
                "region",
                "No branch selected",
                "you only have one branch so far",
            )
            .await?;
            page.run_console_command("kill n1").await?;
            page.click("button", "Undo").await?;
            page.click("button", "Compare with A").await?;
            page.wait_for_text_in("region", "Branch A", "No violations").await?;
            page.wait_for_text_in("group", "n1 in A", "Down").await?;
            page.switch_view("Cluster").await?;
            page.wait_until_gone("group", "n1 in A").await?;
            page.find("group", "n1").await?;
            Ok(())
        })
        .await
}
