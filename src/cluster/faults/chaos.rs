//! The *Chaos* slider, which injects random faults from the run's seed.

use kvorum_sim::cluster::Action;
use yew::{Html, Properties, component, html, use_state};

use crate::cluster::faults::action_callback;
use crate::ui::session::Session;
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::settings::{
    CHANCE_STOPS, chance_from_percent, percent_from_ppm, slider_setting,
};
use crate::ui::widgets::text::marked_text::problem_alert;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    /// The chaos level in parts per million, or 0 if chaos is off.
    pub(crate) level: u32,
    /// Whether any fault is active.
    pub(crate) is_broken: bool,
}

/// The *Chaos* slider, with a hint about what it does.
#[component]
pub(crate) fn Chaos(props: &Props) -> Html {
    let problem = use_state(|| None::<String>);

    let on_level = action_callback(&props.session, problem.setter(), |percent| match percent {
        0 => Action::Chaos(None),
        _ => Action::Chaos(chance_from_percent(percent)),
    });

    let level = percent_from_ppm(props.level);
    let label = if level == 0 { "off".to_string() } else { format!("{level} %") };
    let hint = match (level, props.is_broken) {
        (0, false) => "Inject random faults based on this run's seed",
        (0, true) => "Existing faults remain until you restore them",
        _ => "Things will fail and recover at random",
    };

    html! {
        <section class="group">
            <h3>{ "Random faults" }</h3>
            <Permit action={Action::Chaos(None)}>
                { slider_setting("Chaos", &CHANCE_STOPS, level, &label, on_level) }
            </Permit>
            <small>{ hint }</small>
            { problem_alert(problem.as_deref()) }
        </section>
    }
}
