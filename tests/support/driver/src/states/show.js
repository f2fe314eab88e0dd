// Takes the page through a list of states. The caller defines `judge`, which gets the shown element and returns its problems.
const one = selector => document.querySelector(selector);
const page = () => one('.page');
const press = (key, on = document.body) => on?.dispatchEvent(new KeyboardEvent('keydown', { key, bubbles: true, cancelable: true }));
const click = selector => one(selector)?.click();
const named = words => [...document.querySelectorAll('button')].find(it => (it.ariaLabel ?? it.innerText).trim() === words);
const item = words => [...document.querySelectorAll('.menu-item')].find(it => it.innerText.replace(/^[\d★]+\s*/, '').startsWith(words));
const shown = selector => [...document.querySelectorAll(selector)].find(it => it.checkVisibility({ visibilityProperty: true }));
const isShown = selector => !!shown(selector);
const frames = left => new Promise(over => {
    const next = left => left ? requestAnimationFrame(() => next(left - 1)) : over();
    next(left);
});
// The timeout is long because a parallel build can slow the machine down.
const comesTrue = async is => {
    const end = Date.now() + 30_000;
    while (!is()) {
        if (Date.now() > end) return false;
        await frames(1);
    }
    return true;
};
const until = async is => {
    if (!await comesTrue(is)) throw `it never comes to this: ${is}`;
};
const pressNamed = async words => {
    if (!await comesTrue(() => named(words))) throw `there is no button ${words}`;
    named(words).click();
};
const write = (selector, words) => {
    one(selector).value = words;
    one(selector).dispatchEvent(new Event('input', { bubbles: true }));
};
// Runs a command in the console.
const line = async words => {
    press('c');
    await until(() => one('.console-form input'));
    write('.console-form input', words);
    one('.console-form').requestSubmit();
    await frames(4);
};
// Starts a lesson or a challenge.
const take = async words => {
    click('#lessons');
    await until(() => item(words));
    item(words).click();
    await until(() => isShown('.guide'));
    await frames(4);
};
// Opens a dialog of homework.
const teach = async words => {
    click('#lessons');
    await until(() => isShown('.homework-menu'));
    item(words).click();
};
// Opens the practice menu.
const practice = async () => {
    click('#lessons');
    await pressNamed('Practice');
};
// Advances a lesson by at least `least` steps, until `isThere` holds. Reveals the answers to questions instead of guessing.
const onward = async (isThere, least = 0) => {
    for (let steps = 0; steps < 40 && (steps < least || !isThere()); steps += 1) {
        click(isShown('.answers') ? '.show-me' : '#guide-next');
        await frames(4);
    }
};
const repeat = async (times, act, pause = 1) => {
    for (let left = times; left; left -= 1) {
        act();
        await frames(pause);
    }
};

// Sets the page's mode, projector mode and text size.
const choose = async ({ mode, projector, large }) => {
    const { dataset } = page();
    const isProjector = () => page().dataset.projector !== undefined;
    document.documentElement.dataset.size = large ? 'large' : 'normal';
    if (mode === null) return;
    if (isProjector() && !projector) {
        press('p');
        await until(() => !isProjector());
    }
    // During a lesson, "lesson" replaces the mode "watch". Code mode is "watch" with an editor, and is left as it is.
    if ('code' in dataset) mode = 'watch';
    const wanted = mode === 'watch' && /lesson|after|challenge/.test(dataset.guided) ? 'lesson' : mode;
    const now = () => page().dataset.mode;
    for (let left = 3; left && !isProjector() && now() !== wanted; left -= 1) {
        const before = now();
        press('q');
        // Wait for the mode to change: a slow machine may need several frames, and another press would skip a mode.
        await until(() => now() !== before);
    }
    if (projector && !isProjector()) press('p');
    await until(() => isProjector() === projector && now() === wanted);
};

// The app learns that a script has closed a dialog from its event, which comes later.
const closeDialog = dialog => new Promise(over => {
    dialog.addEventListener('close', over, { once: true });
    dialog.close();
});

// Closes whatever is open.
const tidy = async wanted => {
    await Promise.all([...document.querySelectorAll('dialog[open]')].map(closeDialog));
    document.querySelectorAll(':popover-open').forEach(it => it.hidePopover());
    named('Exit practice')?.click();
    // Send Escape only to the menu: anywhere else it would end a lesson.
    press('Escape', one('.stage .menu'));
    if (isShown('.sheet-button') && isShown('.controls')) {
        // The header's button has left only the faults open, and would close them with their sheet.
        click('.sheet-button');
        await until(() => one('.sheet-button[aria-expanded="true"]'));
        if (wanted) await choose(wanted);
    }
    click('.sheet-button[aria-expanded="true"]');
    click('.request-bar[data-more] .request-more');
    if (page().dataset.request !== undefined && !isShown('.sheet-button')) press('Escape', one('#key'));
    press('v');
    if (one('.transport[data-past]')) press('n');
    document.activeElement?.blur();
    scrollTo(0, 0);
    await frames(1);
};

// Returns the problems of each state. With `stays`, leaves the last state open.
const all = async (states, wanted, stays) => {
    if (wanted) await choose(wanted);
    const found = [];
    for (const { name, opens, go, shows } of states) {
        // A fresh page has nothing to close, and a key press would dismiss its notice about the run.
        if (wanted && window.hasShown) await tidy(wanted);
        window.hasShown = wanted && (window.hasShown || opens);
        await go();
        let wrong = await comesTrue(() => isShown(shows)) ? null : [`${shows} is not shown`];
        await frames(2);
        wrong ??= await judge(shown(shows));
        // An animation may still be running, so wait and check again.
        if (wrong.length) {
            await frames(15);
            wrong = isShown(shows) ? await judge(shown(shows)) : wrong;
        }
        if (wrong.length) found.push([name, wrong]);
    }
    if (!stays) await tidy(wanted);
    return found;
};
