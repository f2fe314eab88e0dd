//! The mode *Code*: editing, the search, sharing, and programs that misbehave.

use driver::code::{RAFT, VOTE_RULE, native_digest, without_vote_rule};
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
        let wrong = page.script(&format!("return {frames}.then(() => ({MEASURE})(0.35))")).await?;
        assert_eq!(wrong.to_string(), "[]", "{width}x{height}");
    }
    Ok(())
}

#[tokio::test]
async fn a_newcomer_deletes_the_vote_rule_sees_two_leaders_and_puts_it_back() -> Outcome {
    Window::LAPTOP
        .on_site(async |page| {
            page.begin("&mode=watch").await?;
            page.menu("Code").await?;
            page.has_program(RAFT).await?;
            let line = RAFT.lines().position(|line| line.contains(VOTE_RULE)).expect("the rule");
            page.go_to_line(line + 1).await?;
            let keys = page.driver().action_chain().key_down(Key::Control).key_down(Key::Shift);
            keys.send_keys("k").key_up(Key::Shift).key_up(Key::Control).perform().await?;
            page.has_program(&without_vote_rule()).await?;
            page.press(Key::Escape + "").await?;
            page.wait_for_focus("button", "Find a counterexample").await?;
            page.press(Key::Enter + "").await?;
            page.click("button", "Find two leaders").await?;
            page.shows("list", "The cluster now", "Leaders").await?;
            page.reports("has already voted for").await?;
            page.reports("paper §5.2").await?;
            page.reports("These facts contradict each other").await?;
            page.marks_line("wrong", "this.votedFor = from").await?;
            fits(page).await?;
            Axe::new().judge_both(page, "a counterexample of a program").await?;

            let time = page.text("timer", "Cluster time").await?;
            page.go_to_line(1).await?;
            page.press_with_control("z").await?;
            page.has_program(RAFT).await?;
            page.reports("The same run now passes every check").await?;
            page.reports("state \"leader\" →").await?;
            assert_eq!(page.text("timer", "Cluster time").await?, time);
            page.click("button", "Compare both versions").await?;
            page.sees("Before the change").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_toolbar_opens_the_first_exercise() -> Outcome {
    let story = async |page: &Page| {
        page.click("button", "Exercises").await?;

        page.has_program(&EXERCISES[0].start()).await?;
        Ok(page.wait_for_focus("group", "Task").await?)
    };
    Window::LAPTOP.open(PAUSED, story).await
}

#[tokio::test]
async fn a_shared_program_waits_for_a_click_and_a_kept_one_does_not() -> Outcome {
    Window::LAPTOP
        .open("?seed=5&mode=code&speed=1000", async |page| {
            let text = format!("// Author: <b>Ada</b>\n{RAFT}");
            page.paste_program(&text).await?;
            page.reports("Your last edit").await?;
            page.leader(&[]).await?;
            page.command("set color blue").await?;
            page.shows("main", "Cluster view", "color").await?;
            page.click("button", "Pause").await?;
            let (link, digest, _) = stories::shared(page).await?;
            assert_eq!(native_digest(&link), digest);
            assert!(link.len() < 6_000, "{} letters", link.len());

            // The draft is saved even though it can't run.
            let unfinished = format!("if (\n{text}");
            page.go_to_line(1).await?;
            page.paste_program(&unfinished).await?;
            stories::wait_until_saved(page, &digest).await?;
            page.reload().await?;
            page.has_program(&unfinished).await?;
            page.reports("This program can't run").await?;
            assert_eq!(stories::shared(page).await?.1, digest);

            page.leave().await?;
            page.load(&link.replace("mode=code", "mode=watch&paused")).await?;
            page.shows("dialog", "This run has a program", "author is listed as “<b>Ada</b>”")
                .await?;
            Axe::new().judge_both(page, "the question before a program runs").await?;
            page.click("button", "Don't run it").await?;
            page.shows("timer", "Cluster time", "0.000 s").await?;
            page.leave().await?;
            page.load(&link).await?;
            page.click("button", "Run the program").await?;
            page.has_program(&text).await?;
            assert_eq!(stories::shared(page).await?.1, digest);

            // Pasting another program over a draft keeps the draft.
            let mine = format!("// Mine\n({{ text: '{}' }})", "x".repeat(100));
            for text in [&mine, "({})"] {
                page.paste_program(text).await?;
            }
            page.click("button", "Open…").await?;
            page.shows("dialog", "Open a program", "Mine 2 lines").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_program_that_misbehaves_stops_its_node_with_a_sentence() -> Outcome {
    Window::LAPTOP
        .open(PAUSED, async |page| {
            page.paste_program("({\n  start(node) { let = ; }\n})").await?;
            page.marks_line("wrong", "let = ;").await?;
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
                page.shows("group", "n2", words).await?;
                assert!(!page.card(3).await?.contains(words));
            }
            page.reports("line 3").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn the_editor_and_the_engine_come_only_with_the_mode() -> Outcome {
    let site = Site::open_holding("code-", HoldMode::Back).await;
    Window { notes_requests: true, ..Window::FIRST }
        .visit(&format!("{}?seed=5&speed=1000&mode=study", site.url()), async |page| {
            page.press_on(page.leader(&[]).await?, "Kill").await?;
            let requests = page.requests().await?;
            assert!(requests.iter().any(|it| it.contains("kvorum-later")), "{requests:?}");
            assert!(!requests.iter().any(|it| it.contains("/code-")), "{requests:?}");
            page.menu("Code").await?;
            page.sees("Loading the editor and JavaScript engine").await?;
            site.hold(HoldMode::Missing);
            page.sees("Couldn't load the editor.").await?;
            site.hold(HoldMode::Not);
            page.click("button", "Try again").await?;
            // The user has worked on this run, so the program does not replace it unasked.
            page.click("button", "Run the program on a new cluster").await?;
            page.reports("No violations so far").await?;
            let imports = "return fetch(document.getElementById('kvorum-engine').href)
                .then(it => it.arrayBuffer())
                .then(WebAssembly.compile).then(it => WebAssembly.Module.imports(it).length)";
            assert_eq!(page.script(imports).await?, 0, "the engine can call nothing outside");
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_projector_marks_the_line_that_ran_and_a_phone_only_reads() -> Outcome {
    Window::LAPTOP
        .on_site(async |page| {
            page.begin("&mode=code&projector").await?;
            page.has_program(RAFT).await?;
            page.press(".").await?;
            page.marks_line("ran", "node.send(").await?;
            fits(page).await?;
            page.go_to_line(1).await?;
            // Elsewhere these keys leave the projector and add a node.
            page.press("//p" + Key::Tab + "a").await?;
            page.has_program(&format!("  //pa{RAFT}")).await?;
            page.resize(390, 844).await?;
            let is_locked = "return !!document.querySelector('code-editor').shadowRoot
                .querySelector('[aria-readonly=true]')";
            page.until("a read-only editor", async || {
                Ok((page.script(is_locked).await? == true).then_some(()))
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
    Window { script: PLAIN, ..Window::FIRST }
        .open(PAUSED, async |page| {
            page.has_program(RAFT).await?;
            let note = "return \
                document.querySelector('code-editor').shadowRoot.querySelector('p').textContent";
            let says_why = async || {
                Ok(page.script(note).await?.to_string().contains("without npm").then_some(()))
            };
            page.until("the reason for the plain field", says_why).await?;
            page.go_to_line(2).await?;
            page.press(")").await?;
            page.reports("This program can't run").await?;
            page.marks_line("wrong", "Line 2").await?;
            page.press(Key::Backspace + "").await?;
            page.reports("No violations so far").await?;
            page.until("no wrong line", says_why).await?;
            page.has_program(RAFT).await?;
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
                page.reports("a step of the program does not end").await?;
                page.paste_program(RAFT).await?;
                page.reports("The same run now passes every check").await?;
            }
            Ok(())
        })
        .await
}
