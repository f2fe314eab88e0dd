//! The request bar's controls for lifetimes, conditions on a revision, renewals, and watches.
//!
//! A lifetime follows the simulated clock. A live store converts it to real time when it receives
//! the request.

use kvorum_api::to_ttl;
use kvorum_raft::store::{Command, Expected, Key, KeyChange, Revision, Ttl, TtlClock};
use kvorum_sim::cluster::Operation;
use yew::{Callback, Html, UseStateHandle, html};

use super::bar::text_field;
use super::draft::{Draft, Field, Verb, send_callback};
use super::transaction::transaction_editor;
use crate::ui::session::Session;
use crate::ui::widgets::permit::Permit;

/// The field to correct, and what's wrong with it.
type FieldError = (Field, String);

/// Renders the *Revisions…* button, and the controls that it reveals.
#[inline(never)]
pub(super) fn revision_controls(session: &Session, draft: &UseStateHandle<Draft>) -> Html {
    let is_open = draft.shows_revisions;
    let on_toggle = {
        let draft = draft.clone();
        Callback::from(move |_| {
            draft.set(Draft { shows_revisions: !is_open, problem: None, ..(*draft).clone() });
        })
    };

    let button = |verb, label: &'static str, title: &'static str| {
        let sample = Draft { revision: "1".to_string(), ..Draft::text_example() };
        let onclick = send_callback(session, draft, verb);
        html! {
            <Permit action={sample.to_request(verb).ok()}>
                <button type="button" class="button" {title} {onclick}>{ label }</button>
            </Permit>
        }
    };
    let renew_title = "Restart the key's lifetime, provided that it still has this revision";
    let watch_title = "Wait until the key changes, or until it no longer has this revision";

    html! {
        <>
            <button
                type="button"
                class="button"
                title="Let a key expire, add a condition, watch a key, or send a transaction"
                aria-expanded={is_open.to_string()}
                onclick={on_toggle}
            >
                { "Revisions…" }
            </button>
            if is_open {
                <div class="request-revisions" role="group" aria-label="Revisions">
                    { text_field(session, draft, Field::Lifetime) }
                    { text_field(session, draft, Field::Revision) }
                    { button(Verb::Renew, "Renew", renew_title) }
                    { button(Verb::Watch, "Watch", watch_title) }
                    { transaction_editor(session, draft) }
                </div>
            }
        </>
    }
}

/// Parses a lifetime such as `5s`. Empty text means that the key is permanent.
pub(super) fn parse_lifetime(text: &str) -> Result<Option<Ttl>, String> {
    let text = text.replace(' ', "");
    if text.is_empty() {
        return Ok(None);
    }
    match to_ttl(&text) {
        Ok(ttl) => Ok(Some(ttl.on_clock(TtlClock::Simulated))),
        Err(_) => Err(format!("“{}” must be {}", Field::Lifetime.label(), Ttl::RANGE)),
    }
}

/// Parses the revision in the field that's called `label`. The app writes revisions as `#7`, so the
/// sign is allowed.
pub(super) fn parse_revision(label: &str, text: &str) -> Result<Revision, String> {
    let text = text.trim();
    let number = text.strip_prefix('#').unwrap_or(text).parse();
    number.map(Revision).map_err(|_| {
        format!("“{label}” must be a whole number, such as 7, or 0 for a key that doesn't exist")
    })
}

fn revision_in(draft: &Draft) -> Result<Option<Revision>, FieldError> {
    if draft.revision.trim().is_empty() {
        return Ok(None);
    }
    let revision = parse_revision(Field::Revision.label(), &draft.revision);
    revision.map(Some).map_err(|error| (Field::Revision, error))
}

#[inline(never)]
pub(super) fn renewal(draft: &Draft, key: Key) -> Result<Operation, FieldError> {
    let Some(revision) = revision_in(draft)? else {
        let label = Field::Revision.label();
        return Err((Field::Revision, format!("to renew a key, enter its revision in “{label}”")));
    };
    Ok(Operation::Write(Command::Renew { key, revision }))
}

#[inline(never)]
pub(super) fn watch(draft: &Draft, key: Key) -> Result<Operation, FieldError> {
    Ok(Operation::Watch { key, seen: revision_in(draft)?, wait: Operation::DEFAULT_WAIT })
}

/// Adds the draft's condition and lifetime, if it has any, to a set, delete, or compare-and-set.
#[inline(never)]
pub(super) fn with_options(draft: &Draft, operation: Operation) -> Result<Operation, FieldError> {
    let Some(basic) = operation.command().and_then(Command::basic) else { return Ok(operation) };

    let ttl = match basic.new_value {
        Some(_) => parse_lifetime(&draft.lifetime).map_err(|error| (Field::Lifetime, error))?,
        None => None,
    };
    let revision = revision_in(draft)?;
    if ttl.is_none() && revision.is_none() {
        return Ok(operation);
    }

    let expected_value = basic.expected_value.cloned().map(Expected::Value);
    let expected = revision.map(Expected::Revision).into_iter().chain(expected_value).collect();
    let change = KeyChange { key: basic.key.clone(), value: basic.new_value.cloned(), ttl };
    Ok(Operation::Write(Command::single(change, expected)))
}

#[cfg(test)]
mod tests {
    use kvorum_script::Sender;
    use kvorum_sim::cluster::ActorName;

    use super::*;

    fn draft(lifetime: &str, revision: &str) -> Draft {
        Draft {
            lifetime: lifetime.into(),
            revision: revision.into(),
            expected: "Rome".into(),
            shows_revisions: true,
            ..Draft::text_example()
        }
    }

    /// The request's line in a script, or else the label of the field at fault and its error.
    fn outcome(draft: &Draft, verb: Verb) -> String {
        match draft.to_request(verb) {
            Ok(action) => action.to_string(),
            Err((field, error)) => format!("{}: {error}", field.label()),
        }
    }

    #[test]
    fn each_request_uses_the_fields_that_apply_to_it() {
        for (verb, expected) in [
            (Verb::Set, "set city Oslo ttl 2s if revision 7"),
            (Verb::Delete, "delete city if revision 7"),
            (Verb::Cas, "set city Oslo ttl 2s if revision 7 if value Rome"),
            (Verb::Get, "get city"),
            (Verb::Renew, "renew city revision 7"),
            (Verb::Watch, "watch city revision 7"),
        ] {
            assert_eq!(outcome(&draft("2 s", " 7"), verb), expected);
        }
    }

    #[test]
    fn a_named_client_sends_the_same_requests() {
        let ada = Sender::Actor(ActorName::new("Ada").unwrap());
        let draft = Draft { client: ada, ..draft("2s", "0") };

        assert_eq!(outcome(&draft, Verb::Set), "as Ada set city Oslo ttl 2s if revision 0");
        assert_eq!(outcome(&draft, Verb::Get), "as Ada get city");
    }

    #[test]
    fn a_revision_can_be_typed_as_the_cards_show_it() {
        assert_eq!(outcome(&draft("", " #7"), Verb::Delete), "delete city if revision 7");
    }

    #[test]
    fn a_key_is_trimmed_but_a_value_is_not() {
        let padded = Draft { key: "\u{a0}city ".into(), value: "Oslo ".into(), ..draft("", "") };

        assert_eq!(outcome(&padded, Verb::Get), "get city");
        assert_eq!(outcome(&padded, Verb::Set), "set city \"Oslo \"");
    }

    #[test]
    fn empty_or_hidden_fields_leave_a_request_plain() {
        assert_eq!(outcome(&draft("", ""), Verb::Cas), "cas city Rome Oslo");

        let hidden = Draft { shows_revisions: false, ..draft("2s", "0") };
        assert_eq!(outcome(&hidden, Verb::Set), "set city Oslo");
    }

    #[test]
    fn an_error_names_its_field_and_the_limit() {
        for (draft, verb, field, limit) in [
            (draft("5", ""), Verb::Set, "Expires after:", "from 1ms to 1440m"),
            (draft("1441m", ""), Verb::Set, "Expires after:", "from 1ms to 1440m"),
            (draft("", "-1"), Verb::Delete, "If revision:", "a whole number"),
            (draft("", ""), Verb::Renew, "If revision:", "enter its revision"),
        ] {
            let error = outcome(&draft, verb);
            assert!(error.starts_with(field) && error.contains(limit), "{error}");
        }
    }
}
