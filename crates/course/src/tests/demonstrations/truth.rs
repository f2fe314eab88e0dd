//! Checks the cards, the log's list, and the demonstration's panel against a [`Ledger`].

use kvorum_playground::view::{ClientView, LogList, RowOutcome, Tone, View};
use kvorum_playground::{Playground, ViewSource};

use super::viewer::clients::{Facts, capture, decisive_entry, number};
use super::viewer::ledger::Ledger;
use crate::demonstrations::{Page, page};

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
    if let Some(page) = &page(playground) {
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

fn is_page_true(page: &Page, facts: &Facts<'_>) -> bool {
    match page.title {
        "The lost update" => is_counter_page_true(page, facts),
        "The frozen lock holder" => is_lock_page_true(page, facts),
        _ => is_transfer_page_true(page, facts),
    }
}

fn is_counter_page_true(page: &Page, facts: &Facts<'_>) -> bool {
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

fn is_lock_page_true(page: &Page, facts: &Facts<'_>) -> bool {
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

fn is_transfer_page_true(page: &Page, facts: &Facts<'_>) -> bool {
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
            [] => is_untouched && ledger.by("Ada").next().is_none();
        "Ada's first write is the whole transfer. Entry * changed both accounts, so there was no \
         moment in between.", [index] =>
            facts.transfer_writes("Ada") == Some(1) && ledger.revision("savings") == number(index);
        "Again, Ada was killed after one write, but Bob sees a total of 100. Whenever a client \
         dies, all of its transaction happens or none of it does.", [] =>
            facts.is("Ada", "down") && facts.transfer_writes("Ada") == Some(1)
                && bob_sees("checking 50, savings 50");
    }
}
