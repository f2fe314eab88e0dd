//! The logs and inputs for each of the six kinds of problem.

use kvorum_practice::{
    AppendQuestion, AppendResponse, Entry, EntryId, Follower, Index, Input, LeaderQuestion,
    LeaderResponse, LogRow, Logs, NodeState, PossibleResponse, Question, Response, Role,
    SafeResponse, Violation, VoteQuestion, VoteResponse, WinnersResponse,
};
use yew::{Callback, Html, html};

use super::fields::{Editor, checkbox, number_field, radio_list, segments};
use super::logs::{self, Cell, Checkbox};

/// Creates a callback that changes the response if it's of the given variant. For example,
/// `edit!(editor, Vote, |vote, role| vote.role = role)` stores its argument in a `Response::Vote`.
macro_rules! edit {
    ($editor:expr, $variant:ident, |$response:ident, $value:pat_param| $change:expr) => {
        $editor.callback(move |response, $value| {
            if let Response::$variant($response) = response {
                $change;
            }
        })
    };
}

/// The part of the node's state that the problem shows but the answer can't change.
pub(super) fn given_state(question: &Question) -> Html {
    match question {
        Question::Vote(question) => own_log(&question.node),
        Question::Leader(question) => {
            html! { <>{ own_log(&question.node) }{ followers_table(&question.followers) }</> }
        }
        // In these problems, the logs are among the inputs.
        Question::Append(_) | Question::Winners(_) | Question::Safe(_) | Question::Possible(_) => {
            Html::default()
        }
    }
}

/// The form controls for answering `question`, filled in from `response`.
pub(super) fn inputs(question: &Question, response: &Response, editor: &Editor) -> Html {
    match (question, response) {
        (Question::Vote(question), Response::Vote(response)) => {
            vote_inputs(question, response, editor)
        }
        (Question::Append(question), Response::Append(response)) => {
            append_inputs(question, response, editor)
        }
        (Question::Leader(question), Response::Leader(response)) => {
            leader_inputs(question, response, editor)
        }
        (Question::Winners(logs), Response::Winners(response)) => {
            winners_inputs(logs, response, editor)
        }
        (Question::Safe(logs), Response::Safe(response)) => safe_inputs(logs, response, editor),
        (Question::Possible(logs), Response::Possible(response)) => {
            possible_inputs(logs, response, editor)
        }
        // A response is created by its own problem, so the two are always of the same kind.
        _ => Html::default(),
    }
}

fn own_log(node: &NodeState) -> Html {
    let cell_at = |index: Index| {
        let is_committed = index <= node.commit_index;
        Some(Cell::of(node.entry(index)?, is_committed))
    };

    let row = logs::row("Your log".into(), node.last_index(), cell_at);
    logs::table("Your log", node.last_index(), row)
}

fn role_options(roles: &[Role]) -> impl Iterator<Item = (Role, &'static str)> {
    roles.iter().map(|&role| match role {
        Role::Follower => (role, "Follower"),
        Role::Candidate => (role, "Candidate"),
        Role::Leader => (role, "Leader"),
    })
}

/// Asks for a node's reply to a RequestVote message, and for its state afterward.
fn vote_inputs(
    VoteQuestion { node, .. }: &VoteQuestion,
    response: &VoteResponse,
    editor: &Editor,
) -> Html {
    let on_reply = edit!(editor, Vote, |vote, granted| vote.vote_granted = Some(granted));
    let on_term = edit!(editor, Vote, |vote, term| vote.current_term = term);
    let on_vote = edit!(editor, Vote, |vote, node| vote.voted_for = node);
    let on_role = edit!(editor, Vote, |vote, role| vote.role = role);

    let replies = [(true, "Grant the vote"), (false, "Deny the vote")];
    let nodes = node.nodes().map(|id| (Some(id), id.to_string()));
    let candidates = [(None, "Nobody".to_string())].into_iter().chain(nodes);

    let reply = segments("Reply", replies, response.vote_granted, &on_reply);
    let term = number_field("currentTerm", response.current_term, on_term);
    let voted_for = segments("votedFor", candidates, Some(response.voted_for), &on_vote);
    let role = segments("Role", role_options(&Role::ALL), Some(response.role), &on_role);

    html! {
        <div class="practice-fields">
            { editor.field(Input::Decision, reply) }
            { editor.field(Input::CurrentTerm, term) }
            { editor.field(Input::VotedFor, voted_for) }
            { editor.field(Input::Role, role) }
        </div>
    }
}

/// Asks for a node's reply to an AppendEntries message, and for its log and state afterward.
fn append_inputs(question: &AppendQuestion, response: &AppendResponse, editor: &Editor) -> Html {
    let on_reply = edit!(editor, Append, |append, success| append.success = Some(success));
    let on_term = edit!(editor, Append, |append, term| append.current_term = term);
    let on_commit = edit!(editor, Append, |append, index| append.commit_index = index);

    let replies = [(true, "Success"), (false, "Reject")];
    let reply = segments("Reply", replies, response.success, &on_reply);
    let term = number_field("currentTerm", response.current_term, on_term);
    let commit_index = number_field("commitIndex", response.commit_index, on_commit);

    html! {
        <>
            { log_editor(question, response, editor) }
            <div class="practice-fields">
                { editor.field(Input::Decision, reply) }
                { editor.field(Input::CurrentTerm, term) }
                { editor.field(Input::CommitIndex, commit_index) }
            </div>
        </>
    }
}

/// The node's log, the message's entries, and the log that results from the student's choices.
fn log_editor(question: &AppendQuestion, response: &AppendResponse, editor: &Editor) -> Html {
    let AppendQuestion { node, request } = question;

    let own_cell = |index| {
        let entry = node.entry(index)?;
        let is_deleted = response.deleted.contains(&index);
        let checkbox = Checkbox {
            label: entry_label("Delete", index, entry),
            is_checked: is_deleted,
            is_copy: false,
            on_toggle: edit!(editor, Append, |append, ()| append.toggle_deleted(index)),
            mistake: editor.checkbox_mistake(Input::Delete(index), is_deleted),
        };
        let is_committed = index <= node.commit_index;
        let cell = Cell::of(entry, is_committed);
        Some(Cell { is_struck_out: is_deleted, checkbox: Some(checkbox), ..cell })
    };

    let message_cell = |index| {
        let entry = request.entry(index)?;
        let is_taken = response.taken.contains(&index);
        let checkbox = Checkbox {
            label: entry_label("Take", index, entry),
            is_checked: is_taken,
            is_copy: false,
            on_toggle: edit!(editor, Append, |append, ()| append.toggle_taken(index)),
            mistake: editor.checkbox_mistake(Input::Take(index), is_taken),
        };
        let is_committed = false;
        Some(Cell { checkbox: Some(checkbox), ..Cell::of(entry, is_committed) })
    };

    let resulting_log = response.log(question);
    let result_cell = |index: Index| {
        let term = resulting_log[index as usize - 1]?.term;
        let is_committed = response.commit_index.is_some_and(|commit_index| index <= commit_index);
        Some(Cell { term, is_committed, ..Cell::default() })
    };

    let width = question.width();
    let rows = html! {
        <>
            { logs::row("Your log".into(), width, own_cell) }
            if !request.entries.is_empty() { { logs::row("Message".into(), width, message_cell) } }
            { logs::row("Result".into(), width, result_cell) }
        </>
    };
    logs::table("Your log", width, rows)
}

fn entry_label(verb: &str, index: Index, entry: &Entry) -> String {
    format!("{verb} entry {index} (term {}, {})", entry.term, entry.command)
}

/// Asks for a leader's state after it handles a follower's reply. The fields for tracking that
/// follower are hidden if the student says that the leader steps down.
fn leader_inputs(question: &LeaderQuestion, response: &LeaderResponse, editor: &Editor) -> Html {
    let on_role = edit!(editor, Leader, |leader, role| leader.role = role);
    let on_term = edit!(editor, Leader, |leader, term| leader.current_term = term);
    let on_commit = edit!(editor, Leader, |leader, index| leader.commit_index = index);
    let on_match = edit!(editor, Leader, |leader, index| leader.match_index = index);
    let on_next = edit!(editor, Leader, |leader, index| leader.next_index = index);

    let roles = role_options(&[Role::Leader, Role::Follower]);
    let follower = question.reply.from;
    let role = segments("Role", roles, Some(response.role), &on_role);
    let term = number_field("currentTerm", response.current_term, on_term);
    let commit_index = number_field("commitIndex", response.commit_index, on_commit);
    let match_index =
        number_field(&format!("matchIndex[{follower}]"), response.match_index, on_match);
    let next_index = number_field(&format!("nextIndex[{follower}]"), response.next_index, on_next);

    html! {
        <div class="practice-fields">
            { editor.field(Input::Role, role) }
            { editor.field(Input::CurrentTerm, term) }
            { editor.field(Input::CommitIndex, commit_index) }
            if response.role == Role::Leader {
                { editor.field(Input::MatchIndex, match_index) }
                if question.next_index.is_some() { { editor.field(Input::NextIndex, next_index) } }
            }
        </div>
    }
}

/// What the leader knows about the other nodes before the reply arrives.
fn followers_table(followers: &[Follower]) -> Html {
    let name_cell = |follower: &Follower| {
        let status = if follower.is_down { " (down)" } else { "" };
        html! { <th scope="col">{ format!("{}{status}", follower.id) }</th> }
    };
    let match_index_cell = |follower: &Follower| html! { <td>{ follower.match_index }</td> };

    html! {
        <table
            class="practice-table practice-followers"
            style={logs::columns_style(followers.len())}
            aria-label="Your followers before the reply"
        >
            <thead>
                <tr><th scope="col">{ "follower" }</th>{ for followers.iter().map(name_cell) }</tr>
            </thead>
            <tbody>
                <tr>
                    <th scope="row">{ "matchIndex" }</th>
                    { for followers.iter().map(match_index_cell) }
                </tr>
            </tbody>
        </table>
    }
}

fn node_name(row: &LogRow) -> Html {
    html! {
        <span translate="no">
            { row.id.to_string() }
            if row.is_down { <span class="problem">{ " down" }</span> }
        </span>
    }
}

/// A table of every node's log. The caller supplies each row's heading and each entry's checkbox.
fn cluster_logs(
    logs: &Logs,
    heading_for: impl Fn(&LogRow) -> Html,
    checkbox_for: impl Fn(&LogRow, EntryId) -> Option<Checkbox>,
) -> Html {
    let rows = logs.rows.iter().map(|row| {
        logs::row(heading_for(row), logs.width(), |index| {
            let entry = row.entries().nth(index as usize - 1)?;
            Some(Cell { term: entry.term, checkbox: checkbox_for(row, entry), ..Cell::default() })
        })
    });
    logs::table("Logs of all nodes", logs.width(), rows.collect())
}

/// Switches between the deliberate answer "none of them" and no answer at all.
fn toggle_none_of_them<T>(selection: &mut Option<Vec<T>>) {
    *selection = if is_none_of_them(selection.as_deref()) { None } else { Some(Vec::new()) };
}

/// An empty selection means "none of them," whereas `None` means that the student hasn't answered.
fn is_none_of_them<T>(selection: Option<&[T]>) -> bool {
    selection.is_some_and(<[T]>::is_empty)
}

fn none_of_them_checkbox(is_checked: bool, on_toggle: &Callback<()>, editor: &Editor) -> Html {
    let mistake = editor.checkbox_mistake(Input::NoneOfThem, is_checked);
    checkbox("None of them".into(), is_checked, on_toggle, mistake)
}

/// Asks which nodes could win an election, with a checkbox beside each node's log.
fn winners_inputs(
    logs: &Logs,
    WinnersResponse { nodes }: &WinnersResponse,
    editor: &Editor,
) -> Html {
    let node_checkbox = |row: &LogRow| {
        let id = row.id;
        let is_checked = nodes.as_ref().is_some_and(|nodes| nodes.contains(&id));
        let on_toggle = edit!(editor, Winners, |winners, ()| winners.toggle(id));
        let mistake = editor.checkbox_mistake(Input::Winner(id), is_checked);
        checkbox(node_name(row), is_checked, &on_toggle, mistake)
    };
    let on_none = edit!(editor, Winners, |winners, ()| toggle_none_of_them(&mut winners.nodes));

    html! {
        <>
            { cluster_logs(logs, node_checkbox, |_, _| None) }
            { none_of_them_checkbox(is_none_of_them(nodes.as_deref()), &on_none, editor) }
        </>
    }
}

/// Asks which entries are safe, with a checkbox on each entry. All copies of an entry are checked
/// together.
fn safe_inputs(logs: &Logs, SafeResponse { entries }: &SafeResponse, editor: &Editor) -> Html {
    let entry_checkbox = |row: &LogRow, entry: EntryId| {
        let is_checked = entries.as_ref().is_some_and(|entries| entries.contains(&entry));
        let first_holder = logs.rows.iter().find(|row| row.entries().any(|other| other == entry));
        Some(Checkbox {
            label: format!("Entry {} from term {} on {}", entry.index, entry.term, row.id),
            is_checked,
            mistake: editor.checkbox_mistake(Input::SafeEntry(entry), is_checked),
            is_copy: first_holder.is_some_and(|holder| holder.id != row.id),
            on_toggle: edit!(editor, Safe, |safe, ()| safe.toggle(entry)),
        })
    };
    let on_none = edit!(editor, Safe, |safe, ()| toggle_none_of_them(&mut safe.entries));

    html! {
        <>
            { cluster_logs(logs, node_name, entry_checkbox) }
            { none_of_them_checkbox(is_none_of_them(entries.as_deref()), &on_none, editor) }
        </>
    }
}

/// Asks whether Raft could produce these logs and, if the student says no, why not.
fn possible_inputs(logs: &Logs, response: &PossibleResponse, editor: &Editor) -> Html {
    let on_verdict = edit!(editor, Possible, |answer, verdict| answer.possible = Some(verdict));
    let on_reason = edit!(editor, Possible, |answer, reason| answer.violation = Some(reason));

    let verdicts = [(true, "Possible"), (false, "Impossible")];
    let reasons = Violation::ALL.map(|violation| (violation, violation.label()));
    let verdict = segments("These logs are", verdicts, response.possible, &on_verdict);
    let reason = radio_list("Why?", reasons, response.violation, &on_reason);

    html! {
        <>
            { cluster_logs(logs, node_name, |_, _| None) }
            <div class="practice-fields">
                { editor.field(Input::Decision, verdict) }
                if response.possible == Some(false) { { editor.field(Input::Violation, reason) } }
            </div>
        </>
    }
}
