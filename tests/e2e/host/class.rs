//! Tests a class with a real server, and a separate browser for the host and each participant.

use driver::stories::open_lesson;
use driver::{Outcome, Page, Window};
use kvorum_course::for_all;
use serde_json::json;
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

use super::servers::{ClassServer, Proxy};
use crate::course::homework::choose_file;
use crate::looks::axe::Axe;
use crate::runs::exports::{CAPTURE_DOWNLOADS, download_file};

#[tokio::test]
async fn participants_follow_the_host_and_take_part_until_the_class_ends() -> Outcome {
    let server = ClassServer::start().await;
    Window::LAPTOP
        .open_at(&server.seeded_host_url(), async |host| {
            server.close_invitation(host).await?;
            host.wait_for_text_in("button", "Class 0", "Class").await?;

            // The address bar may be on a projector, so it must not show the host's token.
            let address = host.run_js("return location.href").await?;
            assert!(!address.to_string().contains("host"), "{address} reveals the token");

            // Anna joins through a proxy that can be disconnected, and Ben joins directly.
            let leader = host.wait_for_leader_except(&[]).await?;
            let proxy = Proxy::start(&server.class_url).await;
            Window::PHONE
                .open_at(&proxy.url(), async |anna| {
                    Window::LAPTOP
                        .open_at(&server.class_url, async |ben| {
                            host.find("button", "Class 2").await?;

                            check_following_the_host(host, anna, ben, leader).await?;
                            check_participant_request(host, anna, ben).await?;
                            check_poll(host, anna, ben).await?;
                            check_reconnecting(host, anna, ben, &proxy).await?;

                            // The host ends the class for everyone.
                            host.click("button", "Class 2").await?;
                            host.click("button", "End the class").await?;
                            host.click("button", "Yes, end it for everyone").await?;
                            anna.wait_for_text("The class has ended").await?;
                            ben.wait_for_text("The class has ended").await?;
                            assert_eq!(ben.take_console_errors().await?, Vec::<String>::new());
                            Ok(())
                        })
                        .await
                })
                .await?;
            assert_eq!(host.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

/// Participants see the host's actions, and can change the cluster only in a copy of their own.
async fn check_following_the_host(
    host: &Page,
    anna: &Page,
    ben: &Page,
    leader: u32,
) -> WebDriverResult<()> {
    host.submit_palette_command("kill n3").await?;
    for page in [anna, ben] {
        page.wait_for_text("Following the host").await?;
        page.wait_for_text_in("group", "n3", "Down").await?;
    }

    // Ben can't kill a node in the host's cluster.
    ben.submit_palette_command(&format!("kill n{leader}")).await?;
    ben.wait_for_text("make your own copy").await?;
    ben.press_keys(Key::Escape + "").await?;

    // In his own copy, he can restart n3 without affecting the host.
    ben.click("button", "Make my own copy").await?;
    ben.submit_palette_command("restart n3").await?;
    wait_until_running(ben, "n3").await?;
    host.wait_for_text_in("group", "n3", "Down").await?;

    // When he returns, he sees the host's cluster again.
    ben.click("button", "Back to class").await?;
    ben.wait_for_text_in("group", "n3", "Down").await
}

/// A participant's request reaches the host's cluster under the participant's name.
async fn check_participant_request(host: &Page, anna: &Page, ben: &Page) -> WebDriverResult<()> {
    anna.click("button", "Your name…").await?;
    anna.fill("Your name (visible to the class)", "Anna").await?;
    anna.click("button", "Save name").await?;

    // Everyone sees her write to the default key, `city`.
    anna.click("button", "Set or get a key").await?;
    anna.fill("Value", "Bergen").await?;
    anna.click("button", "Set").await?;
    for page in [host, anna, ben] {
        page.wait_for_text("city = Bergen").await?;
    }
    anna.wait_for_text("success").await?;
    anna.click("button", "Close").await?;

    // The request is in her own *You* box, but not in Ben's.
    let is_in_you_box =
        "() => document.querySelector('[data-client=you]').textContent.includes('Bergen')";
    anna.wait_for_js("her request", is_in_you_box, &[]).await?;
    assert_eq!(ben.run_js(&format!("return ({is_in_you_box})()")).await?, false);

    // The host's Clients view lists her by name.
    host.press_keys("o").await?;
    host.run_js("document.querySelector('.diagram-table').open = true").await?;
    host.wait_for_text("Anna (c1)").await?;
    host.press_keys("v").await
}

/// The host asks a question, sees how many have answered, and reveals the answers.
async fn check_poll(host: &Page, anna: &Page, ben: &Page) -> Outcome {
    let axe = Axe::new();
    host.click("button", "Class 2").await?;
    host.fill("Ask the class", "Who leads next?").await?;
    host.fill("Answers, one per line", "n1\n* n2").await?;
    host.click("button", "Ask").await?;
    host.wait_until_gone("dialog", "Class").await?;
    axe.assert_no_violations(host, "a question to the class").await?;

    // Anna answers with a click, and Ben with a key.
    anna.click("button", "n1").await?;
    axe.assert_no_violations(anna, "an answer to the host").await?;
    host.wait_for_text("1 of 2 have answered").await?;
    ben.press_keys("2").await?;
    host.wait_for_text("2 of 2 have answered").await?;

    // Everyone sees the tally, in which the answer marked with `*` is the correct one.
    host.click("button", "Show all answers").await?;
    for page in [host, anna, ben] {
        page.wait_for_text_in("list", "How the class answered", "✓ n2").await?;
    }
    axe.assert_no_violations(anna, "the answers of the class").await?;

    // Once the question is removed, the host can ask another.
    host.click("button", "Remove the question").await?;
    host.click("button", "Class 2").await?;
    host.find("button", "Ask").await?;
    host.press_keys(Key::Escape + "").await?;
    Ok(())
}

/// The host and the participants rejoin automatically after a reload or a lost connection.
async fn check_reconnecting(
    host: &Page,
    anna: &Page,
    ben: &Page,
    proxy: &Proxy,
) -> WebDriverResult<()> {
    host.reload().await?;
    host.find("button", "Class 2").await?;
    host.wait_for_text_in("group", "n3", "Down").await?;

    // Anna is offline while the host restarts n3.
    proxy.disconnect().await;
    anna.wait_for_text("Connection lost").await?;
    host.submit_palette_command("restart n3").await?;
    for page in [host, ben] {
        wait_until_running(page, "n3").await?;
    }

    // She catches up when her connection is back.
    proxy.reconnect().await;
    anna.wait_for_text("Following the host").await?;
    wait_until_running(anna, "n3").await
}

async fn wait_until_running(page: &Page, node: &str) -> WebDriverResult<()> {
    page.wait_for(&format!("{node} to be running"), async || {
        Ok(!page.text_of("group", node).await?.contains("Down"))
    })
    .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_name_that_isnt_saved_yet_survives_a_question_from_the_host() -> Outcome {
    let server = ClassServer::start().await;
    Window::LAPTOP
        .open_at(&server.seeded_host_url(), async |host| {
            server.close_invitation(host).await?;
            Window::LAPTOP
                .open_at(&server.class_url, async |anna| {
                    anna.click("button", "Your name…").await?;
                    anna.fill("Your name (visible to the class)", "Anna").await?;

                    host.click("button", "Class 1").await?;
                    host.fill("Ask the class", "Who leads next?").await?;
                    host.fill("Answers, one per line", "n1\nn2").await?;
                    host.click("button", "Ask").await?;
                    anna.wait_for_text("Who leads next?").await?;

                    anna.click("button", "Save name").await?;
                    anna.find("button", "Anna").await?;
                    Ok(())
                })
                .await
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_prepared_question_is_asked_and_its_tally_is_saved_at_the_end() -> Outcome {
    // The file has a byte order mark and CRLF line endings, as if it were saved on Windows.
    const QUESTIONS: &str = "\u{feff}1. How many may fail?\r\na) One\r\nb) Two\r\nANSWER: B\r\n\
        Why: Three are left.\r\n";
    let server = ClassServer::start().await;
    Window::LAPTOP
        .open_at(&server.seeded_host_url(), async |host| {
            server.close_invitation(host).await?;
            host.click("button", "Class 0").await?;

            // The questions survive both an invalid second file and a reload.
            choose_file(host, "questions.txt", QUESTIONS).await?;
            host.wait_for_text_in("region", "Prepared questions", "How many may fail?").await?;
            choose_file(host, "bad-questions.txt", "Who?\n- n1").await?;
            host.wait_for_text("Couldn't open the file: line 1").await?;
            host.reload().await?;
            Window::PHONE
                .open_at(&server.class_url, async |anna| {
                    // Anna sees the explanation only after the host reveals the answers.
                    host.click("button", "Class 1").await?;
                    host.click("button", "Ask: How many may fail?").await?;
                    anna.click("button", "One").await?;
                    host.wait_for_text("1 of 1 have answered").await?;
                    assert!(!anna.text_of("region", "Class").await?.contains("Three are left."));
                    host.click("button", "Show all answers").await?;
                    anna.wait_for_text_in("list", "How the class answered", "✓ Two").await?;
                    anna.wait_for_text("Three are left.").await?;

                    // The tally survives a reload, and ending the class downloads it as CSV.
                    host.click("button", "Remove the question").await?;
                    host.reload().await?;
                    host.run_js(CAPTURE_DOWNLOADS).await?;
                    host.click("button", "Class 1").await?;
                    host.click("button", "End the class").await?;
                    let csv = download_file(host, "Yes, end it for everyone").await?;
                    for line in [",1,How many may fail?,One,false,1,1\n", ",Two,true,0,1\n"] {
                        assert!(csv.contains(line), "{csv}");
                    }
                    Ok(())
                })
                .await
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn answers_are_tallied_before_the_host_has_opened_any_dialog() -> Outcome {
    let server = ClassServer::start().await;
    let host_url =
        server.host_url.replace("/#", "/?lesson=one-copy&step=3&projector&mode=watch&speed=2000#");
    Window::LAPTOP
        .open_at(&host_url, async |host| {
            Window::PHONE
                .open_at(&server.class_url, async |anna| {
                    anna.click("button", "The city is Rome").await?;
                    host.find("button", "Class 1 of 1 answered").await?;

                    let has_saved_tally =
                        "() => localStorage.getItem('kvorum-tallies')?.includes('Rome')";
                    host.wait_for_js("a tally", has_saved_tally, &[]).await?;
                    Ok(())
                })
                .await
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_host_who_reloads_at_a_question_keeps_the_lesson_and_the_answers() -> Outcome {
    let server = ClassServer::start().await;
    Window::LAPTOP
        .open_at(&server.seeded_host_url(), async |host| {
            server.close_invitation(host).await?;
            host.wait_for_text_in("button", "Class 0", "Class").await?;
            Window::PHONE
                .open_at(&server.class_url, async |anna| {
                    host.find("button", "Class 1").await?;

                    // The host advances to the question in step 3, and Anna answers it.
                    open_lesson(host, "One copy is not enough").await?;
                    for step in 1..=2 {
                        host.wait_for_text_in("region", "Guide", &format!("Step {step} of"))
                            .await?;
                        host.find("button", "Play").await?;
                        host.click("button", "Next").await?;
                    }
                    host.wait_for_text_in("region", "Guide", "Step 3 of").await?;
                    anna.wait_for_text("After it restarts, we ask it for the city.").await?;
                    anna.click("button", "The city is Rome").await?;

                    // After a reload, the host is at the same step and still has Anna's answer.
                    host.reload().await?;
                    host.wait_for_text_in("region", "Guide", "Step 3 of").await?;
                    host.find("button", "Class 1 of 1 answered").await?;

                    // The lesson continues from there.
                    host.click("button", "The city is Rome").await?;
                    host.wait_for_text_in("region", "Guide", "Correct.").await?;
                    host.wait_for_text_in("region", "Guide", "The city is Rome").await?;
                    Ok(())
                })
                .await
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_question_in_a_talk_becomes_a_poll_that_fits_a_small_phone() -> Outcome {
    const WALKTHROUGH: &str = "# Majorities\n#\n#id majorities\n#chapter mine\ncluster 5 seed 1\n\
        #predict Five nodes start at the same time, and none of them leads. How many votes does a \
        candidate need to win the election?\n#choice Only its own vote is needed :: wrong\n\
        #choice Two votes, its own included :: wrong\n\
        #choice Three votes, its own included :: right\n\
        #choice Four votes, its own included :: wrong\n\
        #choice The votes of all five nodes :: wrong\nwait 2m\n";

    // Whether the bottom edge of each of the five answers is on screen and uncovered.
    const ALL_ANSWERS_ARE_VISIBLE: &str = "() => {
        const all = [...document.querySelectorAll('.answer')];
        return all.length == 5 && all.every(it => {
            const { x, bottom } = it.getBoundingClientRect();
            return it.contains(document.elementFromPoint(x + 20, bottom - 2));
        });
    }";
    let server = ClassServer::start().await;

    Window::LAPTOP
        .open_at(&server.seeded_host_url(), async |host| {
            server.close_invitation(host).await?;
            host.drop_files(&[("majorities.kvorum", WALKTHROUGH)]).await?;

            Window::SHORT_PHONE
                .open_at(&server.class_url, async |anna| {
                    anna.wait_for_js("all answers in sight", ALL_ANSWERS_ARE_VISIBLE, &[]).await?;
                    anna.click("button", "Three votes, its own included").await?;
                    host.find("button", "Class 1 of 1 answered").await?;

                    // The first Page Down moves on without showing the tally yet.
                    host.press_keys(Key::PageDown + "").await?;
                    let prompts = [(host, "Watch what happens"), (anna, "Now watch what happens.")];
                    for (page, prompt) in prompts {
                        page.wait_for_text(prompt).await?;
                        assert!(page.find_all("list", "How the class answered").await?.is_empty());
                    }

                    // The second one reveals it.
                    host.press_keys(Key::PageDown + "").await?;
                    for page in [host, anna] {
                        page.wait_for_text_in("list", "How the class answered", "✓ Three votes")
                            .await?;
                    }
                    Ok(())
                })
                .await
        })
        .await
}

#[tokio::test]
async fn the_projector_window_shows_the_lesson_while_the_teacher_sees_the_notes() -> Outcome {
    Window::LAPTOP
        .open("?lesson=leader-lost&speed=20000", async |page| {
            page.submit_palette_command("Class").await?;
            page.click("button", "Open a projector window").await?;
            let windows = page
                .wait_until("another window", async || {
                    let windows = page.driver().windows().await?;
                    Ok((windows.len() == 2).then_some(windows))
                })
                .await?;
            let teacher_window = page.driver().window().await?;
            let projector_window =
                windows.into_iter().find(|window| *window != teacher_window).expect("two of them");

            // The teacher's window shows the notes.
            let notes = "For the teacher";
            page.wait_for_text_in("complementary", notes, "Next:").await?;
            let guide_text = page.text_of("region", "Guide").await?;

            // The projector shows the same step, without a participant's controls.
            page.switch_to_tab(projector_window).await?;
            let read_guide = async || {
                let shown =
                    page.run_js("return document.querySelector('.guide-text').innerText").await?;
                // The window shows a placeholder until the teacher's run has arrived.
                let is_step = |text: &&str| !text.is_empty() && !text.starts_with("Waiting for");
                Ok(shown.as_str().filter(is_step).map(str::to_owned))
            };
            let shown = page.wait_until("the guide's text", read_guide).await?;
            let expected = for_all(&guide_text);
            assert!(expected.contains(&shown), "{shown:?} is not in {expected:?}");
            page.wait_until_gone("button", "Make my own copy").await?;

            // The teacher can still control the lesson.
            page.switch_to_tab(teacher_window).await?;
            page.click("button", "Next").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_participant_sees_the_hosts_blackboard_with_only_the_revealed_answers() -> Outcome {
    // Whether a row of the logs starts with `wanted`, which is a label followed by entries' terms.
    const HAS_ROW: &str = "(logs, wanted) => [...logs.querySelectorAll('tbody tr')].some(row =>
        [...row.querySelectorAll('th > [translate], .block b')]
            .map(it => it.textContent.replace('term ', '')).join(' ').startsWith(wanted))";
    let server = ClassServer::start().await;
    let proxy = Proxy::start(&server.class_url).await;

    let teach = async |host: &Page, phone: &Page| {
        // The phone shows the logs that the host opens on the blackboard.
        host.submit_palette_command("Figure 7").await?;
        phone.wait_for_text_in("table", "The logs on the board", "(b) 1 1 1 4 (c)").await?;

        // It follows as the host reveals all three answers and hides them again.
        for question in ["Can this happen?", "Who can win?", "Which entries are safe?"] {
            host.find("button", &format!("Reveal: {question}")).await?;
            host.press_keys(Key::PageDown + "").await?;
        }
        phone.wait_for_text("Entries 1 to 9.").await?;
        host.click("button", "Hide answers").await?;
        phone.wait_until_text_gone("Entries 1 to 9.").await?;

        // Revealing one answer leaves the others hidden.
        host.click("button", "Reveal: Who can win?").await?;
        phone.wait_for_text_in("region", "Who can win?", "leader, (a), (c) and (d).").await?;
        assert_eq!(phone.text_of("region", "Can this happen?").await?.trim(), "Can this happen?");
        Axe::new().assert_no_violations(phone, "the board of the host").await?;

        // The phone follows the host to a cluster with these logs, and back.
        host.click("button", "Load into a cluster").await?;
        for page in [host, phone] {
            let logs = ("complementary", "Logs from the blackboard");
            let row = json!("n5 (d) 1 1 1 4 4 5 5 6 6 6 7 7");
            page.wait_for_js_on_element("the log of n5", logs, HAS_ROW, row).await?;
            assert_eq!(page.wait_for_leader_except(&[]).await?, 1);
        }
        host.click("button", "Back to the blackboard").await?;
        phone.find("table", "The logs on the board").await?;

        // The blackboard warns the host while the server is unreachable.
        proxy.disconnect().await;
        host.wait_for_text("Can't reach the class").await?;
        proxy.reconnect().await;
        host.wait_until_text_gone("Can't reach the class").await?;
        Outcome::Ok(())
    };

    let story = async |host: &Page| {
        server.close_invitation(host).await?;
        Window::PHONE.open_at(&server.class_url, async |phone| teach(host, phone).await).await
    };

    // Only the host connects through the proxy.
    Window::LAPTOP
        .open_at(&server.seeded_host_url().replace(&server.class_url, &proxy.url()), story)
        .await
}
