//! Checks the margins, the alignment, and the gaps for every size of cluster.

use std::cmp::Ordering;

use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;

use super::client_row::{MAX_CLIENT_CARDS, layout_with_clients};
use super::clients::{ClientNeeds, Lines, with_large_clients};
use super::layout::{Density, Layout, MIN_PATH, Rect, readable_layout};
use super::sides;

/// The cluster view in windows of 1440 × 900, 1366 × 650, and 1280 × 720, and on a projector.
const DESKTOPS: [(f64, f64); 4] =
    [(1440.0, 740.0), (1366.0, 490.0), (1280.0, 560.0), (1113.0, 464.0)];

/// The same views beside the log table, which is shown for up to nine nodes.
const BESIDE_LOGS: [(f64, f64); 4] =
    [(965.0, 740.0), (915.0, 490.0), (858.0, 560.0), (746.0, 464.0)];

const PHONES: [(f64, f64); 3] = [(390.0, 564.0), (390.0, 443.0), (360.0, 380.0)];

/// How far a badge hangs below its card, on the smallest cards.
const BADGE_HEIGHT: f64 = 10.0;

fn nodes(count: u32) -> Vec<NodeId> {
    (1..=count).map(NodeId).collect()
}

fn usual_layouts() -> impl Iterator<Item = Layout> {
    let sweep = |(width, height), max_nodes, lay_out: fn(f64, f64, &[NodeId]) -> Layout| {
        (1..=max_nodes).map(move |count| lay_out(width, height, &nodes(count)))
    };
    let plain = DESKTOPS.into_iter().chain(PHONES).map(move |size| sweep(size, 51, Layout::new));
    plain.chain(BESIDE_LOGS.map(|size| sweep(size, 9, readable_layout))).flatten()
}

/// Two ways to partition the nodes: isolating n1, and splitting them in half.
fn partitions(layout: &Layout) -> Vec<[Vec<NodeId>; 2]> {
    let all: Vec<NodeId> = layout.nodes.keys().copied().collect();
    let split = |at: usize| [all[..at].to_vec(), all[at..].to_vec()];
    if all.len() < 2 { Vec::new() } else { vec![split(1), split(all.len() / 2)] }
}

fn describe(layout: &Layout) -> String {
    format!("{} nodes on {} × {}", layout.nodes.len(), layout.width, layout.height)
}

fn with_badges(card: &Rect) -> Rect {
    Rect::between((card.left(), card.top()), (card.right(), card.bottom() + BADGE_HEIGHT))
}

fn controls(layout: &Layout) -> Vec<Rect> {
    let mut controls = [[layout.you, layout.clients], layout.buttons()].concat();
    if layout.add_client.width > 0.0 {
        controls.push(layout.add_client);
    }
    controls
}

fn encloses(outer: &Rect, inner: &Rect) -> bool {
    outer.contains(inner.left(), inner.top()) && outer.contains(inner.right(), inner.bottom())
}

fn assert_keeps_margin(layout: &Layout, rect: &Rect) {
    let margin = if layout.width < 600.0 { 8.0 } else { 16.0 };
    let inside = Rect::between((margin, margin), (layout.width - margin, layout.height - margin));
    assert!(encloses(&inside, rect), "{}: {rect:?} is in the margin", describe(layout));
}

fn assert_apart(layout: &Layout, rects: &[Rect], gap: f64) {
    for (index, a) in rects.iter().enumerate() {
        for b in &rects[index + 1..] {
            assert!(!a.crowds(b, gap), "{}: {a:?} touches {b:?}", describe(layout));
        }
    }
}

/// Two cards must either share a row or column exactly, or be clearly offset.
fn assert_lined_up(layout: &Layout) {
    for a in layout.nodes.values() {
        for b in layout.nodes.values() {
            let is_slight = |offset: f64| offset > 0.0 && offset < a.height / 3.0;
            let is_crooked = is_slight(a.x - b.x) || is_slight(a.y - b.y);
            assert!(!is_crooked, "{}: {a:?} is out of line with {b:?}", describe(layout));
        }
    }
}

fn assert_aligned_and_spaced(layout: &Layout) {
    let cards: Vec<Rect> = layout.nodes.values().copied().collect();
    for rect in cards.iter().map(with_badges).chain(controls(layout)) {
        assert_keeps_margin(layout, &rect);
    }

    assert_lined_up(layout);

    assert_apart(layout, &cards, 2.0);
    assert_apart(layout, &controls(layout), 4.0);
    for card in &cards {
        for control in controls(layout) {
            assert_apart(layout, &[with_badges(card), control], 0.0);
        }
    }
}

#[test]
fn cards_and_controls_keep_their_margins_line_up_and_never_touch() {
    for whole in usual_layouts() {
        assert_aligned_and_spaced(&whole);

        for partition in partitions(&whole) {
            if let Some(layout) = sides::apart_and_readable(&whole, &partition) {
                assert_aligned_and_spaced(&layout);
                assert_side_backgrounds_fill_the_view(&layout, &partition);
            } else {
                assert!(whole.nodes.len() > 25, "{}: the sides stay together", describe(&whole));
            }
        }
    }
}

fn assert_side_backgrounds_fill_the_view(layout: &Layout, partition: &[Vec<NodeId>; 2]) {
    let case = describe(layout);
    let grounds = sides::grounds(layout, partition).expect(&case);
    assert_apart(layout, &[grounds.places.clone(), controls(layout)].concat(), 4.0);
    assert!(grounds.places[0].top() <= 16.0, "{case}");
    assert!(layout.you.top() - grounds.places[1].bottom() <= 8.0, "{case}");

    for (side, ground) in grounds.places.iter().enumerate() {
        assert_keeps_margin(layout, ground);

        let cards = partition[side].iter().map(|node| layout.nodes[node]);
        let contents: Vec<Rect> = cards.chain([grounds.names[side]]).collect();
        assert!(contents.iter().all(|rect| encloses(ground, rect)), "{case}: {contents:?}");
        assert_apart(layout, &contents, 1.0);
    }
}

#[test]
fn the_cards_of_a_partition_spread_over_the_height() {
    let all = nodes(5);
    let whole = readable_layout(965.0, 740.0, &all);

    let layout = sides::apart(&whole, &[all[..2].to_vec(), all[2..].to_vec()]).unwrap();

    let top = layout.nodes.values().map(Rect::top).fold(f64::MAX, f64::min);
    let bottom = layout.nodes.values().map(Rect::bottom).fold(0.0, f64::max);
    // The cards span more than two thirds of the view's 740 pixels.
    assert!(bottom - top > 500.0, "{layout:?}");
}

#[test]
fn enlarged_clients_keep_their_margins_and_touch_nothing() {
    // One to ten nodes on the largest desktop, and five nodes on each phone.
    let desktops = usual_layouts().take(10);
    let phones = PHONES.map(|(width, height)| Layout::new(width, height, &nodes(5)));

    for whole in desktops.chain(phones) {
        for has_user_request in [false, true] {
            for has_stale_read in [false, true] {
                let needs =
                    ClientNeeds { has_user_request, has_other_clients: true, has_stale_read };
                assert_aligned_and_spaced(&with_large_clients(&whole, needs));
            }
        }
    }
}

fn client_ids(count: u32) -> Vec<ClientId> {
    (1..=count).map(ClientId).collect()
}

#[test]
fn the_clients_cards_stay_below_the_nodes_and_touch_nothing() {
    for (width, height) in DESKTOPS.into_iter().chain(BESIDE_LOGS).chain(PHONES) {
        for (node_count, client_count) in (1..=9).flat_map(|n| (1..=6).map(move |c| (n, c))) {
            let clients = client_ids(client_count);
            let whole = layout_with_clients(width, height, &nodes(node_count), &clients);
            let case = format!("{client_count} clients and {}", describe(&whole));

            let row = &whole.client_row;
            assert!(row.cards().len() <= MAX_CLIENT_CARDS, "{case}");
            assert_eq!(row.summary().is_some(), row.cards().len() < clients.len(), "{case}");
            assert!(
                clients.iter().all(|client| row.place_of((*client).into()).is_some()),
                "{case}"
            );
            row.places.iter().for_each(|place| assert_keeps_margin(&whole, place));
            assert_apart(&whole, &[row.places.clone(), controls(&whole)].concat(), 4.0);

            let parted = partitions(&whole).into_iter().filter_map(|it| sides::apart(&whole, &it));
            for layout in parted.chain([whole.clone()]) {
                assert_eq!(layout.client_row, *row, "{case}");
                assert_aligned_and_spaced(&layout);

                let lowest = layout.nodes.values().map(Rect::bottom).fold(0.0, f64::max);
                assert!(lowest + BADGE_HEIGHT < row.places[0].top(), "{case}");
            }
        }
    }
}

#[test]
fn on_a_projector_up_to_five_nodes_stay_readable_above_two_clients() {
    for count in [3, 5] {
        let layout = layout_with_clients(723.0, 469.0, &nodes(count), &client_ids(2));

        assert!(layout.cards().all(|card| card.width >= 216.0), "{layout:?}");
    }
}

#[test]
fn a_short_request_takes_one_line_on_a_laptop_and_a_projector() {
    for (width, height) in BESIDE_LOGS {
        for has_stale_read in [false, true] {
            let whole = readable_layout(width, height, &nodes(9));
            let needs =
                ClientNeeds { has_user_request: true, has_other_clients: false, has_stale_read };

            let layout = with_large_clients(&whole, needs);

            assert_eq!(
                Lines::fitting(&layout.you, "set city = Oslo", has_stale_read),
                Lines::One,
                "{width} × {height}"
            );
            assert_keeps_margin(&layout, &layout.you);
            assert_apart(&layout, &[layout.buttons()[1], layout.you], 8.0);
        }
    }
}

#[test]
fn a_long_request_takes_the_line_above_its_response() {
    let needs = ClientNeeds { has_user_request: true, ..ClientNeeds::default() };
    let layout = with_large_clients(&Layout::new(1_000.0, 600.0, &nodes(3)), needs);

    let lines = Lines::fitting(&layout.you, "set counter 2 if revision 3", false);

    assert_eq!(lines, Lines::ResponseBelow);
}

/// Whether each card is to the left of the first one, in its column, or to its right.
fn columns_of(layout: &Layout) -> Vec<Ordering> {
    let first = layout.nodes[&NodeId(1)];
    layout.nodes.values().map(|card| card.x.total_cmp(&first.x)).collect()
}

#[test]
fn adding_a_client_keeps_the_nodes_in_their_order() {
    for (width, height) in DESKTOPS.into_iter().chain(BESIDE_LOGS).chain(PHONES) {
        for count in [3, 5] {
            let before = readable_layout(width, height, &nodes(count));

            let after = layout_with_clients(width, height, &nodes(count), &client_ids(1));

            assert_eq!(columns_of(&after), columns_of(&before), "{}", describe(&after));
            let clockwise = after.nodes.values().take(count.div_ceil(2) as usize);
            assert!(clockwise.is_sorted_by_key(|card| card.y), "{after:?}");
        }
    }
}

#[test]
fn on_a_laptop_the_nodes_above_a_client_leave_room_for_messages() {
    // Windows of 1366 × 768 and 1440 × 900.
    for (width, height) in [(915.0, 560.0), (965.0, 692.0)] {
        for count in [3, 5] {
            let layout = layout_with_clients(width, height, &nodes(count), &client_ids(1));

            assert_apart(&layout, &Vec::from_iter(layout.nodes.values().copied()), MIN_PATH);
        }
    }
}

/// The cluster view of a lesson in a window of 390 × 664.
const PHONE_IN_LESSON: (f64, f64) = (390.0, 264.0);

#[test]
fn in_a_lesson_on_a_phone_five_nodes_have_room_for_their_logs() {
    let (width, height) = PHONE_IN_LESSON;

    let layout = Layout::new(width, height, &nodes(5));

    assert!(layout.density == Density::Brief && layout.cards().all(|card| card.width > 100.0));
}

#[test]
fn in_a_lesson_on_a_phone_three_clients_have_cards_and_three_nodes_have_room_for_keys() {
    let (width, height) = PHONE_IN_LESSON;

    let layout = layout_with_clients(width, height, &nodes(3), &client_ids(3));

    assert_eq!((layout.client_row.cards().len(), layout.density), (3, Density::Brief));
}
