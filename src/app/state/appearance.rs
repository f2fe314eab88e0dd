//! The page's appearance: its mode, and whether it is shown on a projector or embedded in another page.
//!
//! During a lesson or a challenge the mode is Lesson, unless the user chooses another.

use crate::browser::page;
use crate::browser::page::ServerKind;
use crate::browser::preferences::THEME;
use crate::browser::style_changes::StyleChanges;
use crate::state::screen::{Mode, Screen};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AppearanceMessage {
    /// Switches to the next theme and saves the choice.
    NextTheme,
    /// The user has changed a preference in the settings.
    Preferred,
    /// Switches to this mode and saves the choice.
    Mode(Mode),
    ToggleProjector,
    ToggleSpotlight,
}

/// The key of the tab's mode in session storage.
const TAB_MODE_KEY: &str = "kvorum-mode-of-tab";

pub(crate) struct Appearance {
    screen: Screen,
    /// The mode before the active lesson or challenge.
    before_lesson: Option<Mode>,
    /// Whether the address, an earlier visit or the user chose the mode.
    is_mode_chosen: bool,
    /// Notifies the painter when the styles change.
    styles: StyleChanges,
}

impl Appearance {
    /// Reads the appearance from the address and from the choices of earlier visits.
    pub(crate) fn here() -> Self {
        let mut screen = Screen::here();
        let is_mode_chosen = Mode::is_chosen();
        if page::server_kind() == ServerKind::Etcd && !page::has_parameter("mode") {
            // A real cluster starts in the mode Watch, but a reload keeps this tab's choice.
            let chosen = page::session_get(TAB_MODE_KEY).as_deref().and_then(Mode::named);
            screen.mode = chosen.unwrap_or(Mode::Watch);
        }
        Self { screen, before_lesson: None, is_mode_chosen, styles: StyleChanges::listen() }
    }

    pub(crate) fn update(&mut self, message: AppearanceMessage) {
        match message {
            AppearanceMessage::NextTheme => {
                THEME.choose_next();
                self.styles.note();
            }
            AppearanceMessage::Preferred => self.styles.note(),
            AppearanceMessage::Mode(mode) => {
                self.screen.mode = mode;
                page::session_set(TAB_MODE_KEY, mode.name());
                if !self.has_lesson() {
                    self.is_mode_chosen = true;
                    mode.keep();
                }
            }
            AppearanceMessage::ToggleProjector => {
                self.screen.projector = !self.screen.projector;
                if self.has_lesson() {
                    self.screen.mode = Mode::Lesson;
                }
            }
            AppearanceMessage::ToggleSpotlight => self.screen.spotlight = !self.screen.spotlight,
        }
    }

    /// Records that a lesson or a challenge has begun. `is_shown` switches to the mode Lesson.
    pub(crate) fn begin_lesson(&mut self, is_shown: bool) {
        self.before_lesson.get_or_insert(self.screen.mode);
        if is_shown {
            self.screen.mode = Mode::Lesson;
        }
    }

    /// Restores the mode from before the lesson or challenge, unless the user has chosen another meanwhile.
    pub(crate) fn end_lesson(&mut self) {
        if let Some(before) = self.before_lesson.take()
            && self.screen.mode == Mode::Lesson
        {
            self.screen.mode = before;
        }
    }

    /// Whether a lesson or a challenge is active.
    pub(crate) fn has_lesson(&self) -> bool {
        self.before_lesson.is_some()
    }

    pub(crate) fn screen(&self) -> &Screen {
        &self.screen
    }

    /// The mode, if it was chosen explicitly. Never Lesson, which a lesson sets itself.
    pub(crate) fn chosen_mode(&self) -> Option<Mode> {
        Some(self.screen.mode).filter(|mode| self.is_mode_chosen && *mode != Mode::Lesson)
    }

    pub(crate) fn styles(&self) -> StyleChanges {
        self.styles.clone()
    }

    pub(crate) fn is_embedded(&self) -> bool {
        self.screen.embed.is_some()
    }
}
