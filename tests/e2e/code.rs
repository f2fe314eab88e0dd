//! *Code* mode: editing programs, finding counterexamples, sharing, and programs that misbehave.

use driver::code::{RAFT_PROGRAM, VOTE_RULE_COMMENT, native_digest, raft_without_vote_rule};
use driver::{HoldMode, Outcome, Page, Site, Window, stories};
use kvorum_course::EXERCISES;
use thirtyfour::Key;

use crate::looks::MEASURE;
use crate::looks::axe::Axe;

const PAUSED: &str = "?seed=5&mode=code&paused";

/// A program that evades the engine's limits, because a built-in iterates forever without running
/// any bytecode.
pub(crate) const HANGING_PROGRAM: &str =
    "({ start() { new Set({ [Symbol.iterator]: () => ({ next: Object }) }) } })";

/// Asserts that nothing overlaps or is cut off on a laptop, a small screen and a phone.
pub(crate) async fn assert_fits_all_screens(page: &Page) -> Outcome {
    for (width, height) in [(390, 844), (1280, 720), (1440, 900)] {
        page.resize(width, height).await?;
        let four_frames = "[1, 2, 3, 4].reduce(it => it.then(() => new \
            Promise(requestAnimationFrame)), Promise.resolve())";
        let problems =
            page.run_js(&format!("return {four_frames}.then(() => ({MEASURE})(0.35))")).await?;
        assert_eq!(problems.to_string(), "[]", "{width}x{height}");
    }
    Ok(())
}

#[tokio::test]
async fn deleting_the_vote_rule_allows_two_leaders_and_undoing_it_fixes_the_run() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.open_paused_cluster("&mode=watch").await?;
            page.click_menu_item("Code").await?;
            page.wait_for_program(RAFT_PROGRAM).await?;

            // Delete the line that has the rule, with Ctrl+Shift+K.
            let line = RAFT_PROGRAM
                .lines()
                .position(|line| line.contains(VOTE_RULE_COMMENT))
                .expect("the rule");
            page.go_to_line(line + 1).await?;
            let keys = page.driver().action_chain().key_down(Key::Control).key_down(Key::Shift);
            keys.send_keys("k").key_up(Key::Shift).key_up(Key::Control).perform().await?;
            page.wait_for_program(&raft_without_vote_rule()).await?;

            // Leave the editor and search for a counterexample.
            page.press_keys(Key::Escape + "").await?;
            page.wait_for_focus("button", "Find a counterexample").await?;
            page.press_keys(Key::Enter + "").await?;
            page.click("button", "Find two leaders").await?;
            page.wait_for_text_in("list", "The cluster now", "Leaders").await?;

            // The report explains the violation, and the editor marks the line that caused it.
            page.wait_for_report("has already voted for").await?;
            page.wait_for_report("paper §5.2").await?;
            page.wait_for_report("These facts contradict each other").await?;
            page.wait_for_marked_line("wrong", "this.votedFor = from").await?;
            assert_fits_all_screens(page).await?;
            Axe::new().assert_no_violations(page, "a counterexample of a program").await?;

            // Undo the edit. The run is replayed up to the same time, and now it passes.
            let time = page.text_of("timer", "Cluster time").await?;
            page.go_to_line(1).await?;
            page.press_with_control("z").await?;
            page.wait_for_program(RAFT_PROGRAM).await?;
            page.wait_for_report("The same run now passes every check").await?;
            page.wait_for_report("state \"leader\" →").await?;
            assert_eq!(page.text_of("timer", "Cluster time").await?, time);

            page.click("button", "Compare both versions").await?;
            page.wait_for_text("Before the change").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_toolbar_opens_the_first_exercise() -> Outcome {
    let story = async |page: &Page| {
        page.click("button", "Exercises").await?;

        page.wait_for_program(&EXERCISES[0].start()).await?;
        Ok(page.wait_for_focus("group", "Task").await?)
    };
    Window::LAPTOP.open(PAUSED, story).await
}

#[tokio::test]
async fn a_shared_program_needs_consent_to_run_but_an_autosaved_one_does_not() -> Outcome {
    Window::LAPTOP
        .open("?seed=5&mode=code&speed=1000", async |page| {
            // Run a program whose author has HTML in their name.
            let text = format!("// Author: <b>Ada</b>\n{RAFT_PROGRAM}");
            page.paste_program(&text).await?;
            page.wait_for_report("Your last edit").await?;
            page.wait_for_leader_except(&[]).await?;
            page.submit_palette_command("set color blue").await?;
            page.wait_for_text_in("main", "Cluster view", "color").await?;
            page.click("button", "Pause").await?;

            // The link is short, and it replays natively to the same digest.
            let (link, digest, _) = stories::read_share_dialog(page).await?;
            assert_eq!(native_digest(&link), digest);
            assert!(link.len() < 6_000, "{} characters", link.len());

            // A reload restores the run without asking, along with a draft that doesn't parse.
            let unfinished = format!("if (\n{text}");
            page.go_to_line(1).await?;
            page.paste_program(&unfinished).await?;
            stories::wait_until_saved(page, &digest).await?;
            page.reload().await?;
            page.wait_for_program(&unfinished).await?;
            page.wait_for_report("This program can't run").await?;
            assert_eq!(stories::read_share_dialog(page).await?.1, digest);

            // The link asks for consent. If you decline, the run stays at time zero.
            page.open_blank_page().await?;
            page.load_url(&link.replace("mode=code", "mode=watch&paused")).await?;
            page.wait_for_text_in(
                "dialog",
                "This run has a program",
                "author is listed as “<b>Ada</b>”",
            )
            .await?;
            Axe::new().assert_no_violations(page, "the question before a program runs").await?;
            page.click("button", "Don't run it").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.000 s").await?;

            // If you accept, you get the same run.
            page.open_blank_page().await?;
            page.load_url(&link).await?;
            page.click("button", "Run the program").await?;
            page.wait_for_program(&text).await?;
            assert_eq!(stories::read_share_dialog(page).await?.1, digest);

            // Pasting another program over a draft keeps the draft.
            let draft = format!("// Mine\n({{ text: '{}' }})", "x".repeat(100));
            for text in [&draft, "({})"] {
                page.paste_program(text).await?;
            }
            page.click("button", "Open…").await?;
            page.wait_for_text_in("dialog", "Open a program", "Mine 2 lines").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn an_error_in_a_program_is_reported_on_the_node_that_hit_it() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            // A syntax error is marked in the editor.
            page.paste_program("({\n  start(node) { let = ; }\n})").await?;
            page.wait_for_marked_line("wrong", "let = ;").await?;

            // Only n2 runs the bad statement, so n3 must not show the error.
            for (statement, error) in [
                ("while (true) {}", "loop"),
                ("this.start(node)", "call"),
                ("node.send('n1', Array(100).fill('x'.repeat(100000)))", "MB"),
                (
                    "for (let i = 0; i < 1e6; i++) node.setTimer('t' + i, 5)",
                    "more than 10000 effects",
                ),
                ("throw new Error('<i>no</i>')", "<i>no</i>"),
                ("let s = 'x'; for (;;) s += s", "string"),
                ("fetch('/')", "fetch"),
            ] {
                let text = format!(
                    "({{ start(node) {{\n if (node.id === 'n2') {{ {statement} }}\n \
                     node.log('up')\n}} }})"
                );
                page.paste_program(&text).await?;
                page.wait_for_text_in("group", "n2", error).await?;
                assert!(!page.card_text(3).await?.contains(error));
            }

            page.wait_for_report("line 3").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_editor_and_engine_are_downloaded_only_in_code_mode() -> Outcome {
    let site = Site::start_holding_files("code-", HoldMode::Delay).await;
    Window { records_requests: true, ..Window::FRESH_BROWSER }
        .open_at(&format!("{}?seed=5&speed=1000&mode=study", site.url()), async |page| {
            // *Study* mode downloads the rest of the app, but none of the `code-` files.
            page.click_node_button(page.wait_for_leader_except(&[]).await?, "Kill").await?;
            let requests = page.take_requested_urls().await?;
            assert!(requests.iter().any(|it| it.contains("kvorum-later")), "{requests:?}");
            assert!(!requests.iter().any(|it| it.contains("/code-")), "{requests:?}");

            // In *Code* mode, the download stalls, then fails, and succeeds on a retry.
            page.click_menu_item("Code").await?;
            page.wait_for_text("Loading the editor and JavaScript engine").await?;
            site.set_hold_mode(HoldMode::NotFound);
            page.wait_for_text("Couldn't load the editor.").await?;
            site.set_hold_mode(HoldMode::Serve);
            page.click("button", "Try again").await?;

            // Because you killed a node in this run, the app asks before replacing it.
            page.click("button", "Run the program on a new cluster").await?;
            page.wait_for_report("No violations so far").await?;

            let imports = "return fetch(document.getElementById('kvorum-engine').href)
                .then(it => it.arrayBuffer())
                .then(WebAssembly.compile).then(it => WebAssembly.Module.imports(it).length)";
            assert_eq!(page.run_js(imports).await?, 0, "the engine must not import host functions");
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_editor_works_on_a_projector_and_is_read_only_on_a_phone() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.open_paused_cluster("&mode=code&projector").await?;
            page.wait_for_program(RAFT_PROGRAM).await?;

            // Stepping marks the line that ran.
            page.press_keys(".").await?;
            page.wait_for_marked_line("ran", "node.send(").await?;
            assert_fits_all_screens(page).await?;

            // Outside the editor, P would leave projector mode and A would add a node.
            page.go_to_line(1).await?;
            page.press_keys("//p" + Key::Tab + "a").await?;
            page.wait_for_program(&format!("  //pa{RAFT_PROGRAM}")).await?;

            // Shrink the window to a phone's size.
            page.resize(390, 844).await?;
            let is_read_only = "return !!document.querySelector('code-editor').shadowRoot
                .querySelector('[aria-readonly=true]')";
            page.wait_for("a read-only editor", async || {
                Ok(page.run_js(is_read_only).await? == true)
            })
            .await?;
            Ok(())
        })
        .await
}

/// A build without npm falls back to a plain text field.
#[tokio::test]
#[ignore = "thorough"]
async fn the_fallback_editor_reports_the_line_of_a_syntax_error() -> Outcome {
    /// Registers the plain editor, and keeps the full one from being registered.
    const USE_PLAIN_EDITOR: &str =
        concat!(include_str!("../../assets/editor/plain.js"), "customElements.define = () => {};");

    Window { init_script: USE_PLAIN_EDITOR, ..Window::FRESH_BROWSER }
        .open(PAUSED, async |page| {
            page.wait_for_program(RAFT_PROGRAM).await?;

            // A note explains why the editor is plain.
            let read_note = "return \
                document.querySelector('code-editor').shadowRoot.querySelector('p').textContent";
            let shows_npm_note = async || {
                Ok(page.run_js(read_note).await?.to_string().contains("without npm").then_some(()))
            };
            page.wait_until("the reason for the plain field", shows_npm_note).await?;

            // A syntax error replaces the note with its line number.
            page.go_to_line(2).await?;
            page.press_keys(")").await?;
            page.wait_for_report("This program can't run").await?;
            page.wait_for_marked_line("wrong", "Line 2").await?;

            // Fixing the error brings the note back.
            page.press_keys(Key::Backspace + "").await?;
            page.wait_for_report("No violations so far").await?;
            page.wait_until("no wrong line", shows_npm_note).await?;
            page.wait_for_program(RAFT_PROGRAM).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
#[ignore = "thorough"]
async fn the_app_recovers_from_a_step_that_hangs_despite_the_engines_limits() -> Outcome {
    /// Runs few instructions, but is very slow because each iteration copies a huge string.
    const COPIES_HUGE_STRINGS: &str = "({ start() { const s = 'x'.padEnd(4e6); \
        for (let i = 0; i < 90000; i++) this.n = (s + 1).length } })";

    Window::LAPTOP
        .open("?seed=5&mode=code&speed=1000", async |page| {
            for program in [HANGING_PROGRAM, COPIES_HUGE_STRINGS] {
                page.paste_program(program).await?;
                page.wait_for_report("a step of the program does not end").await?;

                page.paste_program(RAFT_PROGRAM).await?;
                page.wait_for_report("The same run now passes every check").await?;
            }
            Ok(())
        })
        .await
}
