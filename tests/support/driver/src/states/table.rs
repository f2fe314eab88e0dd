//! The table of known states. Each has a run, a name, a script that opens it (see `show.js` for the
//! helpers), and a selector for an element that it shows.

use super::{Run, State};

/// A state that `script` opens, starting from `run`.
const fn scripted(
    run: Run,
    name: &'static str,
    script: &'static str,
    selector: &'static str,
) -> State {
    State { name, run, script, selector }
}

/// A state that `script` opens, starting from `Run::History`.
const fn on_history(name: &'static str, script: &'static str, selector: &'static str) -> State {
    scripted(Run::History, name, script, selector)
}

/// The state that the page is in as soon as `run` has been opened.
const fn initial(run: Run, name: &'static str, selector: &'static str) -> State {
    scripted(run, name, "", selector)
}

/// All known states, in the order in which they're shown.
pub const STATES: &[State] = &[
    initial(Run::Begin, "begin", ".card"),
    scripted(Run::Begin, "nothing compared", "press('y')", ".split-view-invitation"),
    initial(Run::Leader, "leader", ".card[data-role=leader]"),
    initial(Run::Election, "election", ".card[data-role=candidate]"),
    initial(Run::Write, "write", ".card"),
    initial(Run::Parted, "partition", ".card[data-side=B]"),
    scripted(Run::Parted, "the data of a partition", "press('K')", ".data"),
    scripted(Run::Parted, "matrix", "press('w')", ".matrix"),
    scripted(
        Run::Parted,
        "a dead and a paused node",
        "await waitUntil(() => query('#card-5'));
        findButton('Kill n4')?.click(); press('p', query('#card-5[data-status=running]'));
        await waitFrames(2)",
        ".card[data-status=paused]",
    ),
    scripted(
        Run::Leader,
        "the blackboard",
        "press('w'); await clickButton('Figure 8 (c)')",
        ".board-answer select",
    ),
    initial(Run::Walls, "walls", ".card[data-side=B]"),
    initial(Run::Snapshot, "snapshot", ".card"),
    scripted(Run::Past, "past", "await repeat(80, () => press(','))", ".transport[data-past]"),
    initial(Run::Console, "console", ".console"),
    initial(Run::Three, "three", ".card"),
    initial(Run::Seven, "seven", ".card"),
    initial(Run::TwentyFive, "twentyfive", ".card"),
    initial(Run::FiftyOne, "fiftyone", ".card"),
    // Violations.
    scripted(Run::Unordered, "unordered", "press('o')", ".clients"),
    initial(Run::Broken, "a broken property", ".chip-broken"),
    scripted(
        Run::Broken,
        "why it is broken",
        "press('j'); await clickButton('Why is leader-completeness violated?')",
        ".reason",
    ),
    scripted(
        Run::Broken,
        "the turning point",
        "press('j'); await clickButton('Find when it became unavoidable: leader-completeness')",
        ".transport[data-past]",
    ),
    scripted(
        Run::Broken,
        "why a term is so",
        "press('i'); await waitUntil(() => query('.why')); query('.why').click()",
        ".reason",
    ),
    initial(Run::All, "all that can be wrong", ".chip-broken"),
    scripted(Run::Famous, "a famous run", "press('y')", ".onlooker"),
    // The course.
    initial(Run::Lesson, "a lesson", ".guide"),
    scripted(Run::Lesson, "the glossary", "await clickButton('Glossary')", ":popover-open"),
    initial(Run::Question, "a question", ".answers"),
    initial(Run::Answered, "an outcome", ".guide-outcome b"),
    scripted(Run::Answered, "what happened", "await clickButton('What happened')", ":popover-open"),
    initial(Run::After, "what to remember", ".guide-onward"),
    initial(Run::Challenge, "a challenge", ".goals"),
    scripted(
        Run::Challenge,
        "what may be done",
        "await clickButton('Allowed actions')",
        ":popover-open",
    ),
    scripted(
        Run::Challenge,
        "whether to show the solution",
        "if (!isShown('[aria-label=\"Show the solution?\"]'))
            await clickButton('Show the solution')",
        "[aria-label='Show the solution?']",
    ),
    initial(Run::Solved, "a solved challenge", ".solved-sign"),
    scripted(
        Run::Solved,
        "a solution to hand in",
        "await clickButton('Hand in…')",
        ".homework[open]",
    ),
    initial(Run::Disturbed, "a disturbed lesson", ".guide-trouble"),
    initial(Run::Tour, "the tour", ".guide"),
    // Practice.
    scripted(Run::PracticeLogs, "the practice menu", "await openPracticeMenu()", ".practice-kinds"),
    scripted(
        Run::PracticeLogs,
        "a practice problem",
        "await openPracticeMenu(); await clickButton('Continue')",
        ".practice-logs",
    ),
    scripted(
        Run::PracticeMessage,
        "practice feedback",
        "await openPracticeMenu(); await clickButton('Continue');
            await waitUntil(() => query('.practice-logs'));
            click('.practice-logs input'); click('.practice .segment input');
            findButton('Check answer')?.click()",
        "#practice-feedback",
    ),
    // Build it.
    scripted(
        Run::Hinted,
        "a stage",
        "findButton('No, keep trying')?.click()",
        ".workbench-task .hints p",
    ),
    scripted(
        Run::Hinted,
        "whether to show the solution of a stage",
        "await clickButton('Solution…')",
        ".workbench [aria-label='Show the solution?']",
    ),
    initial(Run::Failed, "a failed stage", ".workbench-report[data-tone=fault]"),
    initial(Run::Passed, "a passed stage", ".workbench-report[data-tone=good]"),
    scripted(
        Run::Passed,
        "a program to hand in",
        "await clickButton('Hand in…'); await signWork('Ada')",
        "#answer-link",
    ),
    // The other protocols.
    initial(Run::Paxos, "a question on Paxos", ".answers"),
    initial(Run::LastLesson, "the end of the last lesson", ".guide-onward"),
    scripted(
        Run::LastLesson,
        "the comparison",
        "click('.guide-onward .primary')",
        ".protocols tr:last-child td:nth-last-child(2) .result",
    ),
    // The teacher's tools.
    scripted(Run::Desk, "the desk", "await openTeacherTool('Grade submissions')", ".desk-students"),
    scripted(
        Run::Desk,
        "an assignment to give",
        "await openTeacherTool('Make an assignment');
            await waitUntil(() => isShown('.homework-offer'));
            if (!query('#assignment-link'))
                [...document.querySelectorAll('.homework-offer input')]
                    .slice(-2).forEach(it => it.click())",
        "#assignment-link",
    ),
    scripted(
        Run::Desk,
        "prepared questions",
        "await openTeacherTool('Class…');
            await waitUntil(() => isShown('.class-prepared'));
            query('.class-prepared details').open = true;
            fill('.class-prepared textarea',
                query('.class-prepared pre').textContent
                    + '\\n\\nWas today too fast?\\n- Yes\\n- No')",
        ".class-prepared li",
    ),
    scripted(
        Run::Desk,
        "sheets to print",
        "await openTeacherTool('Printable worksheets')",
        "[open] #sheets-title",
    ),
    // Two branches, and a pinned instant.
    initial(Run::Branches, "two branches", ".card"),
    scripted(
        Run::Branches,
        "side by side",
        "press('y'); await waitUntil(() => query('.onlooker, .split-view-invitation button'));
        click('.split-view-invitation button')",
        ".split-view .onlooker",
    ),
    scripted(Run::Branches, "difference", "press('D')", ".differences .difference"),
    scripted(
        Run::Branches,
        "branches compared",
        "press('b'); await waitUntil(() => query('.branch-row [aria-pressed]'));
            if (!query('.comparison')) click('.branch-row [aria-pressed=false]')",
        ".comparison",
    ),
    // A cluster with some history.
    on_history("nothing", "", ".card"),
    on_history("the past", "press(','); await waitFrames(1); press(',')", ".card"),
    // Views.
    on_history("data", "press('K')", ".data"),
    on_history("logs", "press('w')", ".matrix"),
    on_history("charts", "press('C')", ".charts"),
    on_history("spacetime", "press('d')", ".spacetime"),
    on_history("clients", "press('o')", ".clients"),
    on_history("rules", "press('x')", ".laboratory"),
    on_history(
        "a rule and the search options",
        "press('x'); await waitUntil(() => query('.rule details'));
            query('.rule details').open = true;
            if (findButton('Search options').ariaExpanded !== 'true')
                findButton('Search options').click()",
        ".rule details[open]",
    ),
    // Tabs.
    on_history("inspector", "click('#card-3 .card-name'); press('i')", ".inspector"),
    on_history("verdicts", "press('j')", ".verdicts"),
    on_history("requests", "press('e'); await clickButton('Requests')", "#panel-requests"),
    on_history("an empty console", "press('c')", ".console"),
    on_history("branches", "press('b')", ".branches"),
    on_history("events", "press('e')", ".event-list"),
    on_history(
        "events that are searched",
        "press('e'); await waitUntil(() => query('.events input')); fill('#event-search', 'entry')",
        ".event-list",
    ),
    // Panels that become sheets on a small screen.
    on_history(
        "the controls",
        "if (isShown('.sheet-button')) findButton('Faults').click()",
        ".controls",
    ),
    on_history("the request form", "press('k')", "[data-request] > .request-bar"),
    on_history(
        "all of the bar for requests",
        "press('k'); await waitUntil(() => isShown('#key'));
        if (!isShown('#node')) click('.request-more')",
        "#node",
    ),
    // In the cluster view.
    on_history("an explanation", "click('#card-1 .card-term')", ".explanation"),
    on_history("the menu of n1", "click('#more-1')", ".menu"),
    on_history("the menu of n2", "click('#more-2')", ".menu"),
    on_history("the menu of n3", "click('#more-3')", ".menu"),
    on_history(
        "the links of n1",
        "click('#more-1'); await waitFrames(2); findMenuItem('Network links')?.click()",
        ".link-list",
    ),
    on_history(
        "a link",
        "click('#more-1'); await waitFrames(2); findMenuItem('Network links')?.click();
            await waitFrames(2); click('.link-list button')",
        ".fault-card",
    ),
    on_history("the messages", "press('m')", ".message-list"),
    on_history(
        "a message",
        "press('m'); await waitFrames(2); click('.message-list .menu-item')",
        ".fault-card",
    ),
    // Dialogs.
    on_history("help", "press('?')", "dialog[open] .legend"),
    on_history(
        "the shortcuts",
        "press('?'); await waitUntil(() => isShown('.legend')); click('#dialog-tab-1')",
        "dialog[open] .keys",
    ),
    on_history("share", "press('s')", ".share[open]"),
    on_history(
        "more ways to share",
        "press('s'); await waitUntil(() => isShown('.share')); query('.share-more').open = true",
        ".share-more li",
    ),
    on_history("runs", "press('r')", ".runs[open]"),
    on_history(
        "exports",
        "press('r'); await waitUntil(() => isShown('.runs')); query('.save-as').open = true",
        ".save-as li",
    ),
    on_history(
        "the qr code",
        "press('s'); await waitUntil(() => isShown('.share')); query('.share-more').open = true;
        await clickButton('Show QR code')",
        ".code[open] svg",
    ),
    on_history(
        "settings",
        "press('S'); await waitUntil(() => isShown('.settings')); query('.own-keys').open = true",
        ".own-keys li",
    ),
    on_history(
        "what is said of a shared run",
        "press('s'); await waitUntil(() => isShown('.share')); query('.introduction').open = true",
        ".introduction textarea",
    ),
    on_history("commands", "press(':')", ".commands[open]"),
    on_history(
        "a frame for another page",
        "press('s'); await waitUntil(() => isShown('.share')); findButton('Embed…').click()",
        ".embed[open] iframe",
    ),
    on_history(
        "new cluster",
        "findButton('New cluster (Faults drawer)')?.click()",
        "dialog[open] form",
    ),
    on_history("the lessons", "click('#lessons')", ".contents[open]"),
    on_history("the tools for teachers", "await showTeacherTools()", ".contents-tools"),
    on_history(
        "explore",
        "click('#lessons'); await waitUntil(() => isShown('.contents'));
        findButton('Explore more…').click()",
        ".explore[open] .thumbnail svg",
    ),
    on_history("projector", "", ".card"),
    on_history("the spotlight", "press('l')", ".spotlight:not([hidden])"),
    on_history("no spotlight", "press('l')", ".card"),
];
