//! A class as it is in a room: the real hub, the host's page, and participants with browsers of
//! their own.

use std::cell::Cell;

use driver::stories::open_lesson;
use driver::{KvorumServer, Outcome, Page, Window, files};
use kvorum_course::for_all;
use serde_json::json;
use thirtyfour::error::WebDriverResult;
use tokio::io::copy_bidirectional;
use tokio::net::{TcpListener, TcpStream};
use tokio::task::{JoinHandle, JoinSet};

use crate::course::homework::choose_file;
use crate::looks::axe::Axe;
use crate::runs::exports::{CAPTURE_DOWNLOADS, saved};

/// The query with which the host's page opens.
const RUN: &str = "?seed=42&speed=1000&mode=watch";

/// The hub as `cargo xtask class` starts it.
pub(super) struct Class {
    _hub: KvorumServer,
    /// The host's address, with its token.
    pub(super) host: String,
    /// The address of everybody else.
    pub(super) class: String,
}

impl Class {
    pub(super) async fn start() -> Self {
        let (hub, addresses) = KvorumServer::start(&["--class", &files::app_folder()], 2).await;
        let [host, class] = &addresses[..] else { panic!("it says {addresses:?}") };
        Self { host: host.clone(), class: class.clone(), _hub: hub }
    }

    /// The host's first screen has the address of the class and its QR code. Closes it.
    pub(super) async fn invites(&self, host: &Page) -> WebDriverResult<()> {
        host.wait_for_text_in("dialog", "QR code for this link", &self.class).await?;
        host.click("button", "Close").await
    }

    /// The host's address, to begin with a known run.
    pub(super) fn lead(&self) -> String {
        self.host.replace("/#", &format!("/{RUN}#"))
    }
}

/// A proxy for one participant's network, which the test can cut.
pub(super) struct Network {
    /// The addresses of the hub and of this proxy.
    addresses: [String; 2],
    works: Cell<Option<JoinHandle<()>>>,
}

impl Network {
    pub(super) async fn to(hub: &str) -> Self {
        let hub = hub.trim_start_matches("http://").trim_end_matches('/').to_owned();
        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
        let here = listener.local_addr().expect("its number").to_string();
        let works = Some(tokio::spawn(pass_on(listener, hub.clone())));
        Self { addresses: [hub, here], works: works.into() }
    }

    pub(super) fn url(&self) -> String {
        format!("http://{}/", self.addresses[1])
    }

    pub(super) async fn fail(&self) {
        if let Some(works) = self.works.take() {
            works.abort();
            // Only the task's end matters, not its result.
            let _ = works.await;
        }
    }

    /// Leads to another hub from now on, as if the hub had been restarted on its port.
    pub(super) async fn switch_to(&mut self, hub: &str) {
        self.fail().await;
        self.addresses[0] = hub.trim_start_matches("http://").trim_end_matches('/').to_owned();
        self.work().await;
    }

    async fn work(&self) {
        let [hub, here] = &self.addresses;
        let listener = TcpListener::bind(here).await.expect("the same port");
        self.works.set(Some(tokio::spawn(pass_on(listener, hub.clone()))));
    }
}

impl Drop for Network {
    fn drop(&mut self) {
        self.works.take().iter().for_each(JoinHandle::abort);
    }
}

/// Forwards all connections to the hub. They close when this task ends.
async fn pass_on(listener: TcpListener, hub: String) {
    let mut connections = JoinSet::new();
    while let Ok((mut one, _)) = listener.accept().await {
        let hub = hub.clone();
        connections.spawn(async move {
            let mut other = TcpStream::connect(hub).await?;
            copy_bidirectional(&mut one, &mut other).await
        });
    }
}

#[tokio::test]
async fn a_class_follows_asks_and_answers() -> Outcome {
    let hub = Class::start().await;
    Window::LAPTOP
        .open_at(&hub.lead(), async |host| {
            hub.invites(host).await?;
            host.wait_for_text_in("button", "Class 0", "Class").await?;
            let address = host.run_js("return location.href").await?;
            assert!(!address.to_string().contains("host"), "the token is seen in {address}");
            let leader = host.wait_for_leader_except(&[]).await?;
            let network = Network::to(&hub.class).await;
            Window::PHONE
                .open_at(&network.url(), async |anna| {
                    Window::LAPTOP
                        .open_at(&hub.class, async |ben| {
                            host.find("button", "Class 2").await?;
                            followed(host, anna, ben, leader).await?;
                            asked(host, anna, ben).await?;
                            answered(host, anna, ben).await?;
                            lost_and_found(host, anna, ben, &network).await?;
                            host.click("button", "Class 2").await?;
                            host.click("button", "End the class").await?;
                            host.click("button", "Yes, end it for everyone").await?;
                            anna.wait_for_text("The class has ended").await?;
                            ben.wait_for_text("The class has ended").await?;
                            assert_eq!(ben.take_console_errors().await?, Vec::<String>::new());
                            Ok(())
                        })
                        .await
                })
                .await?;
            assert_eq!(host.take_console_errors().await?, Vec::<String>::new());
            Ok(())
        })
        .await
}

/// Participants see the host's actions; one takes a copy, continues alone, and comes back.
async fn followed(host: &Page, anna: &Page, ben: &Page, leader: u32) -> WebDriverResult<()> {
    host.submit_palette_command("kill n3").await?;
    for page in [anna, ben] {
        page.wait_for_text("Following the host").await?;
        page.wait_for_text_in("group", "n3", "Down").await?;
    }
    ben.submit_palette_command(&format!("kill n{leader}")).await?;
    ben.wait_for_text("make your own copy").await?;
    ben.press_keys(thirtyfour::Key::Escape + "").await?;
    ben.click("button", "Make my own copy").await?;
    ben.submit_palette_command("restart n3").await?;
    ben.wait_until("a copy of its own", async || {
        Ok((!ben.text_of("group", "n3").await?.contains("Down")).then_some(()))
    })
    .await?;
    host.wait_for_text_in("group", "n3", "Down").await?;
    ben.click("button", "Back to class").await?;
    ben.wait_for_text_in("group", "n3", "Down").await
}

/// A participant's request reaches the host's cluster under the participant's name.
async fn asked(host: &Page, anna: &Page, ben: &Page) -> WebDriverResult<()> {
    anna.click("button", "Your name…").await?;
    anna.fill("Your name (visible to the class)", "Anna").await?;
    anna.click("button", "Save name").await?;
    anna.click("button", "Set or get a key").await?;
    anna.fill("Value", "Bergen").await?;
    anna.click("button", "Set").await?;
    for page in [host, anna, ben] {
        page.wait_for_text("city = Bergen").await?;
    }
    anna.wait_for_text("success").await?;
    anna.click("button", "Close").await?;
    host.press_keys("o").await?;
    host.run_js("document.querySelector('.diagram-table').open = true").await?;
    host.wait_for_text("Anna (c1)").await?;
    host.press_keys("v").await
}

/// A question of the host's own, counted and revealed.
async fn answered(host: &Page, anna: &Page, ben: &Page) -> Outcome {
    let axe = Axe::new();
    host.click("button", "Class 2").await?;
    host.fill("Ask the class", "Who leads next?").await?;
    host.fill("Answers, one per line", "n1\n* n2").await?;
    host.click("button", "Ask").await?;
    host.wait_until_gone("dialog", "Class").await?;
    axe.judge_both(host, "a question to the class").await?;
    anna.click("button", "n1").await?;
    axe.judge_both(anna, "an answer to the host").await?;
    host.wait_for_text("1 of 2 have answered").await?;
    ben.press_keys("2").await?;
    host.wait_for_text("2 of 2 have answered").await?;
    host.click("button", "Show all answers").await?;
    for page in [host, anna, ben] {
        page.wait_for_text_in("list", "How the class answered", "✓ n2").await?;
    }
    axe.judge_both(anna, "the answers of the class").await?;
    host.click("button", "Remove the question").await?;
    host.click("button", "Class 2").await?;
    host.find("button", "Ask").await?;
    host.press_keys(thirtyfour::Key::Escape + "").await?;
    Ok(())
}

/// The host reloads its page, and a participant is away for a while: both come back by themselves.
async fn lost_and_found(
    host: &Page,
    anna: &Page,
    ben: &Page,
    network: &Network,
) -> WebDriverResult<()> {
    host.reload().await?;
    host.find("button", "Class 2").await?;
    host.wait_for_text_in("group", "n3", "Down").await?;
    network.fail().await;
    anna.wait_for_text("Connection lost").await?;
    host.submit_palette_command("restart n3").await?;
    for page in [host, ben] {
        page.wait_until("n3 runs", async || {
            Ok((!page.text_of("group", "n3").await?.contains("Down")).then_some(()))
        })
        .await?;
    }
    network.work().await;
    anna.wait_for_text("Following the host").await?;
    anna.wait_until("n3 runs", async || {
        Ok((!anna.text_of("group", "n3").await?.contains("Down")).then_some(()))
    })
    .await
}

#[tokio::test]
async fn a_prepared_question_is_asked_and_its_tally_is_saved_at_the_end() -> Outcome {
    const FILE: &str = "\u{feff}1. How many may fail?\r\na) One\r\nb) Two\r\nANSWER: B\r\n\
        Why: Three are left.\r\n";
    let hub = Class::start().await;
    Window::LAPTOP
        .open_at(&hub.lead(), async |host| {
            hub.invites(host).await?;
            host.click("button", "Class 0").await?;
            choose_file(host, "questions.txt", FILE).await?;
            host.wait_for_text_in("region", "Prepared questions", "How many may fail?").await?;
            choose_file(host, "bad-questions.txt", "Who?\n- n1").await?;
            host.wait_for_text("Couldn't open the file: line 1").await?;
            host.reload().await?;
            Window::PHONE
                .open_at(&hub.class, async |anna| {
                    host.click("button", "Class 1").await?;
                    host.click("button", "Ask: How many may fail?").await?;
                    anna.click("button", "One").await?;
                    host.wait_for_text("1 of 1 have answered").await?;
                    assert!(!anna.text_of("region", "Class").await?.contains("Three are left."));
                    host.click("button", "Show all answers").await?;
                    anna.wait_for_text_in("list", "How the class answered", "✓ Two").await?;
                    anna.wait_for_text("Three are left.").await?;
                    host.click("button", "Remove the question").await?;
                    host.reload().await?;
                    host.run_js(CAPTURE_DOWNLOADS).await?;
                    host.click("button", "Class 1").await?;
                    host.click("button", "End the class").await?;
                    let table = saved(host, "Yes, end it for everyone").await?;
                    for line in [",1,How many may fail?,One,false,1,1\n", ",Two,true,0,1\n"] {
                        assert!(table.contains(line), "{table}");
                    }
                    Ok(())
                })
                .await
        })
        .await
}

#[tokio::test]
async fn answers_are_tallied_before_the_host_has_opened_any_dialog() -> Outcome {
    let hub = Class::start().await;
    let lead = hub.host.replace("/#", "/?lesson=one-copy&step=3&projector&mode=watch&speed=2000#");
    Window::LAPTOP
        .open_at(&lead, async |host| {
            Window::PHONE
                .open_at(&hub.class, async |anna| {
                    anna.click("button", "The city is Rome").await?;
                    host.find("button", "Class 1 of 1 answered").await?;
                    let kept = "() => localStorage.getItem('kvorum-tallies')?.includes('Rome')";
                    host.wait_for_js("a tally", kept, &[]).await?;
                    Ok(())
                })
                .await
        })
        .await
}

#[tokio::test]
async fn a_host_who_reloads_at_a_question_keeps_the_lesson_and_the_answers() -> Outcome {
    let hub = Class::start().await;
    Window::LAPTOP
        .open_at(&hub.lead(), async |host| {
            hub.invites(host).await?;
            host.wait_for_text_in("button", "Class 0", "Class").await?;
            Window::PHONE
                .open_at(&hub.class, async |anna| {
                    host.find("button", "Class 1").await?;
                    open_lesson(host, "One copy is not enough").await?;
                    for step in 1..=2 {
                        host.wait_for_text_in("region", "Guide", &format!("Step {step} of"))
                            .await?;
                        host.find("button", "Play").await?;
                        host.click("button", "Next").await?;
                    }
                    host.wait_for_text_in("region", "Guide", "Step 3 of").await?;
                    anna.wait_for_text("After it restarts, we ask it for the city.").await?;
                    anna.click("button", "The city is Rome").await?;
                    host.reload().await?;
                    host.wait_for_text_in("region", "Guide", "Step 3 of").await?;
                    host.find("button", "Class 1 of 1 answered").await?;
                    host.click("button", "The city is Rome").await?;
                    host.wait_for_text_in("region", "Guide", "Correct.").await?;
                    host.wait_for_text_in("region", "Guide", "The city is Rome").await?;
                    Ok(())
                })
                .await
        })
        .await
}

#[tokio::test]
async fn the_question_of_a_talk_is_a_poll_that_fits_small_phones() -> Outcome {
    const TALK: &str = "# Majorities\n#\n#id majorities\n#chapter mine\ncluster 5 seed 1\n\
        #predict Five nodes start at the same time, and none of them leads. How many votes does a \
        candidate need to win the election?\n#choice Only its own vote is needed :: wrong\n\
        #choice Two votes, its own included :: wrong\n\
        #choice Three votes, its own included :: right\n\
        #choice Four votes, its own included :: wrong\n\
        #choice The votes of all five nodes :: wrong\nwait 2m\n";
    const IN_SIGHT: &str = "() => {
        const all = [...document.querySelectorAll('.answer')];
        return all.length == 5 && all.every(it => {
            const { x, bottom } = it.getBoundingClientRect();
            return it.contains(document.elementFromPoint(x + 20, bottom - 2));
        });
    }";
    let (hub, phone) = (Class::start().await, Window { height: 664, ..Window::PHONE });
    Window::LAPTOP
        .open_at(&hub.lead(), async |host| {
            hub.invites(host).await?;
            host.drop_files(&[("majorities.kvorum", TALK)]).await?;
            phone
                .open_at(&hub.class, async |anna| {
                    anna.wait_for_js("all answers in sight", IN_SIGHT, &[]).await?;
                    anna.click("button", "Three votes, its own included").await?;
                    host.find("button", "Class 1 of 1 answered").await?;
                    host.press_keys(thirtyfour::Key::PageDown + "").await?;
                    let prompts = [(host, "Watch what happens"), (anna, "Now watch what happens.")];
                    for (page, prompt) in prompts {
                        page.wait_for_text(prompt).await?;
                        assert!(page.find_all("list", "How the class answered").await?.is_empty());
                    }
                    host.press_keys(thirtyfour::Key::PageDown + "").await?;
                    for page in [host, anna] {
                        page.wait_for_text_in("list", "How the class answered", "✓ Three votes")
                            .await?;
                    }
                    Ok(())
                })
                .await
        })
        .await
}

#[tokio::test]
async fn a_host_who_reloads_in_a_challenge_goes_on_with_it() -> Outcome {
    let hub = Class::start().await;
    Window::LAPTOP
        .open_at(&hub.lead(), async |host| {
            hub.invites(host).await?;
            host.wait_for_text_in("button", "Class 0", "Class").await?;
            open_lesson(host, "A quiet election").await?;
            host.wait_for_text_in("region", "Challenge", "0 of 4 actions").await?;
            host.submit_palette_command("cut n4 -> n5").await?;
            host.wait_for_text_in("region", "Challenge", "1 of 4 actions").await?;
            host.reload().await?;
            host.wait_for_text_in("region", "Challenge", "1 of 4 actions").await?;
            host.submit_palette_command("transfer n2").await?;
            host.click("button", "Play").await?;
            host.wait_for_text_in("region", "Challenge", "Solved in 2 actions").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_second_window_shows_the_stage_and_the_first_the_teachers_notes() -> Outcome {
    Window::LAPTOP
        .open("?lesson=leader-lost&speed=20000", async |page| {
            page.submit_palette_command("Class").await?;
            page.click("button", "Open a projector window").await?;
            let windows = page
                .wait_until("another window", async || {
                    let windows = page.driver().windows().await?;
                    Ok((windows.len() == 2).then_some(windows))
                })
                .await?;
            let here = page.driver().window().await?;
            let other = windows.into_iter().find(|window| *window != here).expect("two of them");
            page.click("button", "Close").await?;
            let notes = "For the teacher";
            page.wait_for_text_in("complementary", notes, "Next:").await?;
            let sentence = page.text_of("region", "Guide").await?;

            page.switch_to_tab(other).await?;
            let shown = page.wait_until("the same sentence", async || {
                let shown =
                    page.run_js("return document.querySelector('.guide-text').innerText").await?;
                Ok(shown.as_str().filter(|shown| !shown.is_empty()).map(str::to_owned))
            });
            let shown = shown.await?;
            let told = for_all(&sentence);
            assert!(told.contains(&shown), "{shown:?} is not in {told:?}");
            page.wait_until_gone("button", "Make my own copy").await?;

            page.switch_to_tab(here).await?;
            page.click("button", "Next").await?;
            Ok(())
        })
        .await
}

#[tokio::test]
async fn a_phone_shows_the_board_of_the_host_with_the_answers_that_are_revealed() -> Outcome {
    const HAS_ROW: &str = "(logs, wanted) => [...logs.querySelectorAll('tbody tr')].some(row =>
        [...row.querySelectorAll('th > [translate], .block b')]
            .map(it => it.textContent.replace('term ', '')).join(' ').startsWith(wanted))";
    let hub = Class::start().await;
    let network = Network::to(&hub.class).await;
    let teach = async |host: &Page, phone: &Page| {
        host.submit_palette_command("Figure 7").await?;
        phone.wait_for_text_in("table", "The logs on the board", "(b) 1 1 1 4 (c)").await?;
        for question in ["Can this happen?", "Who can win?", "Which entries are safe?"] {
            host.find("button", &format!("Reveal: {question}")).await?;
            host.press_keys(thirtyfour::Key::PageDown + "").await?;
        }
        phone.wait_for_text("Entries 1 to 9.").await?;
        host.click("button", "Hide answers").await?;
        phone.wait_until_text_gone("Entries 1 to 9.").await?;
        host.click("button", "Reveal: Who can win?").await?;
        phone.wait_for_text_in("region", "Who can win?", "leader, (a), (c) and (d).").await?;
        assert_eq!(phone.text_of("region", "Can this happen?").await?.trim(), "Can this happen?");
        Axe::new().judge_both(phone, "the board of the host").await?;

        host.click("button", "Load into a cluster").await?;
        for page in [host, phone] {
            let logs = ("complementary", "Logs from the blackboard");
            let row = json!("n5 (d) 1 1 1 4 4 5 5 6 6 6 7 7");
            page.wait_for_js_on_element("the log of n5", logs, HAS_ROW, row).await?;
            assert_eq!(page.wait_for_leader_except(&[]).await?, 1);
        }
        host.click("button", "Back to the blackboard").await?;
        phone.find("table", "The logs on the board").await?;

        network.fail().await;
        host.wait_for_text("Can't reach the class").await?;
        network.work().await;
        host.wait_until_text_gone("Can't reach the class").await?;
        Outcome::Ok(())
    };
    let story = async |host: &Page| {
        hub.invites(host).await?;
        Window::PHONE.open_at(&hub.class, async |phone| teach(host, phone).await).await
    };
    Window::LAPTOP.open_at(&hub.lead().replace(&hub.class, &network.url()), story).await
}
