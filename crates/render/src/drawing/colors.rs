//! Colors and fonts for drawing without a browser. They are read from the style sheets, which are
//! their only definition.

use std::collections::BTreeMap;

use crate::display_list::Paint;
use crate::geometry::signs::Color;

/// The number of colors that terms cycle through.
pub const TERM_HUES: u64 = 8;

/// The index of a term's color in the style sheets; term 0 has none.
pub fn hue(term: u64) -> String {
    if term == 0 { "none".to_string() } else { ((term - 1) % TERM_HUES).to_string() }
}

const TOKENS: &str = include_str!("../../../../styles/tokens.css");

/// The values of the styles' tokens in the light theme.
#[derive(Clone, Debug)]
pub struct Colors(BTreeMap<&'static str, &'static str>);

impl Colors {
    pub fn light() -> Self {
        let declared = TOKENS.lines().filter_map(|line| {
            let (name, value) = line.trim().strip_prefix("--")?.split_once(": ")?;
            Some((name, value.strip_suffix(';')?))
        });
        Self(declared.collect())
    }

    /// The value of a token: `#1a2130` for `ink`.
    pub fn get(&self, name: &str) -> &'static str {
        let Some(value) = self.0.get(name) else { return "#000000" };
        let light = value.strip_prefix("light-dark(").and_then(|pair| pair.split_once(", "));
        let value = light.map_or(*value, |(light, _)| light);
        self.variable(value).unwrap_or(value)
    }

    /// Resolves a sign's color. `own` is the color of the sign's owner.
    pub(super) fn of<'a>(&self, color: Color, own: &'a str) -> &'a str {
        self.variable(color.css()).unwrap_or(own)
    }

    pub(super) fn paint(&self, paint: Paint) -> &'static str {
        match paint {
            Paint::Color(color) => self.of(color, ""),
            Paint::Term(term) => self.term(term),
            Paint::Token(name) => self.get(name),
        }
    }

    /// The value of `var(--ink)`.
    fn variable(&self, value: &str) -> Option<&'static str> {
        let name = value.strip_prefix("var(--")?.strip_suffix(')')?;
        Some(self.get(name))
    }

    /// The color of a term.
    pub fn term(&self, term: u64) -> &'static str {
        self.get(&format!("term-{}", hue(term)))
    }
}
