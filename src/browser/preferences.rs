//! The settings that last from one visit to the next: colors, motion, text size, speed, and sounds.
//!
//! While the app is open, each choice is an attribute of the root element, where CSS can read it.
//! It's also saved in local storage if possible. Links never include preferences.
//!
//! # Adding a setting
//!
//! Define a `Preference` and add it to `ALL`, which gives it a row in the settings dialog. Then
//! read the preference wherever it should take effect.

use kvorum_playground::Speed;
use web_sys::Element;

use crate::browser::{dom, storage, viewport};

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Preference {
    attribute: &'static str,
    /// The key in local storage.
    storage_key: &'static str,
    pub(crate) title: &'static str,
    /// Each choice's attribute value and label. The first choice is the default.
    pub(crate) choices: &'static [(&'static str, &'static str)],
}

pub(crate) const THEME: Preference = Preference {
    attribute: "data-theme",
    storage_key: "kvorum-theme",
    title: "Colors",
    choices: &[("auto", "Same as system"), ("light", "Light"), ("dark", "Dark")],
};

pub(crate) const MOTION: Preference = Preference {
    attribute: "data-motion",
    storage_key: "kvorum-motion",
    title: "Motion",
    choices: &[("auto", "Same as system"), ("less", "Reduced"), ("full", "Full")],
};

pub(crate) const SIZE: Preference = Preference {
    attribute: "data-size",
    storage_key: "kvorum-size",
    title: "Text size",
    choices: &[("normal", "Normal"), ("large", "Large")],
};

/// The values are microseconds of cluster time per real millisecond, as in the URL.
pub(crate) const SPEED: Preference = Preference {
    attribute: "data-speed",
    storage_key: "kvorum-speed",
    title: "Initial speed",
    choices: &[("auto", "Automatic"), ("50", "1/20"), ("200", "1/5"), ("1000", "Real time")],
};

pub(crate) const SOUNDS: Preference = Preference {
    attribute: "data-sounds",
    storage_key: "kvorum-sounds",
    title: "Sounds for heartbeats and new leaders",
    choices: &[("off", "Off"), ("on", "On")],
};

pub(crate) const ALL: [&Preference; 5] = [&THEME, &MOTION, &SIZE, &SPEED, &SOUNDS];

impl Preference {
    /// Returns the attribute value of the current choice.
    pub(crate) fn get(&self) -> &'static str {
        let value = root().and_then(|root| root.get_attribute(self.attribute));
        self.valid_or_default(value.as_deref())
    }

    /// Applies a choice, and returns whether it was saved for the next visit.
    pub(crate) fn choose(&self, value: &str) -> bool {
        self.apply(value);
        fit_viewport();
        storage::local_set(self.storage_key, value)
    }

    /// Switches to the next choice, wrapping around.
    pub(crate) fn choose_next(&self) {
        let index = self.choices.iter().position(|(value, _)| *value == self.get());
        let next_index = index.map_or(0, |index| (index + 1) % self.choices.len());
        let (next_value, _) = self.choices[next_index];
        self.choose(next_value);
    }

    /// Returns `value` if it's one of the choices, and the default otherwise.
    fn valid_or_default(&self, value: Option<&str>) -> &'static str {
        let choice = self.choices.iter().find(|(choice, _)| Some(*choice) == value);
        choice.unwrap_or(&self.choices[0]).0
    }

    /// Sets the root element's attribute, without saving the choice.
    fn apply(&self, value: &str) {
        if let Some(root) = root() {
            // Setting this attribute can't fail.
            let _ = root.set_attribute(self.attribute, value);
        }
    }
}

/// Applies the choices that were saved during earlier visits.
pub(crate) fn apply_saved() {
    for preference in ALL {
        let saved = storage::local_get(preference.storage_key);
        preference.apply(preference.valid_or_default(saved.as_deref()));
    }
    fit_viewport();
}

/// Applies the text size on a phone, where large text zooms the viewport so that the app gets the
/// styles for a narrower screen. On a desktop, CSS alone enlarges the app.
fn fit_viewport() {
    let content = match SIZE.get() {
        "large" => "initial-scale=1.12",
        _ => "width=device-width, initial-scale=1",
    };
    if let Some(meta) = dom::find("meta[name=viewport]") {
        // Setting this attribute can't fail.
        let _ = meta.set_attribute("content", content);
    }
}

/// Whether to reduce motion, according to the preference or else to the system's setting.
pub(crate) fn wants_less_motion() -> bool {
    match MOTION.get() {
        "less" => true,
        "full" => false,
        _ => viewport::matches_media("(prefers-reduced-motion: reduce)"),
    }
}

fn root() -> Option<Element> {
    dom::document()?.document_element()
}

/// Returns the speed at which a new cluster starts.
pub(crate) fn preferred_speed() -> Speed {
    SPEED.get().parse().map_or(Speed::Automatic, Speed::new)
}
