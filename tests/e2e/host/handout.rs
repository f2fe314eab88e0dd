//! Tests the standalone HTML file: what it contains, how it carries homework, and how it fails.

use driver::handout::{
    PLAIN_HTML, check_offline_search, check_reload_and_lesson, export_html, save_html,
};
use driver::states::{exercise_submission, submission_link};
use driver::stories::show_more_ways_to_share;
use driver::{Outcome, Page, Window, files};
use kvorum_course::{Assignment, EXERCISES, Part, walkthrough_from_link};
use kvorum_handout::{Content, to_html};
use serde_json::json;
use thirtyfour::error::WebDriverResult;
use thirtyfour::{By, Key};

use super::servers::ClassServer;
use crate::course::homework::{choose_file, open_from_lessons_dialog, wait_for_link};
use crate::looks::axe::Axe;
use crate::runs::exports::{CAPTURE_DOWNLOADS, download_file};

/// All local files share one storage, so each person gets a new browser.
const NEW_PROFILE: Window = Window { needs_fresh_browser: true, ..Window::LAPTOP };

/// Contains characters that would break the HTML file unless they were escaped.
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

const WALKTHROUGH: &str = "# Waiting
# Nothing happens.
#id waiting
#chapter talks
cluster 3 seed 1

#: Three nodes wait.
#note Secret.
wait leader
";

/// Clicks *Save as a web page*, and returns the downloaded HTML.
async fn save_as_web_page(page: &Page) -> WebDriverResult<String> {
    page.run_js(CAPTURE_DOWNLOADS).await?;
    page.click("button", "Save as a web page").await?;
    page.wait_for_text("You can now upload it or send it to others.").await?;
    Ok(page.run_js("return window.blob.text()").await?.as_str().unwrap_or_default().to_string())
}

/// Writes `text` to a file called `name`, and returns its export as standalone HTML.
fn export_as_html(name: &str, text: &str) -> String {
    export_html(&[save_html(name, text).trim_start_matches("file://")])
}

/// Saves a standalone file that assigns the exercise with this index, and returns the file's URL.
fn save_assignment_file(title: &str, exercise: usize) -> String {
    let parts = vec![Part::Known(EXERCISES[exercise].slug())];
    let assignment = Assignment { title: title.into(), parts, ..Assignment::default() };
    save_html(&format!("{title}.html"), &export_html(&[&assignment.to_fragment()]))
}

#[tokio::test]
async fn the_standalone_file_works_without_any_network_requests() -> Outcome {
    assert!(PLAIN_HTML.len() <= 7_000_000, "{} bytes", PLAIN_HTML.len());

    let address = save_html("whole.html", &PLAIN_HTML);
    let story = async |page: &Page| {
        check_reload_and_lesson(page).await?;

        // Search finds a lesson and opens it.
        page.open_app("?seed=95&paused").await?;
        page.click("button", "Search").await?;
        page.wait_for_focus("combobox", "Question or command").await?;
        page.press_keys("<b>odd</b> number of nodes").await?;
        page.wait_for_text_in("listbox", "Results", "Three nodes can tolerate one failure").await?;
        page.press_keys(Key::Enter + "").await?;
        page.wait_for_text_in("region", "Guide", "The cluster now has four voters.").await?;
        check_offline_search(page).await?;

        // Nothing was requested except the file itself and the data inside it.
        let mut requests = page.take_requested_urls().await?;
        requests.retain(|to| !["blob:", "data:", &address].iter().any(|own| to.starts_with(own)));
        assert_eq!(requests, Vec::<String>::new());

        // The file's content security policy blocks injected scripts.
        let inject_script = "document.head.append(
                Object.assign(document.createElement('script'), { text: 'window.ran = 1' }));
            return 'ran' in window";
        assert_eq!(page.run_js(inject_script).await?, false);
        Ok(())
    };
    Window { records_requests: true, ..NEW_PROFILE }.open_at(&address, story).await
}

#[tokio::test]
async fn homework_can_be_assigned_solved_and_graded_using_only_files() -> Outcome {
    let story = async |teacher: &Page| {
        // The teacher saves an assignment with one challenge as a file.
        open_from_lessons_dialog(teacher, "Make an assignment").await?;
        teacher.fill("Assignment title", TITLE).await?;
        choose_file(teacher, "down.kvorum", CHALLENGE).await?;
        teacher.wait_for_text("Kvorum is running from a local file").await?;
        let handout = save_as_web_page(teacher).await?;
        teacher.press_keys(Key::Escape + "").await?;

        // Ada solves it. Her submission doesn't reveal where she kept the file.
        let submission = solve_as_student(&save_html("Ada's copy (1).HTM", &handout)).await?;
        assert!(
            submission.starts_with("kvorum.html#answer=") && !submission.contains('/'),
            "{submission}"
        );

        // Bob submits another exercise. Only his counts until the teacher loads the assignment.
        let program =
            submission_link(&exercise_submission(&EXERCISES[0], &EXERCISES[0].solution()));
        teacher.drop_files(&[("ada.txt", &submission), ("bob.txt", &program)]).await?;
        teacher.wait_for_text("this challenge came with the submission").await?;
        choose_file(teacher, "week-3.html", &handout).await?;
        teacher.wait_for_text("this challenge is not part of the assignment").await?;
        teacher.wait_for_text("1 of 2 submissions passed").await?;
        let csv = download_file(teacher, "Save gradebook as CSV").await?;
        assert!(csv.contains("\nAda,1,"), "{csv}");

        // A dropped HTML file is offered as the assignment, so Ada has solved one of its two parts.
        teacher.click("button", "Clear gradebook").await?;
        teacher.wait_until_text_gone("submissions passed").await?;
        let parts = vec![Part::Own(CHALLENGE.into()), Part::Known(EXERCISES[0].slug())];
        let both = Assignment { parts, ..Assignment::default() }.to_fragment();
        let both = to_html(Vec::new(), &Content::from_link("Both", format!("#{both}")));
        teacher.drop_files(&[("ada.txt", &submission), ("both.html", &both)]).await?;
        teacher.click("button", "Use as my assignment: both.html").await?;
        teacher.wait_for_text_in("group", "Students", "1 of 2").await?;

        // Another file replaces that assignment only once the teacher has chosen it.
        teacher.drop_files(&[("week-3.html", &handout)]).await?;
        teacher.find("button", "Use as my assignment: week-3.html").await?;
        teacher.wait_for_text_in("group", "Students", "1 of 2").await?;
        teacher.click("button", "Use as my assignment: week-3.html").await?;
        teacher.wait_for_text_in("group", "Students", "1 of 1").await?;
        Ok(())
    };
    NEW_PROFILE.open_at(&format!("{}?paused", save_html("teacher.html", &PLAIN_HTML)), story).await
}

/// A student solves the assignment, opens another one, comes back, and saves the submission.
async fn solve_as_student(address: &str) -> Outcome<String> {
    let mut submission = String::new();
    let story = async |student: &Page| {
        student.wait_for_text_in("dialog", TITLE, "0 of 1 part done").await?;
        student.click("button", "Start: One down").await?;
        student.wait_for_text_in("region", "Challenge", "Take n2 down.").await?;
        student.click_node_button(2, "Kill").await?;
        student.wait_for_text_in("region", "Challenge", "Solved in 1 action").await?;

        // Progress is saved separately for each assignment.
        student.open_app_at(&save_assignment_file("Other", 1)).await?;
        student.wait_for_text_in("dialog", "Other", "0 of 1 part done").await?;
        student.open_app_at(address).await?;
        student.wait_for_text_in("dialog", TITLE, "1 of 1 part done").await?;

        student.click("button", "Hand in a solution").await?;
        crate::course::homework::sign_work(student, "Ada").await?;
        student.run_js(CAPTURE_DOWNLOADS).await?;
        submission = download_file(student, "Save as file").await?;
        Ok(())
    };
    NEW_PROFILE.open_at(address, story).await?;
    Ok(submission)
}

#[tokio::test]
#[ignore = "thorough"]
async fn an_exported_file_opens_its_run_blackboard_or_talk_and_omits_private_notes() -> Outcome {
    let run =
        export_as_html("city.kvorum", "cluster 3 seed 1\nwait leader\nset city Oslo\nkill n3\n");
    let story = async |page: &Page| {
        // A script opens at the end of its run.
        page.wait_for_text_in("group", "n3", "Down").await?;

        // Logs open on the blackboard.
        page.open_app_at(&save_html(
            "board.html",
            &export_as_html("board.txt", "S1: 1 2\nS2: 1 2\nS3: 1"),
        ))
        .await?;
        page.wait_for_text_in("region", "Who can win?", "S1 and S2.").await?;

        // A talk opens at its first step.
        let from_command = export_as_html("noted.kvorum", WALKTHROUGH);
        page.open_app_at(&save_html("talk.html", &from_command)).await?;
        page.wait_for_text_in("region", "Guide", "Three nodes wait.").await?;

        // Back in the first file, load the same talk so that the app can export it too.
        page.open_app("?paused").await?;
        page.wait_for_text_in("group", "n3", "Down").await?;
        page.drop_files(&[("noted.kvorum", WALKTHROUGH)]).await?;
        page.wait_for_text_in("region", "Guide", "Three nodes wait.").await?;
        page.submit_palette_command("Share").await?;
        page.set_checked("Include my private notes", true).await?;

        // Neither export contains the private note, even though it was selected for sharing.
        for html in [from_command, save_as_web_page(page).await?] {
            let walkthrough = walkthrough_from_link(&html).ok_or("no talk")??;
            assert!(
                walkthrough.contains("Three nodes wait.") && !walkthrough.contains("Secret"),
                "{walkthrough}"
            );
        }
        Ok(())
    };
    NEW_PROFILE.open_at(&save_html("run.html", &run), story).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn shared_links_warn_that_they_are_local_until_a_public_url_is_set() -> Outcome {
    const WARNING: &str = "This link works only on this computer.";
    const PUBLIC_URL: &str = "https://example.org/k/";
    let server = ClassServer::start().await;
    let mut handout = String::new();
    let story = async |host: &Page| {
        // Both the class's invitation and the Share dialog show the warning.
        host.wait_for_text_in("dialog", "QR code for this link", WARNING).await?;
        server.close_invitation(host).await?;
        host.submit_palette_command("Share").await?;
        host.wait_for_text_in("dialog", "Share this run", WARNING).await?;
        Axe::new().assert_no_violations(host, "a local link").await?;
        handout = save_as_web_page(host).await?;

        // A public URL removes the warning, and is used for links and embedding.
        show_more_ways_to_share(host).await?;
        host.fill("Public URL to use in all links", "example.org/k/").await?;
        host.wait_until_text_gone(WARNING).await?;
        wait_for_link(host, "Link", PUBLIC_URL).await?;
        host.click("button", "Embed…").await?;
        wait_for_link(host, "HTML to paste into your page", PUBLIC_URL).await?;

        // It's remembered after a reload, and applies to the blackboard too.
        host.reload().await?;
        host.submit_palette_command("Figure 6").await?;
        host.click("button", "Link to this board…").await?;
        wait_for_link(host, "Link (answers hidden)", &format!("{PUBLIC_URL}?logs=")).await?;
        Ok(())
    };
    Window::LAPTOP.open_at(&server.seeded_host_url(), story).await?;

    // The file that the host saved has no token, and doesn't try to join the class.
    let token = server.host_url.rsplit('=').next().ok_or("no token")?;
    assert!(!handout.contains(token));
    let check_is_not_in_class = async |page: &Page| {
        page.find("button", "Add node").await?;
        assert!(page.find_all("region", "Class").await?.is_empty());
        assert_eq!(page.take_console_errors().await?, Vec::<String>::new());
        Ok(())
    };
    NEW_PROFILE.open_at(&save_html("of-a-class.html", &handout), check_is_not_in_class).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_standalone_file_explains_blocked_storage_damage_and_disabled_scripts() -> Outcome {
    const NO_STORAGE: &str =
        "Object.defineProperty(window, 'localStorage', { get() { throw new Error('denied') } })";
    let address = save_assignment_file("Unstored", 0);
    let html = std::fs::read_to_string(files::output_path("Unstored.html"))?;
    let story = async |page: &Page| {
        // Without storage, the assignment opens with a warning.
        page.wait_for_text_in("dialog", "Unstored", "This browser can't save your progress")
            .await?;

        // Truncated, corrupted, and renamed files each give advice. `;Ch!` is how gzip data
        // starts once it's encoded.
        for (name, text, sentence) in [
            ("half.html", &html[..html.len() / 2], "This file is damaged"),
            ("begun.html", &html[..3_000], "Download the whole file"),
            ("changed.html", &html.replace(";Ch!", ";Ci!"), "This file is damaged"),
            ("renamed.txt", &html[..3_000], "a name that ends in .html"),
        ] {
            page.load_url(&save_html(name, text)).await?;
            page.wait_for_text(sentence).await?;
        }

        // So does an intact file when scripts are disabled, as they are in many previews.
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
