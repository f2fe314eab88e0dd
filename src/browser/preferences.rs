//! The settings that a user chooses once for every visit: colors, motion, size, speed, sounds.
//!
//! While the page is open, each choice is an attribute of the root element, where CSS reads it.
//! Local storage saves it for the next visit, if possible. Links contain no preferences.

use kvorum_playground::Speed;

use web_sys::Element;

use crate::browser::{dom, storage, viewport};

#[derive(Debug, PartialEq, Eq)]
pub(crate) struct Preference {
    attribute: &'static str,
    /// The key in local storage.
    storage_key: &'static str,
    pub(crate) title: &'static str,
    /// Pairs of attribute value and label. The first is the default.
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

/// Microseconds of cluster time in each millisecond, as in the address.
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
    /// The attribute value of the current choice.
    pub(crate) fn get(&self) -> &'static str {
        let value = root().and_then(|root| root.get_attribute(self.attribute));
        self.known(value.as_deref())
    }

    /// Applies a choice, and returns whether it was saved for the next visit.
    pub(crate) fn choose(&self, value: &str) -> bool {
        self.show(value);
        fit_viewport();
        storage::local_set(self.storage_key, value)
    }

    /// Switches to the next choice, wrapping around.
    pub(crate) fn choose_next(&self) {
        let place = self.choices.iter().position(|(value, _)| *value == self.get());
        let next = place.map_or(0, |place| (place + 1) % self.choices.len());
        self.choose(self.choices[next].0);
    }

    fn known(&self, value: Option<&str>) -> &'static str {
        let known = self.choices.iter().find(|(known, _)| Some(*known) == value);
        known.unwrap_or(&self.choices[0]).0
    }

    fn show(&self, value: &str) {
        // An element takes every attribute.
        let _ = root().map(|root| root.set_attribute(self.attribute, value));
    }
}

/// Applies the choices of earlier visits.
pub(crate) fn recall() {
    for preference in ALL {
        preference.show(preference.known(storage::local_get(preference.storage_key).as_deref()));
    }
    fit_viewport();
}

/// On a phone, large text zooms the viewport, so that the narrower page gets the styles that fit
/// it. On a desktop, CSS alone enlarges the page.
fn fit_viewport() {
    let content = match SIZE.get() {
        "large" => "initial-scale=1.12",
        _ => "width=device-width, initial-scale=1",
    };
    let viewport = dom::find("meta[name=viewport]");
    // An element takes every attribute.
    let _ = viewport.map(|viewport| viewport.set_attribute("content", content));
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

/// The speed with which a new cluster begins.
pub(crate) fn preferred_speed() -> Speed {
    SPEED.get().parse().map_or(Speed::Automatic, Speed::new)
}
