//! The mode *Code*: editing, the search, sharing, and programs that misbehave.

use driver::code::{RAFT_PROGRAM, VOTE_RULE_COMMENT, native_digest, raft_without_vote_rule};
use driver::{HoldMode, Outcome, Page, Site, Window, stories};
use kvorum_course::EXERCISES;
use thirtyfour::Key;

use crate::looks::MEASURE;
use crate::looks::axe::Axe;

const PAUSED: &str = "?seed=5&mode=code&paused";

/// No guard of the engine notices this program: a built-in iterates without end, and runs no
/// instruction.
pub(crate) const HANGS: &str =
    "({ start() { new Set({ [Symbol.iterator]: () => ({ next: Object }) }) } })";

/// Asserts that nothing overlaps or is cut off on a laptop, a small screen and a phone.
pub(crate) async fn fits(page: &Page) -> Outcome {
    for (width, height) in [(390, 844), (1280, 720), (1440, 900)] {
        page.resize(width, height).await?;
        let frames = "[1, 2, 3, 4].reduce(it => it.then(() => new \
            Promise(requestAnimationFrame)), Promise.resolve())";
        let wrong = page.run_js(&format!("return {frames}.then(() => ({MEASURE})(0.35))")).await?;
        assert_eq!(wrong.to_string(), "[]", "{width}x{height}");
    }
    Ok(())
}

#[tokio::test]
async fn a_newcomer_deletes_the_vote_rule_sees_two_leaders_and_puts_it_back() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.open_paused_cluster("&mode=watch").await?;
            page.click_menu_item("Code").await?;
            page.wait_for_program(RAFT_PROGRAM).await?;
            let line = RAFT_PROGRAM
                .lines()
                .position(|line| line.contains(VOTE_RULE_COMMENT))
                .expect("the rule");
            page.go_to_line(line + 1).await?;
            let keys = page.driver().action_chain().key_down(Key::Control).key_down(Key::Shift);
            keys.send_keys("k").key_up(Key::Shift).key_up(Key::Control).perform().await?;
            page.wait_for_program(&raft_without_vote_rule()).await?;
            page.press_keys(Key::Escape + "").await?;
            page.wait_for_focus("button", "Find a counterexample").await?;
            page.press_keys(Key::Enter + "").await?;
            page.click("button", "Find two leaders").await?;
            page.wait_for_text_in("list", "The cluster now", "Leaders").await?;
            page.wait_for_report("has already voted for").await?;
            page.wait_for_report("paper §5.2").await?;
            page.wait_for_report("These facts contradict each other").await?;
            page.wait_for_marked_line("wrong", "this.votedFor = from").await?;
            fits(page).await?;
            Axe::new().judge_both(page, "a counterexample of a program").await?;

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
async fn the_toolbar_opens_the_first_exercise() -> Outcome {
    let story = async |page: &Page| {
        page.click("button", "Exercises").await?;

        page.wait_for_program(&EXERCISES[0].start()).await?;
        Ok(page.wait_for_focus("group", "Task").await?)
    };
    Window::LAPTOP.open(PAUSED, story).await
}

#[tokio::test]
async fn a_shared_program_waits_for_a_click_and_a_kept_one_does_not() -> Outcome {
    Window::LAPTOP
        .open("?seed=5&mode=code&speed=1000", async |page| {
            let text = format!("// Author: <b>Ada</b>\n{RAFT_PROGRAM}");
            page.paste_program(&text).await?;
            page.wait_for_report("Your last edit").await?;
            page.wait_for_leader_except(&[]).await?;
            page.submit_palette_command("set color blue").await?;
            page.wait_for_text_in("main", "Cluster view", "color").await?;
            page.click("button", "Pause").await?;
            let (link, digest, _) = stories::read_share_dialog(page).await?;
            assert_eq!(native_digest(&link), digest);
            assert!(link.len() < 6_000, "{} letters", link.len());

            // The draft is saved even though it can't run.
            let unfinished = format!("if (\n{text}");
            page.go_to_line(1).await?;
            page.paste_program(&unfinished).await?;
            stories::wait_until_saved(page, &digest).await?;
            page.reload().await?;
            page.wait_for_program(&unfinished).await?;
            page.wait_for_report("This program can't run").await?;
            assert_eq!(stories::read_share_dialog(page).await?.1, digest);

            page.open_blank_page().await?;
            page.load_url(&link.replace("mode=code", "mode=watch&paused")).await?;
            page.wait_for_text_in(
                "dialog",
                "This run has a program",
                "author is listed as “<b>Ada</b>”",
            )
            .await?;
            Axe::new().judge_both(page, "the question before a program runs").await?;
            page.click("button", "Don't run it").await?;
            page.wait_for_text_in("timer", "Cluster time", "0.000 s").await?;
            page.open_blank_page().await?;
            page.load_url(&link).await?;
            page.click("button", "Run the program").await?;
            page.wait_for_program(&text).await?;
            assert_eq!(stories::read_share_dialog(page).await?.1, digest);

            // Pasting another program over a draft keeps the draft.
            let mine = format!("// Mine\n({{ text: '{}' }})", "x".repeat(100));
            for text in [&mine, "({})"] {
                page.paste_program(text).await?;
            }
            page.click("button", "Open…").await?;
            page.wait_for_text_in("dialog", "Open a program", "Mine 2 lines").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_program_that_misbehaves_stops_its_node_with_a_sentence() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.paste_program("({\n  start(node) { let = ; }\n})").await?;
            page.wait_for_marked_line("wrong", "let = ;").await?;
            for (statement, words) in [
                ("while (true) {}", "loop"),
                ("this.start(node)", "call"),
                ("node.send('n1', Array(100).fill('x'.repeat(100000)))", "MB"),
                (
                    "for (let i = 0; i < 1e6; i++) node.setTimer('t' + i, 5)",
                    "more than 10000 things",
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
                page.wait_for_text_in("group", "n2", words).await?;
                assert!(!page.card_text(3).await?.contains(words));
            }
            page.wait_for_report("line 3").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_editor_and_the_engine_come_only_with_the_mode() -> Outcome {
    let site = Site::start_holding_files("code-", HoldMode::Delay).await;
    Window { records_requests: true, ..Window::FRESH_BROWSER }
        .open_at(&format!("{}?seed=5&speed=1000&mode=study", site.url()), async |page| {
            page.click_node_button(page.wait_for_leader_except(&[]).await?, "Kill").await?;
            let requests = page.take_requested_urls().await?;
            assert!(requests.iter().any(|it| it.contains("kvorum-later")), "{requests:?}");
            assert!(!requests.iter().any(|it| it.contains("/code-")), "{requests:?}");
            page.click_menu_item("Code").await?;
            page.wait_for_text("Loading the editor and JavaScript engine").await?;
            site.set_hold_mode(HoldMode::NotFound);
            page.wait_for_text("Couldn't load the editor.").await?;
            site.set_hold_mode(HoldMode::Serve);
            page.click("button", "Try again").await?;
            // The user has worked on this run, so the program does not replace it unasked.
            page.click("button", "Run the program on a new cluster").await?;
            page.wait_for_report("No violations so far").await?;
            let imports = "return fetch(document.getElementById('kvorum-engine').href)
                .then(it => it.arrayBuffer())
                .then(WebAssembly.compile).then(it => WebAssembly.Module.imports(it).length)";
            assert_eq!(page.run_js(imports).await?, 0, "the engine can call nothing outside");
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_projector_marks_the_line_that_ran_and_a_phone_only_reads() -> Outcome {
    Window::LAPTOP
        .with_site(async |page| {
            page.open_paused_cluster("&mode=code&projector").await?;
            page.wait_for_program(RAFT_PROGRAM).await?;
            page.press_keys(".").await?;
            page.wait_for_marked_line("ran", "node.send(").await?;
            fits(page).await?;
            page.go_to_line(1).await?;
            // Elsewhere these keys leave the projector and add a node.
            page.press_keys("//p" + Key::Tab + "a").await?;
            page.wait_for_program(&format!("  //pa{RAFT_PROGRAM}")).await?;
            page.resize(390, 844).await?;
            let is_locked = "return !!document.querySelector('code-editor').shadowRoot
                .querySelector('[aria-readonly=true]')";
            page.wait_until("a read-only editor", async || {
                Ok((page.run_js(is_locked).await? == true).then_some(()))
            })
            .await?;
            Ok(())
        })
        .await
}

/// The editor of a page that was built without npm.
#[tokio::test]
async fn the_plain_text_field_edits_and_names_the_wrong_line() -> Outcome {
    const PLAIN: &str =
        concat!(include_str!("../../assets/editor/plain.js"), "customElements.define = () => {};");
    Window { init_script: PLAIN, ..Window::FRESH_BROWSER }
        .open(PAUSED, async |page| {
            page.wait_for_program(RAFT_PROGRAM).await?;
            let note = "return \
                document.querySelector('code-editor').shadowRoot.querySelector('p').textContent";
            let says_why = async || {
                Ok(page.run_js(note).await?.to_string().contains("without npm").then_some(()))
            };
            page.wait_until("the reason for the plain field", says_why).await?;
            page.go_to_line(2).await?;
            page.press_keys(")").await?;
            page.wait_for_report("This program can't run").await?;
            page.wait_for_marked_line("wrong", "Line 2").await?;
            page.press_keys(Key::Backspace + "").await?;
            page.wait_for_report("No violations so far").await?;
            page.wait_until("no wrong line", says_why).await?;
            page.wait_for_program(RAFT_PROGRAM).await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_step_that_evades_the_guards_is_ended_and_the_page_goes_on() -> Outcome {
    const COPIES: &str = "({ start() { const s = 'x'.padEnd(4e6); for (let i = 0; i < 90000; i++) \
        this.n = (s + 1).length } })";
    Window::LAPTOP
        .open("?seed=5&mode=code&speed=1000", async |page| {
            for program in [HANGS, COPIES] {
                page.paste_program(program).await?;
                page.wait_for_report("a step of the program does not end").await?;
                page.paste_program(RAFT_PROGRAM).await?;
                page.wait_for_report("The same run now passes every check").await?;
            }
            Ok(())
        })
        .await
}
