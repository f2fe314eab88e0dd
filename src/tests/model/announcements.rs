//! What a screen reader is told, and in which order.

use expect_test::expect;
use kvorum_determinism::time::{RealTime, Time};
use kvorum_playground::director::Demonstration;
use kvorum_playground::{Input, Speed, TimeScale};
use kvorum_server_protocol::{ClassQuestion, ClassView, ToParticipant, write};

use super::action;
use super::class::{participant, receive};
use super::world::World;
use crate::app::runtime::announcer::Announcer;
use crate::model::features::class::HostFocus;
use crate::model::guide::request::GuideRequest;
use crate::model::keys::Shortcut;
use crate::model::{AppState, Event};

const FRAME_MS: u64 = 50;
const REAL_TIME: Speed = Speed::Fixed(TimeScale::new(1_000));

/// Someone who uses the app with a screen reader.
struct Listener {
    state: AppState,
    announcer: Announcer,
    now_ms: u64,
    last_number: Option<u64>,
    heard: Vec<String>,
    /// The captions that a sighted user would have seen in the meantime.
    seen: Vec<String>,
}

impl Listener {
    fn new(state: AppState) -> Self {
        let announcer = Announcer::default();
        Self { state, announcer, now_ms: 0, last_number: None, heard: Vec::new(), seen: Vec::new() }
    }

    fn open(query: &str) -> Self {
        Self::new(World::loaded(query).state)
    }

    /// Opens a cluster, and waits until its election has been narrated.
    fn with_leader(query: &str) -> Self {
        let mut listener = Self::open(query);
        listener.wait(30_000);
        listener.take_heard();
        listener.seen.clear();
        listener
    }

    /// Sends an event, and then waits as long as a quick user would.
    fn send(&mut self, event: impl Into<Event>) {
        self.state.update(event.into());
        self.render();
        self.wait(400);
    }

    /// Like the browser, this renders only if the cluster has changed or the announcer is due.
    fn wait(&mut self, duration_ms: u64) {
        for _ in 0..duration_ms / FRAME_MS {
            self.now_ms += FRAME_MS;
            let tick = Event::Tick(RealTime::from_millis(FRAME_MS));
            let (_, has_changed) = self.state.update_and_detect_activity(tick);

            let is_due = self.announcer.due_at_ms().is_some_and(|it| it <= self.now_ms as f64);
            if has_changed || is_due {
                self.render();
            }
        }
    }

    fn render(&mut self) {
        let cluster = self.state.shown();
        if let Some(beat) = cluster.director().and_then(|director| director.beat())
            && self.seen.last() != Some(&beat.text)
        {
            self.seen.push(beat.text.clone());
        }

        self.announcer.update(&self.state, &cluster.view(), self.now_ms as f64);
        if let Some(announcement) = self.announcer.announcement()
            && self.last_number.replace(announcement.number) != Some(announcement.number)
        {
            self.heard.extend(announcement.sentences.iter().cloned());
        }
    }

    /// The sentences since the last call, one on each line.
    fn take_heard(&mut self) -> String {
        self.heard.drain(..).map(|sentence| sentence + "\n").collect()
    }
}

#[test]
fn every_press_of_step_is_explained() {
    let mut listener = Listener::open("?nodes=3&seed=1&paused");

    for _ in 0..4 {
        listener.send(Shortcut::Step);
    }

    assert_eq!(listener.heard, listener.seen);
    expect![[r#"
        n3's election timer expires after 172 ms, so it starts a pre-vote for term 1 (thesis §9.6).
        n1 would vote for n3 in term 1 (thesis §9.6).
        n2 would vote for n3 in term 1 (thesis §9.6).
        n2's election timer expires after 195 ms, so it starts a pre-vote for term 1 (thesis §9.6).
    "#]]
    .assert_eq(&listener.take_heard());
}

#[test]
fn a_quick_press_is_announced_after_the_app_has_come_to_rest() {
    let mut listener = Listener::open("?nodes=3&seed=1&paused");

    for _ in 0..2 {
        listener.state.update(Shortcut::Step.into());
        listener.render();
    }
    assert_eq!(listener.heard.len(), 1);
    listener.wait(400);

    assert_eq!(listener.heard, listener.seen);
}

#[test]
fn at_the_automatic_speed_every_caption_is_announced_and_nothing_else() {
    let mut listener = Listener::open("?nodes=3&seed=1");
    listener.wait(20_000);
    listener.send(Input::Act(action("set city Oslo")));
    listener.wait(20_000);
    let leader = listener.state.playground.view().summary.leader.unwrap();
    listener.send(Input::Act(action(&format!("kill {leader}"))));
    listener.wait(30_000);

    assert_eq!(listener.heard, listener.seen);
    expect![[r#"
        There's no leader yet, so each node waits for a random timeout.
        n3 times out and checks whether it could win an election.
        n3 starts term 1 as a candidate and asks the others for votes.
        Votes for n3 are coming in. Each node gets one vote per term.
        n3 wins a majority and becomes leader of term 1.
        n3 sends regular heartbeats so that no one starts another election.
        The client sends `city = Oslo` to n1 and is redirected to the leader, n3.
        n3 sends `city = Oslo` to its followers and waits for a majority.
        A majority has stored `city = Oslo`, so it's committed.
        You wrote `city = Oslo`. It's committed, so it won't be lost.
        The leader, n3, is down, so its heartbeats stop.
        Without heartbeats from a leader, the election timers run down.
        n2 times out and checks whether it could win an election.
        n2 starts term 2 as a candidate and asks the others for votes.
        n2 wins a majority and becomes leader of term 2. No committed data was lost.
    "#]]
    .assert_eq(&listener.take_heard());
}

#[test]
fn a_response_that_no_caption_reports_is_announced_once() {
    let mut listener = Listener::with_leader("?nodes=3&seed=1");
    listener.send(Input::Speed(REAL_TIME));

    // The captions can't keep up with three requests at once.
    for request in ["get a", "get b", "get c"] {
        listener.state.update(Input::Act(action(request)).into());
    }
    listener.wait(20_000);

    expect![[r#"
        The client sends `get c` to n1 and is redirected to the leader, n3.
        You tried to read `c`, but that key wasn't found.
        get a: Key not found.
        get b: Key not found.
    "#]]
    .assert_eq(&listener.take_heard());
}

#[test]
fn a_fast_run_says_no_more_than_can_be_spoken() {
    const SECONDS: usize = 60;
    const CHARS_PER_SECOND: usize = 20;
    let mut listener = Listener::with_leader("?nodes=3&seed=1");
    listener.send(Input::Speed(REAL_TIME));

    for round in 0..SECONDS {
        let node = round / 2 % 3 + 1;
        let fault = if round % 2 == 0 { "kill" } else { "restart" };
        listener.send(Input::Act(action(&format!("{fault} n{node}"))));
        listener.send(Input::Act(action(&format!("set round {round}"))));
        listener.wait(200);
    }

    let length = |sentences: &[String]| sentences.concat().len();
    assert!(length(&listener.seen) > 3 * SECONDS * CHARS_PER_SECOND);
    assert!(length(&listener.heard) > SECONDS * CHARS_PER_SECOND / 2);
    assert!(length(&listener.heard) < (SECONDS + 20) * CHARS_PER_SECOND);

    // A pause brings the listener up to date at once.
    listener.send(Input::Pause);
    let latest: Vec<_> = listener.heard.iter().rev().take(6).collect();
    assert!(latest.contains(&listener.seen.last().unwrap()), "{latest:?}");
}

#[test]
fn a_jump_announces_the_new_time_and_not_the_events_in_between() {
    let mut listener = Listener::open("?nodes=3&seed=1&embed=stage");
    listener.wait(10_000);
    listener.send(Input::Act(action("kill n2")));
    listener.send(Input::Act(action("get city")));
    listener.wait(20_000);
    listener.send(Input::Pause);
    expect![[r#"
        n3 is the leader for term 1.
        n2 is killed and loses everything that wasn't saved to disk.
        get city: Key not found.
    "#]]
    .assert_eq(&listener.take_heard());

    listener.send(Input::Seek(Time::ZERO));
    listener.send(Input::SeekEnd);

    expect![[r#"
        Now at 0.000 s of 1.540 s.
        Now at 1.540 s of 1.540 s.
    "#]]
    .assert_eq(&listener.take_heard());
}

#[test]
fn a_violation_is_announced_once_with_or_without_captions() {
    for query in ["?nodes=3&seed=7&paused", "?nodes=3&seed=7&paused&embed=stage"] {
        let mut listener = Listener::open(query);

        listener.send(Input::Act(action("rule majority-quorum off")));
        listener.send(Input::Play);
        listener.wait(60_000);

        let heard = listener.take_heard();
        assert_eq!(heard.matches("both became leader in term 1").count(), 1, "{query}: {heard}");
    }
}

#[test]
fn a_lesson_is_told_as_step_then_choices_then_events_then_verdict() {
    let mut listener = Listener::open("?lesson=one-copy");
    listener.render();

    while listener.heard.iter().all(|it| !it.starts_with("What to remember")) {
        listener.wait(6_000);
        let asks = listener.state.caption().unwrap().asks();
        listener.send(if asks { GuideRequest::Answer(Some(0)) } else { GuideRequest::Next });
        assert!(listener.now_ms < 200_000, "{}", listener.take_heard());
    }

    expect![[r#"
        Step 1 of 10. This is n1, a server that keeps keys and values in its store. We call each server a node. You're the client, which means that you send it requests. n1 is labeled as the leader because it's the node that takes your writes.
        n1 is the leader for term 1.
        Step 2 of 10. You send the write city = Rome. n1 saves it to disk and then replies that the write succeeded.
        set city Rome: success.
        Step 3 of 10. n1 crashes, which means that it stops suddenly and loses everything in its memory. After it restarts, you ask it for the city. What will it say?
        Answer 1: The city is Rome. Answer 2: There is no city. Answer 3: Nothing, until someone repairs its data.
        n1 is killed and loses everything that wasn't saved to disk.
        n1 restarts and loads 2 entries from disk.
        There is no leader.
        n1 is the leader for term 2.
        get city: Rome.
        Correct. n1 saved Rome to disk before it replied to your write. A crash doesn't erase the disk, so n1 can reload its data when it restarts.
        Step 4 of 10. n1 crashes again, and this time it stays down. Your data is still on its disk, but there's no one to respond when you try to read it.
        n1 is killed and loses everything that wasn't saved to disk.
        There is no leader.
        get city: no answer.
        Step 5 of 10. Let's restart n1 and add n2, which keeps a replica, or copy, of the data. Nodes that work together like this form a cluster. They run an algorithm called Raft, which makes sure that their replicas never conflict.
        n1 restarts and loads 3 entries from disk.
        n2 starts with an empty disk and waits to join the cluster.
        n1 appends entry 5 with the new configuration: n1, learning n2 (§6).
        n2 has to catch up with n1's log before it can vote (thesis §4.2.1).
        n1 appends entry 6 with the new configuration: n1 n2 (§6).
        n1 is the leader for term 3.
        add n2: done.
        Step 6 of 10. n1 crashes. n2 can't tell whether n1 is down or the cable between them is broken. What will happen if you now write city = Lima?
        Answer 1: n2 will accept it right away. Answer 2: n2 will accept it once n1 is clearly down. Answer 3: The write won't go through.
        n1 is killed and loses everything that wasn't saved to disk.
        There is no leader.
        set city Lima: no answer: it may or may not have happened.
        Not quite. If only the cable were broken, n1 would still be running. Both nodes could then accept different cities, and the replicas would conflict. To be safe, n2 has to wait. The answer is “The write won't go through”.
        Step 7 of 10. To prevent conflicts, Raft requires a majority, meaning more than half of all the nodes, to agree on every decision. One node out of two isn't a majority, so the cluster was stuck until n1 restarted.
        n1 restarts and loads 6 entries from disk.
        n2 is the leader for term 18.
        Step 8 of 10. Now let's add a third node, n3. It also receives a full copy of the data.
        n3 starts with an empty disk and waits to join the cluster.
        n2 appends entry 8 with the new configuration: n1 n2, learning n3 (§6).
        n3 has to catch up with n2's log before it can vote (thesis §4.2.1).
        n2 appends entry 9 with the new configuration: n1 n2 n3 (§6).
        add n3: done.
        Step 9 of 10. This time, n1 fails for good, and its disk is destroyed. What will happen if you try to write city = Lima again?
        Answer 1: It will fail, since every node must agree. Answer 2: It will succeed, since two nodes are enough. Answer 3: It will fail, since n1 had the original.
        n1's disk is wiped, erasing its term, vote, and log.
        set city Lima: success.
        Not quite. Both nodes had to agree earlier only because a majority of two is two. In a cluster of three, n2 and n3 form a majority, so they can accept the write. The answer is “It will succeed, since two nodes are enough”.
        Step 10 of 10. You read the city and get Lima. This would be safe even if n1 were still running behind a broken cable. On its own, n1 isn't a majority, so it couldn't complete a conflicting write.
        get city: Lima.
        What to remember: A single node can recover from a crash, but no one can use the data while it's down. Raft needs a majority of the nodes to agree on every decision. That keeps the replicas from conflicting. A second node protects your data if a disk fails, but it takes three nodes to keep working when one is down.
        You answered 1 of 3 questions correctly.
    "#]].assert_eq(&listener.take_heard());
}

#[test]
fn a_slide_announces_its_step_and_then_the_captions_of_what_the_user_does() {
    let mut listener = Listener::open("?embed=slide&lesson=one-copy&step=2");
    listener.render();
    listener.wait(20_000);
    assert!(listener.take_heard().starts_with("Step 2 of 10."));

    listener.send(Input::Act(action("kill n1")));
    listener.wait(30_000);

    let caption = listener.seen.last().unwrap();
    assert!(listener.heard.contains(caption), "{caption} isn't in {:?}", listener.heard);
}

#[test]
fn a_demonstration_is_told_page_by_page() {
    let mut listener = Listener::with_leader("?nodes=3&seed=1");

    listener.send(Demonstration::LostUpdate);
    for _ in 0..2 {
        listener.wait(15_000);
        listener.send(GuideRequest::Next);
    }
    listener.wait(15_000);

    expect![[r#"
        `counter` is 0, and Ada and Bob each want to add 1. To do that, a client reads the value and then writes the next one.
        set counter 0: success.
        Waiting for Ada and Bob to read `counter`…
        Bob sets out to add 1 to `counter`.
        Ada read 0 from `counter`, so the value to write is 1.
        Ada and Bob have both read 0, so both plan to write 1. Neither knows about the other.
        Waiting for both writes…
        Bob read 0 from `counter`, so the value to write is 1.
        Ada wrote `counter = 1` over a change that Ada never read, so an update is lost.
        Ada and Bob each added 1, and both writes were committed. But `counter` is 1, because Ada overwrote Bob's write without having read it.
    "#]].assert_eq(&listener.take_heard());
}

#[test]
fn a_student_in_a_class_hears_the_hosts_captions_and_questions() {
    let mut listener = Listener::new(participant());
    let mut hear = |message| {
        receive(&mut listener.state, message);
        listener.render();
        listener.wait(400);
    };
    let show = |sentence: &str| {
        ToParticipant::Look(write(&HostFocus { sentence: sentence.into(), ..HostFocus::default() }))
    };
    let ask = |question| ToParticipant::Class(ClassView { question, ..ClassView::default() });
    let question = ClassQuestion {
        number: 1,
        text: "Can the cluster still commit?".into(),
        choices: vec!["Yes".into(), "No".into()],
        tally: None,
        right: None,
        because: None,
        is_of_lesson: false,
    };

    hear(show("n2 has crashed."));
    hear(show("n2 has crashed."));
    hear(ask(Some(question.clone())));
    hear(ask(Some(ClassQuestion { tally: Some(vec![7, 2]), right: Some(0), ..question })));
    hear(ask(None));
    hear(show("n2 is back."));

    expect![[r#"
        n2 has crashed.
        Can the cluster still commit?
        Answer 1: Yes. Answer 2: No.
        The answer is “Yes”. 7 chose “Yes”. 2 chose “No”.
        n2 is back.
    "#]]
    .assert_eq(&listener.take_heard());
}
