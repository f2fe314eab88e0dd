//! The form behind *Search options*.

use kvorum_determinism::text::counts::grouped;
use kvorum_playground::projection::rules::{RuleView, properties};
use kvorum_search::MAX_SWARM_NODES;
use kvorum_sim::cluster::FaultKind;
use yew::{Callback, Html, UseStateHandle, html};

use super::settings::{SearchSettings, Target};
use crate::ui::widgets::choices::checkbox;
use crate::ui::widgets::events::{callback, field_value, selected_index};

const TARGETING_NOTE: &str = "With certain rules off, about half of the runs use the enabled faults \
    to target whatever those rules protect.";

const MIN_NODES: u32 = 3;
const RUN_COUNTS: [u32; 5] = [100, 1_000, 20_000, 200_000, 1_000_000];

type SettingsHandle = UseStateHandle<SearchSettings>;

pub(super) fn options_form(settings: &SettingsHandle, switched_rules: &[RuleView]) -> Html {
    let mut targets = vec![Target::BasedOnRule, Target::Any];
    targets.extend(properties().map(Target::Property));
    let node_counts = (MIN_NODES..=MAX_SWARM_NODES).collect();
    let run_counts = RUN_COUNTS.to_vec();

    let on_target = edit(settings, |settings, target| settings.target = target);
    let on_nodes = edit(settings, |settings, count| settings.max_nodes = count);
    let on_runs = edit(settings, |settings, count| settings.max_runs = count);
    let on_seed = edit(settings, |settings, text| settings.first_seed = text);

    html! {
        <div class="group">
            <p>{ settings.describe(switched_rules) }</p>
            <div class="finder-fields">
                { select("Property to break", targets, target_label, settings.target, &on_target) }
                { select("Maximum nodes", node_counts, count_label, settings.max_nodes, &on_nodes) }
                { select("Maximum runs", run_counts, count_label, settings.max_runs, &on_runs) }
                <label class="field">
                    <span>{ "From seed" }</span>
                    <input
                        type="text"
                        inputmode="numeric"
                        maxlength="12"
                        value={settings.first_seed.clone()}
                        oninput={on_seed.reform(field_value)}
                    />
                </label>
            </div>
            { fault_choices(settings) }
        </div>
    }
}

/// A callback that applies `change` to a copy of the settings and stores the result.
fn edit<T>(
    settings: &SettingsHandle,
    change: impl Fn(&mut SearchSettings, T) + 'static,
) -> Callback<T> {
    callback(settings.clone(), move |settings, value| {
        let mut changed = SearchSettings::clone(settings);
        change(&mut changed, value);
        settings.set(changed);
    })
}

fn select<T: Copy + PartialEq + 'static>(
    label: &'static str,
    values: Vec<T>,
    value_label: fn(T) -> String,
    selected: T,
    on_select: &Callback<T>,
) -> Html {
    let option = |&value: &T| {
        html! { <option selected={value == selected}>{ value_label(value) }</option> }
    };
    let options: Html = values.iter().map(option).collect();
    let onchange = on_select.reform(move |event| values[selected_index(event)]);

    html! {
        <label class="field"><span>{ label }</span><select {onchange}>{ options }</select></label>
    }
}

fn target_label(target: Target) -> String {
    let label = match target {
        Target::BasedOnRule => "based on the rule",
        Target::Any => "any",
        Target::Property(name) => name,
    };
    label.to_string()
}

fn count_label(count: u32) -> String {
    grouped(count.into())
}

fn fault_choices(settings: &SettingsHandle) -> Html {
    let total = FaultKind::ALL.len();
    let summary = match settings.faults.len() {
        enabled if enabled == total => "Faults: all kinds".to_string(),
        enabled => format!("Faults: {enabled} of {total} kinds"),
    };

    let fault_checkbox = |kind: FaultKind| {
        let label = html! {
            <><b>{ kind.name() }</b>{ " " }<span class="quiet">{ kind.about() }</span></>
        };
        let on_change = edit(settings, move |settings, is_on| settings.set_fault(kind, is_on));
        checkbox(label, settings.faults.contains(&kind), &on_change)
    };

    html! {
        <details>
            <summary>{ summary }</summary>
            <div class="finder-faults" role="group" aria-label="Kinds of faults">
                { for FaultKind::ALL.map(fault_checkbox) }
            </div>
            <small>{ TARGETING_NOTE }</small>
        </details>
    }
}
