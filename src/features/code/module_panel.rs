//! The panel of the mode *Code* for a Go module: its source, read-only, the search and the report.
//! The code is changed in the user's own editor.

use std::sync::Arc;

use kvorum_hub_protocol::{BuildState, LabStatus};
use kvorum_playground::Program;
use kvorum_sim::program::module::{Listing, ModuleRef};
use yew::{Component, Context, Html, html};

use crate::browser::download::{download, saved_status};
use crate::browser::{focus, go};
use crate::features::code::finding::{Finding, mark_text};
use crate::features::code::listing::{Marks, SourceFile};
use crate::features::code::props::Props;
use crate::features::code::report::Report;
use crate::features::code::search::Search;
use crate::features::programs::module_runs;
use crate::model::notice::Notice;
use crate::ui::session::Session;
use crate::ui::widgets::events::selected_index;

const SAVED: &str = "Module saved. To run it, drop the file onto any Kvorum page. It contains your \
    source code, so don't publish it if your course forbids sharing solutions.";

pub(crate) enum Message {
    /// Shows the file of this index.
    File(usize),
    GoTo(u32),
    /// Follows a change of the page.
    Sync,
}

#[derive(Default)]
pub(crate) struct ModulePanel {
    /// The shown run's program and its source.
    shown: Option<(Program, Arc<Listing>)>,
    /// The program at the last [`Message::Sync`]. Only its change ends a search.
    synced: Option<Program>,
    file: usize,
    finding: Finding,
    marks: Marks,
    /// The marked line that was last scrolled to.
    followed: Option<u32>,
}

impl Component for ModulePanel {
    type Message = Message;
    type Properties = Props;

    fn create(ctx: &Context<Self>) -> Self {
        ctx.props().on_sync.replace(ctx.link().callback(|()| Message::Sync));
        ctx.link().send_message(Message::Sync);
        Self::default()
    }

    fn update(&mut self, ctx: &Context<Self>, message: Message) -> bool {
        match message {
            Message::File(file) => self.file = file,
            Message::GoTo(line) => {
                self.reveal(line);
                focus::set_when_rendered(".listing");
            }
            Message::Sync => {
                let pool = &ctx.props().pool;
                self.look(ctx);
                let program = self.shown.as_ref().map(|(program, _)| program.clone());
                let has_changed = std::mem::replace(&mut self.synced, program) != self.synced;
                let is_outdated = || self.synced.iter().any(|program| !pool.has_searched(program));
                if has_changed && pool.status().is_busy() && is_outdated() {
                    pool.stop();
                }
                self.finding.explain(&ctx.props().session);
            }
        }
        true
    }

    fn changed(&mut self, ctx: &Context<Self>, _: &Props) -> bool {
        self.look(ctx);
        true
    }

    fn view(&self, ctx: &Context<Self>) -> Html {
        let Props { session, pool, is_shown, .. } = ctx.props();
        let lab = session.state().lab();
        html! {
            <section class="workbench" aria-label="Code" hidden={!is_shown}>
                if let Some((program, listing)) = &self.shown {
                    { self.toolbar(ctx, listing, lab.as_ref()) }
                    <SourceFile
                        listing={Arc::clone(listing)}
                        file={self.file}
                        marks={self.marks.clone()}
                    />
                    <Search
                        pool={pool.clone()}
                        program={program.clone()}
                        weakness={None}
                        is_valid=true
                    />
                    { self.report(ctx, lab.as_ref()) }
                } else {
                    <p class="awaited" role="status">
                        { "The source code will appear here once the Go module has loaded." }
                    </p>
                }
            </section>
        }
    }
}

impl ModulePanel {
    fn toolbar(&self, ctx: &Context<Self>, listing: &Listing, lab: Option<&LabStatus>) -> Html {
        let Some(module) = self.shown.as_ref().and_then(|(program, _)| program.source.module())
        else {
            return Html::default();
        };
        let with_session = |work: fn(&Session, ModuleRef)| {
            let session = ctx.props().session.clone();
            move |_| work(&session, module)
        };
        // A browser ignores `selected` on an option that the user has touched, so a chosen one is a
        // new element.
        let options = listing.files.iter().enumerate().map(|(place, file)| {
            let selected = place == self.file;
            html! { <option key={format!("{place} {selected}")} {selected}>{ &file.name }</option> }
        });
        let onchange = ctx.link().callback(|event| Message::File(selected_index(event)));
        let is_building = lab.is_some_and(|lab| lab.build == BuildState::Running);
        let is_outdated = lab.is_some_and(|lab| lab.program.digest != module.digest)
            && ctx.props().session.playground().progress().is_none();
        html! {
            <div class="row workbench-bar">
                <h2>
                    { format!("Go, {} ", module.part) }
                    <span class="quiet" role="status">
                        { is_building.then_some("Building…") }
                    </span>
                </h2>
                <select class="compact" aria-label="File" translate="no" {onchange}>
                    { for options }
                </select>
                <button
                    type="button"
                    class="button text compact"
                    onclick={with_session(save)}
                    title="Save the compiled program as a file that runs on any Kvorum page"
                >
                    { "Save module" }
                </button>
                if is_outdated {
                    <button
                        type="button"
                        class="button text compact"
                        onclick={with_session(|session, _| module_runs::run_last_build(session))}
                        title="This run uses a different version of your code. Replay it with the \
                            version in your folder."
                    >
                        { "Use latest build" }
                    </button>
                } else if lab.is_none() {
                    <button
                        type="button"
                        class="button text compact"
                        onclick={with_session(|session, _| module_runs::leave(session))}
                        title="Start over without this module. This run stays in Saved runs."
                    >
                        { "Close module" }
                    </button>
                }
            </div>
        }
    }

    fn report(&self, ctx: &Context<Self>, lab: Option<&LabStatus>) -> Html {
        if let Some(BuildState::Failed(message)) = lab.map(|lab| &lab.build) {
            return html! {
                <div
                    class="message-box workbench-report"
                    data-tone="fault"
                    tabindex="0"
                    role="group"
                    aria-label="Report"
                >
                    <div role="status"><h3>{ "Build failed" }</h3></div>
                    <pre translate="no">{ message }</pre>
                    <p>
                        { "The nodes are still running the last successful build, which is shown \
                           above." }
                    </p>
                </div>
            };
        }
        Report::new(ctx.props(), &self.finding, ctx.link().callback(Message::GoTo)).view()
    }

    /// Derives the source, the finding and the marks from the run.
    fn look(&mut self, ctx: &Context<Self>) {
        let Props { session, is_shown, .. } = ctx.props();
        if !is_shown {
            return;
        }
        let program = session.playground().program();
        let shown =
            program.and_then(|program| program.source.listing().map(|listing| (program, listing)));
        if shown != self.shown {
            let name = |(_, listing): &(_, Arc<Listing>), place: usize| {
                listing.files.get(place).map(|file| file.name.clone())
            };
            let before = self.shown.as_ref().and_then(|shown| name(shown, self.file));
            let mut files = shown.iter().flat_map(|(_, listing)| &listing.files);
            self.file = files.position(|file| Some(&file.name) == before.as_ref()).unwrap_or(0);
            (self.shown, self.marks.revealed, self.followed) = (shown, None, None);
        }
        let playground = session.playground();
        self.finding.update(&playground, false);
        let wrong = self.finding.wrong.as_ref();
        self.marks.wrong = wrong.and_then(|step| Some((step.lines.first()?.0, mark_text(step))));
        self.marks.ran = ctx.props().lines_that_ran(&playground).to_vec();
        let line =
            self.marks.wrong.as_ref().map(|wrong| wrong.0).or(self.marks.ran.last().copied());
        if std::mem::replace(&mut self.followed, line) != line
            && let Some(line) = line
        {
            self.reveal(line);
        }
    }

    /// Shows the file of a line, and scrolls to the line.
    fn reveal(&mut self, line: u32) {
        let files = self.shown.as_ref().map_or(&[][..], |(_, listing)| &listing.files);
        if let Some(file) = files.iter().rposition(|file| file.offset < line) {
            let request = self.marks.revealed.map_or(0, |(_, request)| request.wrapping_add(1));
            (self.file, self.marks.revealed) = (file, Some((line, request)));
        }
    }
}

fn save(session: &Session, module: ModuleRef) {
    if let Some(file) = go::module_file(module.digest) {
        download(&format!("kvorum-{}.wasm", module.digest), file);
        session.send(Notice::info(saved_status(SAVED.to_string())));
    }
}
