//! Reads the colors and fonts of the style sheets, for drawing on a canvas.
//!
//! Only the style sheets define colors and typefaces. Each color has a hidden element (a *probe*)
//! that uses it as its text color, and the probe's computed style gives the value in the current
//! theme.

use kvorum_render::display_list::Paint;
use kvorum_render::geometry::signs::Color;
use wasm_bindgen::JsCast;
use web_sys::{CssStyleDeclaration, Document, Element, HtmlElement};

use crate::browser::dom;

pub(crate) use kvorum_render::drawing::colors::{TERM_HUES, hue};

/// Resolved colors and fonts, in the canvas's syntax.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Palette {
    /// The color for term 0, then the colors that the other terms cycle through.
    terms: Vec<String>,
    /// In the order of [`Color::ALL`].
    colors: Vec<String>,
    pub(crate) fonts: Fonts,
}

/// Fonts in the canvas's syntax.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Fonts {
    /// On a message.
    pub(crate) label: String,
    /// At the ticks of the timeline.
    pub(crate) ticks: String,
    /// On a term of the timeline.
    pub(crate) term: String,
    /// At the ticks of a diagram.
    pub(crate) axis: String,
    /// For the label of a diagram's row.
    pub(crate) name: String,
}

impl Palette {
    pub(crate) fn term(&self, term: u64) -> &str {
        let turn = term.checked_sub(1).map_or(0, |term| term % TERM_HUES + 1);
        // At most `TERM_HUES`, so the cast is lossless.
        self.terms.get(turn as usize).map_or("", String::as_str)
    }

    pub(crate) fn get(&self, color: Color) -> &str {
        self.colors.get(color as usize).map_or("", String::as_str)
    }

    pub(crate) fn paint(&self, paint: Paint) -> &str {
        match paint {
            Paint::Color(color) => self.get(color),
            Paint::Term(term) => self.term(term),
            Paint::Token(_) => self.get(Color::Ink),
        }
    }

    /// Resolves a sign's color: `Color::Own` is the color of `term`.
    pub(crate) fn of_sign(&self, color: Color, term: u64) -> &str {
        if color == Color::Own { self.term(term) } else { self.get(color) }
    }
}

/// Hidden elements whose computed styles give the colors.
pub(crate) struct Probes {
    terms: Vec<HtmlElement>,
    colors: Vec<HtmlElement>,
}

impl Probes {
    /// Puts the probes into the document.
    pub(crate) fn new(document: &Document) -> Option<Self> {
        let home = document.create_element("div").ok()?;
        home.set_attribute("hidden", "").ok()?;
        home.set_attribute("aria-hidden", "true").ok()?;
        // In forced-colors mode the CSS variables name system colors; without this, all probes
        // would get the same one.
        home.set_attribute("style", "forced-color-adjust:none").ok()?;
        document.body()?.append_child(&home).ok()?;
        let probe = |css: &str| probe(document, &home, css);
        let terms = (0..=TERM_HUES).filter_map(|term| probe(&format!("var(--term-{})", hue(term))));
        let terms = terms.collect();
        let colors = Color::ALL.iter().filter_map(|color| probe(color.css())).collect();
        Some(Self { terms, colors })
    }

    /// Reads the colors and fonts of the current theme.
    pub(crate) fn read(&self) -> Palette {
        let read = |probes: &[HtmlElement]| probes.iter().map(color).collect();
        Palette { terms: read(&self.terms), colors: read(&self.colors), fonts: self.fonts() }
    }

    fn fonts(&self) -> Fonts {
        let style = self.colors.first().and_then(style);
        let family = |name: &str| {
            let family = style.as_ref().and_then(|style| style.get_property_value(name).ok());
            // If the styles name no font family, use the browser's.
            family.filter(|family| !family.is_empty()).unwrap_or_else(|| "sans-serif".to_string())
        };
        let (sans, mono) = (family("--sans"), family("--mono"));
        Fonts {
            label: format!("600 11px {sans}"),
            ticks: format!("12px {sans}"),
            term: format!("600 12px {sans}"),
            axis: format!("12px {mono}"),
            name: format!("600 13px {sans}"),
        }
    }
}

impl Drop for Probes {
    fn drop(&mut self) {
        if let Some(home) = self.colors.first().and_then(|probe| probe.parent_element()) {
            home.remove();
        }
    }
}

fn probe(document: &Document, home: &Element, css: &str) -> Option<HtmlElement> {
    let element = document.create_element("i").ok()?.dyn_into::<HtmlElement>().ok()?;
    element.style().set_property("color", css).ok()?;
    home.append_child(&element).ok()?;
    Some(element)
}

fn color(probe: &HtmlElement) -> String {
    style(probe).and_then(|style| style.get_property_value("color").ok()).unwrap_or_default()
}

fn style(probe: &HtmlElement) -> Option<CssStyleDeclaration> {
    dom::window()?.get_computed_style(probe).ok().flatten()
}
