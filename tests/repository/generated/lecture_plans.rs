//! `docs/teach/class.md`: the lecture plans.

use kvorum_course::{LECTURE_PLANS, LecturePart, LecturePlan};

use super::assert_up_to_date;
use crate::markdown::table;

#[test]
fn the_lecture_plans_are_up_to_date() {
    let row = |part: &LecturePart| {
        vec![part.start_minute.to_string(), format!("*{}*", part.title()), part.prompt.to_string()]
    };
    let plan = |LecturePlan { minutes, parts, .. }: &LecturePlan| {
        let title = format!("{minutes}-minute class");
        table(&["Minute", &title, "Prompt for students"], parts.iter().map(row)) + "\n"
    };

    let plans: String = LECTURE_PLANS.iter().map(plan).collect();
    assert_up_to_date("docs/teach/class.md", &[("plans", plans)]);
}
