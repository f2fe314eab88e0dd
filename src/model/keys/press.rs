//! Interprets key presses consistently across keyboard layouts, with or without Caps Lock.
//!
//! Shortcuts follow the character that a key types, so they match the labels on a French or Dvorak
//! keyboard. The key's position only matters if the layout has no Latin letter or digit there.

/// The punctuation keys of a US keyboard, with their characters without and with Shift.
const US_PUNCTUATION: [(&str, &str); 11] = [
    ("Backquote", "`~"),
    ("Minus", "-_"),
    ("Equal", "=+"),
    ("BracketLeft", "[{"),
    ("BracketRight", "]}"),
    ("Backslash", "\\|"),
    ("Semicolon", ";:"),
    ("Quote", "'\""),
    ("Comma", ",<"),
    ("Period", ".>"),
    ("Slash", "/?"),
];

/// The start of Unicode's Greek block. Cyrillic, Arabic, and other non-Latin scripts follow it.
const FIRST_NON_LATIN: char = '\u{370}';

/// The parts of a keyboard event that determine what it means.
#[derive(Clone, Debug, Default)]
pub(crate) struct KeyPress {
    /// The typed character, or a name such as `Enter`.
    pub(crate) key: String,
    /// The key's position, such as `KeyA`. On-screen keyboards may leave it empty.
    pub(crate) code: String,
    pub(crate) shift: bool,
    pub(crate) ctrl: bool,
    pub(crate) alt: bool,
    pub(crate) alt_graph: bool,
    pub(crate) meta: bool,
}

impl KeyPress {
    /// Whether Ctrl, Alt, or Meta is held down as part of a command.
    pub(crate) fn is_modified(&self) -> bool {
        // Many layouts need Option or AltGr just to type a symbol such as `[`, and Windows may
        // report AltGr as Ctrl+Alt. That's typing, not a command.
        let is_typing_symbol = self.alt
            && self.character().is_some_and(|character| character.is_ascii_punctuation())
            && self.character() != self.us_character();

        self.meta || ((self.ctrl || self.alt) && !is_typing_symbol)
    }

    /// What the key would type with Caps Lock off.
    pub(crate) fn typed(&self) -> String {
        // On-screen keyboards can send a capital letter without Shift, so trust their case.
        let is_on_screen_keyboard = self.code.is_empty();
        if is_on_screen_keyboard {
            return self.key.clone();
        }
        let Some(character) = self.character() else { return self.key.clone() };

        let recased = if !character.is_ascii() {
            with_unicode_case(character, self.shift)
        } else if self.shift {
            Some(character.to_ascii_uppercase())
        } else {
            Some(character.to_ascii_lowercase())
        };
        recased.map_or_else(|| self.key.clone(), String::from)
    }

    /// The name to match against the default shortcuts. It's usually the typed character, but falls
    /// back to the US layout for non-Latin letters and for the digit row, where some layouts need
    /// Shift to type a digit.
    pub(crate) fn name(&self) -> String {
        // With Alt or AltGr, the user is typing a specific character on purpose.
        if self.alt || self.alt_graph {
            return self.typed();
        }
        let Some(us_character) = self.us_character() else { return self.typed() };

        let is_non_latin = self.key.starts_with(|character: char| character >= FIRST_NON_LATIN);
        let is_digit_key = us_character.is_ascii_digit() && !self.shift;
        if is_non_latin || is_digit_key { String::from(us_character) } else { self.typed() }
    }

    /// The typed character, or `None` for a named key such as `Enter`.
    fn character(&self) -> Option<char> {
        self.key.parse().ok()
    }

    /// The character at this key's position on a US keyboard. Shift affects letters and
    /// punctuation, but not digits.
    fn us_character(&self) -> Option<char> {
        if let Some(name) = self.code.strip_prefix("Key").or(self.code.strip_prefix("Digit")) {
            let character: char = name.parse().ok()?;
            return Some(if self.shift { character } else { character.to_ascii_lowercase() });
        }

        let (_, characters) = US_PUNCTUATION.iter().find(|(code, _)| *code == self.code)?;
        let index = if self.shift { 1 } else { 0 };
        characters.chars().nth(index)
    }
}

/// Converts a letter to uppercase or lowercase. This is a separate function so that Unicode's case
/// tables stay out of the initial download.
#[inline(never)]
fn with_unicode_case(letter: char, is_upper: bool) -> Option<char> {
    if is_upper { letter.to_uppercase().next() } else { letter.to_lowercase().next() }
}

#[cfg(test)]
mod tests {
    use kvorum_raft::NodeId;

    use super::*;
    use crate::model::keys::keymap::Keymap;
    use crate::model::keys::{Focus, Shortcut};

    fn press(key: &str, code: &str, modifiers: &str) -> KeyPress {
        KeyPress {
            key: key.into(),
            code: code.into(),
            shift: modifiers.contains("Shift"),
            ctrl: modifiers.contains("Ctrl"),
            alt: modifiers.contains("Alt"),
            alt_graph: modifiers.contains("Graph"),
            meta: modifiers.contains("Meta"),
        }
    }

    #[test]
    fn shortcuts_work_on_every_layout() {
        for (layout, key, code, modifiers, shortcut) in [
            ("Caps Lock", "R", "KeyR", "", Some(Shortcut::Runs)),
            ("Caps Lock", "r", "KeyR", "Shift", Some(Shortcut::RestartLeader)),
            ("on-screen", "R", "", "", Some(Shortcut::RestartLeader)),
            ("Russian", "ф", "KeyA", "", Some(Shortcut::AddNode)),
            ("Russian", "К", "KeyR", "", Some(Shortcut::Runs)),
            ("Russian", "К", "KeyR", "Shift", Some(Shortcut::RestartLeader)),
            ("Russian", "л", "KeyK", "Ctrl", Some(Shortcut::Commands)),
            ("Russian", "я", "KeyZ", "Meta", Some(Shortcut::Undo)),
            ("Russian", "ъ", "BracketRight", "", Some(Shortcut::Next)),
            ("Arabic", "لا", "KeyB", "", Some(Shortcut::Branches)),
            ("German Mac", "[", "Digit5", "Alt", Some(Shortcut::Previous)),
            ("German Windows", "]", "Digit9", "Ctrl Alt", Some(Shortcut::Next)),
            ("German Linux", "←", "KeyZ", "Graph", None),
            ("German", "z", "KeyY", "Ctrl", Some(Shortcut::Undo)),
            ("German", "ü", "BracketLeft", "", None),
            ("French", "a", "KeyQ", "", Some(Shortcut::AddNode)),
            ("French", "&", "Digit1", "", Some(Shortcut::Node(NodeId(1)))),
            ("French", "-", "Digit6", "", Some(Shortcut::Slower)),
            ("US Mac", "Ω", "KeyZ", "Alt", None),
            ("US", "[", "BracketLeft", "Alt", None),
            ("US", "1", "Digit1", "Alt", None),
            ("US", "!", "Digit1", "Shift", None),
            ("US", "ArrowLeft", "ArrowLeft", "Alt", None),
        ] {
            let found =
                Keymap::default().shortcut_of(&press(key, code, modifiers), Focus::Elsewhere);
            assert_eq!(found, shortcut, "{layout}: {modifiers} {key}");
        }
    }

    #[test]
    fn the_top_row_chooses_an_answer_on_a_french_keyboard() {
        assert_eq!(press("&", "Digit1", "").name(), "1");
        assert_eq!(press("1", "Digit1", "Shift").name(), "1");
        assert_eq!(press("[", "Digit5", "Alt").name(), "[");
    }

    #[test]
    fn saved_custom_shortcuts_keep_working() {
        // Each line holds a custom key and its command's default key.
        let keymap = Keymap::parse("ф\ts\nG\tr\n&\th\nè\te\n");

        for (key, code, modifiers, shortcut) in [
            ("ф", "KeyA", "", Shortcut::Share),
            ("Ф", "KeyA", "", Shortcut::Share),
            ("G", "KeyG", "Shift", Shortcut::Runs),
            ("&", "Digit1", "", Shortcut::Heal),
            ("è", "BracketLeft", "Shift", Shortcut::Events),
        ] {
            let found = keymap.shortcut_of(&press(key, code, modifiers), Focus::Elsewhere);
            assert_eq!(found, Some(shortcut), "{key}");
        }
    }
}
