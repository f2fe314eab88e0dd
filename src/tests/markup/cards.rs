//! Tests that render a node's card to HTML and inspect the result, without using a browser.

use std::rc::Rc;

use expect_test::expect;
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
fn find_one<'a>(document: &'a Document, name: &str, value: &str) -> Node<'a, 'a> {
    let mut found = find_all(document, name, value);
    let first =
        found.next().unwrap_or_else(|| panic!("no {name}={value} in {}", document.input_text()));
    assert!(found.next().is_none(), "several {name}={value} in {}", document.input_text());
    first
}

fn find_all<'a>(
    document: &'a Document,
    name: &str,
    value: &str,
) -> impl Iterator<Item = Node<'a, 'a>> {
    document.descendants().filter(move |node| node.attribute(name) == Some(value))
}

fn text(node: Node) -> String {
    node.descendants().filter(Node::is_text).filter_map(|node| node.text()).collect()
}

/// The content of an arbitrary entry.
fn entry_text() -> EntryText {
    let mut playground = Playground::new(1, 1);
    loop {
        assert_eq!(playground.apply(Input::Step), Ok(()));
        let log = playground.view().nodes.remove(0).log;
        if let Some(entry) = log.into_iter().next() {
            return entry.what;
        }
    }
}

/// n1 as a candidate in term 4 with two votes. Its log has three entries from term 3: one that's
/// committed, one that's on disk, and one that's only in memory.
fn candidate() -> NodeView {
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
        failed_conditions: Vec::new(),
        last_unknown_outcome: 0,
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
        omits_log: false,
        is_on_slide: false,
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

async fn render(props: card::Props) -> String {
    LocalServerRenderer::<Card>::with_props(props).hydratable(false).render().await
}

#[tokio::test]
async fn a_card_shows_its_role_votes_term_and_digest() {
    let html = render(card_props(candidate(), Density::Full)).await;

    let document = Document::parse(&html).expect("valid XML");
    let card = find_one(&document, "role", "group");
    assert_eq!(card.attribute("aria-label"), Some("n1"));
    assert_eq!(card.attribute("data-role"), Some("candidate"));

    let card_text = text(card);
    for expected in ["Candidate", "2 of 5 votes", "term 4", "store digest #a41f"] {
        assert!(card_text.contains(expected), "no {expected} in {card_text}");
    }
}

#[tokio::test]
async fn a_paused_card_shows_its_status_and_its_role_on_separate_lines() {
    let paused = NodeView { status: Status::Paused, ..candidate() };

    let html = render(card_props(paused, Density::Full)).await;

    let document = Document::parse(&html).expect("valid XML");
    let lines = Vec::from_iter(find_all(&document, "class", "card-title").map(text));
    expect![[r#"
        n1PausedKill
        term 4Candidate"#]]
    .assert_eq(&lines.join("\n"));
}

#[tokio::test]
async fn a_log_block_shows_the_term_and_durability_of_its_entry() {
    let html = render(card_props(candidate(), Density::Full)).await;

    let document = Document::parse(&html).expect("valid XML");
    for (index, safety) in [("1", "committed"), ("2", "disk"), ("3", "memory")] {
        let block = find_one(&document, "data-entry", index);
        assert_eq!(block.attribute("class"), Some("block"));
        assert_eq!(block.attribute("data-safety"), Some(safety));
        assert_eq!(text(block), "3", "the entry's term");
        assert_eq!(block.attribute("data-hue"), Some("2"), "the third term's color");
        assert_eq!(block.attribute("title"), None, "the tooltip is only added on hover");
    }
}

#[tokio::test]
async fn a_card_hides_its_log_while_the_log_table_is_shown() {
    let props = card::Props { omits_log: true, ..card_props(candidate(), Density::Full) };

    let html = render(props).await;

    let document = Document::parse(&html).expect("valid XML");
    assert_eq!(find_all(&document, "class", "block").count(), 0);
}

#[tokio::test]
async fn stale_and_unapplied_values_are_labeled_in_text() {
    // The applied value looks like HTML, so it has to be escaped.
    let row = |key: &str, staleness, waiting: Option<&str>| KeyRow {
        key: key.to_string(),
        applied: Some("<i>".to_string()),
        staleness,
        waiting: waiting.map(|value| ((3, 3), Some(value.to_string()))),
        ..KeyRow::default()
    };

    // Key a is stale and has a pending write, b is current, and 38 more keys don't fit.
    let rows =
        vec![row("a", Staleness::OutOfDate, Some("new")), row("b", Staleness::Current, None)];
    let store = StoreRows { rows, more: 38 };

    let html = render(card::Props { store, ..card_props(candidate(), Density::Full) }).await;

    let document = Document::parse(&html).expect("valid XML");
    let pairs = text(find_one(&document, "aria-label", "Store of n1"));
    expect!["a = <i> (out of date)new (not applied yet)b = <i>+38"].assert_eq(&pairs);
}

#[tokio::test]
async fn a_key_with_a_trailing_space_is_quoted() {
    let row =
        |key: &str| KeyRow { key: key.into(), applied: Some("1;".into()), ..KeyRow::default() };
    let store = StoreRows { rows: vec![row("old town"), row("old town ")], more: 0 };

    let html = render(card::Props { store, ..card_props(candidate(), Density::Full) }).await;

    let document = Document::parse(&html).expect("valid XML");
    let pairs = text(find_one(&document, "aria-label", "Store of n1"));
    assert_eq!(pairs, r#"old town = 1;"old town " = 1;"#);
}

#[tokio::test]
async fn a_tally_shows_the_confirmed_copies_and_whether_they_are_a_majority() {
    for (count, description) in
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

        let html = render(card::Props { tally, ..card_props(candidate(), Density::Full) }).await;

        let document = Document::parse(&html).expect("valid XML");
        let badge = find_one(&document, "class", "card-tally");
        assert_eq!(badge.attribute("title"), Some(description));
        assert_eq!(text(badge), format!("{count} of 5{description}"));

        // Each node has a dot. A half-full one is a copy that the leader hasn't heard about.
        assert_eq!(find_all(&document, "data-fill", "full").count(), count);
        assert_eq!(find_all(&document, "data-fill", "half").count(), 1);
        assert_eq!(badge.children().filter(|dot| dot.has_tag_name("i")).count(), 5);
        assert_eq!(badge.has_attribute("data-reached"), count == 3);
    }
}

#[tokio::test]
async fn the_card_of_a_dead_node_offers_restart_instead_of_kill_or_pause() {
    let dead =
        NodeView { status: Status::Down, role: None, votes: None, digest: None, ..candidate() };

    let html = render(card_props(dead, Density::Full)).await;

    let document = Document::parse(&html).expect("valid XML");
    assert!(text(document.root()).contains("Down"));
    find_one(&document, "data-status", "down");

    assert!(find_one(&document, "aria-label", "Restart n1").has_tag_name("button"));
    for button in ["Kill n1", "Pause n1"] {
        assert_eq!(find_all(&document, "aria-label", button).count(), 0, "{button}");
    }
}

#[tokio::test]
async fn a_node_that_has_not_joined_says_so_and_offers_to_try_again() {
    for density in [Density::Full, Density::Narrow] {
        let joining = NodeView { role: Some(RoleView::Joining), votes: None, ..candidate() };
        let props =
            card::Props { membership: Membership::NotJoined, ..card_props(joining, density) };

        let html = render(props).await;

        let document = Document::parse(&html).expect("valid XML");
        assert_eq!(text(find_one(&document, "class", "card-role")), "Not joined");
        assert_eq!(text(find_one(&document, "aria-label", "Try again n1")), "Try again");
        assert_eq!(text(find_one(&document, "aria-label", "Kill n1")), "Kill");
    }
}

#[tokio::test]
async fn a_note_moves_to_the_footer_instead_of_displacing_a_key() {
    // The body of a card of this size has room for two rows.
    for (key_count, note_class) in [(1, "card-body"), (2, "card-foot")] {
        let store = StoreRows { rows: vec![KeyRow::default(); key_count], more: 0 };
        let notes = vec![CardNote { text: "lease 80 ms".to_string(), is_warning: false }];

        let html =
            render(card::Props { store, notes, ..card_props(candidate(), Density::Full) }).await;

        let document = Document::parse(&html).expect("valid XML");
        assert!(text(find_one(&document, "class", note_class)).contains("lease 80 ms"), "{html}");
        assert_eq!(find_all(&document, "class", "pair-key").count(), key_count);
    }
}

#[tokio::test]
async fn a_note_does_not_replace_the_log_on_a_phone() {
    let notes = vec![CardNote { text: "members n1–n6".to_string(), is_warning: false }];
    let rect = Rect::around(100.0, 100.0, (128.0, 96.0));

    let html =
        render(card::Props { notes, rect, ..card_props(candidate(), Density::Narrow) }).await;

    let document = Document::parse(&html).expect("valid XML");
    assert_eq!(text(find_one(&document, "class", "card-notes")), "members n1–n6");
    assert_eq!(find_all(&document, "class", "block").count(), 3);
}

/// When two branches are shown side by side, both have an n1. The read-only card therefore can't
/// reuse the other card's element IDs or the name of its timer ring.
#[tokio::test]
async fn a_read_only_card_names_its_branch_and_has_no_buttons() {
    let other_branch = Some("another branch".into());
    for density in [Density::Full, Density::Narrow, Density::Brief, Density::Compact] {
        let props =
            card::Props { other_branch: other_branch.clone(), ..card_props(candidate(), density) };

        let html = render(props).await;

        let document = Document::parse(&html).expect("valid XML");
        let card = find_one(&document, "role", "group");
        assert_eq!(card.attribute("aria-label"), Some("n1 in another branch"));

        for part in document.descendants() {
            assert!(!part.has_tag_name("button"), "{part:?} on {density:?}");
            assert!(!part.has_attribute("tabindex"), "{part:?} on {density:?}");
            assert!(!part.has_attribute("id"), "{part:?} on {density:?}");
            assert_ne!(part.attribute("data-ring"), Some("1"), "{part:?} on {density:?}");
        }
        assert!(card.descendants().any(|part| part.attribute("data-ring") == Some("other-1")));
    }
}

/// n1 running a program that implements `parts` and puts a `ballot` field on its card. `is_mixed`
/// means that other nodes run the built-in Raft.
fn program_node(parts: Parts, is_mixed: bool) -> NodeView {
    let card = vec![("ballot".to_string(), "<b>7".to_string())];
    let program = Some(ProgramView { parts, is_mixed, card, saved: None, timers: Vec::new() });
    NodeView { program, votes: None, digest: None, ..candidate() }
}

async fn rendered_text(node: NodeView) -> String {
    text(Document::parse(&render(card_props(node, Density::Full)).await).expect("valid XML").root())
}

#[tokio::test]
async fn the_card_of_a_program_with_every_part_shows_its_role_term_and_log() {
    let node = program_node(Parts::ALL, true);

    // "JS" marks the node as a program, and "333" is the terms of its three entries.
    expect!["n1CandidateKillterm 4ballot<b>7JS333"].assert_eq(&rendered_text(node).await);
}

fn store_only_program_node() -> NodeView {
    let parts = Parts::of(|part| part == Part::Store);
    NodeView { role: Some(RoleView::Running), ..program_node(parts, false) }
}

#[tokio::test]
async fn the_card_of_a_program_with_only_a_store_has_no_term_or_log() {
    let node = store_only_program_node();

    expect!["n1RunningKillballot<b>7"].assert_eq(&rendered_text(node).await);
}

#[tokio::test]
async fn the_card_of_a_failed_program_shows_the_error() {
    let failure = Some("line 3: `x` is not declared".to_string());
    let node = NodeView { status: Status::Down, role: None, failure, ..store_only_program_node() };

    expect!["n1FailedRestartLine 3: x is not declared."].assert_eq(&rendered_text(node).await);
}

#[tokio::test]
async fn the_header_mentions_leader_term_and_quorum_only_for_a_raft_like_program() {
    for (parts, is_raft) in [(Parts::ALL, true), (Parts::of(|_| false), false)] {
        // Only one of three nodes is running, so Raft would have neither a leader nor a quorum.
        let summary = Summary {
            parts,
            has_programs: true,
            members: 3,
            quorum: 2,
            running: 1,
            ..Summary::default()
        };

        let html = header_markup(summary).await;

        for label in ["No leader", "Term", "No quorum"] {
            assert_eq!(html.contains(label), is_raft, "{label}");
        }
    }
}
