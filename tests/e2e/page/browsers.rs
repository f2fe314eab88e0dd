//! Browser features that affect the app: a second tab, *Back*, printing, and forced dark modes.

use driver::stories::show_more_ways_to_share;
use driver::{Outcome, Window};
use kvorum_course::EXERCISES;
use serde_json::json;

#[tokio::test]
#[ignore = "thorough"]
async fn an_exercise_offers_the_program_that_another_tab_saved() -> Outcome {
    Window::LAPTOP
        .open("?mode=code&stage=1", async |page| {
            page.wait_for_program(&EXERCISES[0].start()).await?;
            page.paste_program("// first version").await?;

            // Simulate a second tab, which would write to the same key.
            page.run_js(
                "const key = Object.keys(localStorage)
                     .find((key) => localStorage[key].includes('// first version'));
                 localStorage[key] = localStorage[key].replace('// first version', '// newer work');",
            )
            .await?;

            // After a conflicting edit, both versions are still available.
            page.paste_program("// first version, edited").await?;
            page.reload().await?;
            for program in ["// newer work", "// first version, edited"] {
                page.click("button", "Switch to the other version").await?;
                page.wait_for_program(program).await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn back_closes_nested_dialogs_without_adding_history_entries() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.find("group", "n1").await?;
            page.press_keys("s").await?;
            show_more_ways_to_share(page).await?;
            page.click("button", "Show QR code").await?;
            let has_dialog_count =
                "(count) => document.querySelectorAll('dialog:modal').length === count";
            page.wait_for_js("two dialogs", has_dialog_count, &[json!(2)]).await?;

            // Record any new history entry while going back twice.
            page.run_js("history.pushState = () => { window.hasPushed = true }").await?;
            for count in [1, 0] {
                page.run_js("history.back()").await?;
                page.wait_for_js("one dialog fewer", has_dialog_count, &[json!(count)]).await?;
            }
            assert_eq!(page.run_js("return window.hasPushed === true").await?, json!(false));
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn a_printed_lesson_keeps_its_cards_and_fills() -> Outcome {
    Window::LAPTOP
        .open("?lesson=who-leads", async |page| {
            page.find("region", "Guide").await?;

            page.run_js("dispatchEvent(new Event('beforeprint'))").await?;
            let cdp = page.driver().cdp();
            cdp.send_raw("Emulation.setEmulatedMedia", json!({ "media": "print" })).await?;

            let fits_with_exact_colors = "() => {
                const stage = document.querySelector('.stage').getBoundingClientRect();
                const cards = [...document.querySelectorAll('.card')];
                return stage.width <= 960 && stage.height <= 481 && cards.every((card) => {
                    const { right, bottom } = card.getBoundingClientRect();
                    const isExact = getComputedStyle(card).webkitPrintColorAdjust === 'exact';
                    return isExact && right <= stage.right && bottom <= stage.bottom;
                });
            }";
            page.wait_for_js("a cluster that fits the paper", fits_with_exact_colors, &[]).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_light_theme_opts_out_of_forced_dark_modes() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.find("group", "n1").await?;

            // `t` switches from the system's theme to the light one.
            page.press_keys("t").await?;
            let opts_out = "() => !!document.querySelector('meta[name=darkreader-lock]')
                && getComputedStyle(document.documentElement).colorScheme.includes('only')";
            page.wait_for_js("both opt-outs", opts_out, &[]).await?;
            Ok(())
        })
        .await
}
