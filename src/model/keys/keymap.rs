//! The user's key bindings: the default keys, and custom ones in addition.

use std::fmt;

use kvorum_raft::NodeId;

use crate::model::keys::press::KeyPress;
use crate::model::keys::{Focus, KEYS, Shortcut};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Keymap {
    /// The custom keys, each with the index of its row in [`KEYS`].
    own: Vec<(String, usize)>,
    /// Whether the default keys are disabled: speech input or a shaking hand types letters by
    /// accident (WCAG 2.1.4).
    are_defaults_off: bool,
}

/// The reason why a key can't be bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BindError {
    /// The key navigates the page, or means nothing alone.
    Needed,
    /// The key is bound to the command with this description.
    Taken(&'static str),
}

/// Keys that navigate the page and its lessons, or mean nothing alone.
const RESERVED: [&str; 16] = [
    "Enter",
    "Tab",
    "Escape",
    "Shift",
    "Control",
    "Alt",
    "AltGraph",
    "Meta",
    "CapsLock",
    "Dead",
    "Process",
    "Unidentified",
    "Backspace",
    "Delete",
    "PageDown",
    "PageUp",
];

impl Keymap {
    /// Parses the output of [`Display`](fmt::Display), skipping invalid lines.
    pub(crate) fn parse(text: &str) -> Self {
        let mut keymap = Self::default();
        for line in text.lines() {
            match line.split_once('\t') {
                Some((key, usual)) => {
                    if let Some(place) = KEYS.iter().position(|row| row.keys[0] == usual) {
                        // Also skip a key that has become taken since it was saved.
                        let _ = keymap.choose(place, key);
                    }
                }
                None => keymap.are_defaults_off |= line == "off",
            }
        }
        keymap
    }

    /// Binds a custom key to the command at this index of [`KEYS`], replacing its previous custom
    /// key. Fails without a change if the key is not free.
    pub(crate) fn choose(&mut self, place: usize, key: &str) -> Result<(), BindError> {
        if RESERVED.contains(&key) || key.is_empty() {
            return Err(BindError::Needed);
        }
        if let Some(taken) = self.row(key).filter(|taken| *taken != place) {
            return Err(BindError::Taken(KEYS[taken].description));
        }
        self.forget(place);
        if !KEYS[place].keys.contains(&key) || self.are_defaults_off {
            self.own.push((key.to_string(), place));
        }
        Ok(())
    }

    /// Whether the default keys are enabled.
    pub(crate) fn has_defaults(&self) -> bool {
        !self.are_defaults_off
    }

    /// Enables or disables the default keys. Enabling them unbinds the custom keys that are another
    /// command's default, and returns those keys.
    pub(crate) fn enable_defaults(&mut self, is_on: bool) -> Vec<String> {
        self.are_defaults_off = !is_on;
        if is_on {
            // Drop the custom keys that are their command's default anyway.
            self.own.retain(|(key, place)| !KEYS[*place].keys.contains(&key.as_str()));
        }
        let is_usual = |key: &str| KEYS.iter().any(|row| row.keys.contains(&key));
        let theirs = self.own.extract_if(.., |(key, _)| is_on && is_usual(key));
        theirs.map(|(key, _)| key).collect()
    }

    /// The label of the key for the command at this index of [`KEYS`]: its custom key, or else its
    /// default.
    pub(crate) fn written(&self, place: usize) -> &str {
        let usual = if self.are_defaults_off { "" } else { KEYS[place].label };
        self.chosen(place).map_or(usual, key_name)
    }

    /// Unbinds the custom key of the command at this index of [`KEYS`].
    pub(crate) fn forget(&mut self, place: usize) {
        self.own.retain(|(_, of)| *of != place);
    }

    /// The custom key of the command at this index of [`KEYS`].
    pub(crate) fn chosen(&self, place: usize) -> Option<&str> {
        self.own.iter().find(|(_, of)| *of == place).map(|(key, _)| key.as_str())
    }

    /// The index of the row that a key is bound to.
    fn row(&self, key: &str) -> Option<usize> {
        let own = self.own.iter().find(|(of, _)| of == key).map(|(_, place)| *place);
        let usual = || KEYS.iter().position(|row| row.keys.contains(&key));
        own.or_else(|| usual().filter(|_| !self.are_defaults_off))
    }

    /// The command of a key press, if it has one. The typed character takes precedence over the
    /// key's position, so a custom `ф` wins over the default `a`.
    pub(crate) fn shortcut_of(&self, press: &KeyPress, focus: Focus) -> Option<Shortcut> {
        let typed = press.typed();
        let key = if press.is_modified() {
            press.name()
        } else if self.row(&typed).is_some() {
            typed
        } else if self.own.iter().any(|(key, _)| *key == press.key) {
            // A saved key's case may not follow from Shift.
            press.key.clone()
        } else {
            press.name()
        };
        self.shortcut(&key, focus, press.is_modified())
    }

    /// The command of a key, if it has one. `modified` means that Ctrl, Alt or Meta is held.
    pub(crate) fn shortcut(&self, key: &str, focus: Focus, modified: bool) -> Option<Shortcut> {
        let is_palette = modified && matches!(key, "k" | "K");
        if focus == Focus::Text && !is_palette {
            return None;
        }
        if modified {
            // Leave all other combinations to the browser.
            return match key {
                "z" | "Z" => Some(Shortcut::Undo),
                "k" | "K" => Some(Shortcut::Commands),
                _ => None,
            };
        }
        let is_taken = match focus {
            Focus::Choice => key == " ",
            Focus::Adjustable => matches!(key, "ArrowRight" | "ArrowLeft" | "-" | "+"),
            Focus::Text | Focus::Pressable | Focus::Elsewhere => false,
        };
        if is_taken {
            return None;
        }
        Some(match KEYS[self.row(key)?].shortcut {
            Shortcut::Node(_) => Shortcut::Node(NodeId(key.parse().ok()?)),
            shortcut => shortcut,
        })
    }
}

/// A line `off` if the default keys are disabled, then a line for each custom key: the key, a tab,
/// and its row's default.
impl fmt::Display for Keymap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.are_defaults_off {
            writeln!(f, "off")?;
        }
        self.own.iter().try_for_each(|(key, place)| writeln!(f, "{key}\t{}", KEYS[*place].keys[0]))
    }
}

/// The label of a key: the browser calls the space bar " ", which is invisible.
pub(crate) fn key_name(key: &str) -> &str {
    if key == " " { "Space" } else { key }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn place(shortcut: Shortcut) -> usize {
        KEYS.iter().position(|row| row.shortcut == shortcut).expect("it has a row")
    }

    fn press(keymap: &Keymap, key: &str) -> Option<Shortcut> {
        keymap.shortcut(key, Focus::Elsewhere, false)
    }

    #[test]
    fn a_chosen_key_does_the_same_as_the_usual_one() {
        let (mut keymap, share) = (Keymap::default(), place(Shortcut::Share));
        assert_eq!(keymap.choose(share, "F9"), Ok(()));
        assert_eq!(
            (press(&keymap, "F9"), press(&keymap, "s")),
            (Some(Shortcut::Share), Some(Shortcut::Share))
        );
        assert_eq!(keymap.choose(share, "G"), Ok(()), "in its place");
        assert_eq!((press(&keymap, "F9"), keymap.chosen(share)), (None, Some("G")));
        assert!(keymap.enable_defaults(false).is_empty());
        assert_eq!(keymap.choose(share, " "), Ok(()));
        assert_eq!(keymap.written(share), "Space", "a blank is no key that can be read");
        keymap.enable_defaults(true);
        keymap.forget(share);
        assert_eq!(keymap, Keymap::default());
    }

    #[test]
    fn a_key_that_is_taken_or_needed_is_refused() {
        let mut keymap = Keymap::default();
        assert_eq!(
            keymap.choose(place(Shortcut::Share), "r"),
            Err(BindError::Taken("Show saved runs"))
        );
        assert_eq!(keymap.choose(place(Shortcut::Share), "F9"), Ok(()));
        assert_eq!(
            keymap.choose(place(Shortcut::Runs), "F9"),
            Err(BindError::Taken("Share this run"))
        );
        for key in ["Tab", "Enter", "Escape", "Shift", ""] {
            assert_eq!(keymap.choose(place(Shortcut::Runs), key), Err(BindError::Needed), "{key}");
        }
        assert_eq!(keymap.chosen(place(Shortcut::Runs)), None);
    }

    #[test]
    fn without_the_usual_keys_only_chosen_ones_do_something() {
        let mut keymap = Keymap::default();
        assert!(keymap.enable_defaults(false).is_empty());
        assert_eq!(keymap.choose(place(Shortcut::Share), "r"), Ok(()), "it is free now");
        assert_eq!(keymap.choose(place(Shortcut::Help), "?"), Ok(()), "the usual one again");
        assert_eq!((press(&keymap, "r"), press(&keymap, "s")), (Some(Shortcut::Share), None));
        assert_eq!(press(&keymap, "?"), Some(Shortcut::Help));
        assert_eq!(
            keymap.shortcut("k", Focus::Elsewhere, true),
            Some(Shortcut::Commands),
            "Ctrl+K"
        );
        assert_eq!(keymap.written(place(Shortcut::Share)), "r");
        assert_eq!(keymap.written(place(Shortcut::Runs)), "");
        assert_eq!(Keymap::parse(&keymap.to_string()), keymap);
        assert_eq!(keymap.enable_defaults(true), ["r"], "it is the usual one of something else");
        assert_eq!(
            (press(&keymap, "r"), press(&keymap, "s")),
            (Some(Shortcut::Runs), Some(Shortcut::Share))
        );
        assert_eq!(Keymap::parse(&keymap.to_string()), keymap);
    }

    #[test]
    fn what_a_browser_kept_is_read_as_far_as_it_makes_sense() {
        let mut keymap = Keymap::default();
        assert_eq!(keymap.choose(place(Shortcut::PlayOrPause), "F5"), Ok(()));
        assert_eq!(Keymap::parse(&keymap.to_string()), keymap);
        for text in ["", "nonsense", "F9\tnobody\n\n\t\n", "Tab\ts", "s\tr"] {
            assert_eq!(Keymap::parse(text), Keymap::default(), "{text:?}");
        }
    }
}
