//! The inspector's controls for a node's disk, clock, and CPU.

use kvorum_playground::Input;
use kvorum_playground::view::NodeView;
use kvorum_render::format::durations::millis;
use kvorum_sim::cluster::{Action, ClockChange, DiskState, Rate};
use yew::{Callback, Html, html};

use crate::ui::session::Session;
use crate::ui::widgets::events::field_value;
use crate::ui::widgets::permit::Permit;
use crate::ui::widgets::settings::{duration_setting, slider_setting};

// The values that the sliders stop at.
const FSYNC_TIMES_MS: [u64; 12] = [0, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1_000, 2_000];
const CPU_TIMES_MS: [u64; 9] = [0, 1, 2, 5, 10, 20, 50, 100, 200];
const CLOCK_PERCENTS: [u64; 15] =
    [50, 70, 80, 90, 95, 98, 99, 100, 101, 102, 105, 110, 120, 150, 200];

const MILLIONTHS_PER_PERCENT: u64 = 10_000;

/// A menu for the disk's state, and sliders for the fsync time, the clock rate, and the CPU time.
pub(crate) fn controls(session: &Session, node: &NodeView) -> Html {
    let id = node.id;
    let on_fsync = action_callback(session, move |fsync| Some(Action::Disk { node: id, fsync }));
    let on_cpu = action_callback(session, move |takes| Some(Action::Cpu { node: id, takes }));
    let on_rate = action_callback(session, move |percent: u64| {
        let millionths = u32::try_from(percent * MILLIONTHS_PER_PERCENT).ok()?;
        let rate = Rate::from_millionths(millionths)?;
        let change = ClockChange { rate: Some(rate), ..ClockChange::default() };
        Some(Action::Clock { node: id, change })
    });

    let name = id.to_string();
    let percent = u64::from(node.clock_rate) / MILLIONTHS_PER_PERCENT;
    let disk_label = format!("{name}'s fsync time");
    let clock_label = format!("{name}'s clock rate");
    let cpu_label = format!("{name}'s CPU time per event");

    html! {
        <section class="group machine" aria-label={format!("{name}'s machine")}>
            { disk_state_menu(session, node) }
            <Permit action={Action::Disk { node: id, fsync: node.fsync }}>
                { duration_setting(disk_label, &FSYNC_TIMES_MS, node.fsync, &millis(node.fsync), &on_fsync) }
            </Permit>
            <Permit action={Action::Clock { node: id, change: ClockChange::default() }}>
                { slider_setting(clock_label, &CLOCK_PERCENTS, percent, &format!("{percent} %"), on_rate) }
            </Permit>
            <Permit action={Action::Cpu { node: id, takes: node.cpu }}>
                { duration_setting(cpu_label, &CPU_TIMES_MS, node.cpu, &millis(node.cpu), &on_cpu) }
            </Permit>
        </section>
    }
}

/// A callback that turns a control's value into an action and applies it. If the action is
/// rejected, it shows the reason.
fn action_callback<T: 'static>(
    session: &Session,
    to_action: impl Fn(T) -> Option<Action> + 'static,
) -> Callback<T> {
    let session = session.clone();
    Callback::from(move |value| {
        let Some(action) = to_action(value) else { return };
        if let Err(problem) = session.apply(Input::Act(action)) {
            session.show_problem(problem);
        }
    })
}

/// The menu that sets how the node's disk handles writes.
fn disk_state_menu(session: &Session, node: &NodeView) -> Html {
    let id = node.id;
    let onchange = action_callback(session, move |event: yew::Event| {
        let name = field_value(event);
        let state = DiskState::ALL.into_iter().find(|state| state.name() == name)?;
        Some(Action::SetDisk { node: id, state })
    });

    let option = |state: DiskState| {
        let label = match state {
            DiskState::Good => "ok",
            DiskState::Full => "disk full (node stops)",
            DiskState::Failing => "failing (node stops)",
            DiskState::Lying => "lying (lost in a crash)",
        };
        html! {
            <option key={state.name()} value={state.name()} selected={node.disk == state}>
                { label }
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
