// Plays step `number` of the open lesson or demonstration to its end, and moves on to the next one. Returns a sentence for each part
// of the step's `subject` that a reader couldn't see, either while its question was open or at its end.
async (number, subject) => {
    const problems = new Set();
    const find = selector => document.querySelector(selector);
    const findAll = selector => [...document.querySelectorAll(selector)];
    const isShown = element => element?.checkVisibility({ visibilityProperty: true, opacityProperty: isSlide });
    const textOf = element => element.innerText.trim().replace(/\s+/g, ' ');

    const isSlide = Boolean(find('.slide'));
    const isPhone = innerWidth < 600;
    const GUIDE = isSlide ? '.slide-band' : '.guide';
    const LOGS = isSlide ? '.slide-logs' : '.log-panel';
    const NEXT = isSlide ? '.slide-controls [aria-label=Next]' : '#guide-next';

    // The summary comes after every step.
    const position = () => ({
        step: Number(find(GUIDE)?.dataset.step ?? find('.guide-step')?.textContent.match(/(\d+) of/)?.[1] ?? Infinity),
        state: find(GUIDE)?.dataset.state,
    });

    // The table and the cards measure themselves, so the layout takes a few frames to settle.
    const settle = async () => {
        const layout = () => JSON.stringify([
            position(),
            findAll(`.card, ${GUIDE}, ${LOGS}, ${LOGS} th, .log-list li, .cited-rows`).map(it => it.getBoundingClientRect()),
        ]);
        let previous;
        for (let stillFrames = 0; stillFrames < 2;) {
            await new Promise(requestAnimationFrame);
            for (const animation of document.getAnimations()) {
                if (animation.effect.getComputedTiming().endTime < Infinity) animation.finish();
            }
            const current = layout();
            stillFrames = current === previous ? stillFrames + 1 : 0;
            previous = current;
        }
    };

    // The letters of each text in an element, without the space of a line above and below them.
    const textBoxes = element => {
        const boxes = [];
        const texts = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
        while (texts.nextNode()) {
            const { data, parentElement: owner } = texts.currentNode;
            const isForScreenReaders = owner.closest('.hidden') || getComputedStyle(owner).clipPath !== 'none';
            if (!data.trim() || !isShown(owner) || isForScreenReaders) continue;

            const range = document.createRange();
            range.selectNodeContents(texts.currentNode);
            for (const { left, right, top, bottom, height } of range.getClientRects()) {
                boxes.push({ owner, left, right, top: top + height / 5, bottom: bottom - height / 5 });
            }
        }
        return boxes;
    };

    const contains = (outer, inner) => inner.left >= outer.left - 1 && inner.right <= outer.right + 1
        && inner.top >= outer.top - 1 && inner.bottom <= outer.bottom + 1;
    const overlaps = (a, b) => Math.min(a.right, b.right) - Math.max(a.left, b.left) > 2
        && Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top) > 2;

    const isCutOff = box => {
        for (let parent = box.owner; parent; parent = parent.parentElement) {
            const clips = getComputedStyle(parent).overflow !== 'visible';
            if (clips && !contains(parent.getBoundingClientRect(), box)) return true;
        }
        return !contains({ left: 0, top: 0, right: innerWidth, bottom: innerHeight }, box);
    };

    // Many of these ignore the pointer, so `elementFromPoint` wouldn't find them.
    const COVERS = `.card, .client, .client-card, .card-badges > *, .message-callout, .timer-callout, .notice, ${LOGS} th:first-child`;
    const coverOf = box => findAll(COVERS).find(it => isShown(it) && textOf(it) && !it.contains(box.owner)
        && !(it.matches('.card, .client, .client-card') && box.owner.closest('.card-badges, .message-callout, .client-outdated'))
        && overlaps(it.getBoundingClientRect(), box));

    const checkReadable = (name, element) => {
        if (!isShown(element)) return problems.add(`${name} isn't shown`);

        for (const box of textBoxes(element)) {
            const cover = coverOf(box);
            if (cover) problems.add(`“${textOf(cover)}” covers “${textOf(box.owner)}” in ${name}`);
            else if (isCutOff(box)) problems.add(`“${textOf(box.owner)}” in ${name} is cut off`);
        }
    };

    // Unlike `checkReadable`, this doesn't excuse a text that's only there for screen readers.
    const checkSpelledOut = (name, element) => {
        if (isShown(element) && textBoxes(element).length === 0) problems.add(`${name} isn't shown`);
        else checkReadable(name, element);
    };

    // A card doesn't clip its text, so text that's too long spills over its edge instead.
    const checkContained = card => {
        for (const box of textBoxes(card)) {
            const hangsOnEdge = box.owner.closest('.card-badges, .client-outdated, .client-connection');
            if (!hangsOnEdge && !isCutOff(box) && !contains(card.getBoundingClientRect(), box)) {
                problems.add(`“${textOf(box.owner)}” spills out of the card of ${card.ariaLabel}`);
            }
        }
    };

    // A node shows the keys in the step's text with their values, and a lock with its padlock.
    const checkKeys = () => {
        const quoted = findAll('.guide-text code, .slide-paragraph code').map(it => textOf(it).split(' ')[0]);
        const isLockHeld = findAll('.client-belief:not([data-outdated])').some(it => textOf(it).includes('I hold'));
        for (const card of findAll('.card[id][data-status=running]')) {
            const owner = `on n${card.dataset.node}`;
            for (const key of subject.keys.filter(key => quoted.includes(key))) {
                checkSpelledOut(`the key ${key} ${owner}`, card.querySelector(`.pair-key[title="${key}"]`));
            }
            if (find('.client-card')) checkReadable(`the keys ${owner}`, card.querySelector('.card-body'));
            if (isLockHeld && card.dataset.role === 'leader') {
                checkReadable(`the padlock ${owner}`, card.querySelector('.pairs .icon'));
                checkReadable(`the lock's lifetime ${owner}`, card.querySelector('.lifetime'));
            }
        }
    };

    // A long request may end in an ellipsis, because the log has all of it.
    const checkClient = name => {
        const card = find(`[data-client-card="${name}"]`);
        if (!isShown(card)) return problems.add(`${name} has no card`);
        if (!subject.isDemonstration && !card.matches('[data-named]')) problems.add(`the card of ${name} isn't highlighted`);

        for (const part of card.querySelectorAll('.client-name, .client-belief, [data-tone], .client-outdated')) {
            checkReadable(`the card of ${name}`, part);
        }
        const request = card.querySelector('.client-activity > :first-child:not(:empty)');
        if (request && (textBoxes(request).length === 0 || request.clientWidth < Math.min(request.scrollWidth, 80))) {
            problems.add(`the request of ${name} isn't shown`);
        }
    };

    // Like the app, these ignore the entries that no node has yet.
    const upTo = lastIndex => subject.entries.filter(index => index <= lastIndex);
    const citedRows = () => findAll('.log-list [data-subject], .cited-rows li').filter(isShown);
    const checkListedEntries = () => {
        const covers = index => row => {
            const [first, last = first] = textOf(row.querySelector('.log-index')).split('–').map(Number);
            return first <= index && index <= last;
        };
        // Before a question is answered, its entries may still be to come.
        const lastListed = Math.max(0, ...findAll('.log-index').map(it => textOf(it).split('–').at(-1)));
        for (const index of upTo(position().state === 'asking' ? lastListed : Infinity)) {
            checkReadable(`entry ${index}`, citedRows().find(covers(index)));
        }
    };

    // A card has room for four entries, so those are enough when a step is about a longer log.
    const checkEntriesOnCards = () => {
        for (const { first, last, node } of subject.ranges) {
            const logs = findAll(node ? `#card-${node} .blocks` : '.card .blocks');
            if (logs.length === 0) problems.add("the cards don't show their logs");

            const end = Math.min(last, Math.max(...logs.map(log => log.ariaLabel.match(/: (\d+)/)[1])));
            for (let index = Math.max(first, end - 3); index <= end; index++) {
                const blocks = logs.map(log => log.querySelector(`[data-discussed][data-entry="${index}"]`));
                checkReadable(`entry ${index}`, blocks.find(Boolean));
            }
        }
    };

    const checkEntries = () => {
        // While there are clients, a list takes the table's place.
        const hasTable = isShown(find(`${LOGS} table`));
        if (find('.client-card') && !hasTable) return checkListedEntries();
        if (isPhone) return checkEntriesOnCards();
        if (!hasTable) return problems.add("the log table isn't shown");

        const lastIndex = Math.max(0, ...findAll(`${LOGS} .block`).map(it => it.dataset.entry));
        for (const index of upTo(lastIndex)) {
            checkReadable(`the heading of entry ${index}`, find(`${LOGS} th[data-entry="${index}"]`));
        }

        // When a step is about more entries, or about the leader's progress, their terms are enough.
        const needsCommands = subject.entries.length <= 3 && !subject.progress;
        for (const block of findAll(`${LOGS} [data-discussed] .block`)) {
            const name = `entry ${block.dataset.entry}`;
            checkReadable(name, block);
            if (needsCommands && !block.querySelector('code')) problems.add(`${name} shows no command`);
        }
    };

    const checkSubject = () => {
        checkReadable('the guide', find(GUIDE));
        if (subject.history) return checkReadable('the history', find('.diagram'));

        // A node may have left the cluster, or not have joined it yet.
        for (const card of subject.nodes.map(node => find(`#card-${node}`)).filter(Boolean)) {
            checkReadable(`the card of n${card.dataset.node}`, card);
        }
        if (isSlide) findAll('.card, .client-card').forEach(checkContained);
        if (subject.client) checkReadable('the client', find('.client[data-named]') ?? find('.client'));
        subject.clients.forEach(checkClient);
        checkKeys();
        if (subject.entries.length > 0) checkEntries();
        // A demonstration's indexes depend on when it began.
        if (subject.citesEntry) checkReadable('the entry', citedRows()[0]);
        if (subject.progress && (isPhone || isSlide)) {
            const notes = findAll('.card-notes span').filter(it => textOf(it).startsWith('next'));
            for (const note of [notes[0], ...notes]) checkReadable('the progress', note);
        } else if (subject.progress) {
            checkReadable('nextIndex', find('.log-panel .matrix-progress'));
            findAll('.log-panel .matrix-progress').forEach(it => checkReadable('the progress', it));
        }
        if (find('#message-callout')?.textContent) checkReadable('the callout', find('#message-callout'));
    };

    // *Next* doesn't always leave the step. It also resumes one that has stopped at a violation.
    let isEndChecked = false;
    const deadline = Date.now() + 25_000;
    while (Date.now() < deadline) {
        await settle();
        const { step, state } = position();
        if (step > number && isEndChecked) return [...problems];

        if (step > number) {
            // The step ended by itself just before the click that was meant to finish it.
            if (isSlide) find('.slide-controls [aria-label=Back]').click();
            else find(GUIDE).dispatchEvent(new KeyboardEvent('keydown', { key: 'PageUp', bubbles: true }));
            continue;
        }

        const isAtRest = step === number && state !== 'waiting';
        if (isAtRest) checkSubject();
        isEndChecked = isAtRest && state !== 'asking';
        // A slide stays at its last step.
        if (isSlide && isEndChecked && !find('.slide-dots :not([data-done])')) return [...problems];
        // One click too many would end a demonstration for good, so its steps play out.
        if (isAtRest || !subject.isDemonstration) find(state === 'asking' ? '.answer' : NEXT)?.click();
    }
    return [...problems, `the lesson is stuck at “${textOf(find(GUIDE))}”`];
}
