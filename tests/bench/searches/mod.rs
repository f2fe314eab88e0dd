//! Measures the findings and the duration of the release page's search without each rule, with two
//! workers and the form's defaults.
//!
//! `cargo xtask bench` runs it and reads the JSON line it prints; it is not a test.
//! `KVORUM_RULE=no-op,prevote` searches without those only; `KVORUM_RULE=programs` measures only
//! the mode *Code*.

mod programs;

use std::env;
use std::time::Duration;

use driver::{Outcome, Page, Window};
use kvorum_raft::Rule;
use serde_json::{Map, Value};

/// The timeout for a search whose status doesn't change.
const STALL_TIMEOUT: Duration = Duration::from_secs(2 * 60);

/// Makes the page start as many workers as on two cores.
const TWO_CORES: &str = "Object.defineProperty(navigator, 'hardwareConcurrency', { value: 2 })";

pub(crate) async fn run() -> Outcome {
    let only = env::var("KVORUM_RULE").ok();
    let is_wanted =
        |name: &str| only.as_ref().is_none_or(|only| only.split(',').any(|it| it == name));
    let mut report = Map::new();
    let (mut rules, mut found, mut longest) = (0, 0, 0.0_f64);
    eprintln!(
        "| rule off | property broken | seed | found in, runs | nodes, actions, events \
         | shrunk in | nodes, actions, events |\n|---|---|---|---|---|---|---|"
    );
    for about in Rule::TABLE.iter().filter(|about| is_wanted(about.name)) {
        Window { init_script: TWO_CORES, ..Window::FRESH_BROWSER }
            .with_site(async |page| {
                page.open_with_rule_toggled(about.rule).await?;
                rules += 1;
                let words = match page.run_search(STALL_TIMEOUT).await? {
                    Some(find) => {
                        found += 1;
                        longest = longest.max(find.search_seconds);
                        find.to_string()
                    }
                    None => "nothing".to_owned(),
                };
                eprintln!("| {} | {words} |", about.name);
                report.insert(format!("search_without_{}", about.name), words.into());
                Ok(())
            })
            .await?;
    }
    if is_wanted("programs") {
        let measure = async |page: &Page| {
            programs::speed(page, &mut report).await?;
            programs::mistakes(page, &mut report).await
        };
        Window { init_script: TWO_CORES, ..Window::FRESH_BROWSER }.with_site(measure).await?;
    }
    report.insert("search_rules_found".to_owned(), found.into());
    report.insert("search_rules".to_owned(), rules.into());
    report.insert("search_seconds_longest".to_owned(), longest.into());
    println!("{}", Value::Object(report));
    Ok(())
}
