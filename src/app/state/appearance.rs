//! How the page looks: how much of it is shown, and whether it is shown by a projector or in a frame of another page.
//!
//! While a lesson or a challenge is on, the page has the mode Lesson, unless the user chooses another.

use crate::browser::page;
use crate::browser::page::Behind;
use crate::browser::preferences::THEME;
use crate::browser::style_changes::StyleChanges;
use crate::state::screen::{Mode, Screen};

/// What the page can be told about its look.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum AppearanceMessage {
    /// Takes the theme after the one that is shown, and keeps that choice.
    NextTheme,
    /// The user has chosen something in the settings.
    Preferred,
    /// Shows so much of the page, and keeps that choice.
    Mode(Mode),
    /// Shows the page for a projector, or no longer.
    ToggleProjector,
    /// Darkens all but what is around the pointer, or no longer.
    ToggleSpotlight,
}

/// Where a tab keeps its mode.
const OF_TAB: &str = "kvorum-mode-of-tab";

/// How the page looks.
pub(crate) struct Appearance {
    screen: Screen,
    /// The mode before the lesson or the challenge that is on.
    before_lesson: Option<Mode>,
    /// Whether the address, an earlier visit or the user chose the mode.
    is_mode_chosen: bool,
    /// Tells the painter that the styles are others.
    styles: StyleChanges,
}

impl Appearance {
    /// As the address and the choice of an earlier visit say.
    pub(crate) fn here() -> Self {
        let mut screen = Screen::here();
        let is_mode_chosen = Mode::is_chosen();
        if page::behind() == Behind::Etcd && !page::has_parameter(&page::query(), "mode") {
            // Whoever meets a real cluster looks at it first; a reload keeps what this tab has chosen.
            let chosen = page::recall(OF_TAB).as_deref().and_then(Mode::named);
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
                page::remember(OF_TAB, mode.name());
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

    /// A lesson or a challenge has begun. `is_shown`: whether the page shows it and what it needs alone.
    pub(crate) fn begin_lesson(&mut self, is_shown: bool) {
        self.before_lesson.get_or_insert(self.screen.mode);
        if is_shown {
            self.screen.mode = Mode::Lesson;
        }
    }

    /// None is on any more. Who chose another mode meanwhile keeps it.
    pub(crate) fn end_lesson(&mut self) {
        if let Some(before) = self.before_lesson.take()
            && self.screen.mode == Mode::Lesson
        {
            self.screen.mode = before;
        }
    }

    /// Whether a lesson or a challenge is on.
    pub(crate) fn has_lesson(&self) -> bool {
        self.before_lesson.is_some()
    }

    pub(crate) fn screen(&self) -> &Screen {
        &self.screen
    }

    /// The mode, if somebody chose it. That of a lesson comes with the lesson.
    pub(crate) fn chosen_mode(&self) -> Option<Mode> {
        Some(self.screen.mode).filter(|mode| self.is_mode_chosen && *mode != Mode::Lesson)
    }

    /// A handle that tells whether the styles are others.
    pub(crate) fn styles(&self) -> StyleChanges {
        self.styles.clone()
    }

    /// Whether the page is shown in a frame of another page.
    pub(crate) fn is_embedded(&self) -> bool {
        self.screen.embed.is_some()
    }
}
