//! Drains the bars on the leader's card that show how long its keys have left.
//!
//! Yew creates each bar's element, but leaves its style to this module. A bar without a style is
//! hidden, as when the key expires in real time and no program with a card holds it.

use kvorum_playground::view::LifetimeView;

use crate::browser::dom;

/// Fills each bar according to the lifetime that its `data-lifetime` attribute names.
#[inline(never)]
pub(super) fn update(lifetimes: &[LifetimeView], is_main_view: bool) {
    let selector = if is_main_view { "main .lifetime" } else { ".onlooker .lifetime" };
    for bar in dom::find_all(selector) {
        let name = bar.get_attribute("data-lifetime").unwrap_or_default();
        let is_named = |lifetime: &&LifetimeView| {
            name == format!("{} {}", lifetime.node, lifetime.key.as_str())
        };

        // Whole percentages spare the DOM the changes that are too small to see.
        let percent = lifetimes.iter().find(is_named).map(|it| (it.left * 100.0).ceil() as u8);
        let style = percent.map(|percent| format!("--left:{percent}%"));
        if bar.get_attribute("style") != style {
            let _ = match style {
                Some(style) => bar.set_attribute("style", &style),
                None => bar.remove_attribute("style"),
            };
        }
    }
}
