//! The split view, which compares two branches, such as a counterexample with and without its rule.

use driver::stories::read_share_dialog;
use driver::{Outcome, Page, Window};
use kvorum_course::RuleCounterexample;
use kvorum_raft::{Rule, SimulationVersion};
use kvorum_script::Runner;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

const RULE: &str = "current-term-commit";

/// Opens the counterexample for `RULE` from the command palette. It's Figure 8 in the paper.
async fn open_figure_8_counterexample(page: &Page) -> WebDriverResult<()> {
    // The page handles keys only once it is mounted.
    page.find("button", "Menu").await?;
    page.press_with_control("k").await?;
    page.wait_for_focus("combobox", "Question or command").await?;
    page.find("combobox", "Question or command").await?.send_keys(format!("famous {RULE}")).await?;
    page.press_keys(Key::Enter + "").await?;
    page.wait_for_text_in("region", "Where they differ", "The branches first differ at").await
}

/// Returns the state of entry 2 on n1's card, first without the rule and then with it.
async fn entry_2_states(page: &Page) -> WebDriverResult<[String; 2]> {
    Ok([entry_2_state(page, "main.stage").await?, entry_2_state(page, ".onlooker").await?])
}

async fn entry_2_state(page: &Page, view_selector: &str) -> WebDriverResult<String> {
    let entry = format!("{view_selector} [data-node=\"1\"] [data-entry=\"2\"]");
    let script = format!("return document.querySelector('{entry}')?.dataset.safety ?? 'none'");
    Ok(page.run_js(&script).await?.as_str().unwrap_or_default().to_string())
}

#[tokio::test]
async fn a_counterexample_shows_where_its_branches_diverge_and_pauses_at_the_violation() -> Outcome
{
    Window::LAPTOP
        .open("?seed=42", async |page| {
            // Both branches appear side by side.
            open_figure_8_counterexample(page).await?;
            page.wait_for_text_in("list", "The cluster now", &format!("{RULE} off")).await?;
            for name in ["n1", "n2", "n3"] {
                page.find("group", name).await?;
                page.find("group", &format!("{name} in with {RULE}")).await?;
            }
            page.find("region", &format!("Cluster view of with {RULE}")).await?;
            assert_eq!(page.find_all("button", "Kill n1").await?.len(), 1, "one view is read-only");

            // Where they diverge, only the branch without the rule has committed entry 2.
            page.click("button", "Pause").await?;
            page.click("button", "Go there").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.406").await?;
            page.wait_for("the other stage at that instant", async || {
                Ok(entry_2_states(page).await? == ["committed", "disk"])
            })
            .await?;
            page.wait_for_text_in("region", "Where they differ", "Entry 2 is committed").await?;
            let read_summary = "return document.getElementById('timeline-words').textContent";
            let summary = page.run_js(read_summary).await?.to_string();
            assert!(
                summary.contains("The two branches being compared diverge at 0.406 s."),
                "{summary}"
            );

            // One step earlier, they agree.
            page.press_keys(",").await?;
            page.wait_for("both stages a step before", async || {
                Ok(entry_2_states(page).await? == ["disk", "disk"])
            })
            .await?;

            // Play faster, until the branch without the rule pauses at its violation.
            page.press_keys("+++").await?;
            page.click("button", "Play").await?;
            let without_rule = format!("Branch without {RULE}");
            let with_rule = format!("Branch with {RULE}");
            page.fast_forward(page.wait_for_text_in("region", &without_rule, " violated")).await?;
            page.find("button", "Play").await?;
            page.wait_for_text_in("region", &with_rule, "No violations").await?;
            page.wait_for_text_in("list", "The cluster now", "leader-completeness").await?;
            page.wait_for_text_in("group", "n3", "Leader").await?;

            // That's the state in which the script ends when it runs natively, in the same version.
            let with_version = |line: &str| match line.strip_prefix("cluster ") {
                Some(rest) => {
                    format!("cluster {rest} behavior {}\n", SimulationVersion::NEWEST)
                }
                None => format!("{line}\n"),
            };
            let lines = RuleCounterexample::of(Rule::CurrentTermCommit).text.lines();
            let mut runner = Runner::default();
            runner.run_script(&lines.map(with_version).collect::<String>())?;
            let digest = runner.run().cluster().digest().to_string();
            assert_eq!(read_share_dialog(page).await?.1, digest);
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_split_view_shows_a_hint_until_there_is_a_branch_to_compare() -> Outcome {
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

            // Undoing the kill starts a second branch, and n1 stays down in branch A.
            page.run_console_command("kill n1").await?;
            page.click("button", "Undo").await?;
            page.click("button", "Compare with A").await?;
            page.wait_for_text_in("region", "Branch A", "No violations").await?;
            page.wait_for_text_in("group", "n1 in A", "Down").await?;

            // Leaving the split view hides branch A.
            page.switch_view("Cluster").await?;
            page.wait_until_gone("group", "n1 in A").await?;
            page.find("group", "n1").await?;
            Ok(())
        })
        .await
}
