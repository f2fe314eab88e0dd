//! Where the focus goes when something closes or disappears.

use driver::stories::show_more_ways_to_share;
use driver::{Outcome, Window};
use thirtyfour::Key;

#[tokio::test]
async fn closing_a_dialog_or_notice_restores_the_focus() -> Outcome {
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

            // Step until a message is in flight.
            page.wait_for("a message in flight", async || {
                page.click("button", "Step").await?;
                page.press_keys("m").await?;
                let list = page.text_of("dialog", "Messages in flight").await?;
                page.press_keys(Key::Escape + "").await?;
                page.wait_for_focus("button", "Step").await?;
                Ok(!list.contains("No message"))
            })
            .await?;

            // Open that message's details from the list, and close them.
            page.press_keys("m").await?;
            page.find("dialog", "Messages in flight").await?;
            page.press_keys(Key::Down + "").await?;
            page.press_keys(Key::Enter + "").await?;
            page.find("button", "Drop").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_for("a closed card", async || {
                Ok(page.find_all("button", "Drop").await?.is_empty())
            })
            .await?;
            page.wait_for_focus("button", "Step").await?;

            // Dismiss a notice.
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

#[tokio::test]
#[ignore = "thorough"]
async fn hiding_a_panel_or_closing_a_list_does_not_lose_the_focus() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            // Projector mode hides the focused slider, so the cluster view takes the focus.
            page.tab_to("slider", "Duplicates").await?;
            page.press_keys("p").await?;
            page.wait_for_focus("main", "Cluster view").await?;
            page.press_keys("p").await?;
            page.wait_for_focus("main", "Cluster view").await?;

            // If you've already tabbed out of the message list, closing it doesn't move the focus.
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

/// Shortcuts keep working after the focused element is disabled, hidden, or removed.
#[tokio::test]
#[ignore = "thorough"]
async fn the_cluster_view_takes_the_focus_when_the_focused_element_disappears() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            for (name, make_unfocusable) in [
                ("Step", "it.disabled = true"),
                ("Menu", "it.style.display = 'none'"),
                ("Data", "it.style.visibility = 'hidden'"),
                ("Lessons", "it.closest('header, .header').inert = true"),
                ("Add node", "it.remove()"),
            ] {
                let button = page.find("button", name).await?;
                page.driver().execute("arguments[0].focus()", vec![button.to_json()?]).await?;
                page.wait_for_focus("button", name).await?;
                page.run_js(&format!("const it = document.activeElement; {make_unfocusable}"))
                    .await?;
                page.wait_for_focus("main", "Cluster view").await?;
            }

            // Nested dialogs return the focus one at a time. *Share…* is hidden in the closed menu
            // by then, so *Menu* gets it.
            page.open_app("?seed=42&paused").await?;
            page.click_menu_item("Share…").await?;
            show_more_ways_to_share(page).await?;
            page.click("button", "Show QR code").await?;

            // Wait for the inner dialog, because the outer one has a *Close* button too.
            page.find("img", "QR code for this link").await?;
            page.press_enter_on("button", "Close").await?;
            page.wait_until_gone("img", "QR code for this link").await?;
            page.wait_for_focus("button", "Show QR code").await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_for_focus("button", "Menu").await?;

            // If the user has cleared the focus, the page doesn't move it anywhere.
            page.run_js("document.activeElement.blur()").await?;
            page.run_js("document.querySelector('.transport').remove()").await?;
            page.wait_for("no focus", async || {
                let is_on_body =
                    page.run_js("return document.activeElement === document.body").await?;
                Ok(is_on_body == true)
            })
            .await?;
            Ok(())
        })
        .await
}
