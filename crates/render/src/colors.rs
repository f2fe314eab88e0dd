//! Colors and fonts for drawing without a browser. They are read from the style sheets, which are
//! their only definition.

use std::collections::BTreeMap;

use crate::display_list::Paint;
use crate::geometry::signs::Color;

/// The number of colors that terms cycle through.
pub const TERM_HUES: u64 = 8;

/// The suffix that the style sheets use for a term's color: `0` to `7`, or `none` for term 0.
pub fn hue(term: u64) -> String {
    if term == 0 { "none".to_string() } else { ((term - 1) % TERM_HUES).to_string() }
}

const TOKENS: &str = include_str!("../../../styles/tokens.css");

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Theme {
    #[default]
    Light,
    Dark,
}

/// The CSS variables in `styles/tokens.css`, resolved for one theme.
#[derive(Clone, Debug)]
pub struct Colors {
    tokens: BTreeMap<&'static str, &'static str>,
    theme: Theme,
}

impl Colors {
    pub fn light() -> Self {
        Self::of(Theme::Light)
    }

    pub fn dark() -> Self {
        Self::of(Theme::Dark)
    }

    /// Reads every line of the form `--name: value;` from the style sheet.
    pub fn of(theme: Theme) -> Self {
        let declared = TOKENS.lines().filter_map(|line| {
            let (name, value) = line.trim().strip_prefix("--")?.split_once(": ")?;
            Some((name, value.strip_suffix(';')?))
        });
        Self { tokens: declared.collect(), theme }
    }

    /// Gives a variable another value, as a more specific rule in a style sheet would.
    pub fn with(mut self, name: &'static str, value: &'static str) -> Self {
        self.tokens.insert(name, value);
        self
    }

    /// Looks up a variable by its name without the dashes, such as `ink`. An unknown name gives
    /// black.
    pub fn get(&self, name: &str) -> &'static str {
        let Some(value) = self.tokens.get(name) else { return "#000000" };

        // A value that depends on the theme is written as `light-dark(light, dark)`.
        let pair = value.strip_prefix("light-dark(").and_then(|rest| rest.strip_suffix(')'));
        let value = match (pair.and_then(|pair| pair.split_once(", ")), self.theme) {
            (Some((light, _)), Theme::Light) => light,
            (Some((_, dark)), Theme::Dark) => dark,
            (None, _) => value,
        };
        self.resolve_var(value).unwrap_or(value)
    }

    /// Resolves a color that names a CSS variable. Any other color becomes `owner_color`.
    pub fn resolve<'a>(&self, color: Color, owner_color: &'a str) -> &'a str {
        self.resolve_var(color.css()).unwrap_or(owner_color)
    }

    /// Resolves the paint of an item in a display list.
    pub fn paint(&self, paint: Paint) -> &'static str {
        match paint {
            Paint::Color(color) => self.resolve(color, ""),
            Paint::Term(term) => self.term(term),
            Paint::Token(name) => self.get(name),
        }
    }

    /// Follows a reference such as `var(--ink)`. Returns `None` if `value` isn't a reference.
    fn resolve_var(&self, value: &str) -> Option<&'static str> {
        let name = value.strip_prefix("var(--")?.strip_suffix(')')?;
        Some(self.get(name))
    }

    /// The color of a term.
    pub fn term(&self, term: u64) -> &'static str {
        self.get(&format!("term-{}", hue(term)))
    }
}
