// Helpers that the scripts in `table.rs` and `runs.rs` use to operate the app, and `visitStates`, which runs those scripts. The caller
// defines `judge`, which receives a state's visible element and returns its problems.
const query = selector => document.querySelector(selector);
const page = () => query('.page');
const press = (key, target = document.body) => target?.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true, cancelable: true }));
const click = selector => query(selector)?.click();
const findButton = text => [...document.querySelectorAll('button')].find(it => (it.ariaLabel ?? it.innerText).trim() === text);
const findMenuItem = text => [...document.querySelectorAll('.menu-item')].find(it => it.innerText.replace(/^[\d★]+\s*/, '').startsWith(text));
const findShown = selector => [...document.querySelectorAll(selector)].find(it => it.checkVisibility({ visibilityProperty: true }));
const isShown = selector => !!findShown(selector);
const waitFrames = remaining => new Promise(resolve => {
    const next = remaining => remaining ? requestAnimationFrame(() => next(remaining - 1)) : resolve();
    next(remaining);
});

// Waits for a condition, and returns false if that times out. The timeout is long because a parallel build can slow the machine down.
const becomesTrue = async condition => {
    const deadline = Date.now() + 30_000;
    while (!condition()) {
        if (Date.now() > deadline) return false;
        await waitFrames(1);
    }
    return true;
};
const waitUntil = async condition => {
    if (!await becomesTrue(condition)) throw `it never comes to this: ${condition}`;
};
const clickButton = async text => {
    if (!await becomesTrue(() => findButton(text))) throw `there is no button ${text}`;
    findButton(text).click();
};
const fill = (selector, text) => {
    query(selector).value = text;
    query(selector).dispatchEvent(new Event('input', { bubbles: true }));
};

const signWork = async name => {
    await waitUntil(() => findButton('Save name') || findButton('Change student…'));
    if (!findButton('Save name')) return;
    fill('.homework-name input', name);
    await waitFrames(2);
    await clickButton('Save name');
    await clickButton("Yes, it's my work");
};
const runCommand = async text => {
    press('c');
    await waitUntil(() => query('.console-form input'));
    fill('.console-form input', text);
    query('.console-form').requestSubmit();
    await waitFrames(4);
};

// Starts the lesson or challenge with this title.
const startLesson = async text => {
    click('#lessons');
    await waitUntil(() => findMenuItem(text));
    findMenuItem(text).click();
    await waitUntil(() => isShown('.guide'));
    await waitFrames(4);
};

const showTeacherTools = async () => {
    click('#lessons');
    await clickButton('For teachers');
    await waitUntil(() => isShown('.homework-menu'));
};

const openTeacherTool = async text => {
    await showTeacherTools();
    findMenuItem(text).click();
};

const openPracticeMenu = async () => {
    click('#lessons');
    await clickButton('Practice');
};

// Advances a lesson by at least `minSteps` steps, until `hasArrived` holds. Reveals the answers to questions instead of guessing.
const advanceLesson = async (hasArrived, minSteps = 0) => {
    for (let steps = 0; steps < 40 && (steps < minSteps || !hasArrived()); steps += 1) {
        click(isShown('.answers') ? '.show-me' : '#guide-next');
        await waitFrames(4);
    }
};

const repeat = async (times, action, pauseFrames = 1) => {
    for (let remaining = times; remaining; remaining -= 1) {
        action();
        await waitFrames(pauseFrames);
    }
};

// Sets the page's mode, projector mode and text size.
const setDisplayMode = async ({ mode, projector, large }) => {
    const { dataset } = page();
    const isProjector = () => page().dataset.projector !== undefined;
    document.documentElement.dataset.size = large ? 'large' : 'normal';
    if (mode === null) return;
    if (isProjector() && !projector) {
        press('p');
        await waitUntil(() => !isProjector());
    }
    // During a lesson, "lesson" replaces the mode "watch". Code mode is "watch" with an editor, and is left as it is.
    if ('code' in dataset) mode = 'watch';
    const targetMode = mode === 'watch' && /lesson|after|challenge/.test(dataset.guided) ? 'lesson' : mode;
    const currentMode = () => page().dataset.mode;
    for (let remaining = 3; remaining && !isProjector() && currentMode() !== targetMode; remaining -= 1) {
        const before = currentMode();
        press('q');
        // Wait for the mode to change: a slow machine may need several frames, and another press would skip a mode.
        await waitUntil(() => currentMode() !== before);
    }
    if (projector && !isProjector()) press('p');
    await waitUntil(() => isProjector() === projector && currentMode() === targetMode);
};

// Closes a dialog and waits for its `close` event, because that's how the app finds out.
const closeDialog = dialog => new Promise(resolve => {
    dialog.addEventListener('close', resolve, { once: true });
    dialog.close();
});

// Closes whatever the previous state opened, and returns to the cluster view at the present time.
const closeEverything = async display => {
    await Promise.all([...document.querySelectorAll('dialog[open]')].map(closeDialog));
    document.querySelectorAll(':popover-open').forEach(it => it.hidePopover());
    findButton('Exit practice')?.click();
    // Send Escape only to the menu: anywhere else it would end the tour.
    press('Escape', query('.stage .menu'));
    if (isShown('.sheet-button') && isShown('.controls')) {
        // The header's button has left only the faults open, and would close them with their sheet.
        click('.sheet-button');
        await waitUntil(() => query('.sheet-button[aria-expanded="true"]'));
        if (display) await setDisplayMode(display);
    }
    click('.sheet-button[aria-expanded="true"]');
    click('.request-bar[data-more] .request-more');
    if (page().dataset.request !== undefined && !isShown('.sheet-button')) press('Escape', query('#key'));
    press('v');
    if (query('.transport[data-past]')) press('n');
    document.activeElement?.blur();
    scrollTo(0, 0);
    await waitFrames(1);
};

// Opens each state in turn, and returns the name and problems of those that have any. With `leavesOpen`, the last one stays open.
const visitStates = async (states, display, leavesOpen) => {
    if (display) await setDisplayMode(display);
    const problemsByState = [];
    for (const { name, hasScript, open, selector } of states) {
        // A fresh page has nothing to close, and a key press would dismiss its notice about the run.
        if (display && window.hasShown) await closeEverything(display);
        window.hasShown = display && (window.hasShown || hasScript);
        await open();

        let problems = await becomesTrue(() => isShown(selector)) ? null : [`${selector} is not shown`];
        await waitFrames(2);
        problems ??= await judge(findShown(selector));
        // An animation may still be running, so wait and check again.
        if (problems.length) {
            await waitFrames(15);
            problems = isShown(selector) ? await judge(findShown(selector)) : problems;
        }
        if (problems.length) problemsByState.push([name, problems]);
    }
    if (!leavesOpen) await closeEverything(display);
    return problemsByState;
};
