// Looks at the page, and then clicks on in its lesson, challenge or suggested path. Returns whether there is more, and a sentence for
// each time that a card has moved in an unchanged cluster, or that a text did not fit its room.
() => {
    const find = selector => document.querySelector(selector);
    const seen = window.seen ??= { places: new Map(), wrong: new Set() };
    const text = find('.caption > p') ?? find('.guide-text');
    const cards = [...document.querySelectorAll('.card')];
    const cluster = cards.map(card => card.dataset.node + (card.dataset.side ?? '')).join();
    const { x, y, width, height } = find('.stage').getBoundingClientRect();
    const remember = (what, place) => {
        if (!seen.places.has(what)) seen.places.set(what, place);
        if (seen.places.get(what) !== place) seen.wrong.add(`${what} has moved from ${seen.places.get(what)} to ${place}`);
    };
    // The history has no log table beside it, so it gets more room than the cards do.
    remember(find('[data-history]') ? 'the history' : 'the stage', [x, y, width, height].map(Math.round).join());
    for (const card of cards) remember(`n${card.dataset.node} of ${cluster}`, card.style.cssText);
    for (const room of document.querySelectorAll('.guide:not([hidden]), .caption')) {
        const hidden = Math.max(room.scrollHeight, text.scrollHeight) - room.clientHeight;
        // Hints pile up, and the guide scrolls to the latest.
        if (hidden > 1 && !find('.hints p')) seen.wrong.add(`${hidden} px are cut off: ${text.innerText.slice(0, 50)}`);
    }

    const button = start => [...document.querySelectorAll('button')].find(it => it.textContent.startsWith(start));
    const isOver = find('.guide[data-kind=after]') ?? button('No more hints') ?? button('Start a lesson');
    if (!isOver) (find('button.answer, #guide-next, .next-step') ?? button('Hint ('))?.click();
    return { isOver: Boolean(isOver), wrong: [...seen.wrong] };
}
