//! The page as one file: from the teacher to a student and back, and in bad shape.

use driver::handout::{
    PLAIN_HTML, check_offline_search, check_reload_and_lesson, export_html, save_html,
};
use driver::states::{exercise_submission, submission_link};
use driver::{Outcome, Page, Window, files};
use kvorum_course::{Assignment, EXERCISES, Part, walkthrough_from_link};
use kvorum_handout::{Content, to_html};
use serde_json::json;
use thirtyfour::error::WebDriverResult;
use thirtyfour::{By, Key};

use super::class::Class;
use crate::course::homework::{choose_file, link, open};
use crate::looks::axe::Axe;
use crate::runs::exports::{CAPTURE_DOWNLOADS, saved};

/// All local files share one storage, so each person gets a new browser.
const NEW_PROFILE: Window = Window { needs_fresh_browser: true, ..Window::LAPTOP };

const TITLE: &str = "Week 3 </script><b>\"週\"";

pub(super) const CHALLENGE: &str = "# One down
# A node fails.
#id one-down
#chapter elections
#challenge
cluster 3 seed 7
wait leader
#: Take n2 down.
#goal n2 is down :: now n2 is down
#allow kill
#hint Use its switch.
#solution
kill n2
#after It is down.
";

const TALK: &str = "# Waiting
# Nothing happens.
#id waiting
#chapter talks
cluster 3 seed 1

#: Three nodes wait.
#note Secret.
wait leader
";

async fn saved_page(page: &Page) -> WebDriverResult<String> {
    page.run_js(CAPTURE_DOWNLOADS).await?;
    page.click("button", "Save as a web page").await?;
    page.wait_for_text("You can now upload it or send it to others.").await?;
    Ok(page.run_js("return window.blob.text()").await?.as_str().unwrap_or_default().to_string())
}

fn exported(name: &str, text: &str) -> String {
    export_html(&[save_html(name, text).trim_start_matches("file://")])
}

fn assignment(title: &str, exercise: usize) -> String {
    let parts = vec![Part::Known(EXERCISES[exercise].slug())];
    let assignment = Assignment { title: title.into(), parts, ..Assignment::default() };
    save_html(&format!("{title}.html"), &export_html(&[&assignment.to_fragment()]))
}

#[tokio::test]
async fn the_whole_playground_is_one_file_that_asks_for_nothing() -> Outcome {
    assert!(PLAIN_HTML.len() <= 7_000_000, "{} bytes", PLAIN_HTML.len());
    let address = save_html("whole.html", &PLAIN_HTML);
    let story = async |page: &Page| {
        check_reload_and_lesson(page).await?;
        page.open_app("?seed=95&paused").await?;
        page.click("button", "Search").await?;
        page.wait_for_focus("combobox", "Question or command").await?;
        page.press_keys("<b>odd</b> number of nodes").await?;
        page.wait_for_text_in("listbox", "Results", "Three nodes can tolerate one failure").await?;
        page.press_keys(Key::Enter + "").await?;
        page.wait_for_text_in("region", "Guide", "The cluster now has four voters.").await?;
        check_offline_search(page).await?;
        let mut requests = page.take_requested_urls().await?;
        requests.retain(|to| !["blob:", "data:", &address].iter().any(|own| to.starts_with(own)));
        assert_eq!(requests, Vec::<String>::new());
        let inject = "document.head.append(
                Object.assign(document.createElement('script'), { text: 'window.ran = 1' }));
            return 'ran' in window";
        assert_eq!(page.run_js(inject).await?, false);
        Ok(())
    };
    Window { records_requests: true, ..NEW_PROFILE }.open_at(&address, story).await
}

#[tokio::test]
async fn homework_goes_out_and_comes_back_as_files() -> Outcome {
    let story = async |teacher: &Page| {
        open(teacher, "Make an assignment").await?;
        teacher.fill("Assignment title", TITLE).await?;
        choose_file(teacher, "down.kvorum", CHALLENGE).await?;
        teacher.wait_for_text("Kvorum is running from a local file").await?;
        let handout = saved_page(teacher).await?;
        teacher.press_keys(Key::Escape + "").await?;

        let answer = solve(&save_html("Ada's copy (1).HTM", &handout)).await?;
        assert!(answer.starts_with("kvorum.html#answer=") && !answer.contains('/'), "{answer}");
        let program =
            submission_link(&exercise_submission(&EXERCISES[0], &EXERCISES[0].solution()));
        teacher.drop_files(&[("ada.txt", &answer), ("bob.txt", &program)]).await?;
        teacher.wait_for_text("2 of 2 submissions passed").await?;
        choose_file(teacher, "week-3.html", &handout).await?;
        teacher.wait_for_text("1 of 2 submissions passed").await?;
        let table = saved(teacher, "Save gradebook as CSV").await?;
        assert!(table.contains("\nAda,1,"), "{table}");

        teacher.click("button", "Clear gradebook").await?;
        teacher.wait_until_text_gone("submissions passed").await?;
        let parts = vec![Part::Own(CHALLENGE.into()), Part::Known(EXERCISES[0].slug())];
        let both = Assignment { parts, ..Assignment::default() }.to_fragment();
        let both = to_html(Vec::new(), &Content::from_link("Both", format!("#{both}")));
        teacher.drop_files(&[("ada.txt", &answer), ("both.html", &both)]).await?;
        teacher.wait_for_text("both.html: this file was used as your assignment").await?;
        teacher.wait_for_text_in("group", "Students", "1 of 2").await?;
        teacher.drop_files(&[("week-3.html", &handout)]).await?;
        teacher.wait_for_text_in("group", "Students", "1 of 1").await?;
        Ok(())
    };
    NEW_PROFILE.open_at(&format!("{}?paused", save_html("teacher.html", &PLAIN_HTML)), story).await
}

/// A student solves the assignment, opens another one, comes back, and saves the answer.
async fn solve(address: &str) -> Result<String, Box<dyn std::error::Error + Send + Sync>> {
    let mut answer = String::new();
    let story = async |student: &Page| {
        student.wait_for_text_in("dialog", TITLE, "0 of 1 part done").await?;
        student.click("button", "Start: One down").await?;
        student.wait_for_text_in("region", "Challenge", "Take n2 down.").await?;
        student.click_node_button(2, "Kill").await?;
        student.wait_for_text_in("region", "Challenge", "Solved in 1 action").await?;
        student.open_app_at(&assignment("Other", 1)).await?;
        student.wait_for_text_in("dialog", "Other", "0 of 1 part done").await?;
        student.open_app_at(address).await?;
        student.wait_for_text_in("dialog", TITLE, "1 of 1 part done").await?;
        student.click("button", "Hand in a solution").await?;
        student.fill("Your name", "Ada").await?;
        student.run_js(CAPTURE_DOWNLOADS).await?;
        answer = saved(student, "Save as file").await?;
        Ok(())
    };
    NEW_PROFILE.open_at(address, story).await?;
    Ok(answer)
}

#[tokio::test]
async fn a_file_opens_with_its_run_its_board_or_its_talk_without_the_notes() -> Outcome {
    let run = exported("city.kvorum", "cluster 3 seed 1\nwait leader\nset city Oslo\nkill n3\n");
    let story = async |page: &Page| {
        page.wait_for_text_in("group", "n3", "Down").await?;
        page.open_app_at(&save_html(
            "board.html",
            &exported("board.txt", "S1: 1 2\nS2: 1 2\nS3: 1"),
        ))
        .await?;
        page.wait_for_text_in("region", "Who can win?", "S1 and S2.").await?;

        let from_terminal = exported("noted.kvorum", TALK);
        page.open_app_at(&save_html("talk.html", &from_terminal)).await?;
        page.wait_for_text_in("region", "Guide", "Three nodes wait.").await?;
        page.open_app("?paused").await?;
        page.wait_for_text_in("group", "n3", "Down").await?;
        page.drop_files(&[("noted.kvorum", TALK)]).await?;
        page.wait_for_text_in("region", "Guide", "Three nodes wait.").await?;
        page.submit_palette_command("Share").await?;
        page.click("radio", "The walkthrough, including your private notes").await?;
        for html in [from_terminal, saved_page(page).await?] {
            let talk = walkthrough_from_link(&html).ok_or("no talk")??;
            assert!(talk.contains("Three nodes wait.") && !talk.contains("Secret"), "{talk}");
        }
        Ok(())
    };
    NEW_PROFILE.open_at(&save_html("run.html", &run), story).await
}

#[tokio::test]
async fn a_local_link_says_so_until_there_is_a_public_address() -> Outcome {
    const WARNING: &str = "This link works only on this computer.";
    const PUBLIC: &str = "https://example.org/k/";
    let hub = Class::start().await;
    let mut handout = String::new();
    let story = async |host: &Page| {
        host.wait_for_text_in("dialog", "QR code for this link", WARNING).await?;
        hub.invites(host).await?;
        host.submit_palette_command("Share").await?;
        host.wait_for_text_in("dialog", "Share this run", WARNING).await?;
        Axe::new().judge_both(host, "a local link").await?;
        handout = saved_page(host).await?;
        host.click_element(&host.driver().find(By::Css(".hand-out summary")).await?).await?;
        host.fill("Public URL to use in all links", "example.org/k/").await?;
        host.wait_until_text_gone(WARNING).await?;
        link(host, "Link", PUBLIC).await?;
        host.click("button", "Embed…").await?;
        link(host, "HTML to paste into your page", PUBLIC).await?;
        host.reload().await?;
        host.submit_palette_command("Figure 6").await?;
        host.click("button", "Link to this board…").await?;
        link(host, "Link (answers hidden)", &format!("{PUBLIC}?logs=")).await?;
        Ok(())
    };
    Window::LAPTOP.open_at(&hub.lead(), story).await?;

    let token = hub.host.rsplit('=').next().ok_or("no token")?;
    assert!(!handout.contains(token));
    let is_alone = async |page: &Page| {
        page.find("button", "Add node").await?;
        assert!(page.find_all("region", "Class").await?.is_empty());
        assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
        Ok(())
    };
    NEW_PROFILE.open_at(&save_html("of-a-class.html", &handout), is_alone).await
}

#[tokio::test]
async fn a_file_that_cannot_work_says_why() -> Outcome {
    const NO_STORAGE: &str =
        "Object.defineProperty(window, 'localStorage', { get() { throw new Error('denied') } })";
    let address = assignment("Unstored", 0);
    let html = std::fs::read_to_string(files::output_path("Unstored.html"))?;
    let story = async |page: &Page| {
        page.wait_for_text_in("dialog", "Unstored", "This browser can't save your progress")
            .await?;
        for (name, text, sentence) in [
            ("half.html", &html[..html.len() / 2], "This file is damaged"),
            ("begun.html", &html[..3_000], "Download the whole file"),
            ("changed.html", &html.replace("H4sI", "H4sJ"), "This file is damaged"),
            ("renamed.txt", &html[..3_000], "a name that ends in .html"),
        ] {
            page.load_url(&save_html(name, text)).await?;
            page.wait_for_text(sentence).await?;
        }
        let cdp = page.driver().cdp();
        cdp.send_raw("Emulation.setScriptExecutionDisabled", json!({ "value": true })).await?;
        page.driver().goto(&address).await?;
        let cover = async || {
            let text = page.driver().find(By::Id("cover")).await?.text().await?;
            Ok((!text.is_empty()).then_some(text))
        };
        let shown = page.wait_until("the cover", cover).await?;
        assert!(shown.contains("does not run in a preview"), "{shown}");
        Ok(())
    };
    Window { init_script: NO_STORAGE, ..NEW_PROFILE }.open_at(&address, story).await
}
