//! Checks that a slide's parts fit, whatever it has to show.

use kvorum_playground::view::{EntryRange, Subject};
use kvorum_raft::NodeId;
use kvorum_raft::store::ClientId;

use super::{Band, CardRows, SIZE, SlideNeeds, logs_matter_in_lesson, picture_layout, wrap};
use crate::geometry::clients::ClientNeeds;
use crate::geometry::layout::{Density, Layout, Rect};
use crate::geometry::sides;

const NO_CHOICES: [&str; 0] = [];

fn node_ids(count: u32) -> Vec<NodeId> {
    (1..=count).map(NodeId).collect()
}

fn usual_picture() -> (f64, f64) {
    Band::fit("A caption.", &NO_CHOICES, true).picture_size()
}

/// Panics unless every part of the picture is inside it and clear of the others.
fn assert_nothing_overlaps(layout: &Layout, case: &str) {
    let logs = layout.slide.and_then(|slide| slide.logs);
    let parts = layout.cards().copied().chain([layout.you, layout.clients]).chain(logs);
    let parts: Vec<Rect> = parts.filter(|part| part.width > 0.0).collect();

    for (index, part) in parts.iter().enumerate() {
        let is_inside = part.left() >= 0.0
            && part.top() >= 0.0
            && part.right() <= layout.width
            && part.bottom() <= layout.height;
        assert!(is_inside, "{case}: {part:?} is cut off");
        for other in &parts[index + 1..] {
            assert!(!part.crowds(other, 0.0), "{case}: {part:?} overlaps {other:?}");
        }
    }
}

#[test]
fn nothing_overlaps_with_or_without_logs_clients_and_a_partition() {
    let boxes =
        ClientNeeds { has_user_request: true, has_other_clients: true, has_stale_read: true };
    let card_rows = CardRows { keys: 2, others: 1 };
    let busy = SlideNeeds { has_logs: true, min_log_columns: 0, card_rows, boxes };
    let cases = [
        (SlideNeeds::default(), 0),
        (busy, 0),
        (busy, 3),
        (SlideNeeds { min_log_columns: 40, ..busy }, 0),
        (SlideNeeds { has_logs: false, ..busy }, 0),
    ];

    for count in (1..=9).chain([15, 51]) {
        for (case, (needs, client_count)) in cases.into_iter().enumerate() {
            let nodes = node_ids(count);
            let clients: Vec<ClientId> = (1..=client_count).map(ClientId).collect();
            let case = format!("{count} nodes, case {case}");

            let layout = picture_layout(usual_picture(), &nodes, &clients, needs);

            assert_eq!(layout.nodes.len(), nodes.len(), "{case}");
            assert_nothing_overlaps(&layout, &case);
            let (minority, majority) = nodes.split_at(nodes.len() / 2);
            if let Some(apart) = sides::apart(&layout, &[minority.to_vec(), majority.to_vec()]) {
                assert_eq!(apart.you, layout.you, "{case}");
                assert_nothing_overlaps(&apart, &format!("{case}, partitioned"));
            }
        }
    }
}

#[test]
fn up_to_nine_cards_stay_readable_beside_the_logs() {
    let card_rows = CardRows { keys: 1, others: 0 };
    let needs = SlideNeeds { has_logs: true, card_rows, ..SlideNeeds::default() };

    for count in 1..=9 {
        let layout = picture_layout(usual_picture(), &node_ids(count), &[], needs);

        assert!(layout.slide.unwrap().logs.is_some(), "{count} nodes");
        assert!(!layout.density.is_small(), "{count} nodes");
        assert!(count > 5 || layout.density == Density::Full, "{count} nodes");
    }
}

#[test]
fn a_longer_caption_shrinks_before_it_makes_the_band_grow() {
    let band_for =
        |sentences| Band::fit(&"The leader appends it. ".repeat(sentences), &NO_CHOICES, true);

    let [short, long, longer, endless] = [2, 14, 30, 500].map(band_for);

    assert!(long.font_size < short.font_size);
    assert_eq!(long.picture_size(), short.picture_size());
    assert!(longer.height > long.height);
    assert!(endless.height < SIZE.1 / 2.0);
}

#[test]
fn four_choices_go_in_two_rows_if_one_row_would_be_higher() {
    let choices = ["Uncommitted configuration changes"; 4];

    let band = Band::fit("Is the entry committed?", &choices, true);

    assert_eq!((band.choices.columns, band.choices.rows), (2, 2));
    assert_eq!(band.picture_size(), usual_picture());
}

#[test]
fn lines_break_at_spaces_or_between_wide_characters_and_keep_their_code() {
    assert_eq!(wrap("one two three", 10.0, 45.0), ["one two", "three"]);
    assert_eq!(wrap("五个节点没有", 10.0, 40.0), ["五个节点", "没有"]);
    assert_eq!(wrap("a `set x 1`", 10.0, 30.0), ["a `set`", "`x 1`"]);
}

#[test]
fn the_logs_stay_for_a_whole_lesson_only_if_it_is_about_them() {
    let entry = EntryRange { first: 1, last: 1, node: None, term: None };
    let about_logs = Subject { entries: vec![entry], ..Subject::default() };
    let steps_with_logs = |other_steps: usize| {
        let subjects = [vec![about_logs.clone()], vec![Subject::default(); other_steps]].concat();
        (0..subjects.len()).filter(|index| logs_matter_in_lesson(&subjects, *index)).count()
    };

    assert_eq!(steps_with_logs(2), 3);
    assert_eq!(steps_with_logs(3), 1);
}
