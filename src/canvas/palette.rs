//! The colours and the type of the styles, for what is drawn on a canvas.
//!
//! Only the style sheets name colours and typefaces. For each colour there is a hidden element with it as its text
//! colour, and the browser says which colour that is in the current theme.

use kvorum_render::geometry::signs::Color;
use wasm_bindgen::JsCast;
use web_sys::{CssStyleDeclaration, Document, Element, HtmlElement};

use crate::browser::page;

pub(crate) use kvorum_render::drawing::colors::{TERM_HUES, hue};

/// Colours as the canvas takes them.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Palette {
    /// Of no term, and of those that take turns.
    terms: Vec<String>,
    /// As [`Color::ALL`] has them.
    colors: Vec<String>,
    pub(crate) fonts: Fonts,
}

/// Type as the canvas takes it.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Fonts {
    /// On a message.
    pub(crate) label: String,
    /// At the marks of the timeline.
    pub(crate) ticks: String,
    /// On a term of the timeline.
    pub(crate) term: String,
    /// At the marks of a diagram.
    pub(crate) axis: String,
    /// In front of a line of a diagram.
    pub(crate) name: String,
}

impl Palette {
    /// The colour of a term.
    pub(crate) fn term(&self, term: u64) -> &str {
        let turn = term.checked_sub(1).map_or(0, |term| term % TERM_HUES + 1);
        // One of the nine that there are.
        self.terms.get(turn as usize).map_or("", String::as_str)
    }

    /// A color of the styles.
    pub(crate) fn get(&self, color: Color) -> &str {
        self.colors.get(color as usize).map_or("", String::as_str)
    }

    /// A color of a sign, on a thing of this term.
    pub(crate) fn of_sign(&self, color: Color, term: u64) -> &str {
        if color == Color::Own { self.term(term) } else { self.get(color) }
    }
}

/// Reads colours from the page.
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
        // Where the system has few colours the tokens name them; text would have only one.
        home.set_attribute("style", "forced-color-adjust:none").ok()?;
        document.body()?.append_child(&home).ok()?;
        let probe = |css: &str| probe(document, &home, css);
        let terms = (0..=TERM_HUES).filter_map(|term| probe(&format!("var(--term-{})", hue(term))));
        let terms = terms.collect();
        let colors = Color::ALL.iter().filter_map(|color| probe(color.css())).collect();
        Some(Self { terms, colors })
    }

    /// The colours of the moment.
    pub(crate) fn read(&self) -> Palette {
        let read = |probes: &[HtmlElement]| probes.iter().map(color).collect();
        Palette { terms: read(&self.terms), colors: read(&self.colors), fonts: self.fonts() }
    }

    fn fonts(&self) -> Fonts {
        let style = self.colors.first().and_then(style);
        let family = |name: &str| {
            let family = style.as_ref().and_then(|style| style.get_property_value(name).ok());
            // If the styles do not name a colour, the browser chooses one.
            family.filter(|family| !family.is_empty()).unwrap_or_else(|| "sans-serif".to_string())
        };
        let (sans, mono) = (family("--sans"), family("--mono"));
        Fonts {
            label: format!("700 11px {mono}"),
            ticks: format!("11px {mono}"),
            term: format!("600 11px {sans}"),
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
    page::window()?.get_computed_style(probe).ok().flatten()
}
