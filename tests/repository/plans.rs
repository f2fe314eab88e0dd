//! `docs/teach/class.md`: the plans of lectures.

use kvorum_course::{LECTURE_PLANS, LecturePart, LecturePlan};

use super::made::{assert_made, table};

#[test]
fn the_plans_of_the_page_are_listed() {
    let row = |part: &LecturePart| {
        vec![part.start_minute.to_string(), format!("*{}*", part.title()), part.prompt.to_string()]
    };
    let plan = |LecturePlan { minutes, parts, .. }: &LecturePlan| {
        let title = format!("{minutes}-minute class");
        table(&["Minute", &title, "Prompt for students"], parts.iter().map(row)) + "\n"
    };
    assert_made("docs/teach/class.md", &[("plans", LECTURE_PLANS.iter().map(plan).collect())]);
}
