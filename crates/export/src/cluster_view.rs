//! Draws the cluster view: the nodes' cards, the links between them, the clients, and the messages.

use kvorum_playground::view::{ClusterViewFacts, Membership, Subject, Traffic, View};
use kvorum_render::content::client_cards::without_card_owners;
use kvorum_render::content::{
    card_notes, keys_of_requests, label_messages, last_requests, row_count, store_rows,
};
use kvorum_render::display_list::callouts::{TIMER_LABEL, TimerCallout};
use kvorum_render::display_list::client_links::client_links;
use kvorum_render::display_list::cluster_view::{Network, network};
use kvorum_render::display_list::messages::{Layer, MessageDisplayOptions, messages};
use kvorum_render::display_list::pulse;
use kvorum_render::geometry::client_row::layout_with_clients;
use kvorum_render::geometry::clients::{ClientNeeds, with_large_clients};
use kvorum_render::geometry::layout::Layout;
use kvorum_render::geometry::message_path::stop_at_cracks;
use kvorum_render::geometry::sides;

use super::card::{Card, draw_tag};
use super::client::draw_client;
use super::client_card::draw_client_cards;
use super::display;
use super::message::{draw_messages, draw_pulses};
use super::svg::Svg;

/// The size of a picture that shows only the cluster, in pixels.
pub const PICTURE: (f64, f64) = (1120.0, 760.0);

/// Draws a cluster as an SVG image. `size` is its width and height in pixels.
pub fn cluster_view(
    view: &View,
    facts: &ClusterViewFacts,
    size: (f64, f64),
    title: &str,
) -> String {
    let nodes: Vec<_> = view.nodes.iter().collect();
    let (requests, settings) = if view.clients.is_empty() {
        (facts.requests.clone(), view.network)
    } else {
        without_card_owners(&view.clients, &facts.requests, view.network)
    };
    let [user_request, latest_other, earlier_other] = last_requests(&requests, None);
    let needs = ClientNeeds {
        has_user_request: user_request.is_some(),
        has_other_clients: settings.has_other_clients(),
        has_stale_read: user_request.iter().chain(&latest_other).any(|it| it.missed.is_some()),
    };
    let (layout, is_apart) = lay_out(view, size, needs);

    let mut traffic = facts.traffic.clone();
    label_messages(&mut traffic.messages, &layout);

    // Message labels must not cover the timer's label or the names of a partition's sides.
    let timer_callout =
        traffic.first_timer.and_then(|node| TimerCallout::place_beside(node, &layout));
    let mut reserved = Vec::from_iter(timer_callout.map(|callout| callout.place));
    if is_apart && let Some(grounds) = sides::grounds(&layout, &view.sides) {
        stop_at_cracks(&mut traffic.messages, &layout, &grounds.cracks);
        reserved.extend(grounds.names);
    }

    let has_request = view.request_traces.iter().any(|request| request.answer.is_none());
    let viewing = MessageDisplayOptions {
        has_request,
        is_paused: true,
        reserved: &reserved,
        ..MessageDisplayOptions::default()
    };
    let flying = messages(&traffic.messages, &layout, viewing);
    let first_label = flying.partition_point(|message| message.layer != Layer::Label);
    let (behind_cards, labels) = flying.split_at(first_label);

    // Draw from back to front.
    let mut svg = Svg::new((layout.width, layout.height), title);
    display::draw(&mut svg, &network(&layout, &Network { is_apart, ..Network::of(view, &nodes) }));
    display::draw(&mut svg, &client_links(&layout, view.clients.iter()));
    draw_client(&mut svg, "You", &layout.you, user_request, None);
    if needs.has_other_clients {
        draw_client(&mut svg, "Clients", &layout.clients, latest_other, earlier_other);
    }
    draw_pulses(&mut svg, &pulse::bands(&traffic.pulses, &layout, view.summary.leader));
    draw_messages(&mut svg, behind_cards, &layout);
    draw_cards(&mut svg, view, &traffic, &layout, is_apart);
    draw_client_cards(&mut svg, view, &layout);
    if let Some(TimerCallout { place, .. }) = timer_callout {
        let colors = (svg.colors.get("surface"), svg.colors.get("ink"));
        draw_tag(&mut svg, (place.left(), place.y), TIMER_LABEL, colors);
    }
    draw_messages(&mut svg, labels, &layout);
    svg.finish()
}

/// Positions the cards, and gives the clients enough room for their last requests. Also returns
/// whether the sides of a partition were moved apart, which happens only if they fit.
fn lay_out(view: &View, (width, height): (f64, f64), needs: ClientNeeds) -> (Layout, bool) {
    let ids: Vec<_> = view.nodes.iter().map(|node| node.id).collect();
    let clients: Vec<_> = view.clients.iter().map(|client| client.id).collect();
    let together = if clients.is_empty() {
        Layout::new(width, height, &ids)
    } else {
        layout_with_clients(width, height, &ids, &clients)
    };
    let apart = sides::apart(&together, &view.sides);
    let is_apart = apart.is_some();
    let mut layout = apart.unwrap_or(together).without_add_client();

    if !view.request_traces.is_empty() {
        layout = with_large_clients(&layout, needs);
    }
    (layout, is_apart)
}

/// Draws every node's card. `is_apart` says whether `layout` separates the sides of a partition.
fn draw_cards(svg: &mut Svg, view: &View, traffic: &Traffic, layout: &Layout, is_apart: bool) {
    let nodes: Vec<_> = view.nodes.iter().collect();
    let requests = &view.request_traces;
    let rows = row_count(layout);
    let stores = store_rows(&nodes, view.committed.as_ref(), &keys_of_requests(requests), rows);
    let notes = card_notes(&nodes, view.clock.now, &Subject::default());
    // Sides that have been moved apart are named on their backgrounds instead.
    let shows_sides = view.sides.len() > 1 && !is_apart;

    for ((node, store), notes) in view.nodes.iter().zip(&stores).zip(&notes) {
        let Some(place) = layout.node(node.id) else { continue };
        let side = view.sides.iter().position(|side| side.contains(&node.id));
        let timer = traffic.timers.iter().find(|(id, _)| *id == node.id);
        let card = Card {
            node,
            membership: Membership::of(node, &nodes, requests),
            store,
            notes,
            side: if shows_sides { side } else { None },
            rows,
            place,
            timer: timer.map_or(0.0, |(_, fraction_left)| f64::from(*fraction_left)),
            lifetimes: &traffic.lifetimes,
            density: layout.density,
            in_rows: layout.in_rows,
        };
        card.draw(svg);
    }
}
