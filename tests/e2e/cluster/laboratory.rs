//! The *Rules* view, where you turn off one of Raft's rules and search for a counterexample.

use driver::stories::{self, SEARCH_STALL_TIMEOUT, read_share_dialog};
use driver::{Outcome, Page, Site, Window};
use kvorum_raft::Rule;
use kvorum_search::{Effort, Search, Size, shrink};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

/// Returns the header's description of the violation, which follows the ✕.
async fn violation_in_header(page: &Page) -> WebDriverResult<String> {
    let header = page.text_of("list", "The cluster now").await?;
    Ok(header.split('✕').nth(1).unwrap_or_default().trim().to_owned())
}

/// Repeats the app's search for one seed natively, and returns the size of the failing run.
fn native_size_before_shrinking(rule: Rule, seed: u64) -> Option<Size> {
    let search = Search { max_nodes: 5, aimed_at: vec![rule], ..Search::for_rule(rule) };
    let (_, recording) = search.record(seed);
    shrink(&recording, search.wanted?, Effort(0), |_| {}).map(|small| small.before)
}

async fn tab_back_to(page: &Page, role: &str, name: &str) -> WebDriverResult<()> {
    page.driver().action_chain().key_down(Key::Shift).perform().await?;
    page.tab_to(role, name).await?;
    page.driver().action_chain().key_up(Key::Shift).perform().await
}

/// Whether the first element that matches `selector` is on screen, with nothing covering its
/// center.
async fn is_in_view(page: &Page, selector: &str) -> WebDriverResult<bool> {
    let script = format!(
        "const element = document.querySelector('{selector}');
        const {{ x, y, width, height }} = element.getBoundingClientRect();
        return element.contains(document.elementFromPoint(x + width / 2, y + height / 2))"
    );
    Ok(page.run_js(&script).await? == true)
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_short_window_shows_the_first_four_rules_without_scrolling() -> Outcome {
    let story = async |page: &Page| {
        page.resize(1366, 650).await?;
        page.switch_view("Rules").await?;
        page.find("switch", "step-down").await?;

        assert!(is_in_view(page, ".rule:nth-child(4) .switch").await?);
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&paused", story).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_rule_expands_to_its_script_name_and_its_own_search() -> Outcome {
    let story = async |page: &Page| {
        page.switch_view("Rules").await?;
        page.wait_for_text("Protects Election Safety · §5.1").await?;
        page.wait_until_text_gone("Scripts call this rule").await?;

        page.tab_to("switch", "step-down").await?;
        page.press_keys(Key::Tab).await?;
        page.press_keys(Key::Enter).await?;
        page.wait_for_text("Scripts call this rule step-down.").await?;

        page.click("button", "Find another counterexample: step-down").await?;
        page.wait_for_text_in("list", "The cluster now", "step-down off").await?;
        page.find("main", "Cluster view").await?;
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&paused", story).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn see_it_break_plays_the_rules_counterexample() -> Outcome {
    let story = async |page: &Page| {
        page.switch_view("Rules").await?;
        page.click("button", "See it break: vote-on-disk").await?;

        page.find("region", "Branch without vote-on-disk").await?;
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&paused", story).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn an_invalid_seed_reopens_the_search_options() -> Outcome {
    let story = async |page: &Page| {
        page.switch_view("Rules").await?;
        page.click("button", "Search options").await?;
        page.fill("From seed", "x").await?;
        page.click("button", "Search options").await?;
        page.wait_until_gone("textbox", "From seed").await?;

        page.click("button", "Find a failure").await?;

        page.wait_for_text("The seed must be a whole number").await?;
        page.find("textbox", "From seed").await?;
        Ok(())
    };
    Window::LAPTOP.open("?seed=42&paused", story).await
}

#[tokio::test]
async fn a_counterexample_matches_the_native_search_and_can_be_shared_and_replayed() -> Outcome {
    let site = Site::start().await;
    let mut link = String::new();
    let mut violation = String::new();
    let mut digest = String::new();

    Window::LAPTOP
        .open_at(&format!("{}?seed=42&paused", site.url()), async |page| {
            // Search without the election restriction.
            page.open_with_rule_toggled(Rule::ElectionRestriction).await?;
            page.click("button", "Search options").await?;
            page.wait_for_text("Without election-restriction, Kvorum injects random faults")
                .await?;
            page.fill("From seed", "1410").await?;
            let found = page.run_search(SEARCH_STALL_TIMEOUT).await?.expect("a counterexample");

            // Any worker may finish first, so the seed varies. But a given seed's run is the same
            // everywhere.
            assert!((1_410..21_410).contains(&found.seed), "{found}");
            assert_eq!(found.property, "leader-completeness");
            assert_eq!(
                Some(found.original_size),
                native_size_before_shrinking(Rule::ElectionRestriction, found.seed)
            );

            // Playback pauses at the violation.
            page.click("button", "Watch it").await?;
            page.fast_forward(page.wait_for_text_in(
                "list",
                "The cluster now",
                "leader-completeness: ",
            ))
            .await?;
            page.find("button", "Play").await?;
            page.wait_for_text_in("list", "The cluster now", "election-restriction off").await?;

            violation = violation_in_header(page).await?;
            (link, digest, _) = read_share_dialog(page).await?;

            // With the rule back on, the header still names it, and the run can be replayed.
            page.switch_view("Rules").await?;
            page.click("switch", "election-restriction").await?;
            page.wait_for_text_in("list", "The cluster now", "election-restriction was off")
                .await?;
            page.find("button", "Back to your cluster").await?;
            page.click("button", "Replay it with the rule on").await?;
            page.wait_for_text_in("region", "Branch with election-restriction", "No violations")
                .await?;
            Ok(())
        })
        .await?;

    // The link shows the same violation in a second window.
    Window::LAPTOP
        .open_at(&link, async |page| {
            page.wait_for_text_in("list", "The cluster now", "leader-completeness: ").await?;
            let (_, reopened_digest, _) = read_share_dialog(page).await?;
            assert_eq!(violation_in_header(page).await?, violation);
            assert_eq!(reopened_digest, digest);
            Ok(())
        })
        .await
}

/// One rule is enough here, because the app's workers run the same search as the `kvorum` command,
/// which the library tests try with every rule.
#[tokio::test]
#[ignore = "thorough"]
async fn a_counterexample_is_shrunk_and_pauses_at_its_violation() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            stories::check_search_with_rule_toggled(page, Rule::SessionsInSnapshots).await
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_search_that_finds_nothing_stops_at_its_limit_and_claims_no_proof() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.switch_view("Rules").await?;
            page.click("button", "Search options").await?;
            page.wait_for_text("With all of Raft's rules on").await?;
            page.select_option("Maximum runs", "100").await?;
            page.select_option("Maximum nodes", "3").await?;

            page.click("button", "Find a failure").await?;

            let result = page
                .wait_for_search_text(&["No violations found in 100 runs."], SEARCH_STALL_TIMEOUT)
                .await?;
            assert!(result.contains("That doesn't prove the rules are safe"), "{result}");
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_search_runs_in_the_background_and_can_be_stopped() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000", async |page| {
            // Wait for the app to mount, because an earlier keystroke would be lost.
            page.find("button", "Pause").await?;
            page.press_keys("x").await?;

            // Start a search that's too long to finish.
            page.click("button", "Search options").await?;
            page.select_option("Maximum runs", "1,000,000").await?;
            page.click("button", "Find a failure").await?;
            page.find("button", "Stop").await?;
            page.wait_for_search_text(&["runs per second"], SEARCH_STALL_TIMEOUT).await?;

            // The cluster keeps running meanwhile.
            let before = page.text_of("timer", "Cluster time").await?;
            page.wait_for("time that passes", async || {
                let now = page.text_of("timer", "Cluster time").await?;
                Ok(now != before)
            })
            .await?;

            page.click("button", "Stop").await?;
            page.wait_for_search_text(&["Stopped after"], SEARCH_STALL_TIMEOUT).await?;
            page.find("button", "Find a failure").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_search_can_be_set_up_run_and_watched_by_keyboard() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            // Turn off a rule.
            page.find("button", "Play").await?;
            page.press_keys("x").await?;
            page.wait_for_focus("group", "Laboratory").await?;
            page.tab_to("switch", "step-down").await?;
            page.press_keys(" ").await?;
            page.wait_for_text_in("list", "The cluster now", "step-down off").await?;
            page.wait_for_focus("switch", "step-down").await?;

            // Go back to the top and fill in every option, with "x" as an invalid seed.
            page.press_keys("x").await?;
            page.wait_for_focus("group", "Laboratory").await?;
            page.press_enter_on("button", "Search options").await?;
            page.tab_to("combobox", "Property to break").await?;
            page.press_keys("election").await?;
            page.tab_to("combobox", "Maximum nodes").await?;
            page.press_keys("3").await?;
            page.tab_to("combobox", "Maximum runs").await?;
            page.press_keys("100").await?;
            page.tab_to("textbox", "From seed").await?;
            page.press_with_control("a").await?;
            page.press_keys("x").await?;
            toggle_fault_kinds_by_keyboard(page).await?;

            // The seed is rejected, and the focus stays on the button.
            tab_back_to(page, "button", "Find a failure").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text("The seed must be a whole number, such as 0.").await?;
            page.wait_for_focus("button", "Find a failure").await?;

            // Correct the seed and search again.
            page.tab_to("textbox", "From seed").await?;
            page.press_keys("0").await?;
            tab_back_to(page, "button", "Find a failure").await?;
            page.press_keys(Key::Enter + "").await?;

            let found =
                page.wait_for_search_report(SEARCH_STALL_TIMEOUT).await?.expect("a counterexample");
            assert_eq!(
                (found.property.as_str(), found.original_size.nodes),
                ("election-safety", 3)
            );
            page.wait_for_focus("button", "Find a failure").await?;

            // Watch the counterexample at a higher speed, until it pauses at the violation.
            page.press_enter_on("button", "Watch it").await?;
            page.wait_for_focus("main", "Cluster view").await?;
            page.press_keys("+++++").await?;
            page.wait_for_text_in("list", "The cluster now", "election-safety: ").await?;
            page.find("button", "Play").await?;
            Ok(())
        })
        .await
}

/// Turns off one kind of fault.
async fn toggle_fault_kinds_by_keyboard(page: &Page) -> Outcome {
    page.press_enter_on("summary", "Faults: all kinds").await?;
    page.tab_to("checkbox", "membership nodes are added and removed").await?;
    page.press_keys(" ").await?;
    page.wait_for_text("Faults: 15 of 16 kinds").await?;
    Ok(())
}
