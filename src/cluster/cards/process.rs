//! The parts of a card that only a node of a real cluster has.

use kvorum_playground::view::{NodeView, ProcessView, is_unasked};
use kvorum_render::format::sentences::sentence;
use kvorum_render::format::words::shown_vote;
use yew::{Html, html};

use crate::cluster::cards::program::failure;

/// Its name and address in its own cluster while it has no keys, the reason why it has ended or
/// does not answer, its commit index if no entries show it, and a problem badge.
#[inline(never)]
pub(super) fn parts(node: &NodeView, process: &ProcessView) -> Html {
    let address = process.url.split_once("://").map_or("", |(_, address)| address);
    let identity = format!("{} {address}", process.name);
    html! {
        <>
            if node.digest.is_none() && !process.name.is_empty() {
                <p class="card-process" translate="no" title={identity.clone()}>
                    { identity.trim_end() }
                </p>
            }
            if is_unasked(node) {
                <p class="card-process card-unasked">{ "Not in your endpoint list." }</p>
            } else {
                { failure(node) }
            }
            if !process.has_wire && node.failure.is_none() && node.commit_index > 0 {
                <dl class="card-fields">
                    <div><dt>{ "commit_index" }</dt><dd>{ node.commit_index }</dd></div>
                </dl>
            }
            if let Some(problem) = process.problems.last() {
                <span class="card-disk" title={sentence(problem)}>{ "problem" }</span>
            }
        </>
    }
}

/// The node's vote, as far as it was observed.
#[inline(never)]
pub(super) fn vote(node: &NodeView, process: &ProcessView) -> Html {
    let words = shown_vote(node).map(|vote| format!("voted for {vote}"));
    let (words, title) = match node.voted_for {
        Some(vote) => (words, format!("Voted for {vote} in term {}", node.term)),
        None if process.has_wire => {
            (words, format!("Kvorum hasn't seen this node vote in term {}", node.term))
        }
        None => (Some("vote ?".to_string()), "This node's API doesn't report its vote".to_string()),
    };
    html! { <span class="card-vote" {title}>{ words }</span> }
}
