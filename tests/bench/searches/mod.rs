//! Turns off each of Raft's rules in turn, and measures what the app's search finds and how long it
//! takes. The search runs in a release build, with two workers and the default options.
//!
//! `cargo xtask bench` runs this and reads the line of JSON that it prints. To measure only some of
//! the rules, list them, as in `KVORUM_RULE=no-op,prevote`. The name `programs` selects the
//! measurements of *Code* mode.

mod programs;

use std::time::Duration;

use driver::{Outcome, Page, Window};
use kvorum_raft::Rule;
use serde_json::Value;

use crate::common::{Report, is_selected};

/// The timeout for a search whose status doesn't change.
const STALL_TIMEOUT: Duration = Duration::from_secs(2 * 60);

/// Makes the app start as many workers as it would on two cores.
const TWO_CORES: &str = "Object.defineProperty(navigator, 'hardwareConcurrency', { value: 2 })";

const TWO_CORE_BROWSER: Window = Window { init_script: TWO_CORES, ..Window::FRESH_BROWSER };

pub(crate) async fn run() -> Outcome {
    let mut report = Report::new();
    let mut rules_searched = 0;
    let mut counterexamples_found = 0;
    let mut longest_seconds = 0.0_f64;

    eprintln!(
        "| rule off | property broken | seed | found in, runs | nodes, actions, events \
         | shrunk in | nodes, actions, events |\n|---|---|---|---|---|---|---|"
    );
    for rule_info in Rule::TABLE.iter().filter(|info| is_selected("KVORUM_RULE", info.name)) {
        let search = async |page: &Page| {
            page.open_with_rule_toggled(rule_info.rule).await?;
            let counterexample = page.run_search(STALL_TIMEOUT).await?;

            rules_searched += 1;
            if let Some(found) = &counterexample {
                counterexamples_found += 1;
                longest_seconds = longest_seconds.max(found.search_seconds);
            }

            let summary = counterexample.map_or("nothing".to_owned(), |found| found.to_string());
            eprintln!("| {} | {summary} |", rule_info.name);
            report.insert(format!("search_without_{}", rule_info.name), summary.into());
            Ok(())
        };
        TWO_CORE_BROWSER.with_site(search).await?;
    }

    if is_selected("KVORUM_RULE", "programs") {
        let measure = async |page: &Page| {
            programs::measure_speed(page, &mut report).await?;
            programs::search_for_mistakes(page, &mut report).await
        };
        TWO_CORE_BROWSER.with_site(measure).await?;
    }

    report.insert("search_rules_found".to_owned(), counterexamples_found.into());
    report.insert("search_rules".to_owned(), rules_searched.into());
    report.insert("search_seconds_longest".to_owned(), longest_seconds.into());
    println!("{}", Value::Object(report));
    Ok(())
}
