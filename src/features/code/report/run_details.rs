//! The part of the report that shows the program's output, the last edit's effect, and the actions.

use kvorum_determinism::text::counts::counted;
use kvorum_determinism::time::Time;
use kvorum_playground::{Input, ProgramChange};
use kvorum_raft::NodeId;
use kvorum_render::format::clock::clock_text;
use kvorum_script::recording::TimedAction;
use kvorum_sim::cluster::Action;
use yew::{Html, html};

use crate::features::code::report::Report;
use crate::model::keys::Shortcut;
use crate::model::layout::main_view::ViewMode;
use crate::ui::widgets::button::plain_button;

const MAX_ACTIONS: usize = 30;
const MAX_DIFFERENCES_PER_NODE: usize = 4;
const MAX_LOG_LINES: usize = 5;

impl Report<'_> {
    /// The latest lines that the program printed with `node.log`, oldest first.
    pub(super) fn log_lines(&self) -> Html {
        let playground = self.session.playground();
        let latest = playground.lines(0).rev().filter(|line| line.is_logged()).take(MAX_LOG_LINES);
        let newest_first: Vec<_> = latest.map(|line| line.sentence()).collect();

        let rows = newest_first.iter().rev().map(|line| {
            html! { <p key={line.id}>{ self.time_link(line.at) }{ " " }{ &line.text }</p> }
        });
        rows.collect()
    }

    pub(super) fn effect_of_last_edit(&self) -> Option<Html> {
        let playground = self.session.playground();
        let change = playground.change()?;

        // An exercise starts at time zero, where no edit can have made a difference yet.
        let is_relevant = !self.is_exercise() || (self.verdict.is_none() && change.at > Time::ZERO);
        is_relevant.then(|| self.changed_nodes(change))
    }

    /// Lists how an edit changed each node's state, and offers to compare the two branches.
    fn changed_nodes(&self, change: &ProgramChange) -> Html {
        let at = clock_text(change.at);
        if change.nodes.is_empty() {
            let text = format!("Your last edit has no effect on the nodes' state at {at}.");
            return html! { <p>{ text }</p> };
        }

        let session = self.session.clone();
        let previous_branch = change.before;
        let on_compare = self.session.sender().reform(move |_| {
            session.send(Input::Compare(Some(previous_branch)));
            Shortcut::View(ViewMode::SplitView)
        });

        html! {
            <>
                <p>{ format!("Your last edit changes the following at {at}:") }</p>
                <ul role="list">{ for change.nodes.iter().map(changed_node) }</ul>
                <div class="row">
                    { plain_button("button compact", "Compare both versions", on_compare) }
                </div>
            </>
        }
    }

    /// Lists the run's last actions, apart from program changes. Future actions are dimmed.
    pub(super) fn actions(&self) -> Html {
        let playground = self.session.playground();
        let all_actions = playground.recording().actions.iter();
        let actions: Vec<&TimedAction> =
            all_actions.filter(|timed| !matches!(timed.action, Action::Program { .. })).collect();
        if actions.is_empty() {
            return Html::default();
        }

        let count = counted(actions.len() as u64, "action", "actions");
        let omitted = actions.len().saturating_sub(MAX_ACTIONS);
        let row = |(index, timed): (usize, &&TimedAction)| {
            let is_in_future = timed.when > playground.instant();
            html! {
                <li key={index} class={is_in_future.then_some("quiet")}>
                    { self.time_link(timed.when.at) }
                    { " " }
                    <code translate="no">{ timed.action.to_string() }</code>
                </li>
            }
        };

        let session = self.session.clone();
        let on_replay = move |_| {
            session.send(Input::Seek(Time::ZERO));
            session.send(Input::Play);
        };

        html! {
            <>
                <div class="row">
                    <b>{ format!("This run has {count}") }</b>
                    <button type="button" class="button compact" onclick={on_replay}>
                        { "Play from the start" }
                    </button>
                </div>
                <ol role="list">{ for actions.iter().enumerate().skip(omitted).map(row) }</ol>
            </>
        }
    }
}

fn changed_node((node, differences): &(NodeId, Vec<String>)) -> Html {
    let shown = &differences[..differences.len().min(MAX_DIFFERENCES_PER_NODE)];
    let ellipsis = if shown.len() < differences.len() { ", …" } else { "" };
    html! {
        <li key={node.0}><b>{ node.to_string() }</b>{ " " }{ shown.join(", ") }{ ellipsis }</li>
    }
}
