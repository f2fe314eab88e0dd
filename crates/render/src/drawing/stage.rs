//! The stage as an SVG picture: the nodes' cards, links and messages.

use kvorum_playground::view::{Membership, Motion, StageFacts, Subject, View};

use super::card::{Card, draw_tag};
use super::client::draw_client;
use super::svg::Svg;
use super::{display, message};
use crate::content::{
    card_notes, facts_of_released, keys_of_requests, label_messages, last_requests, row_count,
    store_rows,
};
use crate::display_list::callouts::{TIMER_LABEL, TimerCallout};
use crate::display_list::messages::{Layer, Viewing, messages};
use crate::display_list::pulse;
use crate::display_list::stage::{Network, network};
use crate::geometry::clients::{ClientNeeds, with_large_clients};
use crate::geometry::layout::Layout;
use crate::geometry::message_path::stop_at_cracks;
use crate::geometry::sides;

/// The size of a picture of the stage alone, in pixels.
pub const PICTURE: (f64, f64) = (1120.0, 760.0);

/// Draws a cluster into a picture of this size in pixels, width and height.
pub fn stage(view: &View, motion: &Motion, size: (f64, f64), title: &str) -> String {
    stage_of_facts(view, &facts_of_released(view, motion), size, title)
}

/// Like [`stage`], but from the same typed messages and requests that the app draws.
pub fn stage_of_facts(
    view: &View,
    facts: &StageFacts,
    (width, height): (f64, f64),
    title: &str,
) -> String {
    let ids: Vec<_> = view.nodes.iter().map(|node| node.id).collect();
    let whole = Layout::new(width, height, &ids);
    let apart = sides::apart(&whole, &view.sides);
    let (is_apart, mut layout) = (apart.is_some(), apart.unwrap_or(whole));
    let (requests, has_others) = (&view.request_traces, view.network.has_other_clients());
    let [own, others, earlier] = last_requests(&facts.requests, None);
    if !requests.is_empty() {
        let is_stale = own.iter().chain(&others).any(|last| last.missed.is_some());
        let needs = ClientNeeds {
            has_user_request: own.is_some(),
            has_other_clients: has_others,
            has_stale_read: is_stale,
        };
        layout = with_large_clients(&layout, needs);
    }
    let (nodes, mut traffic) = (view.nodes.iter().collect::<Vec<_>>(), facts.traffic.clone());
    let rows = row_count(&layout);
    let stores = store_rows(&nodes, view.committed.as_ref(), &keys_of_requests(requests), rows);
    let notes = card_notes(&nodes, view.clock.now, &Subject::default());
    label_messages(&mut traffic.messages, &layout);

    let timer_callout = traffic.first_timer.and_then(|node| TimerCallout::of(node, &layout));
    let mut reserved = Vec::from_iter(timer_callout.map(|callout| callout.place));
    if is_apart && let Some(grounds) = sides::grounds(&layout, &view.sides) {
        let views = traffic.messages.iter_mut().map(|message| &mut message.view);
        stop_at_cracks(views, &layout, &grounds.cracks);
        reserved.extend(grounds.names);
    }

    let mut svg = Svg::new((layout.width, layout.height), title);
    display::draw(&mut svg, &network(&layout, &Network { is_apart, ..Network::of(view, &nodes) }));
    draw_client(&mut svg, "You", &layout.you, [own, None]);
    if has_others {
        draw_client(&mut svg, "Clients", &layout.clients, [others, earlier]);
    }
    message::draw_pulses(&mut svg, &pulse::bands(&traffic.pulses, &layout, view.summary.leader));

    let has_request = requests.iter().any(|request| request.answer.is_none());
    let flying = messages(
        &traffic.messages,
        &layout,
        Viewing { has_request, is_paused: true, reserved: &reserved, ..Viewing::default() },
    );
    let (behind, labels) = flying.split_at(flying.partition_point(|it| it.layer != Layer::Label));
    message::draw_all(&mut svg, behind, &layout);
    for ((node, store), notes) in view.nodes.iter().zip(&stores).zip(&notes) {
        let Some(place) = layout.node(node.id) else { continue };
        // Sides that have been moved apart are named on their backgrounds instead.
        let is_side_labeled = view.sides.len() > 1 && !is_apart;
        let side = view.sides.iter().position(|side| is_side_labeled && side.contains(&node.id));
        let timer = traffic.timers.iter().find(|(timed, _)| *timed == node.id);
        let timer = timer.map_or(0.0, |(_, left)| f64::from(*left));
        let membership = Membership::of(node, &nodes, requests);
        let Layout { density, in_rows, .. } = layout;
        Card { node, membership, store, notes, side, rows, place, timer, density, in_rows }
            .draw(&mut svg);
    }

    if let Some(TimerCallout { place, .. }) = timer_callout {
        let colors = (svg.colors.get("surface"), svg.colors.get("ink"));
        draw_tag(&mut svg, (place.left(), place.y), TIMER_LABEL, colors);
    }
    message::draw_all(&mut svg, labels, &layout);
    svg.finish()
}
