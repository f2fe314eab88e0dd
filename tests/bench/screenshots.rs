//! Takes screenshots of a release build of the app, for design reviews and for the manual.
//!
//! `cargo xtask screenshots` runs this. Most screenshots show one of the known states in
//! `tests/support/driver/src/states`. To take only some of them, list their names, as in
//! `KVORUM_STATE=charts,film`.

use std::path::{Path, PathBuf};
use std::{env, fs};

use driver::states::{
    DisplayMode, STATES, State, WindowSize, resize_and_wait_for_layout, screenshot_name,
    set_scheme_and_wait_for_paint, wait_for_frames,
};
use driver::{ColorScheme, KvorumServer, Outcome, Page, Window, files};
use thirtyfour::error::WebDriverResult;

use crate::{film, first_screen, tutorial};

const SIZES: [WindowSize; 3] = [(1440, 900), (1280, 720), (390, 844)];

pub(crate) async fn run() -> Outcome {
    let folder = env::var_os("KVORUM_PICTURES").map(PathBuf::from);
    let folder = folder.expect("set KVORUM_PICTURES, or run `cargo xtask screenshots`");
    fs::create_dir_all(&folder)?;
    Window::LAPTOP
        .with_site(async |page| {
            let only = env::var("KVORUM_STATE").ok();
            let wanted =
                |name: &str| only.as_ref().is_none_or(|only| only.split(',').any(|it| it == name));
            let mut open_run = None;
            let mut previous_display = None;
            for state in STATES.iter().filter(|state| wanted(state.name)) {
                if open_run != Some(state.run) {
                    state.run.open(page).await?;
                    open_run = Some(state.run);
                }
                let display = display_mode(state);
                if previous_display != Some(display) {
                    close_dialogs(page).await?;
                    previous_display = Some(display);
                }
                state.show(page, display).await?;
                take(page, &folder, |size, scheme| state.screenshot_name(size, scheme)).await?;
            }
            if wanted("film") {
                film::record(page, &folder.join("film.gif")).await?;
            }
            if wanted("first screen") {
                of_first_screen(page, &folder).await?;
            }
            if wanted("tutorial") {
                of_tutorial(page, &folder).await?;
            }
            if wanted("etcd") {
                of_real_processes(page, &folder).await?;
            }
            Ok(())
        })
        .await
}

/// Most screenshots have both drawers open, since that's when space is tightest. The ones in the
/// manual show the app as a reader will find it.
fn display_mode(state: &State) -> DisplayMode {
    match state.name {
        "projector" | "the spotlight" | "no spotlight" => DisplayMode::Projector,
        "partition" | "a famous run" | "a question" | "a challenge" | "the blackboard"
        | "the comparison" | "the desk" => DisplayMode::Watch,
        _ => DisplayMode::Study,
    }
}

/// Closes any dialogs, because they block the shortcuts that change the display mode.
async fn close_dialogs(page: &Page) -> WebDriverResult<()> {
    page.run_js("document.querySelectorAll('dialog[open]').forEach(it => it.close())").await?;
    wait_for_frames(page, 2).await
}

/// The first screen, while a second write is being replicated.
async fn of_first_screen(page: &Page, folder: &Path) -> Outcome {
    first_screen::open_with_leader(page, "first-screen").await?;
    page.click("button", "Set").await?;
    first_screen::step_until(page, first_screen::APPLIED_VALUE, 5).await?;

    page.fill("Value", "Rome").await?;
    page.click("button", "Set").await?;
    first_screen::step_until(page, ".block[data-entry='3'][data-safety=disk]", 1).await?;
    take(page, folder, |size, scheme| screenshot_name("first-screen", size, scheme)).await?;
    Ok(())
}

/// The failing run that the tutorial for `kvorum test` finds.
async fn of_tutorial(page: &Page, folder: &Path) -> Outcome {
    let temporary = tempfile::tempdir()?;
    let _server = tutorial::open_failing_run(page, temporary.path()).await?;
    take(page, folder, |size, scheme| screenshot_name("tutorial", size, scheme)).await?;
    Ok(())
}

/// Three real etcd processes: the leader is cut off, and the others have elected another.
async fn of_real_processes(page: &Page, folder: &Path) -> Outcome {
    let temporary = tempfile::tempdir()?;
    let (etcd, data) = (env::var("ETCD")?, temporary.path().display().to_string());
    let arguments = [
        "--etcd",
        &etcd,
        "--page",
        &files::app_folder(),
        "--data",
        &data,
        "--fast",
        "--latency",
        "250",
    ];
    let (_hub, addresses) = KvorumServer::start(&arguments, 1).await;
    page.open_app_at(&format!("{}/?mode=watch", addresses[0])).await?;
    let leader = page.wait_for_leader_except(&[]).await?;
    page.click("button", "Set").await?;
    page.wait_for_response("set city Oslo", "success").await?;
    page.click("button", "Split network").await?;
    page.wait_for_leader_except(&[leader]).await?;
    take(page, folder, |size, scheme| screenshot_name("etcd", size, scheme)).await?;
    Ok(())
}

/// Takes the pictures of the page as it is: all sizes, light and dark.
async fn take(
    page: &Page,
    folder: &Path,
    name: impl Fn(WindowSize, ColorScheme) -> String,
) -> WebDriverResult<()> {
    for scheme in [ColorScheme::Light, ColorScheme::Dark] {
        set_scheme_and_wait_for_paint(page, scheme).await?;
        for size in SIZES {
            resize_and_wait_for_layout(page, size).await?;
            let file = folder.join(name(size, scheme));
            page.save_screenshot(&file).await?;
            println!("{}", file.display());
        }
    }
    // Restore the size and the scheme that the next state expects.
    page.resize(SIZES[0].0, SIZES[0].1).await?;
    page.emulate_media(ColorScheme::Light, true).await
}
