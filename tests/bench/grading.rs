//! How long the gradebook takes to recheck the practice sets of a large class, and whether the page
//! stays responsive meanwhile.

use std::error::Error;
use std::time::Duration;

use driver::{Outcome, Window};
use kvorum_course::{AssignedSet, PracticeSubmission};
use kvorum_practice::{DEFAULT_COUNT, Kinds, MAX_HOMEWORK_COUNT, Problem};
use serde_json::json;

const STUDENTS: usize = 200;
const MAX_WAIT_SECONDS: u32 = 300;

/// Starts the clock at the drop, and records the longest gap between two ticks of a fast timer.
const STOPWATCH: &str = "window.longestGap = 0;
    addEventListener('drop', () => {
        const began = performance.now();
        let last = began;
        const timer = setInterval(() => {
            const now = performance.now();
            longestGap = Math.max(longestGap, now - last);
            last = now;
            if (document.querySelector('.class-verdict')?.textContent.endsWith('passed')) {
                window.gradedIn = now - began;
                clearInterval(timer);
            }
        }, 10);
    }, { capture: true, once: true })";

/// A table in which every student has answered every problem.
fn class_table(count: u32) -> Result<String, Box<dyn Error + Send + Sync>> {
    let set = AssignedSet::new(Kinds::MIXED, count, "Benchmark")?;
    let mut table = "Name,Link\n".to_string();
    for number in 0..STUDENTS {
        let (name, mut responses) = (format!("Student {number}"), Vec::new());
        for id in set.problems().variant_for(&name).problem_ids() {
            responses.push(Some(Problem::generate(id)?.key().clone()));
        }
        let work = PracticeSubmission::new(set.clone(), &name, responses);
        table += &format!("{name},#{}\n", work.to_answer().to_fragment());
    }
    Ok(table)
}

pub(crate) async fn run() -> Outcome {
    for count in [DEFAULT_COUNT, MAX_HOMEWORK_COUNT] {
        let table = class_table(count)?;
        Window::LAPTOP
            .open("?seed=42&paused", async |page| {
                page.run_js(STOPWATCH).await?;
                page.drop_files(&[("class.csv", &table)]).await?;
                // A slow result should be reported, so this waits longer than the driver would.
                for _ in 0..MAX_WAIT_SECONDS {
                    if page.run_js("return window.gradedIn > 0").await? == true {
                        break;
                    }
                    tokio::time::sleep(Duration::from_secs(1)).await;
                }
                page.wait_for_text(&format!("{STUDENTS} of {STUDENTS} submissions passed")).await?;
                let total = page.run_js("return Math.round(gradedIn)").await?;
                let gap = page.run_js("return Math.round(longestGap)").await?;
                let name = format!("grading_{STUDENTS}_sets_of_{count}");
                let (total_key, gap_key) =
                    (format!("{name}_ms"), format!("{name}_longest_pause_ms"));
                println!("{}", json!({ total_key: total, gap_key: gap }));
                Ok(())
            })
            .await?;
    }
    Ok(())
}
