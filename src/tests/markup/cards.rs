//! Tests that render a node's card to HTML and inspect the result, without using a browser.

use std::rc::Rc;

use kvorum_determinism::time::Duration;
use kvorum_playground::director::{Tally, TallyKind};
use kvorum_playground::view::{
    DiskState, EntryText, EntryView, Membership, NodeView, Part, Parts, ProgramView, RoleView,
    Safety, Status, Summary,
};
use kvorum_playground::{Input, Playground};
use kvorum_raft::{Config, Index, NodeId};
use kvorum_render::content::log_marks::LogMarks;
use kvorum_render::content::{CardNote, KeyRow, Staleness, StoreRows};
use kvorum_render::geometry::layout::{Density, Rect};
use roxmltree::{Document, Node};
use yew::{Callback, LocalServerRenderer};

use super::header_markup;
use crate::cluster::cards::card;
use crate::cluster::cards::card::Card;

/// The one element of a document with this attribute and value.
fn find<'a>(document: &'a Document, name: &str, value: &str) -> Node<'a, 'a> {
    let mut found = all(document, name, value);
    let first =
        found.next().unwrap_or_else(|| panic!("no {name}={value} in {}", document.input_text()));
    assert!(found.next().is_none(), "several {name}={value} in {}", document.input_text());
    first
}

fn all<'a>(document: &'a Document, name: &str, value: &str) -> impl Iterator<Item = Node<'a, 'a>> {
    document.descendants().filter(move |node| node.attribute(name) == Some(value))
}

fn text(node: Node) -> String {
    node.descendants().filter(Node::is_text).filter_map(|node| node.text()).collect()
}

/// The content of an arbitrary entry.
fn entry_text() -> EntryText {
    let mut alone = Playground::new(1, 1);
    loop {
        assert_eq!(alone.apply(Input::Step), Ok(()));
        let log = alone.view().nodes.remove(0).log;
        if let Some(entry) = log.into_iter().next() {
            return entry.what;
        }
    }
}

fn node() -> NodeView {
    let entry = |index, safety| EntryView { index, term: 3, safety, what: entry_text() };
    NodeView {
        id: NodeId(1),
        status: Status::Running,
        role: Some(RoleView::Candidate),
        is_learner: false,
        term: 4,
        voted_for: Some(NodeId(1)),
        votes: Some((2, 3)),
        settled: true,
        leader: None,
        log: vec![
            entry(1, Safety::Committed),
            entry(2, Safety::OnDisk),
            entry(3, Safety::InMemory),
        ],
        log_len: 3,
        commit_index: 1,
        last_applied: 1,
        snapshot: 0,
        incoming: None,
        config: Some(Config::new([1, 2, 3].map(NodeId))),
        followers: Vec::new(),
        lease_end: None,
        transfer: None,
        sessions: 0,
        clock: String::new(),
        disk: DiskState::default(),
        blocked: None,
        memory: None,
        failure: None,
        program: None,
        process: None,
        clock_rate: 1_000_000,
        cpu: Duration::ZERO,
        digest: Some("a41f".to_string()),
        store: [].into(),
        store_len: 0,
        waiting: 0,
        fsync: Duration::from_millis(2),
    }
}

fn card_props(node: NodeView, density: Density) -> card::Props {
    card::Props {
        tally: None,
        partition_offset: (0.0, 0.0),
        node: Rc::new(node),
        rect: Rect::around(120.0, 80.0, (210.0, 130.0)),
        store: StoreRows::default(),
        notes: Vec::new(),
        membership: Membership::Member,
        has_inspector: true,
        has_log_table: false,
        log_marks: LogMarks::default(),
        density,
        side: None,
        is_side_labeled: true,
        selected: false,
        highlighted: false,
        menu_open: false,
        other_branch: None,
        on_action: Callback::noop(),
        on_menu: Callback::noop(),
        on_click: Callback::noop(),
        on_inspect: Callback::noop(),
    }
}

async fn markup(props: card::Props) -> String {
    LocalServerRenderer::<Card>::with_props(props).hydratable(false).render().await
}

#[tokio::test]
async fn a_card_says_its_role_term_and_digest_in_words() {
    let markup = markup(card_props(node(), Density::Full)).await;
    let document = Document::parse(&markup).expect("markup");
    let card = find(&document, "role", "group");
    assert_eq!(card.attribute("aria-label"), Some("n1"));
    assert_eq!(card.attribute("data-role"), Some("candidate"));
    let words = text(card);
    for expected in ["Candidate", "2 of 5 votes", "term 4", "#a41f"] {
        assert!(words.contains(expected), "no {expected} in {words}");
    }
}

#[tokio::test]
async fn a_paused_card_shows_its_status_and_its_role_on_separate_lines() {
    let paused = NodeView { status: Status::Paused, ..node() };
    let markup = markup(card_props(paused, Density::Full)).await;
    let document = Document::parse(&markup).expect("markup");
    let lines = Vec::from_iter(all(&document, "class", "card-title").map(text));
    assert_eq!(lines, ["n1PausedKill", "term 4Candidate"]);
}

#[tokio::test]
async fn a_block_shows_how_safe_its_entry_is() {
    let markup = markup(card_props(node(), Density::Full)).await;
    let document = Document::parse(&markup).expect("markup");
    for (index, safety) in [("1", "committed"), ("2", "disk"), ("3", "memory")] {
        let block = find(&document, "data-entry", index);
        assert_eq!(block.attribute("class"), Some("block"));
        assert_eq!(block.attribute("data-safety"), Some(safety));
        assert_eq!(text(block), "3", "its term");
        assert_eq!(block.attribute("data-hue"), Some("2"), "the third term's color");
        assert_eq!(block.attribute("title"), None, "it is written once somebody points at it");
    }
}

#[tokio::test]
async fn a_card_leaves_its_log_to_the_log_table() {
    let markup = markup(card::Props { has_log_table: true, ..card_props(node(), Density::Full) });
    let markup = markup.await;
    assert_eq!(all(&Document::parse(&markup).expect("markup"), "class", "block").count(), 0);
}

#[tokio::test]
async fn a_value_says_in_words_that_it_is_out_of_date_or_waits() {
    let row = |key: &str, staleness, waiting: Option<&str>| KeyRow {
        key: key.to_string(),
        applied: Some("<i>".to_string()),
        staleness,
        waiting: waiting.map(|value| ((3, 3), Some(value.to_string()))),
        ..KeyRow::default()
    };
    let rows =
        vec![row("a", Staleness::OutOfDate, Some("new")), row("b", Staleness::Current, None)];
    let store = StoreRows { rows, more: 38 };
    let markup = markup(card::Props { store, ..card_props(node(), Density::Full) }).await;
    let document = Document::parse(&markup).expect("markup");
    let pairs = text(find(&document, "aria-label", "Store of n1"));
    assert_eq!(pairs, "a = <i> (out of date)new (not applied yet)b = <i>+38");
}

#[tokio::test]
async fn a_tally_counts_up_to_the_majority() {
    for (count, words) in
        [(2, "2 of 5 copies confirmed"), (3, "3 of 5 copies confirmed, a majority")]
    {
        let tally = Some(Tally {
            node: NodeId(1),
            kind: TallyKind::Copies(Index::after(None)),
            unheard: 1,
            count,
            needed: 3,
            of: 5,
        });
        let markup = markup(card::Props { tally, ..card_props(node(), Density::Full) }).await;
        let document = Document::parse(&markup).expect("markup");
        let badge = find(&document, "class", "card-tally");
        assert_eq!(badge.attribute("title"), Some(words));
        assert_eq!(text(badge), format!("{count} of 5{words}"), "the count, and its description");
        assert_eq!(all(&document, "data-fill", "full").count(), count);
        assert_eq!(all(&document, "data-fill", "half").count(), 1);
        assert_eq!(badge.children().filter(|dot| dot.has_tag_name("i")).count(), 5);
        assert_eq!(badge.has_attribute("data-reached"), count == 3);
    }
}

#[tokio::test]
async fn a_dead_node_can_only_be_restarted() {
    let dead = NodeView { status: Status::Down, role: None, votes: None, digest: None, ..node() };
    let markup = markup(card_props(dead, Density::Full)).await;
    let document = Document::parse(&markup).expect("markup");
    assert!(text(document.root()).contains("Down"));
    find(&document, "data-status", "down");
    assert!(find(&document, "aria-label", "Restart n1").has_tag_name("button"));
    for button in ["Kill n1", "Pause n1"] {
        assert_eq!(all(&document, "aria-label", button).count(), 0, "{button}");
    }
}

#[tokio::test]
async fn a_node_that_has_not_joined_says_so_and_offers_to_try_again() {
    for density in [Density::Full, Density::Narrow] {
        let new = NodeView { role: Some(RoleView::Joining), votes: None, ..node() };
        let props = card::Props { membership: Membership::NotJoined, ..card_props(new, density) };
        let markup = markup(props).await;
        let document = Document::parse(&markup).expect("markup");
        assert_eq!(text(find(&document, "class", "card-role")), "Not joined");
        assert_eq!(text(find(&document, "aria-label", "Try again n1")), "Try again");
        assert_eq!(text(find(&document, "aria-label", "Kill n1")), "Kill");
    }
}

#[tokio::test]
async fn a_note_takes_no_row_from_a_key() {
    for (keys, part) in [(1, "card-body"), (2, "card-foot")] {
        let store = StoreRows { rows: vec![KeyRow::default(); keys], more: 0 };
        let notes = vec![CardNote { text: "lease 80 ms".to_string(), is_warning: false }];
        let markup =
            markup(card::Props { store, notes, ..card_props(node(), Density::Full) }).await;
        let document = Document::parse(&markup).expect("markup");
        assert!(text(find(&document, "class", part)).contains("lease 80 ms"), "{markup}");
        assert_eq!(all(&document, "class", "pair-key").count(), keys);
    }
}

#[tokio::test]
async fn a_note_does_not_replace_the_log_on_a_phone() {
    let notes = vec![CardNote { text: "members n1–n6".to_string(), is_warning: false }];
    let rect = Rect::around(100.0, 100.0, (128.0, 96.0));

    let markup = markup(card::Props { notes, rect, ..card_props(node(), Density::Narrow) }).await;

    let document = Document::parse(&markup).expect("markup");
    assert_eq!(text(find(&document, "class", "card-notes")), "members n1–n6");
    assert_eq!(all(&document, "class", "block").count(), 3);
}

/// Two stages have nodes of the same names. The read-only stage has no buttons and no ids, and its
/// rings are its own.
#[tokio::test]
async fn a_read_only_card_names_its_branch_and_has_no_buttons() {
    let other_branch = Some("another branch".into());
    for density in [Density::Full, Density::Narrow, Density::Brief, Density::Compact] {
        let props =
            card::Props { other_branch: other_branch.clone(), ..card_props(node(), density) };
        let markup = markup(props).await;
        let document = Document::parse(&markup).expect("markup");
        let card = find(&document, "role", "group");
        assert_eq!(card.attribute("aria-label"), Some("n1 in another branch"));
        for part in document.descendants() {
            let is_pressed = part.has_tag_name("button")
                || part.has_attribute("id")
                || part.has_attribute("tabindex")
                || part.attribute("data-ring") == Some("1");
            assert!(!is_pressed, "{part:?} on {density:?}");
        }
        assert!(card.descendants().any(|part| part.attribute("data-ring") == Some("other-1")));
    }
}

fn with_program(parts: Parts, is_mixed: bool) -> NodeView {
    let card = vec![("ballot".to_string(), "<b>7".to_string())];
    let program = Some(ProgramView { parts, is_mixed, card, saved: None, timers: Vec::new() });
    NodeView { program, votes: None, digest: None, ..node() }
}

async fn words(node: NodeView) -> String {
    text(Document::parse(&markup(card_props(node, Density::Full)).await).expect("markup").root())
}

#[tokio::test]
async fn the_card_of_a_program_has_only_the_parts_that_the_program_has() {
    assert_eq!(words(with_program(Parts::ALL, true)).await, "n1CandidateKillterm 4ballot<b>7JS333");
    let bare = NodeView {
        role: Some(RoleView::Running),
        ..with_program(Parts::of(|part| part == Part::Store), false)
    };
    assert_eq!(words(bare.clone()).await, "n1RunningKillballot<b>7");
    let failure = Some("line 3: `x` is not declared".to_string());
    let failed = NodeView { status: Status::Down, role: None, failure, ..bare };
    assert_eq!(words(failed).await, "n1FailedRestartLine 3: x is not declared.");
}

#[tokio::test]
async fn the_header_misses_no_leader_of_a_program_without_roles() {
    for (parts, is_raft) in [(Parts::ALL, true), (Parts::of(|_| false), false)] {
        let summary = Summary {
            parts,
            has_programs: true,
            members: 3,
            quorum: 2,
            running: 1,
            ..Summary::default()
        };
        let markup = header_markup(summary).await;
        for words in ["No leader", "Term", "No quorum"] {
            assert_eq!(markup.contains(words), is_raft, "{words}");
        }
    }
}
