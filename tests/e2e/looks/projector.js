// Watches for text that the back row of a classroom can't read. Each call looks at the page, and
// returns all the small text that it has seen so far, including what was drawn on a canvas.
() => {
    const MIN_PIXELS = 18;

    const check = (element, text, pixels) => {
        if (text.trim() && pixels < MIN_PIXELS - 0.01) {
            // One example is enough for each size and place.
            const place = element.closest('[class]').getAttribute('class');
            window.smallText.set(`${pixels.toFixed(1)} px in “${place}”`, text.trim().slice(0, 40));
        }
    };

    if (!window.smallText) {
        window.smallText = new Map();

        const { fillText } = CanvasRenderingContext2D.prototype;
        CanvasRenderingContext2D.prototype.fillText = function (text, ...position) {
            if (this.canvas.checkVisibility()) {
                const { a, b } = this.getTransform();
                const scale = this.canvas.getBoundingClientRect().width / this.canvas.width;
                check(this.canvas, text, this.font.match(/([\d.]+)px/)[1] * Math.hypot(a, b) * scale);
            }
            return fillText.call(this, text, ...position);
        };
    }

    const isText = node => node.nodeType === Node.TEXT_NODE;
    const ownText = element => {
        if (element.matches('select, textarea, input:read-write')) return element.value || '…';
        return [...element.childNodes].filter(isText).map(node => node.data).join('');
    };
    const isForScreenReaders = element => element.getBoundingClientRect().width <= 1
        || element.closest('.hidden');

    for (const element of document.querySelectorAll('.page *')) {
        const isVisible = element.checkVisibility({ visibilityProperty: true, opacityProperty: true });
        if (!isVisible || isForScreenReaders(element)) continue;

        const scale = element.getScreenCTM?.().a ?? element.currentCSSZoom;
        check(element, ownText(element), parseFloat(getComputedStyle(element).fontSize) * scale);

        for (const part of ['::before', '::after']) {
            const { content, fontSize } = getComputedStyle(element, part);
            if (content === 'none' || content === '""') continue;
            check(element, content, parseFloat(fontSize) * scale);
        }
    }
    return [...window.smallText].map(([size, text]) => `“${text}” is ${size}`);
}
