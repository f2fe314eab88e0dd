//! Using the app on a touchscreen.

use driver::{Outcome, Window};

#[tokio::test]
async fn a_phone_can_set_a_key_and_kill_a_node_by_touch() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.resize(390, 664).await?;
            page.enable_touch().await?;
            page.open_app("?seed=42&speed=1000").await?;
            page.wait_for_leader_except(&[]).await?;

            page.tap("textbox", "Key").await?;
            page.fill("Key", "color").await?;
            page.tap("textbox", "Value").await?;
            page.fill("Value", "blue").await?;
            page.tap("button", "Set").await?;
            page.wait_for_response("set color blue", "success").await?;

            page.tap("button", "Actions for n1").await?;
            page.tap("button", "Kill n1").await?;
            page.wait_for_text_in("group", "n1", "Down").await?;
            Ok(())
        })
        .await
}

/// A touchscreen can't hover, so a button that appears only on hover could be tapped by accident.
#[tokio::test]
#[ignore = "thorough"]
async fn a_touchscreen_has_no_invisible_buttons_on_cards() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.enable_touch().await?;
            page.open_app("?seed=42&mode=watch&speed=1000").await?;
            page.wait_for_leader_except(&[]).await?;

            let count_transparent_buttons =
                "return [...document.querySelectorAll('.card button')].filter(it => \
                it.checkVisibility() && !it.checkVisibility({ opacityProperty: true })).length";
            assert_eq!(page.run_js(count_transparent_buttons).await?, 0);

            page.tap("button", "Kill n2").await?;
            page.wait_for_text_in("group", "n2", "Down").await?;

            // Tapping elsewhere on a card opens its menu instead of killing the node.
            page.tap("group", "n1").await?;
            page.find("button", "Take snapshot of n1").await?;
            assert!(!page.text_of("group", "n1").await?.contains("Down"));
            Ok(())
        })
        .await
}

/// Safari on iOS zooms in on a field whose text is smaller than 16 pixels.
#[tokio::test]
#[ignore = "thorough"]
async fn on_a_phone_no_field_has_small_text_and_data_points_to_its_other_columns() -> Outcome {
    const SMALL_FIELDS: &str =
        "return [...document.querySelectorAll('select, textarea, [type=text]')]
        .filter(it => it.checkVisibility() && parseFloat(getComputedStyle(it).fontSize) < 16)
        .map(it => it.outerHTML)";

    Window::PHONE
        .open("?seed=42&speed=1000", async |page| {
            page.wait_for_leader_except(&[]).await?;
            page.click("button", "Set").await?;
            page.wait_for_response("set city Oslo", "success").await?;
            page.click("button", "Pause").await?;
            assert_eq!(page.run_js(SMALL_FIELDS).await?, serde_json::json!([]));

            page.click("button", "Data").await?;
            page.find("combobox", "More views").await?;
            assert_eq!(page.run_js(SMALL_FIELDS).await?, serde_json::json!([]));
            page.wait_for_text("More columns").await?;
            Ok(())
        })
        .await
}
