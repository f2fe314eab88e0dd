//! A student solves practice problems, watches a problem, and keeps their progress.

use driver::handout::{PLAIN_HTML, save_html};
use driver::{Outcome, Page, Window};
use kvorum_practice::{
    AppendQuestion, AppendResponse, Kind, Kinds, Link, Logs, Outcome as Checked, Problem,
    ProblemSet, Question, Response, Role,
};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

/// Returns the link to a set with a fixed seed, and the problems in that set.
fn practice_set(kinds: impl Into<Kinds>, count: u32) -> (String, Vec<Problem>) {
    let set = ProblemSet::new(kinds.into(), count, 7).expect("a valid set");
    let generate = |id| Problem::generate(id).expect("a problem");
    (Link::Set(set).to_query(), set.problem_ids().into_iter().map(generate).collect())
}

async fn fill_number(page: &Page, name: &str, value: Option<u32>) -> WebDriverResult<()> {
    page.fill(name, &value.map(|value| value.to_string()).unwrap_or_default()).await
}

async fn choose_yes_or_no(
    page: &Page,
    value: Option<bool>,
    [yes, no]: [&str; 2],
) -> WebDriverResult<()> {
    let Some(value) = value else { return Ok(()) };
    page.click("radio", if value { yes } else { no }).await
}

async fn choose_role(page: &Page, role: Role) -> WebDriverResult<()> {
    let name = match role {
        Role::Follower => "Follower",
        Role::Candidate => "Candidate",
        Role::Leader => "Leader",
    };
    page.click("radio", name).await
}

/// Checks the named boxes, or *None of them* if the list is empty.
async fn check_boxes(page: &Page, names: Option<Vec<String>>) -> WebDriverResult<()> {
    let Some(mut names) = names else { return Ok(()) };
    if names.is_empty() {
        names.push("None of them".to_string());
    }
    for name in names {
        page.set_checked(&name, true).await?;
    }
    Ok(())
}

async fn edit_log(
    page: &Page,
    AppendQuestion { node, request }: &AppendQuestion,
    response: &AppendResponse,
) -> WebDriverResult<()> {
    let deleted = response.deleted.iter().map(|&index| ("Delete", index, node.entry(index)));
    let taken = response.taken.iter().map(|&index| ("Take", index, request.entry(index)));
    for (verb, index, entry) in deleted.chain(taken) {
        let entry = entry.expect("an entry at that index");
        let name = format!("{verb} entry {index} (term {}, {})", entry.term, entry.command);
        page.set_checked(&name, true).await?;
    }
    Ok(())
}

/// Fills in a response to the problem on the screen, without checking it.
pub(super) async fn enter_response(
    page: &Page,
    problem: &Problem,
    response: &Response,
) -> WebDriverResult<()> {
    page.find("button", "Check answer").await?;
    match (problem.question(), response) {
        (Question::Vote(_), Response::Vote(vote)) => {
            choose_yes_or_no(page, vote.vote_granted, ["Grant the vote", "Deny the vote"]).await?;
            let voted_for = vote.voted_for.map_or("Nobody".to_string(), |id| id.to_string());
            page.click("radio", &voted_for).await?;
            choose_role(page, vote.role).await?;
            fill_number(page, "currentTerm", vote.current_term).await
        }
        (Question::Append(question), Response::Append(append)) => {
            edit_log(page, question, append).await?;
            choose_yes_or_no(page, append.success, ["Success", "Reject"]).await?;
            fill_number(page, "currentTerm", append.current_term).await?;
            fill_number(page, "commitIndex", append.commit_index).await
        }
        (Question::Leader(question), Response::Leader(leader)) => {
            let (sender, is_leader) = (question.reply.from, leader.role == Role::Leader);
            choose_role(page, leader.role).await?;
            if is_leader {
                fill_number(page, &format!("matchIndex[{sender}]"), leader.match_index).await?;
            }
            if is_leader && question.next_index.is_some() {
                fill_number(page, &format!("nextIndex[{sender}]"), leader.next_index).await?;
            }
            fill_number(page, "currentTerm", leader.current_term).await?;
            fill_number(page, "commitIndex", leader.commit_index).await
        }
        (Question::Winners(Logs { rows }), Response::Winners(winners)) => {
            let names = winners.nodes.as_ref().map(|nodes| {
                let marked = rows.iter().filter(|row| nodes.contains(&row.id));
                marked.map(|row| format!("{}{}", row.id, if row.is_down { " down" } else { "" }))
            });
            check_boxes(page, names.map(Iterator::collect)).await
        }
        (Question::Safe(Logs { rows }), Response::Safe(safe)) => {
            let names = safe.entries.as_ref().map(|entries| {
                entries.iter().map(|entry| {
                    let holder = rows.iter().find(|row| row.entries().any(|it| it == *entry));
                    let holder = holder.expect("a node with that entry").id;
                    format!("Entry {} from term {} on {holder}", entry.index, entry.term)
                })
            });
            check_boxes(page, names.map(Iterator::collect)).await
        }
        (Question::Possible(_), Response::Possible(verdict)) => {
            choose_yes_or_no(page, verdict.possible, ["Possible", "Impossible"]).await?;
            let Some(violation) = verdict.violation else { return Ok(()) };
            page.click("radio", violation.label()).await
        }
        _ => panic!("{response:?} doesn't belong to this problem"),
    }
}

fn headline(problem: &Problem, response: &Response) -> String {
    match problem.check(response) {
        Ok(Checked::Checked(feedback)) => feedback.headline,
        other => panic!("the response has no feedback: {other:?}"),
    }
}

/// Enters a response, checks it with Enter, and waits until its feedback has the focus.
async fn submit_response(
    page: &Page,
    problem: &Problem,
    response: &Response,
) -> WebDriverResult<()> {
    enter_response(page, problem, response).await?;
    page.press_keys(Key::Enter).await?;
    page.wait_for_focus("heading", &headline(problem, response)).await
}

async fn wait_for_progress(page: &Page, kind: Kind, text: &str) -> WebDriverResult<()> {
    page.wait_for_text_in("button", kind.title(), text).await
}

#[tokio::test]
async fn every_kind_of_problem_can_be_solved_and_ends_with_a_summary() -> Outcome {
    let scenario = async |page: &Page| {
        for kind in Kind::ALL {
            let (link, problems) = practice_set(kind, 3);
            page.open_app(&link).await?;
            for (number, problem) in (1..).zip(&problems) {
                page.wait_for_text(&format!("{} · problem {number} of 3", kind.title())).await?;
                submit_response(page, problem, problem.key()).await?;
                page.click("button", if number < 3 { "Next problem" } else { "See results" })
                    .await?;
            }
            page.wait_for_focus("heading", "You solved 3 of 3 problems.").await?;
        }

        // The menu adds up three problems from each of the six kinds.
        page.click("button", "Practice menu").await?;
        page.wait_for_text_in("button", "Mixed problems", "18 of 18 solved").await?;
        Ok(())
    };
    Window::LAPTOP.with_site(scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn watching_a_problem_keeps_both_the_answer_and_the_users_cluster() -> Outcome {
    let (link, problems) = practice_set(Kind::Append, 1);
    let problem = &problems[0];
    let scenario = async |page: &Page| {
        // Kill n2, so that the user's cluster can be recognized later.
        page.click("button", "Exit practice").await?;
        page.click_node_button(2, "Kill").await?;

        page.click("button", "Lessons").await?;
        page.click("button", "Practice").await?;
        page.wait_for_focus("heading", "Practice being a Raft node").await?;
        // This shortcut would restart n2 if it reached the hidden cluster.
        page.press_keys("u").await?;
        page.click("button", "Continue").await?;
        submit_response(page, problem, problem.key()).await?;

        // Watch the problem by keyboard, and return to its feedback.
        page.tab_to("button", "Watch it in the cluster").await?;
        page.press_keys(" ").await?;
        page.wait_for_focus("button", "Deliver the message").await?;
        page.wait_for_text("Basic Raft").await?;
        page.press_keys(Key::Enter).await?;
        page.wait_for_focus("button", "Back to the problem").await?;
        page.press_keys(Key::Enter).await?;
        page.wait_for_focus("heading", &headline(problem, problem.key())).await?;

        // The user's cluster still has seven nodes, and n2 is still down.
        page.click("button", "Exit practice").await?;
        page.find("button", "Restart n2").await?;
        page.find("group", "n7").await?;
        Ok(())
    };
    Window::LAPTOP.open(&format!("{link}&nodes=7&seed=1"), scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_problem_about_whole_logs_opens_on_the_blackboard() -> Outcome {
    let (link, problems) = practice_set(Kind::Winners, 1);
    let scenario = async |page: &Page| {
        submit_response(page, &problems[0], problems[0].key()).await?;

        page.click("button", "See it on the blackboard").await?;
        page.find("region", "Who can win?").await?;

        page.click("button", "Back to the problem").await?;
        page.find("region", "Feedback").await?;

        // The round continues from there.
        page.click("button", "Try a similar problem").await?;
        Ok(page.wait_until_gone("region", "Feedback").await?)
    };
    Window::LAPTOP.open(&link, scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_set_survives_a_reload_and_two_tabs_share_their_progress() -> Outcome {
    let ((vote_link, votes), (safe_link, safes)) =
        (practice_set(Kind::Vote, 2), practice_set(Kind::Safe, 1));
    let scenario = async |page: &Page| {
        // The feedback on the first problem survives a reload.
        submit_response(page, &votes[0], votes[0].key()).await?;
        page.reload().await?;
        page.wait_for_text_in("region", "Feedback", &headline(&votes[0], votes[0].key())).await?;
        page.click("button", "Next problem").await?;

        // Solve a different kind of problem in a second tab.
        let first = page.driver().window().await?;
        let second = page.driver().new_window().await?;
        page.switch_to_tab(second.clone()).await?;
        page.open_app(&safe_link).await?;
        submit_response(page, &safes[0], safes[0].key()).await?;
        page.click("button", "Practice menu").await?;

        // Finish the first set. Both tabs then show the progress in both kinds.
        page.switch_to_tab(first.clone()).await?;
        submit_response(page, &votes[1], votes[1].key()).await?;
        page.click("button", "Practice menu").await?;
        for tab in [second, first] {
            page.switch_to_tab(tab).await?;
            wait_for_progress(page, Kind::Vote, "2 of 2").await?;
            wait_for_progress(page, Kind::Safe, "1 of 1").await?;
        }
        Ok(())
    };
    Window::LAPTOP.open(&vote_link, scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_lesson_leads_to_practice_and_a_link_reproduces_the_problem() -> Outcome {
    let scenario = async |page: &Page| {
        page.wait_for_text_in("region", "Guide", "The cluster is yours now.").await?;
        page.click("button", "Next").await?;
        page.click("button", "Solve problems").await?;

        // The problem's link opens the same problem.
        page.click("button", "Get a link…").await?;
        page.find("button", "Copy link").await?;
        let statement = "return document.querySelector('#practice-form').innerText";
        let shown = page.run_js(statement).await?;
        let link = page.run_js("return document.querySelector('#practice-link').value").await?;
        page.open_app_at(link.as_str().expect("a link")).await?;
        page.wait_for_text("Handle RequestVote · problem 1 of 1").await?;
        assert_eq!(page.run_js(statement).await?, shown);
        Ok(())
    };
    Window::LAPTOP.open("?lesson=split-vote&step=99&speed=2000", scenario).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn practice_works_in_the_standalone_file() -> Outcome {
    let (link, problems) = practice_set(Kind::Leader, 1);
    let address = format!("{}{link}", save_html("practice.html", &PLAIN_HTML));
    let scenario = async |page: &Page| {
        submit_response(page, &problems[0], problems[0].key()).await?;

        // The answer survives a reload, and the problem can be watched.
        page.reload().await?;
        page.click("button", "Watch it in the cluster").await?;
        page.click("button", "Deliver the message").await?;
        page.click("button", "Back to the problem").await?;
        page.wait_for_text("1 of 1 problem solved").await?;
        Ok(())
    };
    Window::LAPTOP.open_at(&address, scenario).await
}
