//! Layout from a phone to a laptop: nothing overflows, and no card covers another.

use driver::layout::{FIND_TRUNCATED_CONTROLS, poll_cards_fit};
use driver::states::{WindowSize, link_to_run_with_violation, resize_and_wait_for_layout};
use driver::{ColorScheme, Outcome, Page, Window};
use kvorum_raft::Rule;
use serde_json::{Value, json};
use test_support::sweep;
use thirtyfour::ElementRect;
use thirtyfour::error::WebDriverResult;

use super::MEASURE;

const SIZES: [(u32, u32); 5] = [(390, 844), (844, 390), (768, 1024), (1280, 720), (1440, 900)];
const VIOLATION_CHIP: &str = "Safety violated: committed entry lost. Show the checks";

#[tokio::test]
async fn cards_have_room_on_every_screen() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            for nodes in [3, 5, 7, 25, 51] {
                page.resize(1440, 900).await?;
                page.submit_console_command(&format!("cluster {nodes} seed 42")).await?;
                page.wait_for_text_in("list", "The cluster now", &format!("of {nodes}")).await?;
                for (width, height) in SIZES {
                    page.resize(width, height).await?;
                    let context = format!("{nodes} nodes at {width}x{height}");
                    page.wait_until(&format!("cards on the stage with {context}"), async || {
                        poll_cards_fit(page, nodes, f64::from(width)).await
                    })
                    .await?;
                }
            }
            Ok(())
        })
        .await
}

/// The smallest screen that WCAG demands, and common small phones.
#[tokio::test]
async fn the_smallest_phones_have_all_of_it_and_a_stage() -> Outcome {
    Window { width: 320, height: 568, ..Window::LAPTOP }
        .open("?seed=42&paused", async |page| {
            for (width, height) in [(320, 568), (320, 256), (360, 640), (375, 667)] {
                page.resize(width, height).await?;
                page.wait_until(&format!("cards on the stage at {width}x{height}"), async || {
                    poll_cards_fit(page, 5, f64::from(width)).await
                })
                .await?;
                let stage = page.bounds_of("main", "Cluster view").await?;
                assert!(stage.height >= 180.0, "{width}x{height}: {stage:?}");
                page.click("button", "Menu").await?;
                for button in ["Lessons", "Data", "Menu", "Share…", "Saved runs…", "Search", "Help"]
                {
                    let area = page.bounds_of("button", button).await?;
                    let (left, right) = (area.x, area.x + area.width);
                    assert!(
                        left >= 0.0 && right <= f64::from(width),
                        "{button}, {width}: {area:?}"
                    );
                }
                page.click("button", "Menu").await?;
            }
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_low_laptop_shows_the_logs_of_five_nodes_between_the_drawers() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.click("button", "Next election").await?;
            page.wait_for_leader_except(&[]).await?;
            page.resize(1366, 650).await?;
            page.switch_view("Logs").await?;
            let logs = ("group", "Logs, scrollable sideways");
            let is_whole = "it => it.scrollHeight <= it.clientHeight";
            page.wait_for_js_on_element("five whole rows", logs, is_whole, Value::Null).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_rule_that_is_switched_moves_nothing() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            for (width, height) in SIZES {
                page.resize(width, height).await?;
                page.switch_view("Rules").await?;
                let before = page.bounds_of("combobox", "More views").await?;
                page.click("switch", Rule::SessionsInSnapshots.about().name).await?;
                page.wait_for_text_in("list", "The cluster now", "sessions-in-snapshots off")
                    .await?;
                let after = page.bounds_of("combobox", "More views").await?;
                assert_eq!((before.x, before.y), (after.x, after.y), "{width}x{height}");
                page.click("switch", Rule::SessionsInSnapshots.about().name).await?;
                page.wait_until("all rules on again", async || {
                    let now = page.text_of("list", "The cluster now").await?;
                    Ok((!now.contains("off")).then_some(()))
                })
                .await?;
            }
            Ok(())
        })
        .await
}

/// A broken property, the past, a partition and a lost majority are shown in the one line at the
/// top.
#[tokio::test]
async fn what_goes_wrong_moves_nothing() -> Outcome {
    const SIZES: [(u32, u32); 2] = [(1280, 720), (1440, 900)];
    let stages = async |page: &Page| {
        let mut stages = Vec::new();
        for size in SIZES {
            resize_and_wait_for_layout(page, size).await?;
            stages.push(stage(page).await?);
        }
        WebDriverResult::Ok(stages)
    };
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            let whole = stages(page).await?;
            page.open_app(&link_to_run_with_violation()).await?;
            page.find("button", VIOLATION_CHIP).await?;
            // The notice about the shared run has a row of its own.
            page.click("button", "OK: close this message").await?;
            assert_eq!(stages(page).await?, whole, "broken");
            page.click("button", "Step back").await?;
            page.wait_for_text_in("list", "The cluster now", "In the past").await?;
            assert_eq!(stages(page).await?, whole, "the past");
            page.submit_console_command("partition n1 | n2 n3").await?;
            page.wait_for_text_in("list", "The cluster now", "Split 1 | 2").await?;
            page.submit_console_command("kill n1").await?;
            page.wait_for_text_in("list", "The cluster now", "No quorum: 1 of 3").await?;
            assert_eq!(stages(page).await?, whole, "parted");
            Ok(())
        })
        .await
}

#[tokio::test]
async fn no_suggestion_narrows_the_caption_of_a_broken_property_on_a_phone() -> Outcome {
    Window::PHONE
        .open(&link_to_run_with_violation().replacen('?', "?mode=watch", 1), async |page| {
            page.find("button", VIOLATION_CHIP).await?;
            let is_seen = "return document.querySelector('.next-step').checkVisibility()";
            assert_eq!(page.run_js(is_seen).await?, false);
            Ok(())
        })
        .await
}

/// Selected options are fully visible: the client, the node, the consistency of a read, the state
/// of a disk.
#[tokio::test]
async fn no_choice_is_cut_off() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.click("tab", "Inspector").await?;
            page.click("button", "More").await?;
            page.find("combobox", "Client").await?;
            for comparing in [false, true] {
                for (width, height) in SIZES {
                    page.resize(width, height).await?;
                    let cut = page.run_js(FIND_TRUNCATED_CONTROLS).await?;
                    assert_eq!(cut, json!([]), "comparing: {comparing}, {width}x{height}");
                }
                page.resize(1440, 900).await?;
                if !comparing {
                    page.click("button", "Compare-and-set…").await?;
                    page.find("textbox", "Expected").await?;
                    page.switch_view("Two branches").await?;
                }
            }
            Ok(())
        })
        .await
}

/// The marks on a card's edge, of its side and its disk, are whole, opaque, and cover no words.
#[tokio::test]
async fn no_mark_of_a_card_hides_words_or_is_hidden() -> Outcome {
    const LAPTOP: WindowSize = (1440, 900);
    const SMALL: WindowSize = (1280, 720);
    const PHONE: WindowSize = (390, 844);
    /// For each number of nodes the sizes of the window, and those of a projector.
    const SCREENS: [(u32, &[WindowSize], &[WindowSize]); 4] = [
        (5, &[SMALL, PHONE], &[SMALL]),
        (25, &[LAPTOP, PHONE], &[SMALL]),
        (51, &[SMALL, PHONE], &[]),
        (3, &[SMALL], &[]),
    ];
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            for (nodes, windows, projectors) in SCREENS.into_iter().take(sweep::size(2, 4)) {
                page.submit_console_command(&format!("cluster {nodes} seed 42")).await?;
                page.wait_for_text_in("list", "The cluster now", &format!("of {nodes}")).await?;
                for line in ["disk n1 lies", "disk n2 full", "disk n3 failing"] {
                    page.run_console_command(line).await?;
                }
                for parted in [false, true] {
                    if parted {
                        page.run_console_command("partition n1 n2 | n3").await?;
                    }
                    are_marked(page, windows, &format!("{nodes} nodes, parted: {parted}")).await?;
                    if projectors.is_empty() {
                        continue;
                    }
                    let context = format!("{nodes} nodes on a projector, parted: {parted}");
                    page.find("main", "Cluster view").await?.focus().await?;
                    page.press_keys("p").await?;
                    are_marked(page, projectors, &context).await?;
                    page.press_keys("p").await?;
                }
            }
            Ok(())
        })
        .await
}

async fn are_marked(page: &Page, sizes: &[WindowSize], context: &str) -> WebDriverResult<()> {
    for size in sizes {
        resize_and_wait_for_layout(page, *size).await?;
        assert_eq!(page.run_js(MARKS).await?, json!([]), "{context}, {size:?}");
    }
    page.resize(1440, 900).await
}

/// The faulty marks: transparent ones, those behind another card, and those over words of a card.
const MARKS: &str = "const wrong = [];
    const zoom = document.querySelector('.stage').getBoundingClientRect().width
        / document.querySelector('.stage').offsetWidth;
    const marks = [...document.querySelectorAll('.card-side, .card-disk, .card-blocked')];
    if (!marks.some(mark => mark.matches('.card-disk'))) wrong.push('no disk is marked');
    const words = [];
    for (const part of document.querySelectorAll(
        '.card-name, .card-term, .card-role, .pair-key, .pair-value'
    )) {
        if (!part.checkVisibility()) continue;
        const range = document.createRange();
        range.selectNodeContents(part.querySelector('[translate]') ?? part);
        words.push([
            part.closest('.card').ariaLabel + ': ' + part.textContent,
            range.getBoundingClientRect()
        ]);
    }
    // The space of a line above and below its letters.
    const ROOM = 3 * zoom;
    const meet = (a, b, room) => a.left < b.right - 1 && b.left < a.right - 1
        && a.top < b.bottom - room && b.top < a.bottom - room;
    marks.forEach((mark, number) => {
        const { ariaLabel } = mark.closest('.card');
        const name = ariaLabel + ': ' + mark.textContent;
        const area = mark.getBoundingClientRect();
        const ground = getComputedStyle(mark).backgroundColor;
        if (ground.includes('rgba') || ground === 'transparent')
            wrong.push(name + ' has no ground');
        for (const y of [area.top + 2, area.bottom - 2]) {
            const hit = document.elementsFromPoint((area.left + area.right) / 2, y);
            const first = hit.find(element => element.closest('.card'));
            if (first?.closest('.card').ariaLabel !== ariaLabel) wrong.push(name + ' is hidden');
        }
        for (const [what, place] of words)
            if (meet(area, place, ROOM)) wrong.push(name + ' is over ' + what);
        for (const other of marks.slice(number + 1)) {
            if (meet(area, other.getBoundingClientRect(), 1))
                wrong.push(name + ' is over ' + other.textContent);
        }
    });
    return wrong;";

/// A lying disk is shown in the line at the top, which stays one line.
#[tokio::test]
async fn a_lying_disk_moves_nothing() -> Outcome {
    Window::PHONE
        .open("?seed=42&paused&nodes=25", async |page| {
            for (nodes, (width, height), projector) in
                [(25, (390, 844), false), (5, (390, 844), false), (5, (1280, 720), true)]
            {
                let context = format!("{nodes} nodes at {width}x{height}");
                page.submit_palette_command(&format!("cluster {nodes} seed 42")).await?;
                page.wait_for_text_in("list", "The cluster now", &format!("of {nodes}")).await?;
                resize_and_wait_for_layout(page, (width, height)).await?;
                page.click("button", "Next election").await?;
                page.wait_for_leader_except(&[]).await?;
                if projector {
                    page.press_keys("p").await?;
                    page.wait_until_gone("button", "Split").await?;
                }
                page.find("main", "Cluster view").await?;
                let whole = stage(page).await?;
                for (line, told) in
                    [("disk n1 lies", "disk of n1 lies"), ("partition n1 | n2", "1 | 1")]
                {
                    page.submit_palette_command(line).await?;
                    page.wait_for_text_in("list", "The cluster now", told).await?;
                    assert_eq!(stage(page).await?, whole, "{line}, {context}");
                }
            }
            Ok(())
        })
        .await
}

/// On a projector, both the lesson's guide and the cluster are fully visible.
#[tokio::test]
async fn a_projector_shows_a_lesson() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&speed=1000&paused", async |page| {
            page.click("button", "Lessons").await?;
            page.click("button", "First election").await?;
            page.find("region", "Guide").await?;
            page.find("main", "Cluster view").await?.focus().await?;
            page.press_keys("p").await?;
            page.wait_until_gone("button", "Split").await?;
            for (width, height) in [(1280, 720), (1440, 900), (390, 844)] {
                resize_and_wait_for_layout(page, (width, height)).await?;
                page.wait_until(&format!("cards on the stage at {width}x{height}"), async || {
                    poll_cards_fit(page, 5, f64::from(width)).await
                })
                .await?;
                let guide = page.bounds_of("region", "Guide").await?;
                let stage = page.bounds_of("main", "Cluster view").await?;
                assert!(guide.x >= 0.0, "{width}x{height}: {guide:?}");
                assert!(guide.x + guide.width <= f64::from(width), "{width}x{height}: {guide:?}");
                // A wide window has the guide beside the cluster, and a phone has it below.
                let gap = if width >= 900 {
                    guide.x - stage.x - stage.width
                } else {
                    guide.y - stage.y - stage.height
                };
                assert!(gap >= 0.0, "{width}x{height}: {guide:?}");
                assert!(guide.y + guide.height <= f64::from(height), "{width}x{height}: {guide:?}");
                assert!(stage.height >= 280.0, "{width}x{height}: {stage:?}");
            }
            Ok(())
        })
        .await
}

/// The position and size of the stage, as text.
async fn stage(page: &Page) -> WebDriverResult<String> {
    let ElementRect { x, y, width, height } = page.bounds_of("main", "Cluster view").await?;
    Ok(format!("{width} by {height} at {x}, {y}"))
}

/// A projector shows the stage, the latest event, and the path of a request, all larger.
#[tokio::test]
async fn a_projector_shows_less_and_larger() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&paused", async |page| {
            page.click("button", "Next election").await?;
            page.wait_for_leader_except(&[]).await?;
            let before = page.bounds_of("group", "n1").await?;
            page.press_keys("p").await?;
            page.wait_for_text_in(
                "region",
                "What has just happened",
                "wins a majority and becomes leader",
            )
            .await?;
            page.wait_until("no controls", async || {
                let gone = page.find_all("button", "Split").await?.is_empty();
                Ok(gone.then_some(()))
            })
            .await?;
            page.wait_until("larger cards, each on the stage", async || {
                let after = page.bounds_of("group", "n1").await?;
                let is_larger = after.height > before.height;
                Ok(if is_larger { poll_cards_fit(page, 5, 1440.0).await? } else { None })
            })
            .await?;
            page.find("region", "What has just happened").await?;
            page.press_keys("l").await?;
            let light = "const light = document.querySelector('.spotlight');
                return getComputedStyle(light).display !== 'none'
                    && light.style.getPropertyValue('--x')";
            let stage = page.find("main", "Cluster view").await?;
            page.wait_until("a spotlight around the pointer", async || {
                let pointer = page.driver().action_chain().move_to_element_center(&stage);
                pointer.perform().await?;
                Ok(page.run_js(light).await?.as_str().filter(|x| x.ends_with("px")).map(drop))
            })
            .await?;
            page.press_keys("lp").await?;
            page.find("button", "Split").await?;
            Ok(())
        })
        .await
}

/// An embedded page shows the parts that its author asked for, and stores nothing.
#[tokio::test]
async fn a_frame_shows_what_was_asked_for() -> Outcome {
    Window::LAPTOP
        .open("?seed=42&embed", async |page| {
            for (query, shown, hidden) in [
                ("embed", ["Play", "Kill n1"], ["Set", "Menu"]),
                ("embed=stage,request", ["Set", "Kill n1"], ["Play", "Menu"]),
                ("embed=stage,timeline,events", ["Play", "Kill n1"], ["Set", "Split"]),
            ] {
                page.resize(960, 540).await?;
                page.open_app(&format!("?seed=42&paused&{query}")).await?;
                for name in shown {
                    page.find("button", name).await?;
                }
                page.find("link", "Open in Kvorum").await?;
                for name in hidden {
                    assert!(page.find_all("button", name).await?.is_empty(), "{name}, {query}");
                }
                for (width, height) in [(960, 540), (390, 600)] {
                    page.resize(width, height).await?;
                    page.wait_until(&format!("cards on the stage with {query}"), async || {
                        poll_cards_fit(page, 5, f64::from(width)).await
                    })
                    .await?;
                    let measure = format!("return ({MEASURE})(0.25)");
                    page.wait_until(&format!("nothing covered at {width}x{height}"), async || {
                        Ok((page.run_js(&measure).await? == json!([])).then_some(()))
                    })
                    .await?;
                }
                let kept = page.run_js("return Object.keys(sessionStorage).length").await?;
                assert_eq!(kept, 0, "{query}");
            }
            Ok(())
        })
        .await
}

/// On a phone, by touch: a write, and a node's menu.
#[tokio::test]
async fn a_finger_writes_and_kills() -> Outcome {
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

/// On a tablet or a wall that is touched, a finger sees the switch that it presses. The rest of the
/// card opens its menu.
#[tokio::test]
async fn a_finger_presses_nothing_that_it_cannot_see() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.enable_touch().await?;
            page.open_app("?seed=42&mode=watch&speed=1000").await?;
            page.wait_for_leader_except(&[]).await?;
            let unseen = "return [...document.querySelectorAll('.card button')].filter(it => \
                it.checkVisibility() && !it.checkVisibility({ opacityProperty: true })).length";
            assert_eq!(page.run_js(unseen).await?, 0);
            page.tap("button", "Kill n2").await?;
            page.wait_for_text_in("group", "n2", "Down").await?;
            page.tap("group", "n1").await?;
            page.find("button", "Take snapshot of n1").await?;
            assert!(!page.text_of("group", "n1").await?.contains("Down"));
            Ok(())
        })
        .await
}

/// With reduced motion each message stays in one place on its path while time passes.
#[tokio::test]
async fn with_less_motion_nothing_travels() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.emulate_media(ColorScheme::Light, true).await?;
            page.open_app("?seed=42&speed=1&paused").await?;
            page.find("main", "Cluster view").await?;
            let blank = look(page).await?;
            // The messages of n1 are in flight longer than any election timeout: at a thousandth of
            // real time nothing is sent or arrives for more than a minute.
            page.submit_console_command("network latency 900ms").await?;
            page.submit_console_command("timeout n1").await?;
            let clock = page.text_of("timer", "Cluster time").await?;
            page.click("button", "Play").await?;
            let first = look(page).await?;
            assert!(first != blank, "messages are seen");
            page.wait_until("time that passes", async || {
                let now = page.text_of("timer", "Cluster time").await?;
                Ok((now != clock).then_some(()))
            })
            .await?;
            assert!(first == look(page).await?, "messages stand where they stood");
            let moving =
                "return document.getAnimations().filter(it => it.playState === 'running').length";
            assert_eq!(page.run_js(moving).await?, 0);
            Ok(())
        })
        .await
}

/// The stage's canvas once the page has read the system's preferences, which it does twice a
/// second.
async fn look(page: &Page) -> WebDriverResult<Value> {
    let picture = "const [done] = arguments;
        const canvas = document.getElementById('stage-canvas');
        const frames = left => left ? requestAnimationFrame(() => frames(left - 1))
            : done(canvas.toDataURL());
        frames(40);";
    Ok(page.driver().execute_async(picture, Vec::new()).await?.json().clone())
}
