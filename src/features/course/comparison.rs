//! The dialog that compares Raft with other protocols.
//!
//! It runs every experiment on every protocol when it's first opened. Clicking a result opens the
//! run that produced it.

use std::rc::Rc;

use gloo_timers::future::TimeoutFuture;
use kvorum_course::{Experiment, ExperimentResult, PROTOCOLS, Protocol, Service, Weakness};
use kvorum_playground::Input;
use kvorum_render::format::sentences::sentence;
use wasm_bindgen_futures::spawn_local;
use yew::{Html, UseStateSetter, component, html, use_effect_with, use_state};

use crate::browser::focus;
use crate::features::programs::program_loader::await_engine;
use crate::model::guide::request::GuideRequest;
use crate::model::notice::Notice;
use crate::ui::session::Session;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::dialog::{
    Dialog, PersistentDialogProps, close_callback, close_now, close_then_send,
};

const FAILURE_COLUMN_TITLE: &str = "classic failure";

/// The results so far, row by row, or the reason why the experiments couldn't run. It's `None`
/// until the dialog is opened.
type Results = Option<Result<Vec<Rc<ExperimentResult>>, String>>;

/// A table with a row for each protocol, which fills in as the experiments finish.
#[component]
pub(crate) fn ProtocolComparison(props: &PersistentDialogProps) -> Html {
    let results = use_state(|| Results::None);
    use_effect_with(props.opening, {
        let session = props.session.clone();
        let results = results.clone();
        move |opening| {
            // Reopening the dialog runs the experiments again only if they failed.
            if opening.is_some() && !matches!(*results, Some(Ok(_))) {
                spawn_local(run_experiments(session, results.setter()));
            }
        }
    });

    let finished = match &*results {
        Some(Ok(finished)) => &finished[..],
        _ => &[][..],
    };

    html! {
        <Dialog
            class="dialog wide protocols"
            id="protocols-title"
            title="Raft and other protocols"
            opening={props.opening}
            on_close={close_callback(&props.session)}
        >
            if props.opening.is_some() {
                <p>
                    { "Each protocol runs on three nodes, with n1 as the leader, primary, writer, \
                       or coordinator. Messages take 10 ms, and disk writes take 2 ms. " }
                    { "One second after a fault, a client at each node sends a write and then a \
                       read." }
                </p>
                { results_table(finished, &props.session) }
                <p>
                    { "The counts include only messages between nodes and exclude heartbeats. A \
                       stable Paxos leader could skip phase 1 (Multi-Paxos), which would make it \
                       as cheap as Raft. " }
                    { "Here, Raft and Paxos both handle reads the same way as writes. “Wrong \
                       responses” are ones that a single copy of the store could never have \
                       returned." }
                </p>
                <p class="quiet" role="status">{ status_text(&results) }</p>
            }
        </Dialog>
    }
}

/// Runs every experiment on every protocol, and publishes each result as soon as it's ready.
async fn run_experiments(session: Session, results: UseStateSetter<Results>) {
    results.set(Some(Ok(Vec::new())));
    if let Err(error) = await_engine(&session).await {
        results.set(Some(Err(error.to_string())));
        return;
    }

    let mut finished = Vec::new();
    for protocol in &PROTOCOLS {
        for experiment in Experiment::ALL {
            // Yield to the browser, so that the app stays responsive.
            TimeoutFuture::new(0).await;

            match experiment.on(protocol) {
                Ok(result) => finished.push(Rc::new(result)),
                Err(error) => {
                    results.set(Some(Err(sentence(&error.to_string()))));
                    return;
                }
            }
            results.set(Some(Ok(finished.clone())));
        }
    }
}

fn status_text(results: &Results) -> &str {
    match results {
        None => "",
        Some(Err(error)) => error.as_str(),
        Some(Ok(finished)) if finished.len() == PROTOCOLS.len() * Experiment::ALL.len() => {
            "These results were just measured in your browser. Click one to watch the run."
        }
        Some(Ok(_)) => "Running the experiments…",
    }
}

/// Renders the whole table, even if only the first `results` are in. They're listed row by row.
fn results_table(results: &[Rc<ExperimentResult>], session: &Session) -> Html {
    let column_header =
        |experiment: Experiment| html! { <th scope="col">{ experiment.title() }</th> };

    let mut results_by_protocol = results.chunks(Experiment::ALL.len());
    let rows = PROTOCOLS.iter().map(|protocol| {
        protocol_row(protocol, results_by_protocol.next().unwrap_or_default(), session)
    });

    html! {
        <table class="table">
            <thead>
                <tr>
                    <th scope="col">{ "protocol" }</th>
                    <>{ for Experiment::ALL.map(column_header) }</>
                    <th scope="col">{ FAILURE_COLUMN_TITLE }</th>
                </tr>
            </thead>
            <tbody>{ for rows }</tbody>
        </table>
    }
}

/// Renders one protocol's results, with an ellipsis for each experiment that hasn't finished.
fn protocol_row(
    protocol: &'static Protocol,
    results: &[Rc<ExperimentResult>],
    session: &Session,
) -> Html {
    let cell = |(index, experiment): (usize, Experiment)| {
        let title = format!("{}, {}", protocol.title, experiment.title());
        let content = match results.get(index) {
            Some(result) => result_button(result, &title, session),
            None => html! { "…" },
        };
        html! { <td data-title={experiment.title()}>{ content }</td> }
    };

    let failure_title = protocol.weakness.is_some().then_some(FAILURE_COLUMN_TITLE);
    let failure_button = match &protocol.weakness {
        Some(weakness) if !results.is_empty() => Some(find_failure_button(weakness, session)),
        _ => None,
    };

    html! {
        <tr key={protocol.name}>
            <th scope="row">{ protocol.title }</th>
            <>{ for Experiment::ALL.into_iter().enumerate().map(cell) }</>
            <td data-title={failure_title}>{ failure_button }</td>
        </tr>
    }
}

/// Renders the button that closes the dialog and searches for a protocol's classic failure.
fn find_failure_button(weakness: &'static Weakness, session: &Session) -> Html {
    let onclick =
        close_then_send(session).reform(move |_| GuideRequest::FindCounterexample(weakness));
    plain_button("button", &format!("Find {}", weakness.words), onclick)
}

/// Renders a result as a button that opens its run. A notice then repeats `title` and the result.
fn result_button(result: &Rc<ExperimentResult>, title: &str, session: &Session) -> Html {
    let tone = result.service.map(|service| match service {
        Service::Full => "good",
        Service::ReadsOnly | Service::Blocked => "limited",
        Service::Wrong => "fault",
    });

    let open_run = {
        let result = Rc::clone(result);
        let session = session.clone();
        let notice_text = format!("{title}: {}.", result.words);
        move |_| {
            close_now(&session);
            match session.apply(Input::open(result.archive.clone())) {
                Ok(()) => session.send(Notice::info(notice_text.clone())),
                Err(error) => session.show_problem(error),
            }
            focus::set_when_rendered(".stage");
        }
    };

    html! {
        <button type="button" class="result menu-item" data-tone={tone} onclick={open_run}>
            { result.words.replace(" ms", "\u{a0}ms") }
        </button>
    }
}
