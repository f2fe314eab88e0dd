//! Using the app without a mouse: shortcuts and the command palette.

use driver::{Outcome, Page, Window};
use thirtyfour::Key;
use thirtyfour::error::WebDriverResult;

#[tokio::test]
#[ignore = "thorough"]
async fn keys_step_play_pause_open_help_and_kill_a_node() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            // `.` runs one event and stays paused.
            let start_time = page.text_of("timer", "Cluster time").await?;
            page.press_keys(".").await?;
            page.wait_for("another time after a step", async || {
                let now = page.text_of("timer", "Cluster time").await?;
                Ok(now != start_time)
            })
            .await?;
            page.find("button", "Play").await?;

            // Space plays and pauses.
            page.press_keys(" ").await?;
            page.fast_forward(page.wait_for_leader_except(&[])).await?;
            page.press_keys(" ").await?;
            page.find("button", "Play").await?;
            let paused_time = driver::states::read_paused_clock(page).await?;
            let events = page.text_of("log", "Events, newest first").await?;

            // `?` opens the help.
            page.press_keys("?").await?;
            page.find("dialog", "Legend and keyboard shortcuts").await?;
            page.click("tab", "Shortcuts").await?;
            page.wait_for_text("Play or pause").await?;
            page.wait_for_text("Step forward one event").await?;

            // Shortcuts are ignored while a dialog is open.
            page.press_keys(".").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Legend and keyboard shortcuts").await?;
            assert_eq!(page.text_of("timer", "Cluster time").await?, paused_time);
            assert_eq!(page.text_of("log", "Events, newest first").await?, events);

            // Enter kills and restarts a node, and the focus stays on its button.
            page.press_enter_on("button", "Kill n1").await?;
            page.wait_for_text_in("group", "n1", "Down").await?;
            let focused = page.focused_role_and_name().await?;
            assert_eq!(focused, ("button".to_owned(), "Restart n1".to_owned()));
            page.press_keys(Key::Enter + "").await?;
            page.find("button", "Kill n1").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_write_a_failover_and_a_rewind_need_no_mouse() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&paused", async |page| {
            // Jump to the first election, enter a write, and start playback from the palette.
            page.press_keys("]").await?;
            let first_leader = page.wait_for_leader_except(&[]).await?;
            page.press_keys("k").await?;
            page.wait_for_focus("textbox", "Key").await?;
            page.press_keys("color").await?;
            page.tab_to("textbox", "Value").await?;
            page.press_keys("blue").await?;
            page.press_enter_on("button", "Set").await?;
            page.press_keys(Key::Escape + "").await?;
            page.press_with_control("k").await?;
            page.wait_for_focus("combobox", "Question or command").await?;
            page.press_keys("play or" + Key::Enter).await?;
            page.wait_for_response("set color blue", "success").await?;

            // On a card, `k` kills or restarts the node. `g` goes to the leader's card.
            focus_card(page, first_leader).await?;
            page.press_keys("k").await?;
            page.wait_for_text_in("group", &format!("n{first_leader}"), "Down").await?;
            page.wait_for_focus("group", &format!("n{first_leader}")).await?;
            let second_leader = page.wait_for_leader_except(&[first_leader]).await?;
            page.press_keys("g").await?;
            page.wait_for_focus("group", &format!("n{second_leader}")).await?;
            focus_card(page, first_leader).await?;
            page.press_keys("k").await?;
            page.wait_for("the restarted node", async || {
                Ok(!page.card_text(first_leader).await?.contains("Down"))
            })
            .await?;
            page.wait_for_same_digest(&[1, 2, 3, 4, 5]).await?;

            // Pause, search the events for the second election, and jump to it.
            page.press_keys(" f").await?;
            page.wait_for_focus("searchbox", "Search the events").await?;
            page.press_keys(format!("n{second_leader} becomes leader")).await?;
            page.wait_for_text("1 found").await?;
            page.tab_to("log", "Events, newest first").await?;
            page.press_keys(Key::Down + "").await?;
            let (role, name) = page.focused_role_and_name().await?;
            assert_eq!(role, "button");
            let instant = name.trim_start_matches("Go to ").trim_end_matches('s').to_owned();
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text_in("timer", "Cluster time", &instant).await?;
            page.wait_for_focus("log", "Events, newest first").await?;
            assert_eq!(page.current_leader().await?, Some(second_leader));

            // `n` returns to the present.
            page.press_keys("n").await?;
            page.wait_for_same_digest(&[1, 2, 3, 4, 5]).await?;

            // Remove the focused node with `x` and play. The focus moves to the cluster view.
            focus_card(page, first_leader).await?;
            page.press_keys("x ").await?;
            page.wait_until_gone("group", &format!("n{first_leader}")).await?;
            page.wait_for_focus("main", "Cluster view").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn choosing_a_client_breaking_a_disk_and_demoting_need_no_mouse() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&paused", async |page| {
            page.press_keys("]").await?;
            let leader = page.wait_for_leader_except(&[]).await?;
            let faulty_node = leader % 5 + 1;
            let voter = (leader + 1) % 5 + 1;

            // Send a write to the leader as client c2.
            page.press_keys("k").await?;
            page.wait_for_focus("textbox", "Key").await?;
            page.press_enter_on("button", "More").await?;
            page.find("combobox", "Client").await?;
            page.tab_to("combobox", "Client").await?;
            page.press_keys("c2").await?;
            page.tab_to("combobox", "Send to").await?;
            page.press_keys(format!("n{leader}")).await?;
            page.press_enter_on("button", "Set").await?;
            page.press_keys(Key::Escape + "").await?;

            // Open one follower in the inspector, and make its disk lie.
            focus_card(page, faulty_node).await?;
            page.press_keys(Key::Enter + "").await?;
            page.tab_to("combobox", &format!("n{faulty_node}'s disk writes")).await?;
            page.press_keys("lying").await?;
            page.wait_for_text_in("group", &format!("n{faulty_node}"), "disk lies").await?;
            page.wait_for_text_in(
                "list",
                "The cluster now",
                &format!("disk of n{faulty_node} lies"),
            )
            .await?;
            page.wait_for_focus("combobox", &format!("n{faulty_node}'s disk writes")).await?;

            // Leave the dropdown first, where a digit would select an option instead of a card.
            page.tab_to("slider", &format!("n{faulty_node}'s fsync time")).await?;

            // Demote another follower from its menu.
            focus_card(page, voter).await?;
            page.press_keys("m").await?;
            page.press_enter_on("button", &format!("Demote n{voter}")).await?;
            page.wait_for_focus("button", &format!("Actions for n{voter}")).await?;

            // Start playback, so that both requests complete.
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
async fn the_palette_finds_completes_and_corrects_commands() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            // The words of a command can be typed in any order.
            page.tab_to("button", "Menu").await?;
            page.press_keys(":").await?;
            page.wait_for_focus("combobox", "Question or command").await?;
            page.press_keys("n3 kill").await?;
            page.find("option", "Kill n3 kill n3").await?;
            page.press_keys(Key::Enter + "").await?;
            page.wait_for_text_in("group", "n3", "Down").await?;

            // The palette closes, and the focus returns.
            page.wait_for_focus("button", "Menu").await?;

            // Choosing a suggestion completes a partial command.
            page.press_keys(":").await?;
            page.wait_for_focus("combobox", "Question or command").await?;
            page.press_keys("cut n1 -> n").await?;
            page.press_keys(Key::Down + (Key::Enter + "")).await?;
            page.wait_for("the completed line", async || {
                let field = page.find("combobox", "Question or command").await?;
                let line = field.prop("value").await?.unwrap_or_default();
                Ok(line.starts_with("cut n1 -> n") && line.ends_with(' '))
            })
            .await?;
            let field = page.find("combobox", "Question or command").await?;

            // A typo gets a correction, which is formatted as code.
            field.send_keys(Key::Control + "a").await?;
            field.send_keys("kil n2 n3").await?;
            page.wait_for_text("did you mean kill n2 n3?").await?;
            let code =
                "return document.querySelector('#command-problem code:last-of-type').textContent";
            assert_eq!(page.run_js(code).await?, "kill n2 n3");

            // An invalid command leaves the palette open, and a valid one closes it.
            field.send_keys(Key::Control + "a").await?;
            field.send_keys("partition n1 n9" + Key::Enter).await?;
            page.wait_for_text("There is no node n9").await?;
            field.send_keys(Key::Control + "a").await?;
            field.send_keys("partition n1 n2 | n4 n5" + Key::Enter).await?;
            page.wait_for_text_in("group", "n1", "side A").await?;
            page.wait_for_focus("button", "Menu").await?;

            // A dialog that the palette opened returns the focus too.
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

/// Focuses a node's card by typing its number.
async fn focus_card(page: &Page, node: u32) -> WebDriverResult<()> {
    page.press_keys(node.to_string()).await?;
    page.wait_for_focus("group", &format!("n{node}")).await
}

#[tokio::test]
#[ignore = "thorough"]
async fn space_toggles_playback_unless_the_focused_control_needs_it() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.find("button", "Play").await?;
            page.press_keys("]").await?;
            page.wait_for_leader_except(&[]).await?;
            let latest_response = async || {
                page.run_js("return document.querySelector('.request-answer')?.ariaLabel ?? null")
                    .await
            };

            // On these controls, Space toggles playback without activating the control.
            for (role, name) in [("slider", "Speed"), ("slider", "Timeline"), ("radio", "Logs")] {
                let before = latest_response().await?;
                page.find(role, name).await?.focus().await?;
                for (shown, next) in [("Play", "Pause"), ("Pause", "Play")] {
                    page.find("button", shown).await?;
                    page.press_keys(" ").await?;
                    page.find("button", next).await?;
                }
                assert_eq!(latest_response().await?, before, "{name} is not pressed");
                page.wait_until_gone("group", "Menu").await?;
                page.find("button", "Kill n1").await?;
            }

            // It presses a button that the user has reached with the keyboard.
            page.find("button", "Kill n1").await?.focus().await?;
            page.press_keys(" ").await?;
            page.find("button", "Restart n1").await?;
            page.find("button", "Play").await?;

            // Right after a click, it toggles playback instead of repeating the click.
            page.click("button", "Restart n1").await?;
            page.find("button", "Kill n1").await?;
            for next in ["Pause", "Play"] {
                page.press_keys(" ").await?;
                page.find("button", next).await?;
                page.find("button", "Kill n1").await?;
            }

            // In a text field, it types a space, whether or not the cluster is playing.
            for (shown, next) in [("Play", "Pause"), ("Pause", "Play")] {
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

            // On a checkbox, it toggles the box.
            page.find("checkbox", "n1 on side A").await?.focus().await?;
            let is_checked =
                async || page.find("checkbox", "n1 on side A").await?.is_selected().await;
            let before = is_checked().await?;
            page.press_keys(" ").await?;
            assert_ne!(is_checked().await?, before, "it ticks the box");
            page.find("button", "Play").await?;

            // Opening a node's menu and focusing an item doesn't start playback.
            page.click("button", "Actions for n2").await?;
            page.find("button", "Kill n2 during a write").await?.focus().await?;
            page.find("button", "Play").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn shortcuts_keep_working_after_leaving_a_menu_field_or_view() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            // Closing a card's menu returns to the card, where `p` pauses the node instead of
            // starting projector mode.
            focus_card(page, 2).await?;
            page.press_keys("m").await?;
            page.find("button", "Remove n2").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_for_focus("group", "n2").await?;
            page.press_keys("p").await?;
            page.wait_for_text_in("group", "n2", "Paused").await?;

            // Escape leaves the console, so `?` is a shortcut again.
            page.press_keys("/").await?;
            page.wait_for_focus("textbox", "Console").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_for_focus("main", "Cluster view").await?;
            page.press_keys("?").await?;
            page.find("dialog", "Legend and keyboard shortcuts").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_until_gone("dialog", "Legend and keyboard shortcuts").await?;

            // The arrow keys can move past the first option in the list of views.
            page.run_js("document.querySelector('.other-views').focus()").await?;
            for key in [Key::Down, Key::Down, Key::Down, Key::Enter] {
                page.press_keys(key + "").await?;
            }
            page.find("main", "Clients").await?;

            // A digit focuses a card even from a view that has no cards.
            page.press_keys("3").await?;
            page.wait_for_focus("group", "n3").await?;

            // *Two branches* (`y`) has its own cards, so a digit stays in that view.
            page.press_keys("y4").await?;
            page.wait_for_focus("group", "n4").await?;
            page.find("region", "No branch selected").await?;
            page.press_keys("v").await?;

            // Either Escape or the next action dismisses an error notice.
            for key in [Key::Escape + "", " ".into()] {
                page.press_keys("[").await?;
                page.wait_for_text("There was no election before this point.").await?;
                page.press_keys(key).await?;
                page.wait_until_gone("button", "OK: close this message").await?;
            }

            // Projector mode hides the console, but `/` still opens it.
            page.open_app("?seed=42&paused&projector").await?;
            page.press_keys("/").await?;
            page.wait_for_focus("textbox", "Console").await?;
            page.press_keys("kill n2" + Key::Enter).await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            Ok(())
        })
        .await
}
