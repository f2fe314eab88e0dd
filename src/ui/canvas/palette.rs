//! Reads the stylesheets' colors and fonts, so that a canvas can use them too.
//!
//! Only the stylesheets define colors and typefaces. Each color has a hidden element (a *probe*)
//! that uses it as its text color, and the probe's computed style gives the value in the current
//! theme.

use kvorum_render::display_list::Paint;
use kvorum_render::geometry::signs::Color;
use wasm_bindgen::JsCast;
use web_sys::{CssStyleDeclaration, Document, Element, HtmlElement};

use crate::browser::dom;

pub(crate) use kvorum_render::colors::{TERM_HUES, hue};

/// The current theme's colors and fonts, as strings that a canvas accepts.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Palette {
    /// The color for term 0, then the colors that the other terms cycle through.
    terms: Vec<String>,
    /// In the order of [`Color::ALL`].
    colors: Vec<String>,
    pub(crate) fonts: Fonts,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Fonts {
    /// For a message's label.
    pub(crate) label: String,
    /// For the timeline's tick labels.
    pub(crate) ticks: String,
    /// For the terms on the timeline.
    pub(crate) term: String,
    /// For a diagram's tick labels.
    pub(crate) axis: String,
    /// For the label of a diagram's row.
    pub(crate) name: String,
}

impl Palette {
    /// A term's color. Term 0 has its own, and later terms cycle through [`TERM_HUES`] colors.
    pub(crate) fn term_color(&self, term: u64) -> &str {
        let index = if term == 0 { 0 } else { (term - 1) % TERM_HUES + 1 };
        self.terms.get(index as usize).map_or("", String::as_str)
    }

    pub(crate) fn get(&self, color: Color) -> &str {
        self.colors.get(color as usize).map_or("", String::as_str)
    }

    pub(crate) fn paint(&self, paint: Paint) -> &str {
        match paint {
            Paint::Color(color) => self.get(color),
            Paint::Term(term) => self.term_color(term),
            Paint::Token(_) => self.get(Color::Ink),
        }
    }

    /// Resolves one of a sign's colors, where `Color::Own` stands for the color of `term`.
    pub(crate) fn sign_color(&self, color: Color, term: u64) -> &str {
        if color == Color::Own { self.term_color(term) } else { self.get(color) }
    }
}

/// Hidden elements whose computed styles give the colors.
pub(crate) struct Probes {
    terms: Vec<HtmlElement>,
    colors: Vec<HtmlElement>,
}

impl Probes {
    /// Adds the probes to the document, where they stay until they're dropped.
    pub(crate) fn new(document: &Document) -> Option<Self> {
        let container = document.create_element("div").ok()?;
        container.set_attribute("hidden", "").ok()?;
        container.set_attribute("aria-hidden", "true").ok()?;
        // In forced-colors mode, the browser would otherwise give every probe the same color
        // instead of the system color that its CSS variable names.
        container.set_attribute("style", "forced-color-adjust:none").ok()?;
        document.body()?.append_child(&container).ok()?;

        let add_probe = |css_color: &str| append_probe(document, &container, css_color);
        let terms = (0..=TERM_HUES)
            .filter_map(|term| add_probe(&format!("var(--term-{})", hue(term))))
            .collect();
        let colors = Color::ALL.iter().filter_map(|color| add_probe(color.css())).collect();
        Some(Self { terms, colors })
    }

    /// Reads the colors and fonts of the current theme.
    pub(crate) fn read(&self) -> Palette {
        let colors_of = |probes: &[HtmlElement]| probes.iter().map(computed_color).collect();
        Palette {
            terms: colors_of(&self.terms),
            colors: colors_of(&self.colors),
            fonts: self.fonts(),
        }
    }

    fn fonts(&self) -> Fonts {
        // Every probe inherits the variables that name the font families.
        let style = self.colors.first().and_then(computed_style);
        let family = |variable: &str| {
            let family = style.as_ref().and_then(|style| style.get_property_value(variable).ok());
            family.filter(|family| !family.is_empty()).unwrap_or_else(|| "sans-serif".to_string())
        };

        let sans = family("--sans");
        let mono = family("--mono");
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
        if let Some(container) = self.colors.first().and_then(|probe| probe.parent_element()) {
            container.remove();
        }
    }
}

fn append_probe(document: &Document, container: &Element, css_color: &str) -> Option<HtmlElement> {
    let element = document.create_element("i").ok()?.dyn_into::<HtmlElement>().ok()?;
    element.style().set_property("color", css_color).ok()?;
    container.append_child(&element).ok()?;
    Some(element)
}

fn computed_color(probe: &HtmlElement) -> String {
    computed_style(probe)
        .and_then(|style| style.get_property_value("color").ok())
        .unwrap_or_default()
}

fn computed_style(probe: &HtmlElement) -> Option<CssStyleDeclaration> {
    dom::window()?.get_computed_style(probe).ok().flatten()
}
