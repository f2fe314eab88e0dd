//! The chaos slider, which injects random faults from the run's seed, and the button that restores
//! everything.

use kvorum_playground::Input;
use kvorum_sim::cluster::Action;
use yew::{Callback, Html, Properties, component, html, use_state};

use crate::cluster::faults::action_callback;
use crate::model::keys::Shortcut;
use crate::ui::session::Session;
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::settings::{CHANCES, chance, percent, single};
use crate::ui::widgets::text::marked_text::problem_alert;

#[derive(Properties, PartialEq)]
pub(crate) struct Props {
    pub(crate) session: Session,
    /// The chaos level in parts per million, or 0 if chaos is off.
    pub(crate) level: u32,
    /// Whether any fault is active.
    pub(crate) is_broken: bool,
}

/// The *Chaos* slider, with the buttons that undo every fault and list the messages in flight.
#[component]
pub(crate) fn Chaos(props: &Props) -> Html {
    let problem = use_state(|| None::<String>);

    let on_level = action_callback(&props.session, problem.setter(), |percent| match percent {
        0 => Action::Chaos(None),
        _ => Action::Chaos(chance(percent)),
    });
    let on_restore = {
        let session = props.session.clone();
        let problem = problem.setter();
        Callback::from(move |_| {
            let repairs = session.shown().repairs();
            problem.set(session.apply(Input::Together(repairs)).err());
        })
    };

    let level = percent(props.level);
    let label = if level == 0 { "off".to_string() } else { format!("{level} %") };
    let hint = match (level, props.is_broken) {
        (0, false) => "Inject random faults based on this run's seed",
        (0, true) => "Existing faults remain until you restore them",
        _ => "Things will fail and recover at random",
    };

    html! {
        <section class="group chaos" data-on={(level > 0).to_string()}>
            <h2>{ "Faults" }</h2>
            <Permit action={Action::Chaos(None)}>
                { single("Chaos", &CHANCES, level, &label, on_level) }
            </Permit>
            <p class="quiet">{ hint }</p>
            <div class="row">
                <button
                    type="button"
                    class="button"
                    onclick={on_restore}
                    disabled={!props.is_broken}
                    title="Restore all links, restart or resume all nodes, and reset their disks, \
                        clocks, and CPUs"
                >
                    { "Restore all" }
                </button>
                <button
                    type="button"
                    class="button"
                    onclick={props.session.on_click(Shortcut::Messages)}
                    title="Inspect, drop, delay, duplicate, or deliver a message (m)"
                >
                    { "Messages…" }
                </button>
            </div>
            { problem_alert(problem.as_deref()) }
        </section>
    }
}
