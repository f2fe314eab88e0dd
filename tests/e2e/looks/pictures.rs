//! Known states look as before. The pictures to compare with are in `tests/data/pictures`.
//!
//! An intended change is accepted with `cargo xtask screenshots --accept` (which sets
//! `KVORUM_ACCEPT`), and the new pictures are reviewed with the change. The cluster is paused, the
//! seed is fixed, and the test brings its own fonts, so that the pictures don't depend on a
//! machine's fonts or on how it draws them.
//!
//! If a state looks different, the test reports which one, how much and where, and writes the new
//! picture and a picture of the difference below `target/`.

use std::collections::BTreeSet;
use std::error::Error;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};
use std::{env, fs};

use base64ct::{Base64, Encoding};
use driver::states::DisplayMode::{self, Projector, Study};
use driver::states::{Run, WindowSize, resize_and_wait_for_layout, state_named, wait_for_frames};
use driver::{ColorScheme, Page};
use serde_json::{Value, json};
use similarity::{
    Difference, RgbaImage, decode_and_downscale, decode_png, encode_compact_png, visible_difference,
};
use test_support::folder::list_entries;
use thirtyfour::error::WebDriverResult;

type Failure = Box<dyn Error + Send + Sync>;

const LAPTOP: WindowSize = (1440, 900);
const SMALL: WindowSize = (1280, 720);
const PHONE: WindowSize = (390, 844);

/// In the order in which they are shown.
const BASELINES: [(&str, DisplayMode, ColorScheme, &[WindowSize]); 11] = [
    ("leader", Study, ColorScheme::Light, &[LAPTOP]),
    ("election", Study, ColorScheme::Dark, &[SMALL]),
    ("partition", Study, ColorScheme::Light, &[LAPTOP, PHONE]),
    ("matrix", Study, ColorScheme::Light, &[LAPTOP]),
    ("unordered", Study, ColorScheme::Light, &[LAPTOP]),
    ("inspector", Study, ColorScheme::Dark, &[SMALL]),
    ("charts", Study, ColorScheme::Dark, &[SMALL]),
    ("spacetime", Study, ColorScheme::Dark, &[SMALL]),
    ("projector", Projector, ColorScheme::Light, &[SMALL]),
    ("twentyfive", Study, ColorScheme::Dark, &[SMALL, PHONE]),
    ("fiftyone", Study, ColorScheme::Light, &[LAPTOP, PHONE]),
];

/// The page has settled when it looks the same after this many frames.
const STILL_FRAMES: u32 = 30;

/// A run that was played in real time has a caption about the events of its last frame, which
/// depend on the machine's speed.
const HIDE_CAPTION: &str = "const sheet = new CSSStyleSheet();
    sheet.replaceSync('.page:not([data-projector]) .caption > :not(.suggestion) { opacity: 0 }');
    document.adoptedStyleSheets.push(sheet);";

/// Whether the new pictures replace the stored ones instead of being compared.
pub(super) fn are_accepted() -> bool {
    env::var_os("KVORUM_ACCEPT").is_some()
}

/// Compares the states of the open run with their pictures. Returns a report of the differences.
pub(super) async fn compare(page: &Page, run: Run) -> Result<String, Failure> {
    let baselines = BASELINES.into_iter().filter(|(name, ..)| state_named(name).run == run);
    let mut changed = Vec::new();
    for (index, (name, mode, scheme, sizes)) in baselines.enumerate() {
        page.resize(LAPTOP.0, LAPTOP.1).await?;
        if index > 0 {
            // Switch back to the events tab; the previous state's tab would stay open.
            page.press_keys("e").await?;
        }
        state_named(name).show(page, mode).await?;
        page.emulate_media(scheme, true).await?;
        if index == 0 {
            load_fonts(page).await?;
            page.run_js(HIDE_CAPTION).await?;
        }
        refresh_canvas_styles(page).await?;
        page.run_js("document.activeElement.blur()").await?;
        for size in sizes {
            resize_and_wait_for_layout(page, *size).await?;
            changed.extend(
                compare_one(page, &state_named(name).screenshot_name(*size, scheme)).await?,
            );
        }
    }
    page.run_js("document.adoptedStyleSheets = []").await?;
    page.emulate_media(ColorScheme::Light, true).await?;
    refresh_canvas_styles(page).await?;
    if changed.is_empty() {
        return Ok(String::new());
    }
    let changed = changed.join("\n");
    if are_accepted() {
        println!("accepted:\n{changed}");
        return Ok(String::new());
    }
    Ok(format!("the page looks different:\n{changed}\n{HOW_TO_ACCEPT}\n"))
}

/// With `--accept`, this deletes the obsolete screenshots instead of failing. The name has to
/// start with `known_states_look`, which is how xtask selects the screenshot tests.
#[test]
fn known_states_look_at_every_stored_screenshot() {
    let expected = BASELINES.iter().flat_map(|(name, _, scheme, sizes)| {
        sizes.iter().map(|size| state_named(name).screenshot_name(*size, *scheme))
    });
    let expected: BTreeSet<String> = expected.collect();
    let stored = baseline_names();
    let obsolete: Vec<&String> = stored.difference(&expected).collect();

    if are_accepted() {
        for name in obsolete {
            fs::remove_file(baseline_folder().join(name)).expect("it can be removed");
        }
    } else {
        assert!(obsolete.is_empty(), "no known state has these pictures any more: {obsolete:?}");
    }
}

const HOW_TO_ACCEPT: &str =
    "Look at them. If that is how it is to look now: cargo xtask screenshots --accept";

/// Compares the page with the stored picture of this name. Returns a report of a difference, or
/// stores the new picture if it is accepted.
async fn compare_one(page: &Page, name: &str) -> Result<Option<String>, Failure> {
    let baseline = read_baseline(name)?;
    let differs = |screenshot: &[u8]| {
        let new = decode_and_downscale(screenshot).expect("a screenshot is a PNG file");
        baseline.as_ref().is_none_or(|baseline| visible_difference(baseline, &new).is_some())
    };
    page.render_full_viewport().await?;
    let mut previous = Vec::new();
    let matches_or_settles = async || {
        let screenshot = page.driver().screenshot_as_png().await?;
        if !differs(&screenshot) {
            return Ok(Some(None));
        }
        if screenshot == previous {
            return Ok(Some(Some(screenshot)));
        }
        previous = screenshot;
        wait_for_frames(page, STILL_FRAMES).await.map(|()| None)
    };
    let what = format!("a page that looks like {name}, or stands still");
    let Some(screenshot) = page.wait_until(&what, matches_or_settles).await? else {
        return Ok(None);
    };
    let new = decode_and_downscale(&screenshot)?;
    let found = baseline.and_then(|baseline| visible_difference(&baseline, &new));
    if are_accepted() {
        fs::create_dir_all(baseline_folder())?;
        fs::write(baseline_folder().join(name), encode_compact_png(&new)?)?;
    }
    report(name, &screenshot, found).map(Some)
}

/// Writes the pictures of a difference, and returns where they are.
fn report(name: &str, screenshot: &[u8], found: Option<Difference>) -> Result<String, Failure> {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("pictures");
    fs::create_dir_all(&folder)?;
    let new = folder.join(name);
    fs::write(&new, screenshot)?;
    let Some(Difference {
        pixel_count: pixels,
        percent,
        bounding_box: [left, top, right, bottom],
        picture,
    }) = found
    else {
        return Ok(format!("{name}: no picture of it is kept; it looks like {}", new.display()));
    };
    let marked = folder.join(name.replace(".png", "-difference.png"));
    picture.save(&marked)?;
    let (was, new, marked) = (baseline_folder().join(name), new.display(), marked.display());
    Ok(format!(
        "{name}: {pixels} pixels ({percent:.2} %) differ, from {left},{top} to \
         {right},{bottom}\n    it was  {}\n    it is   {new}\n    in red  {marked}",
        was.display()
    ))
}

/// The stored picture of this name.
fn read_baseline(name: &str) -> Result<Option<RgbaImage>, Failure> {
    match fs::read(baseline_folder().join(name)) {
        Ok(bytes) => Ok(Some(decode_png(&bytes)?)),
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error.into()),
    }
}

fn baseline_names() -> BTreeSet<String> {
    let name = |file: &PathBuf| file.file_name().expect("a name").to_string_lossy().into_owned();
    list_entries(baseline_folder()).iter().map(name).collect()
}

fn baseline_folder() -> PathBuf {
    Path::new(env!("REPOSITORY")).join("tests/data/pictures")
}

/// Sets the page in the test's own fonts, without hinting, and hides the blinking caret.
pub(super) async fn load_fonts(page: &Page) -> WebDriverResult<()> {
    let face = |family: &str, weight: &str, font: &[u8]| -> Value {
        json!([family, weight, Base64::encode_string(font)])
    };
    let faces = json!([
        face("Kept Sans", "400", dejavu::sans::regular()),
        face("Kept Sans", "700", dejavu::sans::bold()),
        face("Kept Mono", "400", dejavu::sans_mono::regular()),
        face("Kept Mono", "700", dejavu::sans_mono::bold()),
    ]);
    // From bytes, since the page's security policy does not allow fonts from the network.
    let script = r#"const [faces, done] = arguments;
        const load = ([family, weight, font]) => {
            const bytes = Uint8Array.from(atob(font), letter => letter.charCodeAt(0));
            return new FontFace(family, bytes, { weight }).load();
        };
        Promise.all(faces.map(load)).then(faces => {
            faces.forEach(face => document.fonts.add(face));
            const sheet = new CSSStyleSheet();
            sheet.replaceSync(`:root { --sans: "Kept Sans"; --mono: "Kept Mono" }
                * {
                    text-rendering: geometricPrecision !important;
                    caret-color: transparent !important
                }`);
            document.adoptedStyleSheets.push(sheet);
            // A canvas ignores that style, and the headless shell hints its text more than
            // Chromium does.
            const context = CanvasRenderingContext2D.prototype;
            for (const name of ["fillText", "strokeText", "measureText"]) {
                const own = context[name];
                context[name] = function (...values) {
                    this.textRendering =
                        document.adoptedStyleSheets.includes(sheet) ? "geometricPrecision" : "auto";
                    return own.apply(this, values);
                };
            }
            done();
        });"#;
    page.driver().execute_async(script, vec![faces]).await.map(drop)
}

/// The canvases read the styles again when the theme changes: cycles through the themes once.
async fn refresh_canvas_styles(page: &Page) -> WebDriverResult<()> {
    let next =
        "const next = () => document.dispatchEvent(new KeyboardEvent('keydown', { key: 't' }));
        [1, 2, 3].forEach(next);";
    page.run_js(next).await.map(drop)
}
