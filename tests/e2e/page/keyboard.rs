//! Everything by keyboard.

use driver::{Outcome, Page, Window};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

#[tokio::test]
async fn the_keyboard_pauses_steps_shows_the_keys_and_kills() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            // One event at a time while paused.
            let begin = page.text_of("timer", "Cluster time").await?;
            page.press_keys(".").await?;
            page.wait_until("another time after a step", async || {
                let now = page.text_of("timer", "Cluster time").await?;
                Ok((now != begin).then_some(()))
            })
            .await?;
            page.find("button", "Play").await?;
            page.press_keys(" ").await?;
            page.wait_for_leader_except(&[]).await?;
            page.press_keys(" ").await?;
            page.find("button", "Play").await?;
            let stands = driver::states::read_paused_clock(page).await?;
            let events = page.text_of("log", "Events, newest first").await?;

            page.press_keys("?").await?;
            page.find("dialog", "Legend and keyboard shortcuts").await?;
            page.click("tab", "Shortcuts").await?;
            page.wait_for_text("Play or pause").await?;
            page.wait_for_text("Step forward one event").await?;
            // Behind an open dialog the keys do nothing.
            page.press_keys(".").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Legend and keyboard shortcuts").await?;
            assert_eq!(page.text_of("timer", "Cluster time").await?, stands);
            assert_eq!(page.text_of("log", "Events, newest first").await?, events);

            page.tab_to("button", "Kill n1").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text_in("group", "n1", "Down").await?;
            let focused = page.focused_role_and_name().await?;
            assert_eq!(focused, ("button".to_owned(), "Restart n1".to_owned()));
            page.press_keys(Key::Enter + "").await?;
            page.find("button", "Kill n1").await?;
            Ok(())
        })
        .await
}

/// The main scenario: a leader, a write, the leader is lost, another one is elected, the write is
/// still there, and the first comes back.
#[tokio::test]
async fn the_main_scenario_needs_no_mouse() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&paused", async |page| {
            page.press_keys("]").await?;
            let first = page.wait_for_leader_except(&[]).await?;
            page.press_keys("k").await?;
            page.wait_for_focus("textbox", "Key").await?;
            page.press_keys("color").await?;
            page.tab_to("textbox", "Value").await?;
            page.press_keys("blue").await?;
            page.tab_to("button", "Set").await?;
            page.press_keys(Key::Enter + "").await?;
            page.press_keys(Key::Escape + "").await?;
            page.press_with_control("k").await?;
            page.wait_for_focus("combobox", "Question or command").await?;
            page.press_keys("play or" + Key::Enter).await?;
            page.wait_for_response("set color blue", "success").await?;

            // The leader's card by its number, and one of its keys.
            card(page, first).await?;
            page.press_keys("k").await?;
            page.wait_for_text_in("group", &format!("n{first}"), "Down").await?;
            page.wait_for_focus("group", &format!("n{first}")).await?;
            let second = page.wait_for_leader_except(&[first]).await?;
            page.press_keys("g").await?;
            page.wait_for_focus("group", &format!("n{second}")).await?;
            card(page, first).await?;
            page.press_keys("k").await?;
            page.wait_until("the restarted node", async || {
                Ok((!page.card_text(first).await?.contains("Down")).then_some(()))
            })
            .await?;
            page.wait_for_same_digest(&[1, 2, 3, 4, 5]).await?;

            // From a sentence to its instant, and back to the end.
            page.press_keys(" f").await?;
            page.wait_for_focus("searchbox", "Search the events").await?;
            page.press_keys(format!("n{second} becomes leader")).await?;
            page.wait_for_text("1 found").await?;
            page.tab_to("log", "Events, newest first").await?;
            page.press_keys(Key::Down + "").await?;
            let (role, name) = page.focused_role_and_name().await?;
            assert_eq!(role, "button");
            let instant = name.trim_start_matches("Go to ").trim_end_matches('s').to_owned();
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text_in("timer", "Cluster time", &instant).await?;
            page.wait_for_focus("log", "Events, newest first").await?;
            assert_eq!(page.current_leader().await?, Some(second));
            page.press_keys("n").await?;
            page.wait_for_same_digest(&[1, 2, 3, 4, 5]).await?;

            // The focused element disappears, and the focus stays in the page.
            card(page, first).await?;
            page.press_keys("x ").await?;
            page.wait_until_gone("group", &format!("n{first}")).await?;
            page.wait_for_focus("main", "Cluster view").await?;
            Ok(())
        })
        .await
}

/// Closing something returns the focus to where it was before.
#[tokio::test]
async fn what_is_closed_gives_the_focus_back() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            for (button, dialog) in [
                ("Lessons", "Lessons and challenges"),
                ("Help", "Legend and keyboard shortcuts"),
                ("New cluster (Faults drawer)", "New cluster"),
                ("Share…", "Share this run"),
                ("Saved runs…", "Saved runs"),
                ("Search", "Search"),
            ] {
                let is_in_menu = button == "Help" || button.ends_with('…');
                if is_in_menu {
                    page.click("button", "Menu").await?;
                }
                page.click("button", button).await?;
                page.find("dialog", dialog).await?;
                page.press_keys(Key::Escape + "").await?;
                page.wait_until_gone("dialog", dialog).await?;
                page.wait_for_focus("button", if is_in_menu { "Menu" } else { button }).await?;
            }

            // The list of messages, and the details of one.
            page.wait_until("a message in flight", async || {
                page.click("button", "Step").await?;
                page.press_keys("m").await?;
                let list = page.text_of("dialog", "Messages in flight").await?;
                page.press_keys(Key::Escape + "").await?;
                page.wait_for_focus("button", "Step").await?;
                Ok((!list.contains("No message")).then_some(()))
            })
            .await?;
            page.press_keys("m").await?;
            page.find("dialog", "Messages in flight").await?;
            page.press_keys(Key::Down + "").await?;
            page.press_keys(Key::Enter + "").await?;
            page.find("button", "Drop").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until("a closed card", async || {
                Ok(page.find_all("button", "Drop").await?.is_empty().then_some(()))
            })
            .await?;
            page.wait_for_focus("button", "Step").await?;

            // A notice of the page.
            page.select_option("What to jump to", "violation").await?;
            page.click("button", "Previous violation").await?;
            page.wait_for_text("There was no violation before this point.").await?;
            page.click("button", "OK: close this message").await?;
            page.wait_until_gone("button", "OK: close this message").await?;
            page.wait_for_focus("button", "Previous violation").await?;
            Ok(())
        })
        .await
}

/// The client of a request, the state of a disk, and voters.
#[tokio::test]
async fn a_client_a_disk_and_a_vote_need_no_mouse() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&paused", async |page| {
            page.press_keys("]").await?;
            let leader = page.wait_for_leader_except(&[]).await?;
            let (disk, voter) = (leader % 5 + 1, (leader + 1) % 5 + 1);
            page.press_keys("k").await?;
            page.wait_for_focus("textbox", "Key").await?;
            page.tab_to("button", "More").await?;
            page.press_keys(Key::Enter + "").await?;
            page.find("combobox", "Client").await?;
            page.tab_to("combobox", "Client").await?;
            page.press_keys("c2").await?;
            page.tab_to("combobox", "Send to").await?;
            page.press_keys(format!("n{leader}")).await?;
            page.tab_to("button", "Set").await?;
            page.press_keys(Key::Enter + "").await?;
            page.press_keys(Key::Escape + "").await?;

            card(page, disk).await?;
            page.press_keys(Key::Enter + "").await?;
            page.tab_to("combobox", &format!("n{disk}'s disk writes")).await?;
            page.press_keys("lying").await?;
            page.wait_for_text_in("group", &format!("n{disk}"), "disk lies").await?;
            page.wait_for_text_in("list", "The cluster now", &format!("disk of n{disk} lies"))
                .await?;
            page.wait_for_focus("combobox", &format!("n{disk}'s disk writes")).await?;

            // In a list of choices a digit chooses.
            page.tab_to("slider", &format!("n{disk}'s fsync time")).await?;
            card(page, voter).await?;
            page.press_keys("m").await?;
            page.tab_to("button", &format!("Demote n{voter}")).await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_focus("button", &format!("Actions for n{voter}")).await?;
            page.press_with_control("k").await?;
            page.wait_for_focus("combobox", "Question or command").await?;
            page.press_keys("play or" + Key::Enter).await?;
            // The request bar shows only the latest request, which is the demotion.
            page.click("tab", "Requests").await?;
            page.wait_for_response("as c2 set city Oslo", "success").await?;
            page.wait_for_text_in("group", &format!("n{voter}"), "Learner").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn hiding_or_closing_something_does_not_lose_a_focus_elsewhere() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            // The projector hides the panels.
            page.tab_to("slider", "Duplicates").await?;
            page.press_keys("p").await?;
            page.wait_for_focus("main", "Cluster view").await?;
            page.press_keys("p").await?;
            page.wait_for_focus("main", "Cluster view").await?;

            // Opened by a key, left by Tab.
            page.press_keys("m").await?;
            page.find("dialog", "Messages in flight").await?;
            page.tab_to("button", "Menu").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Messages in flight").await?;
            page.wait_for_focus("button", "Menu").await?;
            Ok(())
        })
        .await
}

/// If the focused element vanishes or refuses the focus, the stage gets it, so that keys keep
/// working.
#[tokio::test]
async fn the_stage_has_the_focus_of_what_vanishes() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            for (name, vanish) in [
                ("Step", "it.disabled = true"),
                ("Menu", "it.style.display = 'none'"),
                ("Data", "it.style.visibility = 'hidden'"),
                ("Lessons", "it.closest('header, .header').inert = true"),
                ("Add node", "it.remove()"),
            ] {
                let button = page.find("button", name).await?;
                page.driver().execute("arguments[0].focus()", vec![button.to_json()?]).await?;
                page.wait_for_focus("button", name).await?;
                page.run_js(&format!("const it = document.activeElement; {vanish}")).await?;
                page.wait_for_focus("main", "Cluster view").await?;
            }

            // A dialog whose opening button has disappeared meanwhile.
            page.open_app("?seed=42&paused").await?;
            page.click_menu_item("Share…").await?;
            page.click("button", "Show QR code").await?;
            // The dialog around it has a button of the same name.
            page.find("img", "QR code for this link").await?;
            page.tab_to("button", "Close").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_until_gone("img", "QR code for this link").await?;
            page.wait_for_focus("button", "Show QR code").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_for_focus("button", "Menu").await?;

            // If the user has cleared the focus, the page doesn't move it anywhere.
            page.run_js("document.activeElement.blur()").await?;
            page.run_js("document.querySelector('.transport').remove()").await?;
            page.wait_until("no focus", async || {
                let has = page.run_js("return document.activeElement === document.body").await?;
                Ok(has.as_bool().filter(|is| *is).map(|_| ()))
            })
            .await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_command_is_found_by_typing_and_a_line_is_completed() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.tab_to("button", "Menu").await?;
            page.press_keys(":").await?;
            page.wait_for_focus("combobox", "Question or command").await?;
            page.press_keys("n3 kill").await?;
            page.find("option", "Kill n3 kill n3").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text_in("group", "n3", "Down").await?;
            // The palette closes, and the focus returns.
            page.wait_for_focus("button", "Menu").await?;

            page.press_keys(":").await?;
            page.wait_for_focus("combobox", "Question or command").await?;
            page.press_keys("cut n1 -> n").await?;
            page.press_keys(Key::Down + (Key::Enter + "")).await?;
            page.wait_until("the completed line", async || {
                let field = page.find("combobox", "Question or command").await?;
                let line = field.prop("value").await?.unwrap_or_default();
                Ok((line.starts_with("cut n1 -> n") && line.ends_with(' ')).then_some(()))
            })
            .await?;
            let field = page.find("combobox", "Question or command").await?;
            field.send_keys(Key::Control + "a").await?;
            field.send_keys("kil n2 n3").await?;
            page.wait_for_text("did you mean kill n2 n3?").await?;
            let code =
                "return document.querySelector('#command-problem code:last-of-type').textContent";
            assert_eq!(page.run_js(code).await?, "kill n2 n3");
            field.send_keys(Key::Control + "a").await?;
            field.send_keys("partition n1 n9" + Key::Enter).await?;
            page.wait_for_text("There is no node n9").await?;
            field.send_keys(Key::Control + "a").await?;
            field.send_keys("partition n1 n2 | n4 n5" + Key::Enter).await?;
            page.wait_for_text_in("group", "n1", "side A").await?;
            page.wait_for_focus("button", "Menu").await?;
            page.press_keys(":").await?;
            page.wait_for_focus("combobox", "Question or command").await?;
            page.press_keys("legend and keyboard" + Key::Enter).await?;
            page.find("dialog", "Legend and keyboard shortcuts").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_for_focus("button", "Menu").await?;
            Ok(())
        })
        .await
}

async fn card(page: &Page, node: u32) -> WebDriverResult<()> {
    page.press_keys(node.to_string()).await?;
    page.wait_for_focus("group", &format!("n{node}")).await
}

/// The space bar plays and pauses wherever the focus is, and presses nothing; but it writes in a
/// field, ticks a box, and chooses in an open menu.
#[tokio::test]
async fn the_space_bar_plays_and_pauses_wherever_the_focus_is() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.find("button", "Play").await?;
            page.press_keys("]").await?;
            page.wait_for_leader_except(&[]).await?;
            let requests = async || {
                page.run_js("return document.querySelector('.request-answer')?.ariaLabel ?? null")
                    .await
            };
            let (plays, pauses) = ("Play", "Pause");
            for (role, name) in [
                ("button", "Set"),
                ("button", "Kill n1"),
                ("tab", "Checks"),
                ("slider", "Speed"),
                ("slider", "Timeline"),
                ("radio", "Logs"),
                ("button", "Lessons"),
                ("button", "Menu"),
            ] {
                let before = requests().await?;
                page.find(role, name).await?.focus().await?;
                for (shown, next) in [(plays, pauses), (pauses, plays)] {
                    page.find("button", shown).await?;
                    page.press_keys(" ").await?;
                    page.find("button", next).await?;
                }
                assert_eq!(requests().await?, before, "{name} is not pressed");
                page.wait_until_gone("group", "Menu").await?;
                page.find("button", "Kill n1").await?;
            }
            // In a field it is text, whether the cluster plays or not.
            for (shown, next) in [(plays, pauses), (pauses, plays)] {
                page.press_keys("k").await?;
                page.wait_for_focus("textbox", "Key").await?;
                page.press_keys("a b").await?;
                let typed = page.find("textbox", "Key").await?.prop("value").await?;
                assert!(typed.is_some_and(|typed| typed.ends_with("a b")), "it is typed");
                page.find("button", shown).await?;
                page.press_keys(Key::Escape + "").await?;
                page.press_keys(" ").await?;
                page.find("button", next).await?;
            }
            page.find("checkbox", "n1 on side A").await?.focus().await?;
            let ticked = async || page.find("checkbox", "n1 on side A").await?.is_selected().await;
            let before = ticked().await?;
            page.press_keys(" ").await?;
            assert_ne!(ticked().await?, before, "it ticks the box");
            page.find("button", plays).await?;
            page.click("button", "Actions for n2").await?;
            page.find("button", "Crash n2").await?.focus().await?;
            page.find("button", plays).await?;
            Ok(())
        })
        .await
}

/// Keys keep their meaning after something was closed, and while a panel is hidden.
#[tokio::test]
async fn the_next_key_does_what_it_says() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            // Back on the card, whose keys mean something else than those of the page.
            card(page, 2).await?;
            page.press_keys("m").await?;
            page.find("button", "Remove n2").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_for_focus("group", "n2").await?;
            page.press_keys("p").await?;
            page.wait_for_text_in("group", "n2", "Paused").await?;

            // Out of a field, where letters are text.
            page.press_keys("/").await?;
            page.wait_for_focus("textbox", "Console").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_for_focus("main", "Cluster view").await?;
            page.press_keys("?").await?;
            page.find("dialog", "Legend and keyboard shortcuts").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Legend and keyboard shortcuts").await?;

            // The arrow keys move beyond the first choice of an open list.
            page.run_js("document.querySelector('.other-views').focus()").await?;
            for key in [Key::Down, Key::Down, Key::Down, Key::Enter] {
                page.press_keys(key + "").await?;
            }
            page.find("main", "Clients").await?;
            page.press_keys("3").await?;
            page.wait_for_focus("group", "n3").await?;
            // Two branches side by side have cards too.
            page.press_keys("y4").await?;
            page.wait_for_focus("group", "n4").await?;
            page.find("region", "No branch selected").await?;
            page.press_keys("v").await?;

            // A refusal's notice is closed by Escape, or by the next action.
            for key in [Key::Escape + "", " ".into()] {
                page.press_keys("[").await?;
                page.wait_for_text("There was no election before this point.").await?;
                page.press_keys(key).await?;
                page.wait_until_gone("button", "OK: close this message").await?;
            }

            // The projector has no console.
            page.open_app("?seed=42&paused&projector").await?;
            page.press_keys("/").await?;
            page.wait_for_focus("textbox", "Console").await?;
            page.press_keys("kill n2" + Key::Enter).await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            Ok(())
        })
        .await
}
