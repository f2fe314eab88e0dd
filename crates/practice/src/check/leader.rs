//! Walks through the rules for a leader that receives a reply to an AppendEntries.

use std::cmp::Ordering;

use kvorum_determinism::text::lists::and_list;

use super::{Rule, Walkthrough};
use crate::analysis::majority;
use crate::words::{change, should_change};
use crate::{Index, LeaderQuestion, LeaderResponse};

pub(super) fn walk_through(
    question: &LeaderQuestion,
    key: &LeaderResponse,
    given: &LeaderResponse,
) -> Walkthrough {
    let LeaderQuestion { node, reply, .. } = question;
    let is_current = reply.term == node.current_term;
    let commit = change("commitIndex", node.commit_index, key.commit_index.unwrap_or_default());
    let term = change("currentTerm", node.current_term, key.current_term.unwrap_or_default());
    let mut walk = Walkthrough::default();
    walk.add_point_if(!is_current, term_rule(question, key, given));

    let no_commit = Rule::new(format!("Your {commit}."))
        .require(given.commit_index == key.commit_index, commit_correction(question, key))
        .because(
            "This reply doesn't confirm any new copies, so it can't commit anything. Entries that \
             were already committed stay committed.",
        );
    let Some(matched) = key.match_index else {
        walk.add(no_commit);
        walk.answer = format!("You become a follower. Your {term}, and your {commit}.");
        return walk;
    };

    let name = format!("{}'s matchIndex", reply.from);
    let matching = change(&name, question.match_index(), matched);
    let request_end = question.request.last_index();
    let is_overtaken = request_end < matched;
    let commits_part_of_log = request_end < node.last_index() && key.commit_index == Some(matched);
    let is_point = reply.success && (is_overtaken || commits_part_of_log);
    let rule = match_rule(question, &matching).require(
        given.match_index == key.match_index,
        should_change(&name, question.match_index(), matched),
    );
    walk.add_point_if(is_point, rule);
    walk.answer = format!(
        "You remain the leader of term {}. Your {commit}, and {matching}.",
        node.current_term
    );

    if let Some(accepted) = question.accepted_next_index() {
        let (lowest, highest) = accepted.into_inner();
        let hint = if lowest < highest {
            format!(", or as far as {lowest} if you use the hint")
        } else {
            String::new()
        };
        let text = format!("You lower {}'s nextIndex to {highest}{hint}.", reply.from);
        walk.answer += &format!(" {text}");
        let correction = format!("nextIndex should drop to {highest}{hint}");
        let rule = Rule::new(text).require(given.next_index == key.next_index, correction);
        walk.add_point(rule.because(format!(
            "The rejection means that {} doesn't have your entry {highest}. You move nextIndex \
             back and try again, until you reach an entry that both logs share.",
            reply.from
        )));
    }
    if is_current && matched > question.match_index() {
        add_commit_rules(&mut walk, question, key, given, &commit);
    } else {
        walk.add(no_commit);
    }
    walk
}

fn commit_correction(question: &LeaderQuestion, key: &LeaderResponse) -> String {
    should_change("commitIndex", question.node.commit_index, key.commit_index.unwrap_or_default())
}

fn term_rule(question: &LeaderQuestion, key: &LeaderResponse, given: &LeaderResponse) -> Rule {
    let LeaderQuestion { node, reply, .. } = question;
    let (own, term, sender) = (node.current_term, reply.term, reply.from);
    let rule = match term.cmp(&own) {
        Ordering::Less => Rule::new(format!(
            "The reply's term {term} is older than your term {own}, so you ignore it."
        ))
        .require(given.role == key.role, "you should remain the leader")
        .require(given.match_index == key.match_index, "this reply is stale")
        .because(format!(
            "{sender} is acknowledging entries that you sent in term {term}. Your log has changed \
             since then, so the reply says nothing about the entries that you have at those \
             indexes now. Figure 2 doesn't spell out this check, but you need it to keep \
             matchIndex correct."
        )),
        Ordering::Equal => Rule::new(format!(
            "The reply is from your current term, {own}, so you remain the leader."
        ))
        .require(given.role == key.role, "you should remain the leader")
        .because("A leader only changes its term and steps down when it sees a newer term."),
        Ordering::Greater => Rule::new(format!(
            "Term {term} is newer than your term {own}, so you move to term {term} and become a \
             follower."
        ))
        .require(given.role == key.role, "you should become a follower")
        .because(format!(
            "{sender} rejected the request because of its term, not because of the logs. Another \
             election has started since you won yours, so you adopt term {term} and step down \
             instead of retrying."
        )),
    };
    rule.require(
        given.current_term == key.current_term,
        should_change("your term", own, own.max(term)),
    )
}

fn match_rule(question: &LeaderQuestion, matching: &str) -> Rule {
    let LeaderQuestion { node, request, reply, .. } = question;
    let (sender, last) = (reply.from, request.last_index());
    if !reply.success || reply.term < node.current_term {
        Rule::new(format!("{matching}.")).because(
            "You use matchIndex to record how much of your log a follower is known to have, so it \
             only changes after a successful reply from your current term.",
        )
    } else if last < question.match_index() {
        Rule::new(format!("The request only reached index {last}, so {matching}.")).because(format!(
            "A later reply overtook this one, so you already know that {sender} has your log up \
             to index {}. Within a term, matchIndex never decreases.",
            question.match_index()
        ))
    } else {
        Rule::new(format!("The request ended at index {last}, so {matching}.")).because(format!(
            "A successful reply confirms the request that it answers, and nothing beyond that. \
             Adding the number of entries to prevLogIndex gives {} + {} = {last}.",
            request.prev_log_index,
            request.entries.len()
        ))
    }
}

fn add_commit_rules(
    walk: &mut Walkthrough,
    question: &LeaderQuestion,
    key: &LeaderResponse,
    given: &LeaderResponse,
    commit: &str,
) {
    let node = &question.node;
    let (size, needed) = (node.cluster_size, majority(node.cluster_size as usize));
    let holders = |index: Index| -> Vec<String> {
        let followers = question.match_indexes(key.match_index.unwrap_or_default());
        let names = followers.filter(|(_, has)| *has >= index).map(|(id, _)| id.to_string());
        ["you".to_string()].into_iter().chain(names).collect()
    };
    let count = |index: Index| {
        let holders = holders(index);
        format!("{} of {size} nodes ({})", holders.len(), and_list(holders))
    };
    let reason = why_a_majority(question);
    let is_right = given.commit_index == key.commit_index;
    let first = node.commit_index + 1;
    let Some(reached) = (first..=node.last_index()).rfind(|index| holders(*index).len() >= needed)
    else {
        let text = format!("Entry {first} is only on {}, so your {commit}.", count(first));
        return walk.add_point(
            Rule::new(text).require(is_right, commit_correction(question, key)).because(reason),
        );
    };
    let term = node.term_at(reached).unwrap_or_default();
    let is_current = term == node.current_term;
    let covers_old_entries = node.term_at(first) != Some(node.current_term);
    walk.add_point_if(
        !covers_old_entries,
        Rule::new(format!(
            "The last entry on a majority is entry {reached}, which is on {}.",
            count(reached)
        ))
        .require(
            given.commit_index <= Some(reached),
            format!("a majority only has your log up to index {reached}"),
        )
        .require(
            is_right || !is_current || covers_old_entries,
            format!("entry {reached} is now committed"),
        )
        .because(reason),
    );
    let rule = if is_current {
        Rule::new(format!("Entry {reached} is from your current term, so your {commit}."))
            .require(is_right, format!("entry {reached} is now committed"))
            .because(
                "Once an entry from your current term is on a majority, it's committed, and so is \
                 everything before it. That's how entries from earlier terms get committed.",
            )
    } else {
        Rule::new(format!(
            "Entry {reached} is from term {term}, not your current term, so your {commit}."
        ))
        .require(is_right, commit_correction(question, key))
        .because(format!(
            "A leader only commits by counting copies if the entry is from its own term. An \
                 older entry can still be overwritten even though a majority has it, as Figure 8 \
                 of the paper shows. Entry {reached} has to wait until an entry from term {} \
                 reaches a majority.",
            node.current_term
        ))
    };
    walk.add_point(rule);
}

fn why_a_majority(question: &LeaderQuestion) -> String {
    let size = question.node.cluster_size;
    let needed = majority(size as usize);
    let has_down_nodes = question.followers.iter().any(|follower| follower.is_down);
    format!(
        "To commit an entry, you need it on {needed} of the {size} nodes, and your own copy counts \
         as one of them.{}",
        if has_down_nodes {
            " Nodes that are down still belong to the cluster, so they don't make the majority \
             any smaller."
        } else {
            ""
        }
    )
}
