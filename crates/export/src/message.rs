//! Writes the messages in flight and the leaders' pulses as SVG.

use kvorum_render::display_list::messages::{FlyingMessage, TAIL_OPACITY, TAIL_WIDTH};
use kvorum_render::display_list::pulse::Band;
use kvorum_render::geometry::layout::Layout;
use kvorum_render::geometry::message_path::sign_scale;

use super::svg::Svg;

/// Draws each message as a sign with its label, on top of its tail if it has one.
pub(super) fn draw_messages(svg: &mut Svg, messages: &[FlyingMessage], layout: &Layout) {
    let scale = sign_scale(layout);
    for &FlyingMessage { at, sign, label, tail, paint, opacity, .. } in messages {
        let color = svg.colors.paint(paint);
        let is_translucent = opacity < 1.0;
        if is_translucent {
            svg.open_group(&format!("opacity=\"{opacity:.2}\""));
        }

        if let Some(tail) = tail {
            let style = format!(
                "stroke=\"{color}\" stroke-width=\"{TAIL_WIDTH}\" \
                 stroke-opacity=\"{TAIL_OPACITY}\" stroke-linecap=\"round\""
            );
            svg.line(tail, at, &style);
        }
        svg.sign(sign, at, scale, (color, label));

        if is_translucent {
            svg.close_group();
        }
    }
}

/// Draws the fading outlines around leaders that have just sent heartbeats.
pub(super) fn draw_pulses(svg: &mut Svg, bands: &[Band]) {
    for Band { outline, radius, width, paint, opacity } in bands {
        let color = svg.colors.paint(*paint);
        let style = format!(
            "fill=\"none\" stroke=\"{color}\" stroke-width=\"{width:.1}\" \
             stroke-opacity=\"{opacity:.2}\""
        );
        svg.rect(outline, radius.round(), &style);
    }
}
