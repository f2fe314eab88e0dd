//! Tests the markup of lessons, challenges, and practice mode.

mod guide_panel;
mod practice_screen;

use std::cell::RefCell;
use std::rc::Rc;

use kvorum_course::Record;
use yew::{Callback, Html, LocalServerRenderer, Properties, component};

use crate::model::features::student::StudentEvent;
use crate::model::startup::StartupContext;
use crate::model::{AppState, Effect, Event};
use crate::ui::session::Session;

/// Starts the app with `query` in its URL, and returns it with the student's record. The effects
/// that don't concern the record are ignored.
fn open(query: &str) -> (Session, Rc<RefCell<Record>>) {
    let startup =
        StartupContext { query: query.into(), has_deferred: true, ..StartupContext::default() };
    let session = Session::new(AppState::new(startup));
    let record = Rc::new(RefCell::new(Record::default()));

    let effect_handler = {
        let session = session.clone();
        let record = Rc::clone(&record);
        Callback::from(move |effect| match effect {
            Effect::ReadRecord => {
                let current = Rc::new(record.borrow().clone());
                session.send(StudentEvent::Read(current));
            }
            Effect::UpdateRecord(update) => record.borrow_mut().apply(*update),
            _ => {}
        })
    };
    session.set_effect_handler(Some(effect_handler));
    session.send(Event::Start);
    (session, record)
}

#[derive(Properties, PartialEq)]
struct RootProps {
    content: Html,
}

#[component]
fn Root(props: &RootProps) -> Html {
    props.content.clone()
}

async fn render(content: Html) -> String {
    LocalServerRenderer::<Root>::with_props(RootProps { content }).hydratable(false).render().await
}

/// Removes the tags from `html`.
fn text_of(html: &str) -> String {
    html.split('<').filter_map(|piece| Some(piece.split_once('>')?.1)).collect()
}

fn has_button(html: &str, label: &str) -> bool {
    html.contains(&format!(">{label}</button>"))
}
