//! Draws the picture above a still's band, which is the cluster, the clients' history, or a board.

use kvorum_course::ClientHistory;
use kvorum_playground::projection::keys::CardKeys;
use kvorum_playground::view::{Membership, NodeView, Part, View};
use kvorum_render::content::client_cards::without_card_owners;
use kvorum_render::content::log_marks::current_leader;
use kvorum_render::content::{
    CardNote, LastRequest, StoreRows, card_notes, keys_of_requests, label_messages, last_requests,
    progress_note, store_rows,
};
use kvorum_render::display_list::client_links::client_links;
use kvorum_render::display_list::cluster_view::{Network, network};
use kvorum_render::display_list::messages::{
    FlyingMessage, Layer, MessageDisplayOptions, messages,
};
use kvorum_render::geometry::clients::ClientNeeds;
use kvorum_render::geometry::layout::Layout;
use kvorum_render::geometry::message_path::stop_at_cracks;
use kvorum_render::geometry::operations::{known_span, with_room_for_labels};
use kvorum_render::geometry::sides;
use kvorum_render::geometry::slide::{CardRows, SlideNeeds, log_columns_for, picture_layout};

use super::text::baseline;
use super::{Picture, Still, board, card, clients, logs};
use crate::card::Card;
use crate::display;
use crate::message::draw_messages;
use crate::operations::{chart_height, draw_chart};
use crate::svg::{Svg, TextStyle};

/// Draws a picture of this size from the image's origin. Returns the fields of the message that the
/// step is about, if the picture has no room for them.
pub(super) fn draw(svg: &mut Svg, still: &Still, size: (f64, f64)) -> Option<String> {
    match &still.picture {
        Picture::Cluster => return Cluster::new(still, size).draw(svg),
        Picture::History(history) => draw_history(svg, history, size),
        Picture::Board(explanation, step) => board::draw(svg, explanation, *step, size.1),
    }
    None
}

/// Draws the *Clients* view as large as fits.
fn draw_history(svg: &mut Svg, history: &ClientHistory, (width, height): (f64, f64)) {
    const MARGIN: f64 = 12.0;
    const MAX_SCALE: f64 = 1.5;

    let ClientHistory { operations, stale_reads, now } = history;
    let operations = with_room_for_labels(operations.clone());
    let scale = ((height - 2.0 * MARGIN) / chart_height(&operations)).min(MAX_SCALE);
    let top = (height - chart_height(&operations) * scale) / 2.0;

    svg.open_group(&format!("transform=\"translate({MARGIN} {top:.1}) scale({scale:.3})\""));
    let span = known_span(&operations, *now);
    draw_chart(svg, &operations, stale_reads, (span, *now), (width - MARGIN) / scale);
    svg.close_group();
}

/// A still's cluster, laid out.
struct Cluster<'a> {
    still: &'a Still,
    nodes: Vec<&'a NodeView>,
    notes: Vec<Vec<CardNote>>,
    /// As returned by [`last_requests`].
    requests: [Option<LastRequest>; 3],
    layout: Layout,
    /// Whether the sides of a partition have been moved apart.
    is_apart: bool,
}

impl<'a> Cluster<'a> {
    fn new(still: &'a Still, size: (f64, f64)) -> Self {
        let Still { view, facts, subject, .. } = still;
        let nodes: Vec<&NodeView> = view.nodes.iter().collect();
        let notes = notes_of(still, &nodes);

        let (requests, _) = without_card_owners(&view.clients, &facts.requests, view.network);
        let requests = last_requests(&requests, subject.request);
        let [user, other, _] = &requests;
        let boxes = ClientNeeds {
            // A caption can introduce the user before their first request.
            has_user_request: user.is_some() || (subject.client && facts.requests.is_empty()),
            has_other_clients: other.is_some(),
            has_stale_read: user.iter().chain(other).any(|request| request.missed.is_some()),
        };

        // A board is about the whole logs, and its entries have no values worth reading.
        let longest_log = nodes.iter().map(|node| node.log_len as usize).max().unwrap_or_default();
        let (max_keys, min_log_columns) = if still.naming.is_some() {
            (0, longest_log)
        } else {
            (CardRows::MAX_KEYS, log_columns_for(subject))
        };
        let stores = stores_of(still, &nodes, max_keys);
        let key_count = stores.iter().map(|store| store.rows.len()).max().unwrap_or_default();
        let card_rows = CardRows::new(&nodes, key_count, notes.iter().any(|it| !it.is_empty()));
        let has_logs = still.has_logs && view.summary.parts.has(Part::Log);

        let node_ids: Vec<_> = nodes.iter().map(|node| node.id).collect();
        let client_ids: Vec<_> = view.clients.iter().map(|client| client.id).collect();
        let needs = SlideNeeds { has_logs, min_log_columns, card_rows, boxes };
        let together = picture_layout(size, &node_ids, &client_ids, needs);
        let apart = sides::apart(&together, &view.sides);
        let is_apart = apart.is_some();
        Self { still, nodes, notes, requests, layout: apart.unwrap_or(together), is_apart }
    }

    /// Returns the text of a callout that has no room.
    fn draw(&self, svg: &mut Svg) -> Option<String> {
        let Self { still, nodes, layout, is_apart, .. } = self;
        let Still { view, facts, subject, .. } = still;

        let mut in_flight = facts.traffic.messages.clone();
        label_messages(&mut in_flight, layout);
        let mut side_names = Vec::new();
        if *is_apart && let Some(grounds) = sides::grounds(layout, &view.sides) {
            stop_at_cracks(&mut in_flight, layout, &grounds.cracks);
            side_names.extend(grounds.names);
        }

        let options = MessageDisplayOptions {
            has_request: view.request_traces.iter().any(|request| request.answer.is_none()),
            is_paused: true,
            spelled_out: subject.message,
            reserved: &side_names,
            ..MessageDisplayOptions::default()
        };
        let flying = messages(&in_flight, layout, options);
        let first_label = flying.partition_point(|message| message.layer != Layer::Label);
        let (behind_cards, labels) = flying.split_at(first_label);

        // Draw from back to front.
        let links = Network { is_apart: *is_apart, ..Network::of(view, nodes) };
        display::draw(svg, &network(layout, &links));
        display::draw(svg, &client_links(layout, view.clients.iter()));
        if let Some(area) = layout.slide.and_then(|areas| areas.logs) {
            logs::draw(svg, still, nodes, &area);
        }
        draw_messages(svg, behind_cards, layout);
        clients::draw_boxes(svg, layout, &self.requests);
        clients::draw_cards(svg, view, layout, subject);
        self.draw_cards(svg);
        draw_messages(svg, labels, layout);
        for message in &flying {
            draw_callout(svg, message);
        }

        let callout = flying.iter().find_map(|message| message.callout.as_ref())?;
        if callout.place.is_some() { None } else { Some(callout.lines.join(" · ")) }
    }

    fn draw_cards(&self, svg: &mut Svg) {
        let Self { still, nodes, layout, .. } = self;
        let Still { view, facts, .. } = still;
        let rows = layout.slide.map(|areas| areas.card_rows).unwrap_or_default();
        let stores = stores_of(still, nodes, rows.keys);

        for ((node, store), notes) in nodes.iter().zip(&stores).zip(&self.notes) {
            let Some(place) = layout.node(node.id) else { continue };
            let timer = facts.traffic.timers.iter().find(|(id, _)| *id == node.id);
            let card = Card {
                node,
                membership: Membership::of(node, nodes, &view.request_traces),
                store,
                notes,
                side: if self.is_apart { None } else { side_of(node, view) },
                rows: rows.total(),
                place,
                timer: timer.map_or(0.0, |(_, fraction_left)| f64::from(*fraction_left)),
                lifetimes: &facts.traffic.lifetimes,
                density: layout.density,
                in_rows: layout.in_rows,
            };
            card::draw(svg, &card, rows, still);
        }
    }
}

/// The number of the node's side, if the network is partitioned.
fn side_of(node: &NodeView, view: &View) -> Option<usize> {
    if view.sides.len() < 2 {
        return None;
    }
    view.sides.iter().position(|side| side.contains(&node.id))
}

/// The rows of each node's card.
fn stores_of(still: &Still, nodes: &[&NodeView], max_rows: usize) -> Vec<StoreRows> {
    let View { request_traces, committed, .. } = &still.view;
    let discussed = still.subject.keys.clone();
    let keys = CardKeys { discussed, ..keys_of_requests(request_traces) };
    store_rows(nodes, committed.as_ref(), &keys, max_rows)
}

/// The notes on each node's card. A slide's log table has no columns for the leader's progress, so
/// that's a note too.
fn notes_of(still: &Still, nodes: &[&NodeView]) -> Vec<Vec<CardNote>> {
    let mut notes = card_notes(nodes, still.view.clock.now, &still.subject);
    if still.subject.progress
        && let Some(leader) = current_leader(nodes.iter().copied())
    {
        for (node, notes) in nodes.iter().zip(&mut notes) {
            notes.splice(..0, progress_note(leader, node.id));
        }
    }
    notes
}

/// Draws the box that spells out a message's fields, if it has one.
fn draw_callout(svg: &mut Svg, message: &FlyingMessage) {
    const LINE_HEIGHT: f64 = 1.35;
    const PADDING: f64 = 0.85;

    let Some((callout, place)) = message.callout.as_ref().zip(message.callout_area()) else {
        return;
    };
    let (surface, border) = (svg.colors.get("surface"), svg.colors.paint(message.paint));
    svg.rect(&place, 6.0, &format!("fill=\"{surface}\" stroke=\"{border}\" stroke-width=\"1.5\""));

    let style = TextStyle::sans(callout.font_size);
    let line_height = style.size * LINE_HEIGHT;
    let mut middle = place.y - (callout.lines.len() as f64 - 1.0) * line_height / 2.0;
    for (index, line) in callout.lines.iter().enumerate() {
        let (style, color) = if index == 0 { (style.bold(), "ink") } else { (style, "ink-soft") };
        let at = (place.left() + PADDING * style.size, baseline(middle, style.size));
        svg.text(at, style, svg.colors.get(color), line);
        middle += line_height;
    }
}
