//! The user's key bindings, which consist of the default keys plus any custom ones.
//!
//! Commands are identified by their row, meaning their index in [`KEYS`].

use std::fmt;

use kvorum_raft::NodeId;

use crate::model::keys::press::KeyPress;
use crate::model::keys::{Focus, KEYS, Shortcut};

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Keymap {
    custom: Vec<CustomBinding>,
    /// Users can turn off the default keys because speech input or a tremor can trigger them by
    /// accident (WCAG 2.1.4).
    are_defaults_off: bool,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct CustomBinding {
    key: String,
    /// The command's index in [`KEYS`].
    row: usize,
}

/// Why a key can't be bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BindError {
    /// The key is reserved for navigation, or doesn't mean anything on its own.
    Reserved,
    /// The key is already bound to the command with this description.
    Taken(&'static str),
}

/// Keys that are used to navigate the app and its lessons, or that don't mean anything on their
/// own.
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
            if line == "off" {
                keymap.are_defaults_off = true;
            } else if let Some((custom_key, default_key)) = line.split_once('\t')
                && let Some(row) = KEYS.iter().position(|binding| binding.keys[0] == default_key)
            {
                // Skip the key if another command has claimed it since it was saved.
                let _ = keymap.bind(row, custom_key);
            }
        }
        keymap
    }

    /// Binds a custom key to the command in this row of [`KEYS`], replacing its previous custom
    /// key. If the key isn't available, nothing changes.
    pub(crate) fn bind(&mut self, row: usize, key: &str) -> Result<(), BindError> {
        if RESERVED.contains(&key) || key.is_empty() {
            return Err(BindError::Reserved);
        }
        if let Some(bound_row) = self.row_for_key(key)
            && bound_row != row
        {
            return Err(BindError::Taken(KEYS[bound_row].description));
        }

        self.unbind(row);
        let works_by_default = self.has_defaults() && KEYS[row].keys.contains(&key);
        if !works_by_default {
            self.custom.push(CustomBinding { key: key.to_string(), row });
        }
        Ok(())
    }

    /// Whether the default keys are enabled.
    pub(crate) fn has_defaults(&self) -> bool {
        !self.are_defaults_off
    }

    /// Enables or disables the default keys. Enabling them unbinds any custom keys that conflict
    /// with another command's default, and returns those keys.
    pub(crate) fn enable_defaults(&mut self, enable: bool) -> Vec<String> {
        self.are_defaults_off = !enable;
        if !enable {
            return Vec::new();
        }

        // A custom key that matches its own command's default is redundant, but not a conflict.
        self.custom.retain(|binding| !KEYS[binding.row].keys.contains(&binding.key.as_str()));

        let conflicts = self.custom.extract_if(.., |binding| default_row(&binding.key).is_some());
        conflicts.map(|binding| binding.key).collect()
    }

    /// The key label to show for the command in this row of [`KEYS`], or an empty string if the
    /// command has no key.
    pub(crate) fn label(&self, row: usize) -> &str {
        match self.custom_key(row) {
            Some(custom_key) => key_name(custom_key),
            None if self.are_defaults_off => "",
            None => KEYS[row].label,
        }
    }

    /// Unbinds the custom key for the command in this row of [`KEYS`].
    pub(crate) fn unbind(&mut self, row: usize) {
        self.custom.retain(|binding| binding.row != row);
    }

    /// The custom key for the command in this row of [`KEYS`].
    pub(crate) fn custom_key(&self, row: usize) -> Option<&str> {
        let binding = self.custom.iter().find(|binding| binding.row == row)?;
        Some(&binding.key)
    }

    /// The row of [`KEYS`] that a key is currently bound to.
    fn row_for_key(&self, key: &str) -> Option<usize> {
        if let Some(binding) = self.custom.iter().find(|binding| binding.key == key) {
            return Some(binding.row);
        }
        if self.are_defaults_off { None } else { default_row(key) }
    }

    /// The command for a key press, if any. The typed character takes precedence over the key's
    /// position, so a custom `ф` wins over the default `a`.
    pub(crate) fn shortcut_of(&self, press: &KeyPress, focus: Focus) -> Option<Shortcut> {
        let typed = press.typed();
        let key = if press.is_modified() {
            press.name()
        } else if self.row_for_key(&typed).is_some() {
            typed
        } else if self.custom.iter().any(|binding| binding.key == press.key) {
            // `typed` assumes that Shift makes a letter uppercase, but some layouts need Shift to
            // type `è`.
            press.key.clone()
        } else {
            press.name()
        };
        self.shortcut(&key, focus, press.is_modified())
    }

    /// The command for a key, if any. `is_modified` means that Ctrl, Alt, or Meta is held down.
    pub(crate) fn shortcut(&self, key: &str, focus: Focus, is_modified: bool) -> Option<Shortcut> {
        if is_modified {
            return match key {
                "k" | "K" => Some(Shortcut::Commands),
                // Text fields have their own undo.
                "z" | "Z" if focus != Focus::Text => Some(Shortcut::Undo),
                // Leave all other combinations to the browser.
                _ => None,
            };
        }

        let is_used_by_focused_element = match focus {
            Focus::Text => true,
            Focus::Choice => key == " ",
            Focus::Adjustable => matches!(key, "ArrowRight" | "ArrowLeft" | "-" | "+"),
            Focus::Pressable | Focus::Elsewhere => false,
        };
        if is_used_by_focused_element {
            return None;
        }

        let row = self.row_for_key(key)?;
        match KEYS[row].shortcut {
            // The digit keys share one row, and the digit itself picks the node.
            Shortcut::Node(_) => Some(Shortcut::Node(NodeId(key.parse().ok()?))),
            shortcut => Some(shortcut),
        }
    }
}

/// The row of [`KEYS`] that a key is bound to by default.
fn default_row(key: &str) -> Option<usize> {
    KEYS.iter().position(|binding| binding.keys.contains(&key))
}

/// The storage format. It starts with the line `off` if the default keys are disabled. Then each
/// custom binding gets a line with its key, a tab, and the command's default key.
impl fmt::Display for Keymap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.are_defaults_off {
            writeln!(f, "off")?;
        }
        for CustomBinding { key, row } in &self.custom {
            let default_key = KEYS[*row].keys[0];
            writeln!(f, "{key}\t{default_key}")?;
        }
        Ok(())
    }
}

/// A key's label. The browser's name for the space bar is " ", which would be invisible.
pub(crate) fn key_name(key: &str) -> &str {
    if key == " " { "Space" } else { key }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn row_of(shortcut: Shortcut) -> usize {
        KEYS.iter().position(|row| row.shortcut == shortcut).expect("it has a row")
    }

    fn press(keymap: &Keymap, key: &str) -> Option<Shortcut> {
        keymap.shortcut(key, Focus::Elsewhere, false)
    }

    #[test]
    fn a_custom_key_works_alongside_the_default_key() {
        let mut keymap = Keymap::default();

        assert_eq!(keymap.bind(row_of(Shortcut::Share), "F9"), Ok(()));

        assert_eq!(press(&keymap, "F9"), Some(Shortcut::Share));
        assert_eq!(press(&keymap, "s"), Some(Shortcut::Share));
    }

    #[test]
    fn a_second_custom_key_replaces_the_first() {
        let mut keymap = Keymap::default();
        let share = row_of(Shortcut::Share);

        assert_eq!(keymap.bind(share, "F9"), Ok(()));
        assert_eq!(keymap.bind(share, "G"), Ok(()));

        assert_eq!(press(&keymap, "F9"), None);
        assert_eq!(keymap.custom_key(share), Some("G"));
    }

    #[test]
    fn the_space_bar_is_labeled_by_name() {
        let mut keymap = Keymap::default();
        let share = row_of(Shortcut::Share);
        assert!(keymap.enable_defaults(false).is_empty());

        assert_eq!(keymap.bind(share, " "), Ok(()));

        assert_eq!(keymap.label(share), "Space");
    }

    #[test]
    fn enabling_the_defaults_and_unbinding_restores_the_default_keymap() {
        let mut keymap = Keymap::default();
        let share = row_of(Shortcut::Share);
        assert_eq!(keymap.bind(share, "G"), Ok(()));
        assert!(keymap.enable_defaults(false).is_empty());
        assert_eq!(keymap.bind(share, " "), Ok(()));

        keymap.enable_defaults(true);
        keymap.unbind(share);

        assert_eq!(keymap, Keymap::default());
    }

    #[test]
    fn a_taken_or_reserved_key_is_rejected() {
        let mut keymap = Keymap::default();
        let share = row_of(Shortcut::Share);
        let runs = row_of(Shortcut::Runs);

        // Another command has this key by default.
        assert_eq!(keymap.bind(share, "r"), Err(BindError::Taken("Show saved runs")));

        // Another command has this one as its custom key.
        assert_eq!(keymap.bind(share, "F9"), Ok(()));
        assert_eq!(keymap.bind(runs, "F9"), Err(BindError::Taken("Share this run")));

        for key in ["Tab", "Enter", "Escape", "Shift", ""] {
            assert_eq!(keymap.bind(runs, key), Err(BindError::Reserved), "{key}");
        }
        assert_eq!(keymap.custom_key(runs), None);
    }

    /// Disables the defaults, then binds Share to "r" (the default for Runs) and Help to its usual
    /// "?".
    fn keymap_without_defaults() -> Keymap {
        let mut keymap = Keymap::default();
        assert!(keymap.enable_defaults(false).is_empty());
        assert_eq!(keymap.bind(row_of(Shortcut::Share), "r"), Ok(()));
        assert_eq!(keymap.bind(row_of(Shortcut::Help), "?"), Ok(()));
        keymap
    }

    #[test]
    fn without_the_defaults_only_custom_keys_and_ctrl_shortcuts_work() {
        let keymap = keymap_without_defaults();

        assert_eq!(press(&keymap, "r"), Some(Shortcut::Share));
        assert_eq!(press(&keymap, "?"), Some(Shortcut::Help));
        assert_eq!(press(&keymap, "s"), None);
        assert_eq!(
            keymap.shortcut("k", Focus::Elsewhere, true),
            Some(Shortcut::Commands),
            "Ctrl+K"
        );

        assert_eq!(keymap.label(row_of(Shortcut::Share)), "r");
        assert_eq!(keymap.label(row_of(Shortcut::Runs)), "");
    }

    #[test]
    fn enabling_the_defaults_unbinds_conflicting_custom_keys() {
        let mut keymap = keymap_without_defaults();

        let unbound = keymap.enable_defaults(true);

        assert_eq!(unbound, ["r"]);
        assert_eq!(press(&keymap, "r"), Some(Shortcut::Runs));
        assert_eq!(press(&keymap, "s"), Some(Shortcut::Share));
    }

    #[test]
    fn a_keymap_round_trips_through_text() {
        let mut with_custom_key = Keymap::default();
        assert_eq!(with_custom_key.bind(row_of(Shortcut::PlayOrPause), "F5"), Ok(()));
        let mut with_defaults_restored = keymap_without_defaults();
        with_defaults_restored.enable_defaults(true);

        for keymap in [with_custom_key, keymap_without_defaults(), with_defaults_restored] {
            assert_eq!(Keymap::parse(&keymap.to_string()), keymap);
        }
    }

    #[test]
    fn parsing_skips_invalid_lines() {
        // A line holds a custom key and its command's default key. "Tab" is reserved, and "s" is
        // taken.
        for text in ["", "nonsense", "F9\tnobody\n\n\t\n", "Tab\ts", "s\tr"] {
            assert_eq!(Keymap::parse(text), Keymap::default(), "{text:?}");
        }
    }
}
