//! Reads what the screen says about the clients, and checks it against a [`Ledger`].
//!
//! Each sentence is recognized by a pattern in which `*` stands for a name, a key, or a number. A
//! sentence that matches no pattern fails, so a new one needs a check here.

use kvorum_playground::director::{Beat, BeatKind};
use kvorum_playground::view::Subject;
use kvorum_playground::{Playground, ViewSource};
use kvorum_sim::cluster::Status;

use super::ledger::Ledger;

/// Returns what the stars in `pattern` stand for, if `text` matches it.
pub(crate) fn capture<'a, const N: usize>(text: &'a str, pattern: &str) -> Option<[&'a str; N]> {
    let mut literals = pattern.split('*');
    let mut rest = text.strip_prefix(literals.next()?)?;
    let mut words = Vec::new();
    for literal in literals {
        let end = rest.find(|it: char| !it.is_alphanumeric()).unwrap_or(rest.len());
        words.push(&rest[..end]);
        rest = rest[end..].strip_prefix(literal)?;
    }
    rest.is_empty().then(|| words.try_into().unwrap())
}

/// Evaluates the check of the first pattern that matches, and panics if none does.
macro_rules! check {
    ($text:expr; $($pattern:literal, [$($word:ident),*] => $is_true:expr;)*) => {
        $(if let Some([$($word),*]) = capture($text, $pattern) { $is_true } else)* {
            panic!("no check for: {}", $text)
        }
    };
}

pub(crate) fn number(word: &str) -> u64 {
    word.parse().unwrap()
}

pub(crate) struct Facts<'a> {
    pub(crate) ledger: Ledger,
    pub(crate) playground: &'a Playground,
}

impl<'a> Facts<'a> {
    pub(crate) fn of(playground: &'a Playground) -> Self {
        Self { ledger: Ledger::of(playground.cluster()), playground }
    }

    pub(crate) fn is(&self, name: &str, state: &str) -> bool {
        let status = match state {
            "running" => Status::Running,
            "paused" => Status::Paused,
            "down" => Status::Down,
            _ => return false,
        };
        let mut actors = self.playground.cluster().actors().iter();
        actors.any(|actor| actor.name.as_str() == name && actor.status == status)
    }

    /// The card of `name` says that it holds the lock, but the ledger disagrees.
    pub(crate) fn is_stale_holder(&self, name: &str) -> bool {
        let cards = self.playground.view().clients;
        let belief = cards.into_iter().find(|card| card.name == name).and_then(|card| card.belief);
        belief.is_some_and(|belief| belief.text.starts_with("I hold"))
            && self.ledger.holder() != Some(name)
    }

    pub(crate) fn has_half_transfer(&self, name: &str) -> bool {
        self.ledger.write(name, "checking", "50").is_some() && self.ledger.has("savings", "0")
    }

    pub(crate) fn has_lost_update(&self, name: &str, value: &str, entry: Option<u64>) -> bool {
        self.ledger.write(name, "counter", value).is_some_and(|line| {
            let overwritten = &line.before["counter"];
            Some(line.index) == entry
                && overwritten.writer != name
                && number(&overwritten.value) + 1 != number(value)
        })
    }

    /// Whether `name` wrote the report without a condition while `holder` had the lock.
    pub(crate) fn has_written_late(&self, name: &str, value: &str, holder: Option<&str>) -> bool {
        self.ledger.write(name, "report", value).is_some_and(|line| {
            !line.command.is_conditional() && line.holder() == holder && holder != Some(name)
        })
    }

    pub(crate) fn was_fenced(&self, name: &str, token: &str, entry: Option<u64>) -> bool {
        entry.and_then(|index| self.ledger.at(index)).is_some_and(|line| {
            line.sender == name
                && !line.has_succeeded
                && line
                    .command
                    .to_string()
                    .contains(&format!("if lock revision {token} set report"))
                && self.ledger.token(name) == Some(number(token))
        })
    }

    pub(crate) fn was_rejected(&self, name: &str, key: &str) -> bool {
        self.ledger
            .by(name)
            .any(|line| !line.has_succeeded && line.command.keys().any(|it| it.as_str() == key))
    }

    pub(crate) fn transfer_writes(&self, name: &str) -> Option<usize> {
        let debit = self.ledger.write(name, "checking", "50")?;
        let credit = self.ledger.write(name, "savings", "50")?;
        Some(if debit.index == credit.index { 1 } else { 2 })
    }
}

pub(crate) fn decisive_entry(subject: &Subject) -> Option<u64> {
    subject.entries.first().map(|range| range.first)
}

/// Checks a caption for something that the user did to a client. Returns `None` if it only has to
/// match the event log, which may drop that line while the caption is still on screen.
fn check_change(text: &str, facts: &Facts<'_>) -> Option<bool> {
    let playground = facts.playground;
    let name = text.split(' ').next().unwrap();
    let Some((_, goal)) = text.split_once(" sets out to ") else {
        let is_false = (text.contains("is paused") && !facts.is(name, "paused"))
            || (text.contains("is killed") && !facts.is(name, "down"));
        return is_false.then_some(false);
    };

    let line = check! { goal;
        "add 1 to `counter`.", [] => "increment counter";
        "add 1 to `counter`, retrying if it changes in between.", [] => "increment counter retry";
        "take `lock`.", [] => "lock lock";
        "watch `checking` and `savings`.", [] => "watch checking savings";
        "move 50 from `checking` to `savings` in two separate writes.", [] =>
            "transfer checking savings 50";
        "move 50 from `checking` to `savings` in one transaction.", [] =>
            "transfer checking savings 50 atomic";
    };
    let performed = &playground.recording().actions[..playground.spot().position.done];
    Some(performed.iter().any(|timed| timed.action.to_string() == format!("client {name} {line}")))
}

/// Whether a caption about a client is true, or `None` if it's left to the other checks.
pub(super) fn check_caption(beat: &Beat, playground: &Playground) -> Option<bool> {
    if beat.text.starts_with("`lock` expired.") {
        return Some(Ledger::of(playground.cluster()).by("timer").any(|line| line.has_succeeded));
    }
    if let Some((name, _)) = beat.text.split_once(" is cut off from every node, so ") {
        let view = playground.view();
        let card = view.clients.iter().find(|card| card.name == name)?;
        return Some(card.unreachable.len() == view.nodes.len());
    }
    // A single request gets the same captions whoever sends it.
    if beat.subject.clients.is_empty() || beat.subject.request.is_some() {
        return None;
    }
    let facts = Facts::of(playground);
    let ledger = &facts.ledger;
    let entry = decisive_entry(&beat.subject);

    if beat.kind == BeatKind::ClientChanged {
        return check_change(&beat.text, &facts);
    }

    Some(check! { &beat.text;
        "* read * from `*`, so the value to write is *.", [_name, read, key, next] =>
            ledger.has_had(&[(key, read)]) && number(read) + 1 == number(next);
        "* read * and wrote `* = *`.", [name, read, key, value] =>
            ledger.write(name, key, value).is_some_and(|line| line.before[key].value == read);
        "* wrote `counter = *` over a change that * never read, so an update is lost.",
            [name, value, same] => name == same && facts.has_lost_update(name, value, entry);
        "`*` changed after * read it, so the store rejected the write. * has to read again.",
            [key, name, same] => name == same && facts.was_rejected(name, key);
        "* took `lock`. The index of that entry, #*, is the token.", [name, token] =>
            ledger.token(name) == Some(number(token));
        "* found `lock` held by *, and has to wait for it to change.", [name, holder] =>
            name != holder && ledger.has_had(&[("lock", holder)]);
        "* is * and can't renew `lock`, so the lock is running out.", [name, state] =>
            facts.is(name, state) && ledger.holder() == Some(name)
                && !playground.traffic().lifetimes.is_empty();
        "`lock` has expired, but * is paused and doesn't know that.", [name] =>
            facts.is(name, "paused") && ledger.has_expired(name) && facts.is_stale_holder(name);
        "`lock` has expired, but * doesn't know that.", [name] =>
            ledger.has_expired(name) && facts.is_stale_holder(name);
        "* has found out that the token #* for `lock` is no longer valid.", [name, token] =>
            facts.was_rejected(name, "lock") && ledger.revision("lock") != number(token);
        "* wrote `report = *`.", [name, value] =>
            ledger.write(name, "report", value).is_some_and(|line| line.holder() == Some(name));
        "* wrote `report = *`, and the store accepted the token.", [name, value] =>
            ledger.write(name, "report", value).is_some_and(|line| line.command.is_conditional());
        "* wrote `report = *` although the lock had passed to *. Nothing checked the token.",
            [name, value, holder] => facts.has_written_late(name, value, Some(holder));
        "* wrote `report = *` although the lock was gone. Nothing checked the token.",
            [name, value] => facts.has_written_late(name, value, None);
        "*'s write carried the old token #*, so the store rejected it and left `report` alone.",
            [name, token] => facts.was_fenced(name, token, entry);
        "* read the balances `* = *` and `* = *`.", [_name, from, a, to, b] =>
            ledger.has_had(&[(from, a)]) && ledger.has_had(&[(to, b)]);
        "* has taken 50 from `checking`, but `savings` hasn't received it.", [name] =>
            facts.has_half_transfer(name);
        "* is * after taking 50 from `checking`, but `savings` hasn't received it.", [name, state] =>
            facts.is(name, state) && facts.has_half_transfer(name);
        "* moved 50 from `checking` to `savings` in one transaction.", [name] =>
            facts.transfer_writes(name) == Some(1);
        "* moved 50 from `checking` to `savings` in two separate writes.", [name] =>
            facts.transfer_writes(name) == Some(2);
        "* saw `* = *` and `* = *`.", [_name, from, a, to, b] =>
            ledger.has_had(&[(from, a), (to, b)]);
        "* saw half of *'s transfer: `checking = 50` and `savings = 0`.", [_name, sender] =>
            ledger.write(sender, "checking", "50").is_some()
                && ledger.has_had(&[("checking", "50"), ("savings", "0")]);
        "* can't tell whether the write to `*` took effect.", [_name, _key] => true;
    })
}
