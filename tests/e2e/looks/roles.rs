//! A card shows its node's role in full, whatever size the window gives the card.

use driver::states::{DisplayMode, Run, resize_and_wait_for_layout, state_named};
use driver::{Outcome, Window};
use serde_json::json;

use super::pictures::load_fonts;

const FIND_CLIPPED_ROLES: &str = "return [...document.querySelectorAll('.card-role')]
    .filter(role => role.scrollWidth > role.clientWidth)
    .map(role => `${role.textContent} in ${role.closest('.card').offsetWidth} px`)";

/// "Candidate" is the longest role, and "Down" shares its line with the wide *Restart* button.
#[tokio::test]
#[ignore = "thorough"]
async fn no_role_is_cut_off_during_an_election() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            Run::Election.open(page).await?;
            state_named("election").show(page, DisplayMode::Watch).await?;
            // This loads DejaVu Sans, the widest font that the app falls back to.
            load_fonts(page).await?;

            let mut clipped = Vec::new();
            for width in (1_000..=1_600).step_by(50) {
                for size in [(width, 720), (width, 900)] {
                    resize_and_wait_for_layout(page, size).await?;
                    let roles = page.run_js(FIND_CLIPPED_ROLES).await?;
                    if roles != json!([]) {
                        clipped.push(format!("{size:?}: {roles}"));
                    }
                }
            }
            assert_eq!(clipped, Vec::<String>::new());
            Ok(())
        })
        .await
}
