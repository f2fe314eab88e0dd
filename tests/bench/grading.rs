//! Measures how long the gradebook takes to recheck the practice sets of a large class, and whether
//! the app stays responsive in the meantime.

use std::time::Duration;

use driver::{Outcome, Page, Window};
use kvorum_course::{AssignedSet, PracticeSubmission};
use kvorum_practice::{DEFAULT_COUNT, Kinds, MAX_HOMEWORK_COUNT, Problem};
use serde_json::json;
use tokio::time::sleep;

const STUDENTS: usize = 200;
const MAX_WAIT_SECONDS: u32 = 300;

/// Sets `gradedIn` to the milliseconds from dropping a file until the verdict appears. Meanwhile,
/// it tracks the longest gap between two ticks of a fast timer, which is how long the app froze.
const STOPWATCH: &str = "window.longestGap = 0;
    addEventListener('drop', () => {
        const droppedAt = performance.now();
        let lastTickAt = droppedAt;
        const timer = setInterval(() => {
            const now = performance.now();
            longestGap = Math.max(longestGap, now - lastTickAt);
            lastTickAt = now;

            if (document.querySelector('.class-verdict')?.textContent.endsWith('passed')) {
                window.gradedIn = now - droppedAt;
                clearInterval(timer);
            }
        }, 10);
    }, { capture: true, once: true })";

pub(crate) async fn run() -> Outcome {
    for problem_count in [DEFAULT_COUNT, MAX_HOMEWORK_COUNT] {
        let csv = submissions_csv(problem_count)?;
        let measure = async |page: &Page| measure_grading(page, &csv, problem_count).await;
        Window::LAPTOP.open("?seed=42&paused", measure).await?;
    }
    Ok(())
}

/// Returns the submissions of a class in which every student has solved every problem.
fn submissions_csv(problem_count: u32) -> Outcome<String> {
    let set = AssignedSet::new(Kinds::MIXED, problem_count, "Benchmark")?;

    let mut csv = "Name,Link\n".to_string();
    for number in 0..STUDENTS {
        let name = format!("Student {number}");
        let mut responses = Vec::new();
        for id in set.problems().variant_for(&name).problem_ids() {
            responses.push(Some(Problem::generate(id)?.key().clone()));
        }

        let submission = PracticeSubmission::new(set.clone(), &name, responses);
        csv += &format!("{name},#{}\n", submission.to_answer().to_fragment());
    }
    Ok(csv)
}

/// Drops the submissions on the app, and prints how long it takes to grade them.
async fn measure_grading(page: &Page, csv: &str, problem_count: u32) -> Outcome {
    page.run_js(STOPWATCH).await?;
    page.drop_files(&[("class.csv", csv)]).await?;

    // A slow result should be reported, so this waits longer than the driver would.
    for _ in 0..MAX_WAIT_SECONDS {
        if page.run_js("return window.gradedIn > 0").await? == true {
            break;
        }
        sleep(Duration::from_secs(1)).await;
    }
    page.wait_for_text(&format!("{STUDENTS} of {STUDENTS} submissions passed")).await?;

    let total_ms = page.run_js("return Math.round(gradedIn)").await?;
    let longest_pause_ms = page.run_js("return Math.round(longestGap)").await?;

    let prefix = format!("grading_{STUDENTS}_sets_of_{problem_count}");
    let figures = json!({
        format!("{prefix}_ms"): total_ms,
        format!("{prefix}_longest_pause_ms"): longest_pause_ms,
    });
    println!("{figures}");
    Ok(())
}
