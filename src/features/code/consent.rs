//! The dialog that asks for consent before a shared program runs.

use kvorum_determinism::text::counts::counted;
use kvorum_playground::Input;
use kvorum_playground::history::program::author;
use kvorum_sim::program::Source;
use yew::{Callback, Html, component, html};

use crate::features::code::examples;
use crate::model::features::programs::ProgramEvent;
use crate::ui::session::SessionProps;
use crate::ui::widgets::button::plain_button;
use crate::ui::widgets::dialog::Dialog;

#[component]
pub(crate) fn ConsentDialog(props: &SessionProps) -> Html {
    let programs = props.session.playground().programs_to_open();

    let on_accept = props.session.sender().reform(|_| ProgramEvent::Consent);
    let session = props.session.clone();
    let on_decline = Callback::from(move |()| {
        // The dialog can report that it has closed after the user has already decided.
        if session.state().asks_for_consent() {
            session.send(Input::GiveUp);
        }
    });

    html! {
        <Dialog
            class="dialog consent"
            id="consent-title"
            title="This run has a program"
            on_close={&on_decline}
        >
            { for programs.iter().map(program_details) }
            <p>
                { "The program can only control the simulated nodes. It can't access this page, \
                   your saved data, or the network." }
            </p>
            <div class="dialog-foot">
                { plain_button("button", "Don't run it", on_decline.reform(|_| ())) }
                { plain_button("button primary", "Run the program", on_accept) }
            </div>
        </Dialog>
    }
}

/// Says who wrote a program, and lets the user read it before deciding.
fn program_details(source: &Source) -> Html {
    let authorship = match (examples::exact_match(source.text()), author(source)) {
        (Some(example), _) => format!("This is an unmodified copy of Kvorum's {}.", example.file()),
        (None, Some(name)) => {
            format!("The author is listed as “{name}”, but Kvorum can't verify that.")
        }
        (None, None) => "This program doesn't list an author.".into(),
    };
    let lines = counted(source.text().lines().count() as u64, "line", "lines");

    html! {
        <div key={source.digest().0}>
            <p>{ authorship }</p>
            <details>
                <summary>{ format!("View the source ({lines})") }</summary>
                <pre class="message-box" translate="no" tabindex="0">{ source.text() }</pre>
            </details>
        </div>
    }
}
