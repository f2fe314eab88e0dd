//! The laboratory: a rule is switched off, and the page finds a run that breaks a property without
//! it.

use driver::stories::{self, SEARCH_STALL_TIMEOUT, read_share_dialog};
use driver::{Outcome, Page, Site, Window};
use kvorum_raft::Rule;
use kvorum_search::{Effort, Search, Size, shrink};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

/// The header's sentence about what broke.
async fn broken(page: &Page) -> WebDriverResult<String> {
    let said = page.text_of("list", "The cluster now").await?;
    Ok(said.split('✕').nth(1).unwrap_or_default().trim().to_owned())
}

/// The size of a seed's run until it breaks, as the form searches for it.
fn size_without(rule: Rule, seed: u64) -> Option<Size> {
    let search = Search { most_nodes: 5, aimed_at: vec![rule], ..Search::for_rule(rule) };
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
async fn a_short_window_shows_the_rules_without_scrolling() -> Outcome {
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
async fn an_invalid_seed_opens_the_search_options_again() -> Outcome {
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
async fn the_page_finds_and_shrinks_the_run_that_breaks_without_a_rule_and_links_to_it() -> Outcome
{
    let site = Site::start().await;
    let mut link = String::new();
    let mut seen = (String::new(), String::new());
    Window::LAPTOP
        .open_at(&format!("{}?seed=42&paused", site.url()), async |page| {
            page.open_with_rule_toggled(Rule::ElectionRestriction).await?;
            page.click("button", "Search options").await?;
            page.wait_for_text("Without election-restriction, Kvorum injects random faults")
                .await?;
            page.fill("From seed", "1410").await?;
            let found = page.run_search(SEARCH_STALL_TIMEOUT).await?.expect("a find");
            // Any worker may win, but a seed's run is the same everywhere.
            assert!((1_410..21_410).contains(&found.seed), "{found}");
            assert_eq!(found.property, "leader-completeness");
            assert_eq!(
                Some(found.original_size),
                size_without(Rule::ElectionRestriction, found.seed)
            );

            page.click("button", "Watch it").await?;
            page.fast_forward(page.wait_for_text_in(
                "list",
                "The cluster now",
                "leader-completeness: ",
            ))
            .await?;
            page.find("button", "Play").await?;
            page.wait_for_text_in("list", "The cluster now", "election-restriction off").await?;
            let broken = broken(page).await?;
            let (copied, digest, _) = read_share_dialog(page).await?;
            (link, seen) = (copied, (broken, digest));
            Ok(())
        })
        .await?;
    Window::LAPTOP
        .open_at(&link, async |page| {
            page.wait_for_text_in("list", "The cluster now", "leader-completeness: ").await?;
            let (_, digest, _) = read_share_dialog(page).await?;
            assert_eq!((broken(page).await?, digest), seen);
            Ok(())
        })
        .await
}

/// The page's workers search like the CLI, which `tests/library/swarm.rs` tests without each rule.
/// `cargo xtask bench` does the same in the page.
#[tokio::test]
async fn what_is_found_without_a_rule_is_small_and_stops_where_it_breaks() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            stories::check_search_with_rule_toggled(page, Rule::SessionsInSnapshots).await
        })
        .await
}

#[tokio::test]
async fn a_search_without_a_find_ends_at_its_last_seed_and_claims_no_proof() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.switch_view("Rules").await?;
            page.click("button", "Search options").await?;
            page.wait_for_text("With all of Raft's rules on").await?;
            page.select_option("Maximum runs", "100").await?;
            page.select_option("Maximum nodes", "3").await?;
            page.click("button", "Find a failure").await?;
            let said = page
                .wait_for_search_text(&["No violations found in 100 runs."], SEARCH_STALL_TIMEOUT)
                .await?;
            assert!(said.contains("That doesn't prove the rules are safe"), "{said}");
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_search_is_stopped_at_any_time_while_the_cluster_plays_on() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000", async |page| {
            // A key before the page is mounted would be lost.
            page.find("button", "Pause").await?;
            page.press_keys("x").await?;
            page.click("button", "Search options").await?;
            page.select_option("Maximum runs", "1,000,000").await?;
            page.click("button", "Find a failure").await?;
            page.find("button", "Stop").await?;
            page.wait_for_search_text(&["runs per second"], SEARCH_STALL_TIMEOUT).await?;
            let before = page.text_of("timer", "Cluster time").await?;
            page.wait_until("time that passes", async || {
                let now = page.text_of("timer", "Cluster time").await?;
                Ok((now != before).then_some(()))
            })
            .await?;
            page.click("button", "Stop").await?;
            page.wait_for_search_text(&["Stopped after"], SEARCH_STALL_TIMEOUT).await?;
            page.find("button", "Find a failure").await?;
            Ok(())
        })
        .await
}

/// Switches a rule, starts a search and watches the finding, all by Tab, Enter, Space and letters.
#[tokio::test]
async fn the_laboratory_needs_no_mouse() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.find("button", "Play").await?;
            page.press_keys("x").await?;
            page.wait_for_focus("group", "Laboratory").await?;
            page.tab_to("switch", "step-down").await?;
            page.press_keys(" ").await?;
            page.wait_for_text_in("list", "The cluster now", "step-down off").await?;
            page.wait_for_focus("switch", "step-down").await?;

            // Back to the form, and through all of it.
            page.press_keys("x").await?;
            page.wait_for_focus("group", "Laboratory").await?;
            page.tab_to("button", "Search options").await?;
            page.press_keys(Key::Enter + "").await?;
            page.tab_to("combobox", "Property to break").await?;
            page.press_keys("election").await?;
            page.tab_to("combobox", "Maximum nodes").await?;
            page.press_keys("3").await?;
            page.tab_to("combobox", "Maximum runs").await?;
            page.press_keys("100").await?;
            page.tab_to("textbox", "From seed").await?;
            page.press_with_control("a").await?;
            page.press_keys("x").await?;
            page.tab_to("summary", "Faults: 13 of 16 kinds").await?;
            page.press_keys(Key::Enter + "").await?;
            page.tab_to("checkbox", "membership nodes are added and removed").await?;
            page.press_keys(" ").await?;
            page.wait_for_text("Faults: 12 of 16 kinds").await?;
            // The kinds of faults that are off by default.
            page.wait_for_text("The disk, ask, and demote faults are off by default.").await?;
            for newer in [
                "disk a disk fills up or fails, which stops its node",
                "ask named clients send requests, even to followers",
                "demote voters are demoted and learners are promoted",
            ] {
                page.tab_to("checkbox", newer).await?;
                page.press_keys(" ").await?;
            }
            page.wait_for_text("Faults: 15 of 16 kinds").await?;
            tab_back_to(page, "button", "Find a failure").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text("The seed must be a whole number, such as 0.").await?;
            page.wait_for_focus("button", "Find a failure").await?;
            page.tab_to("textbox", "From seed").await?;
            page.press_keys("0").await?;
            tab_back_to(page, "button", "Find a failure").await?;
            page.press_keys(Key::Enter + "").await?;

            let found = page.wait_for_search_report(SEARCH_STALL_TIMEOUT).await?.expect("a find");
            assert_eq!(
                (found.property.as_str(), found.original_size.nodes),
                ("election-safety", 3)
            );
            page.wait_for_focus("button", "Find a failure").await?;
            page.tab_to("button", "Watch it").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_focus("main", "Cluster view").await?;
            page.press_keys("+++++").await?;
            page.wait_for_text_in("list", "The cluster now", "election-safety: ").await?;
            page.find("button", "Play").await?;
            Ok(())
        })
        .await
}
