//! The controls for a node's machine: its disk, its clock and its processor.

use kvorum_playground::Input;
use kvorum_playground::view::NodeView;
use kvorum_render::format::durations::millis;
use kvorum_sim::cluster::{Action, ClockChange, DiskState, Rate};
use yew::{Callback, Html, html};

use crate::ui::session::Session;
use crate::ui::widgets::events::field_value;
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::settings::{single, span};

/// Milliseconds.
const FSYNCS: [u64; 12] = [0, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000];
/// Milliseconds.
const CPU_TIMES: [u64; 9] = [0, 1, 2, 5, 10, 20, 50, 100, 200];
/// Per cent of the true rate.
const RATES: [u64; 15] = [50, 70, 80, 90, 95, 98, 99, 100, 101, 102, 105, 110, 120, 150, 200];

/// The controls for the disk's state and latency, the clock's rate and the processor's speed.
pub(crate) fn sliders(session: &Session, node: &NodeView) -> Html {
    let (id, name) = (node.id, node.id.to_string());
    let on_fsync = act(session, move |fsync| Some(Action::Disk { node: id, fsync }));
    let on_cpu = act(session, move |takes| Some(Action::Cpu { node: id, takes }));
    let on_rate = act(session, move |percent: u64| {
        let rate = Some(Rate::from_millionths(u32::try_from(percent * 10_000).ok()?)?);
        Some(Action::Clock { node: id, change: ClockChange { rate, ..ClockChange::default() } })
    });
    let rate = u64::from(node.clock_rate / 10_000);
    let disk_label = format!("{name}'s fsync time");
    let clock_label = format!("{name}'s clock rate");
    let cpu_label = format!("{name}'s CPU time per event");
    html! {
        <section class="group machine" aria-label={format!("{name}'s machine")}>
            { disk_choice(session, node) }
            <Permit action={Action::Disk { node: id, fsync: node.fsync }}>
                { span(disk_label, &FSYNCS, node.fsync, &millis(node.fsync), &on_fsync) }
            </Permit>
            <Permit action={Action::Clock { node: id, change: ClockChange::default() }}>
                { single(clock_label, &RATES, rate, &format!("{rate} %"), on_rate) }
            </Permit>
            <Permit action={Action::Cpu { node: id, takes: node.cpu }}>
                { span(cpu_label, &CPU_TIMES, node.cpu, &millis(node.cpu), &on_cpu) }
            </Permit>
        </section>
    }
}

/// Applies a control's action, and shows a notice if it is refused.
fn act<T: 'static>(session: &Session, make: impl Fn(T) -> Option<Action> + 'static) -> Callback<T> {
    let session = session.clone();
    Callback::from(move |value| {
        if let Some(Err(problem)) = make(value).map(|action| session.apply(Input::Act(action))) {
            session.show_problem(problem);
        }
    })
}

/// The selector for how the node's disk treats writes.
fn disk_choice(session: &Session, node: &NodeView) -> Html {
    let id = node.id;
    let onchange = act(session, move |event: yew::Event| {
        let name = field_value(event);
        let state = DiskState::ALL.into_iter().find(|state| state.name() == name)?;
        Some(Action::SetDisk { node: id, state })
    });
    let option = |state: DiskState| {
        let words = match state {
            DiskState::Good => "ok",
            DiskState::Full => "disk full (node stops)",
            DiskState::Failing => "failing (node stops)",
            DiskState::Lying => "lying (lost in a crash)",
        };
        html! {
            <option key={state.name()} value={state.name()} selected={node.disk == state}>
                { words }
            </option>
        }
    };
    html! {
        <Permit action={Action::SetDisk { node: id, state: node.disk }}>
            <div class="field">
                <label for="disk-state">{ format!("{id}'s disk writes") }</label>
                <select id="disk-state" {onchange}>
                    { for DiskState::ALL.into_iter().map(option) }
                </select>
            </div>
        </Permit>
    }
}
