//! The dialog that compares the protocols. It plays each experiment when it is first opened, and
//! each result leads to its run.

use std::rc::Rc;

use gloo_timers::future::TimeoutFuture;
use kvorum_course::{Experiment, ExperimentResult, PROTOCOLS, Protocol, Service};
use kvorum_playground::Input;
use kvorum_render::format::sentences::sentence;
use wasm_bindgen_futures::spawn_local;
use yew::{Html, UseStateSetter, component, html, use_effect_with, use_state};

use crate::browser::focus;
use crate::features::programs::program_loader::await_engine;
use crate::model::guide::request::GuideRequest;
use crate::model::notice::Notice;
use crate::ui::session::Session;
use crate::ui::widgets::dialog::{Dialog, StayingProps, close_now, close_then, closer};

/// The results so far, row by row, or why there are none. `None` until the dialog is opened.
type Results = Option<Result<Vec<Rc<ExperimentResult>>, String>>;

#[component]
pub(crate) fn ProtocolComparison(props: &StayingProps) -> Html {
    let results = use_state(|| Results::None);
    use_effect_with(props.opening, {
        let (session, results) = (props.session.clone(), results.clone());
        move |opening| {
            if opening.is_some() && !matches!(*results, Some(Ok(_))) {
                spawn_local(measure(session, results.setter()));
            }
        }
    });
    let (done, status) = match &*results {
        Some(Err(why)) => (&[][..], why.as_str()),
        Some(Ok(done)) if done.len() == PROTOCOLS.len() * Experiment::ALL.len() => (
            &done[..],
            "These results were just measured in your browser. Click one to watch the run.",
        ),
        Some(Ok(done)) => (&done[..], "Running the experiments…"),
        None => (&[][..], ""),
    };
    let mut done = done.chunks(Experiment::ALL.len());
    let rows = PROTOCOLS
        .iter()
        .map(|protocol| row(protocol, done.next().unwrap_or_default(), &props.session));
    let head = |experiment: Experiment| html! { <th scope="col">{ experiment.title() }</th> };
    html! {
        <Dialog
            class="dialog wide protocols"
            id="protocols-title"
            title="Raft and other protocols"
            opening={props.opening}
            on_close={closer(&props.session)}
        >
            if props.opening.is_some() {
                <p>
                    { "Each protocol runs on three nodes, with n1 as the leader, primary, writer, \
                       or coordinator. Messages take 10 ms, and disk writes take 2 ms. " }
                    { "One second after a fault, a client at each node sends a write and then a \
                       read." }
                </p>
                <table class="table">
                    <thead>
                        <tr>
                            <th scope="col">{ "protocol" }</th>
                            <>{ for Experiment::ALL.map(head) }</>
                            <th scope="col">{ FAILURE }</th>
                        </tr>
                    </thead>
                    <tbody>{ for rows }</tbody>
                </table>
                <p>
                    { "The counts include only messages between nodes and exclude heartbeats. A \
                       stable Paxos leader could skip phase 1 (Multi-Paxos), which would make it \
                       as cheap as Raft. " }
                    { "Here, Raft and Paxos both handle reads the same way as writes. “Wrong \
                       answers” are responses that a single copy of the store could never have \
                       returned." }
                </p>
                <p class="quiet" role="status">{ status }</p>
            }
        </Dialog>
    }
}

const FAILURE: &str = "classic failure";

/// Plays the experiments in turn, and yields to the browser between them.
async fn measure(session: Session, results: UseStateSetter<Results>) {
    let mut done = Vec::new();
    results.set(Some(Ok(Vec::new())));
    if let Err(why) = await_engine(&session).await {
        return results.set(Some(Err(why.to_string())));
    }
    for protocol in &PROTOCOLS {
        for experiment in Experiment::ALL {
            TimeoutFuture::new(0).await;
            match experiment.on(protocol) {
                Ok(measured) => done.push(Rc::new(measured)),
                Err(why) => return results.set(Some(Err(sentence(&why.to_string())))),
            }
            results.set(Some(Ok(done.clone())));
        }
    }
}

fn row(protocol: &'static Protocol, done: &[Rc<ExperimentResult>], session: &Session) -> Html {
    let cell = |(place, experiment): (usize, Experiment)| {
        let title = format!("{}, {}", protocol.title, experiment.title());
        let result = done.get(place).map(|measured| result(measured, &title, session));
        html! {
            <td data-title={experiment.title()}>{ result.unwrap_or_else(|| html! { "…" }) }</td>
        }
    };
    let failure = protocol.weakness.as_ref().filter(|_| !done.is_empty()).map(|weakness| {
        let onclick =
            close_then(session).reform(move |_| GuideRequest::FindCounterexample(weakness));
        html! {
            <button type="button" class="button" {onclick}>
                { format!("Find {}", weakness.words) }
            </button>
        }
    });
    html! {
        <tr key={protocol.name}>
            <th scope="row">{ protocol.title }</th>
            <>{ for Experiment::ALL.into_iter().enumerate().map(cell) }</>
            <td data-title={protocol.weakness.is_some().then_some(FAILURE)}>{ failure }</td>
        </tr>
    }
}

/// A result, as a button that opens its run.
fn result(measured: &Rc<ExperimentResult>, title: &str, session: &Session) -> Html {
    let tone = measured.service.map(|service| match service {
        Service::Full => "good",
        Service::ReadsOnly | Service::Blocked => "limited",
        Service::Wrong => "fault",
    });
    let onclick = {
        let (measured, session) = (Rc::clone(measured), session.clone());
        let words = format!("{title}: {}.", measured.words);
        move |_| {
            close_now(&session);
            match session.apply(Input::Open(Box::new(measured.archive.clone()))) {
                Ok(()) => session.send(Notice::info(words.clone())),
                Err(why) => session.show_problem(why),
            }
            focus::set_when_rendered(".stage");
        }
    };
    html! {
        <button type="button" class="result menu-item" data-tone={tone} {onclick}>
            { measured.words.replace(" ms", "\u{a0}ms") }
        </button>
    }
}
