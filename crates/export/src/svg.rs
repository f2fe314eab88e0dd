//! Writes SVG with attributes only, since few viewers other than browsers support CSS variables and
//! style sheets.

use std::fmt::Display;

use kvorum_render::colors::Colors;
use kvorum_render::format::markup::escaped;
use kvorum_render::geometry::layout::Rect;
use kvorum_render::geometry::signs::{Color, Sign};
use kvorum_render::geometry::{Point, signs};

/// An SVG image under construction.
#[derive(Debug)]
pub(super) struct Svg {
    markup: String,
    pub(super) colors: Colors,
}

/// The font and alignment of a piece of text.
#[derive(Clone, Copy, Debug)]
pub(super) struct TextStyle {
    /// In pixels.
    pub(super) size: f64,
    pub(super) is_bold: bool,
    pub(super) is_mono: bool,
    /// The `text-anchor`: `start`, `middle` or `end`.
    pub(super) anchor: &'static str,
}

/// A part of a line of text.
#[derive(Clone, Debug)]
pub(super) struct Span {
    pub(super) text: String,
    pub(super) style: TextStyle,
    pub(super) color: &'static str,
}

impl Span {
    pub(super) fn new(text: impl Into<String>, style: TextStyle, color: &'static str) -> Self {
        Self { text: text.into(), style, color }
    }
}

impl TextStyle {
    pub(super) const fn sans(size: f64) -> Self {
        Self { size, is_bold: false, is_mono: false, anchor: "start" }
    }

    pub(super) const fn mono(size: f64) -> Self {
        Self { is_mono: true, ..Self::sans(size) }
    }

    pub(super) const fn bold(self) -> Self {
        Self { is_bold: true, ..self }
    }

    pub(super) const fn anchored(self, anchor: &'static str) -> Self {
        Self { anchor, ..self }
    }

    /// Estimates the width of one character, because text can't be measured without a browser.
    pub(super) fn char_width(self) -> f64 {
        self.size * 0.6
    }
}

impl Svg {
    /// Starts an image that's filled with the light theme's background color.
    pub(super) fn new(size: (f64, f64), title: &str) -> Self {
        Self::with_colors(size, title, Colors::light())
    }

    pub(super) fn with_colors((width, height): (f64, f64), title: &str, colors: Colors) -> Self {
        let markup = format!(
            "<svg xmlns=\"http://www.w3.org/2000/svg\" viewBox=\"0 0 {width} {height}\" \
             width=\"{width}\" height=\"{height}\" role=\"img\" font-family=\"{}\">\n\
             <title>{}</title>\n<rect width=\"{width}\" height=\"{height}\" fill=\"{}\"/>\n",
            escaped(colors.get("sans")),
            escaped(title),
            colors.get("ground"),
        );
        Self { markup, colors }
    }

    pub(super) fn finish(self) -> String {
        self.markup + "</svg>\n"
    }

    /// Draws another SVG image inside this one, with its upper left corner at the given point.
    pub(super) fn embed(&mut self, svg: &str, (x, y): Point) {
        self.open_group(&format!("transform=\"translate({x} {y})\""));
        self.markup += svg;
        self.close_group();
    }

    pub(super) fn open_group(&mut self, attributes: &str) {
        self.markup += &format!("<g {attributes}>");
    }

    pub(super) fn close_group(&mut self) {
        self.markup += "</g>\n";
    }

    pub(super) fn path(&mut self, d: impl Display, attributes: &str) {
        self.markup += &format!("<path d=\"{d}\" {attributes}/>");
    }

    pub(super) fn line(&mut self, from: Point, to: Point, attributes: &str) {
        let d = format!("M{:.1} {:.1}L{:.1} {:.1}", from.0, from.1, to.0, to.1);
        self.path(d, &format!("fill=\"none\" {attributes}"));
    }

    pub(super) fn circle(&mut self, (x, y): Point, radius: f64, attributes: &str) {
        self.markup +=
            &format!("<circle cx=\"{x:.1}\" cy=\"{y:.1}\" r=\"{radius}\" {attributes}/>");
    }

    /// Draws a rectangle whose corners are rounded by `radius`.
    pub(super) fn rect(&mut self, place: &Rect, radius: f64, attributes: &str) {
        let (x, y) = (place.left(), place.top());
        let Rect { width, height, .. } = place;
        self.markup += &format!(
            "<rect x=\"{x:.1}\" y=\"{y:.1}\" width=\"{width:.1}\" height=\"{height:.1}\" \
             rx=\"{radius}\" {attributes}/>"
        );
    }

    /// Draws a sign and its label, centered at the given point. `owner_color` is for the parts that
    /// take the color of whatever the sign stands for, such as a node or a message.
    pub(super) fn sign(
        &mut self,
        sign: Sign,
        (x, y): Point,
        scale: f64,
        (owner_color, label): (&str, &str),
    ) {
        self.open_group(&format!(
            "transform=\"translate({x:.1} {y:.1}) scale({scale})\" stroke-linecap=\"round\" \
             stroke-linejoin=\"round\""
        ));
        for part in sign {
            let (path, fill, stroke) = part.drawn();
            let fill = fill.map_or("none", |color| self.colors.resolve(color, owner_color));
            let stroke = stroke.map_or(String::new(), |(color, width)| {
                format!(
                    " stroke=\"{}\" stroke-width=\"{width}\"",
                    self.colors.resolve(color, owner_color)
                )
            });
            self.path(signs::path(path, label), &format!("fill=\"{fill}\"{stroke}"));
        }
        if !label.is_empty() {
            let color = self.colors.resolve(Color::OnTerm, owner_color);
            self.text((0.0, 4.0), TextStyle::mono(11.0).bold().anchored("middle"), color, label);
        }
        self.close_group();
    }

    /// Draws one line of text, with its baseline at `y`.
    pub(super) fn text(&mut self, (x, y): Point, style: TextStyle, color: &str, text: &str) {
        let font = self.font_attributes(style, color);
        self.markup += &format!(
            "<text x=\"{x:.1}\" y=\"{y:.1}\" text-anchor=\"{}\" {font}>{}</text>",
            style.anchor,
            escaped(text)
        );
    }

    /// Draws one line of text in several styles. The viewer places each span after the previous
    /// one, so they join up in any font. The first span's anchor applies to the whole line.
    pub(super) fn spans(&mut self, (x, y): Point, spans: &[Span]) {
        let [first, rest @ ..] = spans else { return };
        if rest.is_empty() {
            return self.text((x, y), first.style, first.color, &first.text);
        }

        let anchor = first.style.anchor;
        self.markup += &format!(
            "<text x=\"{x:.1}\" y=\"{y:.1}\" text-anchor=\"{anchor}\" xml:space=\"preserve\">"
        );
        for Span { text, style, color } in spans {
            let font = self.font_attributes(*style, color);
            self.markup += &format!("<tspan {font}>{}</tspan>", escaped(text));
        }
        self.markup += "</text>";
    }

    fn font_attributes(&self, style: TextStyle, color: &str) -> String {
        let TextStyle { size, is_bold, is_mono, .. } = style;
        let weight = if is_bold { " font-weight=\"700\"" } else { "" };
        let family = if is_mono {
            format!(" font-family=\"{}\"", escaped(self.colors.get("mono")))
        } else {
            String::new()
        };
        format!("font-size=\"{size}\" fill=\"{color}\"{weight}{family}")
    }
}

/// Shortens `text` to about `max_width` pixels, and ends it with an ellipsis if it was too long.
pub(super) fn truncate(text: &str, style: TextStyle, max_width: f64) -> String {
    // No image is wider than a few hundred characters.
    let max_chars = (max_width / style.char_width()).clamp(1.0, 1_000.0) as usize;
    if text.chars().count() <= max_chars {
        return text.to_string();
    }
    text.chars().take(max_chars - 1).chain(['…']).collect()
}
