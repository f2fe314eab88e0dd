//! Reads what the screen says about the clients, and checks it against a [`Ledger`].
//!
//! Each sentence is recognized by a pattern in which `*` stands for a name, a key, or a number. A
//! sentence that matches no pattern fails, so a new one needs a check here.

use kvorum_sim::cluster::Status;

use super::ledger::Ledger;
use crate::director::{Beat, BeatKind};
use crate::view::{ClientView, LogList, RowOutcome, StoryPage, Subject, Tone, View};
use crate::{Playground, ViewSource};

/// Returns what the stars in `pattern` stand for, if `text` matches it.
fn capture<'a, const N: usize>(text: &'a str, pattern: &str) -> Option<[&'a str; N]> {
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

fn number(word: &str) -> u64 {
    word.parse().unwrap()
}

struct Facts<'a> {
    ledger: Ledger,
    playground: &'a Playground,
}

impl<'a> Facts<'a> {
    fn of(playground: &'a Playground) -> Self {
        Self { ledger: Ledger::of(playground.cluster()), playground }
    }

    fn is(&self, name: &str, state: &str) -> bool {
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
    fn is_stale_holder(&self, name: &str) -> bool {
        let cards = self.playground.view().clients;
        let belief = cards.into_iter().find(|card| card.name == name).and_then(|card| card.belief);
        belief.is_some_and(|belief| belief.text.starts_with("I hold"))
            && self.ledger.holder() != Some(name)
    }

    fn has_half_transfer(&self, name: &str) -> bool {
        self.ledger.write(name, "checking", "50").is_some() && self.ledger.has("savings", "0")
    }

    fn has_lost_update(&self, name: &str, value: &str, entry: Option<u64>) -> bool {
        self.ledger.write(name, "counter", value).is_some_and(|line| {
            let overwritten = &line.before["counter"];
            Some(line.index) == entry
                && overwritten.writer != name
                && number(&overwritten.value) + 1 != number(value)
        })
    }

    /// Whether `name` wrote the report without a condition while `holder` had the lock.
    fn has_written_late(&self, name: &str, value: &str, holder: Option<&str>) -> bool {
        self.ledger.write(name, "report", value).is_some_and(|line| {
            !line.command.is_conditional() && line.holder() == holder && holder != Some(name)
        })
    }

    fn was_fenced(&self, name: &str, token: &str, entry: Option<u64>) -> bool {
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

    fn was_rejected(&self, name: &str, key: &str) -> bool {
        self.ledger
            .by(name)
            .any(|line| !line.has_succeeded && line.command.keys().any(|it| it.as_str() == key))
    }

    fn transfer_writes(&self, name: &str) -> Option<usize> {
        let debit = self.ledger.write(name, "checking", "50")?;
        let credit = self.ledger.write(name, "savings", "50")?;
        Some(if debit.index == credit.index { 1 } else { 2 })
    }

    fn has_sent_nothing(&self, name: &str) -> bool {
        self.ledger.by(name).next().is_none()
    }
}

fn decisive_entry(subject: &Subject) -> Option<u64> {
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
pub(in crate::director::tests) fn check_caption(
    beat: &Beat,
    playground: &Playground,
) -> Option<bool> {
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

/// Asserts that the cards, the log's list, and the demonstration's panel are all true.
pub(super) fn assert_view_is_true(playground: &Playground) {
    let view = playground.view();
    let facts = Facts::of(playground);
    let context = || format!("{:#?}\n{:#?}", facts.ledger.data, playground.recording().to_string());

    assert_eq!(view.summary.violation, None);
    for card in &view.clients {
        assert!(is_belief_true(card, &facts), "{card:#?}\n{}", context());
        assert!(is_activity_true(card, &facts), "{card:#?}\n{}", context());

        let held: Vec<u64> = card.holds.iter().map(|held| held.revision).collect();
        let is_holder = facts.ledger.holder() == Some(&card.name);
        assert_eq!(held, Vec::from_iter(is_holder.then(|| facts.ledger.revision("lock"))));
    }
    if let Some(list) = &view.log_list {
        assert_list_is_true(list, &view, &facts.ledger);
    }
    if let Some(page) = &view.story {
        assert!(page.text.chars().count() < 170, "{}", page.text);
        let is_true = page.text.ends_with('…')
            || page.next_label == "Back to the script"
            || is_page_true(page, &facts);
        assert!(is_true, "{page:#?}\n{}", context());
    }
    for lifetime in playground.traffic().lifetimes {
        let machine = playground.cluster().machine(lifetime.node).unwrap();
        assert!(machine.leads().is_some() && (0.0..=1.0).contains(&lifetime.left));
    }
}

/// Whether a belief about the past is true, and one about the present is marked correctly.
fn is_belief_true(card: &ClientView, facts: &Facts<'_>) -> bool {
    let Some(belief) = &card.belief else { return true };
    let ledger = &facts.ledger;
    let name = card.name.as_str();
    let has_written = ledger.by(name).any(|line| line.has_succeeded);

    belief.is_true
        == check! { &belief.text;
            "Read *, so writes *", [read, _next] => ledger.has("counter", read) || has_written;
            "Read *, so wrote *", [_read, next] => ledger.write(name, "counter", next).is_some();
            "* has changed", [key] => facts.was_rejected(name, key);
            "I hold the lock (#*)", [token] =>
                ledger.holder() == Some(name) && ledger.revision("lock") == number(token);
            "* holds the lock", [holder] => ledger.holder() == Some(holder);
            "the lock is free", [] => ledger.holder().is_none() || ledger.token(name).is_some();
            "Lost the lock (#*)", [token] => ledger.revision("lock") != number(token);
            "checking *, savings *", [a, b] => ledger.has("checking", a) && ledger.has("savings", b);
            "Read * and *, so moves 50", [a, b] =>
                (ledger.has("checking", a) && ledger.has("savings", b)) || has_written;
            "Took 50 from checking", [] => ledger.write(name, "checking", "50").is_some();
            "Moved 50 to savings", [] => facts.transfer_writes(name).is_some();
            "May have written *", [_key] => true;
        }
}

fn is_activity_true(card: &ClientView, facts: &Facts<'_>) -> bool {
    let Some(activity) = &card.activity else { return true };
    let ledger = &facts.ledger;
    let name = card.name.as_str();

    match activity.tone {
        Tone::Waiting if activity.state == "Not renewing" => facts.is(name, "paused"),
        Tone::Waiting if activity.state == "Reading both keys" => {
            facts.is(name, "running")
                && card.routine.as_deref() == Some("Watches checking and savings")
        }
        Tone::Waiting => facts.playground.cluster().actor_requests(card.id).next().is_some(),
        Tone::Failure if activity.state == "no reply" => true,
        Tone::Failure => check! { &activity.state;
            "held by *", [holder] =>
                ledger.by(name).any(|line| !line.has_succeeded && line.holder() == Some(holder));
            "* is #*", [key, revision] => ledger.by(name).any(|line| {
                let found = line.before.get(key).map(|cell| cell.revision);
                !line.has_succeeded && found == Some(number(revision))
            });
            "* is missing", [key] =>
                ledger.by(name).any(|line| !line.has_succeeded && !line.before.contains_key(key));
        },
        Tone::Success if activity.state == "not found" => true,
        Tone::Success => check! { &activity.request;
            "read *", [key] => check! { &activity.state;
                "* (#*)", [value, revision] =>
                    ledger.at(number(revision)).is_some_and(|line| line.sets(key, value));
                "*", [value] => ledger.has_had(&[(key, value)]);
            };
            "watch *", [key] => ledger.has_had(&[(key, &activity.state)]);
            "take lock for 2s", [] => ledger.token(name).is_some();
            "* = *", [key, value] => ledger.write(name, key, value).is_some();
            "checking = 50, savings = 50", [] => facts.transfer_writes(name) == Some(1);
        },
    }
}

fn assert_list_is_true(list: &LogList, view: &View, ledger: &Ledger) {
    for pair in list.rows.windows(2) {
        assert_eq!(pair[0].last + 1, pair[1].first, "{list:#?}");
    }

    for row in &list.rows {
        assert_eq!(row.outcome == RowOutcome::Pending, row.last > ledger.last_applied, "{row:?}");
        assert_eq!(row.text.contains('×'), row.first < row.last, "{row:?}");
        let card = view.clients.iter().find(|card| Some(card.id) == row.sender);

        for index in row.first..=row.last.min(ledger.last_applied) {
            let Some(line) = ledger.at(index) else {
                assert!(row.sender.is_none() || row.outcome == RowOutcome::Repeated, "{row:?}");
                continue;
            };
            assert_eq!(row.outcome == RowOutcome::Done, line.has_succeeded, "{row:?}");
            assert_eq!(matches!(row.outcome, RowOutcome::Failed(_)), !line.has_succeeded);
            assert!(card.is_none_or(|card| card.name == line.sender), "{row:?}");
            assert!(row.text.contains(line.command.key().as_str()), "{row:?}");
        }
    }
}

fn is_page_true(page: &StoryPage, facts: &Facts<'_>) -> bool {
    match page.title {
        "The lost update" => is_counter_page_true(page, facts),
        "The frozen lock holder" => is_lock_page_true(page, facts),
        _ => is_transfer_page_true(page, facts),
    }
}

fn is_counter_page_true(page: &StoryPage, facts: &Facts<'_>) -> bool {
    let ledger = &facts.ledger;
    let is_untouched = ledger.has("counter", "0");

    check! { &page.text;
        "`counter` is 0, and Ada and Bob each want to add 1. To do that, a client reads the value \
         and then writes the next one.", [] => is_untouched;
        "Ada and Bob have both read 0, so both plan to write 1. Neither knows about the other.",
            [] => is_untouched && !facts.is("Ada", "down") && !facts.is("Bob", "down");
        "Ada and Bob each added 1, and both writes were committed. But `counter` is 1, because * \
         overwrote *'s write without having read it.", [late, first] =>
            ledger.has("counter", "1") && ledger.write(first, "counter", "1").is_some()
                && facts.has_lost_update(late, "1", decisive_entry(&page.subject));
        "Again, Ada and Bob have both read 0. But this time, each write has a condition: `counter` \
         must still have revision #*.", [revision] =>
            is_untouched && ledger.revision("counter") == number(revision);
        "*'s write came first and changed the revision to #*. So the store rejected *'s write, and \
         * has to read again.", [first, revision, late, _same] =>
            ledger.write(first, "counter", "1").is_some_and(|it| it.index == number(revision))
                && facts.was_rejected(late, "counter");
        "* read 1 this time and wrote 2. With a revision and a retry, both additions count.",
            [late] => ledger.has("counter", "2") && ledger.write(late, "counter", "2").is_some();
    }
}

fn is_lock_page_true(page: &StoryPage, facts: &Facts<'_>) -> bool {
    let ledger = &facts.ledger;
    let is_frozen = facts.is("Ada", "paused");
    let holds =
        |name, token| ledger.holder() == Some(name) && ledger.token(name) == Some(number(token));

    check! { &page.text;
        "Ada and Bob both want to write `report`, so they agree to take a lock first. The lock \
         expires unless it's renewed, in case its holder dies.", [] => ledger.holder().is_none();
        "Ada took the lock in entry * and wrote `report = draft`. Only the leader times the lock, \
         and each renewal restarts that timer.", [token] =>
            holds("Ada", token) && ledger.write("Ada", "report", "draft").is_some();
        "Bob tried to take the lock too, but Ada holds it. So Bob watches the key and waits for it \
         to change.", [] => ledger.holder() == Some("Ada") && facts.was_rejected("Bob", "lock");
        "Ada freezes just before another write, as a program can during a long garbage collection. \
         A frozen client can't renew its lock.", [] => is_frozen && ledger.holder() == Some("Ada");
        "Ada's lock has expired in entry *. Ada is still frozen and doesn't know, so the belief on \
         Ada's card is now false.", [index] =>
            is_frozen && facts.is_stale_holder("Ada") && ledger.at(number(index))
                .is_some_and(|it| it.sender == "timer" && it.has_succeeded && it.holder() == Some("Ada"));
        "Bob took the lock (#*) and wrote `report = final`. Ada still believes in the old lock (#*), \
         so two clients think that they hold it.", [token, old_token] =>
            holds("Bob", token) && ledger.write("Bob", "report", "final").is_some()
                && facts.is_stale_holder("Ada") && ledger.token("Ada") == Some(number(old_token));
        "Ada woke up and wrote `report = old` while Bob held the lock. Raft committed that like any \
         other write, and Bob's report is gone.", [] =>
            ledger.has("report", "old") && facts.has_written_late("Ada", "old", Some("Bob"))
                && ledger.write("Bob", "report", "final").is_some();
        "Again, Ada freezes just before a write. But this time, the write carries a fencing token: \
         it counts only if the lock still has revision #*.", [token] => is_frozen && holds("Ada", token);
        "Ada woke up and sent the write with the token #*, but the lock had revision #*. The store \
         rejected the write, so Bob's report is safe.", [token, revision] =>
            facts.was_fenced("Ada", token, decisive_entry(&page.subject))
                && ledger.token("Bob") == Some(number(revision)) && ledger.has("report", "final");
    }
}

fn is_transfer_page_true(page: &StoryPage, facts: &Facts<'_>) -> bool {
    let ledger = &facts.ledger;
    let is_untouched = ledger.has("checking", "100") && ledger.has("savings", "0");
    let bob_sees = |text: &str| {
        let mut beliefs = facts.playground.view().clients.into_iter().filter_map(|it| it.belief);
        beliefs.any(|belief| belief.text == text)
    };

    check! { &page.text;
        "Ada wants to move 50 from `checking` to `savings`. Bob watches both accounts, which should \
         always add up to 100.", [] => is_untouched && bob_sees("checking 100, savings 0");
        "Ada's first write took 50 from `checking`. It takes a second write to add that to \
         `savings`.", [] => facts.has_half_transfer("Ada");
        "Ada was killed between the two writes. Bob sees a total of 50, and Raft can't help, \
         because it never knew that the writes belonged together.", [] =>
            facts.is("Ada", "down") && facts.has_half_transfer("Ada")
                && bob_sees("checking 50, savings 0");
        "Again, Ada has read the balances. But this time, both changes go into one transaction.",
            [] => is_untouched && facts.has_sent_nothing("Ada");
        "Ada's first write is the whole transfer. Entry * changed both accounts, so there was no \
         moment in between.", [index] =>
            facts.transfer_writes("Ada") == Some(1) && ledger.revision("savings") == number(index);
        "Again, Ada was killed after one write, but Bob sees a total of 100. Whenever a client \
         dies, all of its transaction happens or none of it does.", [] =>
            facts.is("Ada", "down") && facts.transfer_writes("Ada") == Some(1)
                && bob_sees("checking 50, savings 50");
    }
}
