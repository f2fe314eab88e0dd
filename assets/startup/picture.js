// Shows the first state of the cluster until the program arrives, then repeats the user's input for the program.
//
// A release contains that state in a template, rendered by the page's own components (`src/tests/markup/picture.rs`): the whole
// page, with a stage for each form of cards. A page that starts differently (a link, a saved run, another mode) shows only the
// loading line. The body has `data-starting` until the last input is repeated; cluster time and the tests wait for that.

const SIZES = [
  [280, 158, 30, 0], [256, 132, 30, 0], [232, 130, 24, 0], [256, 108, 24, 0], [232, 106, 20, 0], [216, 104, 16, 0], [200, 104, 12, 0],
  [172, 116, 10, 1], [128, 116, 8, 1], [172, 96, 8, 1], [152, 96, 8, 1], [128, 96, 8, 1],
  [112, 84, 8, 2], [100, 80, 8, 2], [80, 70, 5, 2],
  [112, 60, 8, 3], [100, 56, 8, 3], [84, 50, 6, 3], [68, 46, 5, 3], [60, 44, 4, 3], [54, 40, 4, 3],
];
const SAMPLES = 360;

// A box is [center x, center y, width, height].
const crowds = (a, b, gap) =>
  Math.abs(a[0] - b[0]) < (a[2] + b[2]) / 2 + gap && Math.abs(a[1] - b[1]) < (a[3] + b[3]) / 2 + gap;

// The length of the line between the middles of two boxes that is more than `pad` outside of both.
function distance(a, b, pad) {
  const [dx, dy] = [Math.abs(a[0] - b[0]), Math.abs(a[1] - b[1])];
  const inside = (box) => Math.min((box[2] / 2 + pad) / dx, (box[3] / 2 + pad) / dy, 1);
  return Math.sqrt(dx * dx + dy * dy) * (1 - inside(a) - inside(b));
}

// The right half of a superellipse, which gets squarer as its power grows.
const CURVES = [2, 2.6, 3.6, 6].map((power) => {
  let points;
  const point = (_, sample) => {
    const [sin, cos] = [Math.sin, Math.cos].map((part) => part((sample / SAMPLES) * Math.PI));
    const far = (Math.abs(sin) ** power + Math.abs(cos) ** power) ** (-1 / power);
    return [far * sin, far * cos];
  };
  return () => (points ??= Array.from({ length: SAMPLES + 1 }, point));
});

/** @typedef {number[]} Box */
/** @typedef {{ isPhone: boolean, area: Box, controls: Box[] }} Frame */

/**
 * The area for the cards, and the places of the two clients and the three buttons below it.
 * @param {number} width
 * @param {number} height
 * @returns {Frame}
 */
function frameOf(width, height) {
  const isPhone = width <= 520;
  const [margin, badgeRoom] = isPhone || height < 250 ? [8, 10] : [16, 12];
  const [high, gap] = isPhone ? [44, 6] : [36, 8];
  const fifth = Math.min(Math.floor((width - 2 * margin - 4 * gap) / 5), 80);
  const [add, split, client] = isPhone ? [fifth, fifth, fifth] : [112, 128, 88];

  const control = (/** @type {number} */ left, /** @type {number} */ wide) => [left + wide / 2, height - margin - high / 2, wide, high];
  const afterButtons = margin + add + split + 2 * gap;
  const user = Math.min(Math.max(Math.round((width - client) / 2), afterButtons), width - margin - 2 * client - gap);
  const controls = [control(user, client), control(user + client + gap, client), control(margin, add), control(margin + add + gap, split)];
  const addClient = Math.min(isPhone ? fifth : 116, width - margin - user - 2 * (client + gap));
  controls.push(control(width - margin - addClient, addClient));

  const areaHeight = height - 2 * margin - high - badgeRoom;
  return { isPhone, area: [width / 2, margin + areaHeight / 2, width - 2 * margin, areaHeight], controls };
}

/**
 * Moves a card into the row or column of another one if it's almost there.
 * @param {Box} card
 * @param {Box[]} others
 * @returns {Box}
 */
function linedUp(card, others) {
  const snap = (/** @type {number} */ axis) => (others.find((other) => Math.abs(other[axis] - card[axis]) < card[3] / 3) ?? card)[axis];
  return [snap(0), snap(1), card[2], card[3]];
}

// Five cards on a curve, with the widest equal gaps that it allows. With a `user`, the lowest cards leave a gap to that box too.
function ring([middle, level, width, height], [wide, high], curve, minGap, pad, user) {
  const down = (height - high) / 2;
  const across = Math.min((width - wide) / 2, Math.max(down * 1.5 + 60, 500));
  if (down < 0 || across < 0) return;
  const places = curve().map(([x, y]) => [Math.round(middle + x * across), Math.round(level - y * down), wide, high]);
  const mirrored = ([x, y]) => [2 * middle - x, y, wide, high];
  const withGap = (gap) => {
    const cards = [places[0]];
    for (let i = 1; i <= SAMPLES && cards.length < 3; i++) {
      const card = linedUp(places[i], cards);
      if (distance(card, cards.at(-1), pad) >= gap) cards.push(card);
    }
    const last = cards[2];
    const fits =
      last &&
      distance(last, cards[0], pad) >= minGap &&
      distance(last, mirrored(last), pad) >= gap &&
      (!user || distance(last, user, pad) >= Math.min(gap, 84));
    return fits && [...cards, mirrored(last), mirrored(cards[1])];
  };
  let gap = minGap;
  if (!withGap(gap)) return;
  for (let step = 512; step >= 1; step /= 2) gap += withGap(gap + step) ? step : 0;
  return withGap(gap);
}

/**
 * Five cards in an area that's too low for equal gaps between them.
 * @param {Box} area
 * @param {number[]} size
 * @returns {Box[] | undefined}
 */
function flatPentagon([middle, level, width, height], [wide, high]) {
  const [down, far] = [(height - high) / 2, Math.min((width - wide) / 2, 560)];
  if (down < 0 || far < 0) return;
  const near = far * 0.43;
  const offsets = [[0, -down], [far, 0], [near, down], [-near, down], [-far, 0]];
  return offsets.map(([x, y]) => [Math.round(middle + x), Math.round(level + y), wide, high]);
}

// A ring for a phone.
function columns([middle, level, width, height], [wide, high]) {
  if (width < wide || height < high) return;
  const y = (depth) => level - (height - high) / 2 + Math.round((height - high) * depth);
  return [[0, 0], [1, 0.5], [1, 1], [-1, 1], [-1, 0.5]].map(([side, depth]) => [middle + (side * (width - wide)) / 2, y(depth), wide, high]);
}

/**
 * Cards along the upper and side edges of an area that is too low for a ring.
 * @param {Box} area
 * @param {number[]} size
 * @returns {Box[] | undefined}
 */
function horseshoe([middle, level, width, height], [wide, high]) {
  const reach = Math.min((width - wide) / 2, 340);
  const card = (/** @type {number} */ side, /** @type {number} */ y) => [middle + side * reach, y, wide, high];
  const first = card(0, level - (height - high) / 2);
  const low = level + (height - high) / 2;
  const [, upper] = linedUp(card(1, Math.max(first[1], Math.min(low - high - 44, level))), [first]);
  return height <= 326 && low > upper ? [first, card(1, upper), card(1, low), card(-1, low), card(-1, upper)] : undefined;
}

// Cards in rows, for an area that is too low for a ring.
function rows([middle, level, width, height], [wide, high, gap]) {
  const rowCount = Math.ceil(5 / Math.floor((width + gap) / (wide + gap)));
  if (rowCount * (high + gap) - gap > height) return;
  const count = Math.ceil(5 / rowCount);
  const pitch = (room, cards) => Math.floor(room / Math.max(cards - 1, 1));
  const across = Math.min(pitch(width - wide, count), Math.floor(wide * 1.5));
  const down = Math.min(pitch(height - high, rowCount), high * 2);
  const x = (i) => middle + ((i % count) - (count - 1) / 2) * across;
  const y = (i) => level + (Math.floor(i / count) - (rowCount - 1) / 2) * down;
  return [0, 1, 2, 3, 4].map((i) => [Math.round(x(i)), Math.round(y(i)), wide, high]);
}

// The cards, unless some of them are too close.
const ifApart = (cards, [, , gap]) => cards && !cards.some((a, i) => cards.some((b, j) => i < j && crowds(a, b, gap))) && cards;

// The first ring on which every message between two cards, or between a card and the `user`, travels at least 80 pixels.
function roomyRing(area, size, user) {
  for (const curve of user ? CURVES : [...CURVES, undefined]) {
    const cards = ifApart(curve ? ring(area, size, curve, 80, 6, user) : flatPentagon(area, size), size);
    if (!cards || cards.every(([, y]) => y - cards[0][1] <= size[1] + 40)) continue;
    const ends = user ? [...cards, user] : cards;
    if (ends.every((a, i) => ends.slice(i + 1).every((b) => distance(a, b, 6) >= 80))) return cards;
  }
}

// The first ring on which the cards keep their minimum gap.
function tightRing({ isPhone, area }, size) {
  let cards = isPhone && (ifApart(columns(area, size), size) || ifApart(horseshoe(area, size), size));
  for (const curve of CURVES) cards ||= ifApart(ring(area, size, curve, size[2], 0), size);
  return cards;
}

// Positions five cards, the clients and the buttons, and picks the form of the cards. A test checks that the result matches
// `crates/render/src/geometry/layout.rs`. Compiling that code instead would take 13 KB, ten times as much as this port.
export function layout(width, height, hasLogTable) {
  const frame = frameOf(Math.max(width, 180), Math.max(height, 172));
  const { isPhone, area, controls } = frame;
  const highest = Math.max(108, hasLogTable ? 0 : height * 0.21);
  const widest = isPhone ? 128 : hasLogTable ? Math.max(216, width * 0.3) : Infinity;
  const sizes = SIZES.filter(([wide, high]) => high <= highest && wide <= widest);
  const roomy = sizes.filter(([wide, , , form]) => !isPhone && form < 2 && (!hasLogTable || wide >= 216) && wide <= width * 0.3);
  const readable = sizes.filter(([wide]) => hasLogTable && wide === 216);

  const attempts = [
    [roomy, (size) => roomyRing(area, size, controls[0])],
    [roomy, (size) => roomyRing(area, size)],
    [readable, (size) => ifApart(horseshoe(area, size), size) || tightRing(frame, size)],
    [sizes, (size) => tightRing(frame, size)],
    [[...sizes, [44, 30, 2, 3]], (size) => rows(area, size)],
  ];
  for (const [candidates, arrangeCards] of attempts) {
    for (const size of candidates) {
      const cards = arrangeCards(size);
      if (cards) return { form: size[3], cards, others: controls };
    }
  }
}

/**
 * The side and the row height of the log table for five nodes, if it fits, as in `crates/render/src/geometry/log_panel.rs`.
 * @param {number} width
 * @param {number} height
 * @returns {[string, number] | undefined}
 */
export function logPanel(width, height) {
  const row = (/** @type {number} */ taken) => Math.min(Math.floor((height - taken) / 5), 48);
  if (width >= 1000) return row(156) >= 26 ? ["right", row(156)] : undefined;
  return width >= 640 && row(466) >= 26 ? ["below", row(466)] : undefined;
}

function place(element, [x, y, width, height]) {
  element.style.cssText = `left:${x - width / 2}px;top:${y - height / 2}px;width:${width}px;height:${height}px`;
}

// Shows the stage whose form of cards fits the window, and positions its elements.
function arrange(page, stages) {
  const cluster = page.querySelector(".cluster");
  const [side, row] = logPanel(cluster.clientWidth, cluster.clientHeight) ?? [];
  cluster.dataset.logs = side ?? "none";
  cluster.querySelector(".log-panel").hidden = !side;
  cluster.querySelector(".matrix-scroll").style.setProperty("--row", `${row}px`);
  const shown = page.querySelector("main");
  const { clientWidth: width, clientHeight: height } = shown;
  const found = layout(width, height, side);
  const stage = stages[found?.form ?? 0];
  shown.replaceWith(stage);
  // If no layout fits (narrower than any phone), the cards stay hidden until the program draws them.
  for (const part of stage.children) part.style.visibility = found ? "" : "hidden";
  if (!found) return;
  const { cards, others } = found;
  const boxes = stage.querySelectorAll(".card, .client, .stage-button");
  [...others, ...cards].forEach((box, i) => place(boxes[i], box));
  const links = stage.querySelector("svg");
  links.setAttribute("width", width);
  links.setAttribute("height", height);
  const pairs = cards.flatMap((a, i) => cards.slice(i + 1).map((b) => [a, b]));
  links.querySelectorAll("line").forEach((line, i) => {
    const [[x1, y1], [x2, y2]] = pairs[i];
    Object.entries({ x1, y1, x2, y2 }).forEach(([name, value]) => line.setAttribute(name, value));
  });
}

// Whether the page starts as the template shows it, with a new cluster in Watch mode. Blocked storage counts as empty.
function isPlain() {
  const server = document.querySelector("meta[name=kvorum-hub]").content;
  if (location.search || location.hash || !["none", "here"].includes(server)) return false;
  // The picture is laid out for the usual font size (`font.js`).
  if (document.documentElement.dataset.fontPercent) return false;
  try {
    const chosen = ["mode", "speed", "size", "hides-logs"].map((name) => localStorage.getItem(`kvorum-${name}`));
    const isUsual = chosen.every((value) => [null, "watch", "auto", "normal"].includes(value));
    return isUsual && !Object.keys(sessionStorage).some((name) => name.startsWith("kvorum"));
  } catch {
    return true;
  }
}

function recall(name) {
  try {
    return localStorage.getItem(`kvorum-${name}`);
  } catch {
    return "";
  }
}

const app = document.getElementById("app");
const CONTROLS = "button, input, .card, main";

const nameOf = (element) =>
  element.id || element.getAttribute("aria-label") || (element.closest("label") ?? element).textContent;

// The program's element for a control of the picture.
const twin = (control) =>
  [...app.querySelectorAll(CONTROLS)].find((it) => it.className === control.className && nameOf(it) === nameOf(control));

// Whether the browser handles a key. If it presses a control or moves the focus, that result is recorded instead.
function isForBrowser({ key, code, keyCode, isComposing, target, ctrlKey, metaKey, altKey }) {
  if (isComposing || keyCode === 229) return true;
  // On a non-Latin layout, the key's position decides.
  if (ctrlKey || metaKey || altKey) return altKey || !/^(Key)?[kz]$/i.test(key >= "\u0370" ? code : key);
  // Text fields keep their keys, and their text is repeated as a whole.
  if (target.matches("[type=text]")) return key !== "Escape";
  if (key === "Enter") return target.matches("button");
  if (key.startsWith("Arrow")) return target.matches("input");
  return key.length > 1 && key !== "Escape";
}

// Records input until `signal` aborts. Returns a growing queue of functions that repeat it.
function record(picture, signal) {
  const queue = [];
  const onKey = (event) => {
    if (!event.isTrusted || isForBrowser(event)) return;
    event.preventDefault();
    event.stopPropagation();
    // In Firefox, releasing the space bar would press the focused button.
    if (event.type === "keyup" || event.repeat) return;
    queue.push(() => {
      const isUnused = document.activeElement.dispatchEvent(new KeyboardEvent("keydown", event));
      if (isUnused && event.key.length === 1) document.execCommand("insertText", false, event.key);
    });
  };
  for (const type of ["keydown", "keyup"]) addEventListener(type, onKey, { capture: true, signal });

  const on = (type, selector, repeat) =>
    picture.addEventListener(type, (event) => {
      const control = event.target.closest(CONTROLS);
      const value = control?.value;
      if (control?.matches(selector)) queue.push(() => twin(control) && repeat(twin(control), event, value));
    });
  on("focusin", "*", (element) => element.focus());
  on("click", "*", (element) => element.click());
  on("input", "input", (field, _, value) => {
    field.value = value;
    field.dispatchEvent(new InputEvent("input", { bubbles: true }));
  });
  // Enter in a field clicks *Set*, which is recorded.
  picture.addEventListener("submit", (event) => event.preventDefault());
  // A click on a link, or a line that partitions the cluster and may end on a card.
  on("pointerdown", "main", (stage, event) => stage.dispatchEvent(new PointerEvent(event.type, event)));
  on("pointerup", "main, main *", (element, event) => {
    for (const type of ["pointermove", event.type]) element.dispatchEvent(new PointerEvent(type, event));
  });
  return queue;
}

const frame = () => new Promise(requestAnimationFrame);
const hasFailed = () => document.querySelector("#boot-failure, #boot[role=alert]");
// The painter describes the timeline's slider in its first whole frame.
const hasDrawn = () => app.querySelector("#scrubber[aria-valuetext]");

async function show(template) {
  const picture = template.content.firstElementChild;
  const stages = [...picture.querySelectorAll("main")];
  stages.slice(1).forEach((stage) => stage.remove());
  document.documentElement.dataset.theme = recall("theme") ?? "auto";
  // Only a first visit is offered the tour.
  if (recall("visited") !== null) picture.querySelector(".suggestion button").textContent = "Set city = Oslo";
  const listening = new AbortController();
  const { signal } = listening;
  const queue = record(picture, signal);
  document.body.toggleAttribute("data-starting");
  try {
    // The picture covers the program's page until that is fully drawn.
    document.body.append(picture);
    arrange(picture, stages);
    addEventListener("resize", () => arrange(picture, stages), { signal });
    while (!hasFailed() && !hasDrawn()) await frame();
    // A press that begins on the picture and ends on the program would not be a click.
    for (let frames = 0; frames < 60 && picture.matches(":active"); frames++) await frame();
    picture.remove();
    // A server replaces the cluster with its own, which would undo the input. One that doesn't answer gets some seconds.
    for (let frames = 0; frames < 300 && queue.length && document.body.matches("[data-joining]"); frames++) await frame();
    for (const repeat of hasFailed() ? [] : queue) {
      repeat();
      // The program renders the result and moves the focus before the next input.
      await frame();
      await new Promise((done) => setTimeout(done, 20));
    }
  } finally {
    picture.remove();
    listening.abort();
    document.body.removeAttribute("data-starting");
  }
}

const template = document.getElementById("picture");
if (template && isPlain()) show(template);
