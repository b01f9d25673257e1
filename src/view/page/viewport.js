// Pans and zooms the picture, by pointer, wheel and keyboard.

import { byId } from "./dom.js";

/** The range of the scale. */
const [SMALLEST, LARGEST] = [0.1, 3];

/** The range of the scale at which a new picture opens. Below it, text can't be read. */
const [READABLE, COMFORTABLE] = [0.7, 1.15];

/** How far the pointer moves, in pixels, before a click becomes a drag. */
const SLOP = 4;

/** @type {Record<string, [number, number]>} */
const ARROWS = { ArrowLeft: [60, 0], ArrowRight: [-60, 0], ArrowUp: [0, 60], ArrowDown: [0, -60] };

const canvas = byId("canvas");
let [x, y, scale] = [0, 0, 1];
let hasMoved = false;
let shownKey = "";

/** The last position of each pointer that is down. */
const pointers = /** @type {Map<number, [number, number]>} */ (new Map());
let dragged = 0;

function apply() {
  canvas.querySelector("svg")?.style.setProperty("transform", `translate(${x}px,${y}px) scale(${scale})`);
}

/**
 * @param {number} dx
 * @param {number} dy
 */
function pan(dx, dy) {
  [x, y, hasMoved] = [x + dx, y + dy, true];
  apply();
}

/**
 * Zooms, keeping one point of the window in its place; by default the centre of the canvas.
 * @param {number} factor
 * @param {[number, number]} [around]
 */
function zoom(factor, around) {
  const { left, top, width, height } = canvas.getBoundingClientRect();
  const [cx, cy] = around ? [around[0] - left, around[1] - top] : [width / 2, height / 2];
  const ratio = Math.min(LARGEST, Math.max(SMALLEST, scale * factor)) / scale;
  scale *= ratio;
  pan((cx - x) * (1 - ratio), (cy - y) * (1 - ratio));
}

/**
 * Centres the picture. If it is too large at the smallest scale, it shows the selected box, or
 * else its start.
 * @param {number} smallest
 */
function fit(smallest) {
  const picture = canvas.querySelector("svg");
  if (!picture) return;
  const [width, height] = [picture.width.baseVal.value, picture.height.baseVal.value];
  const whole = Math.min(canvas.clientWidth / width, canvas.clientHeight / height, COMFORTABLE);
  scale = Math.max(smallest, whole);
  x = Math.max(0, (canvas.clientWidth - width * scale) / 2);
  y = Math.max(0, (canvas.clientHeight - height * scale) / 2);
  apply();
  reveal(picture.querySelector(".selected") ?? picture.querySelector(".box"));
  hasMoved = smallest !== READABLE;
}

/**
 * Moves a box to the centre, unless it is wholly in view.
 * @param {Element | null} box
 */
function reveal(box) {
  if (!box) return;
  const [inner, outer] = [box.getBoundingClientRect(), canvas.getBoundingClientRect()];
  const dx = inner.left < outer.left || inner.right > outer.right;
  const dy = inner.top < outer.top || inner.bottom > outer.bottom;
  if (dx) pan((outer.left + outer.right - inner.left - inner.right) / 2, 0);
  if (dy) pan(0, (outer.top + outer.bottom - inner.top - inner.bottom) / 2);
}

/**
 * Positions a picture that was just drawn. One with the same key stays where the user put it.
 * @param {string} key
 */
export function place(key) {
  if (key === shownKey && hasMoved) apply();
  else fit(READABLE);
  shownKey = key;
}

/** @param {PointerEvent} event */
function onPointerMove(event) {
  const last = pointers.get(event.pointerId);
  if (!last) return;
  const [dx, dy] = [event.clientX - last[0], event.clientY - last[1]];
  const other = [...pointers.values()].find((position) => position !== last);
  pointers.set(event.pointerId, [event.clientX, event.clientY]);
  dragged += Math.hypot(dx, dy);
  if (other) {
    const before = Math.hypot(last[0] - other[0], last[1] - other[1]) || 1;
    zoom(Math.hypot(event.clientX - other[0], event.clientY - other[1]) / before, other);
  } else if (dragged > SLOP) {
    pan(dx, dy);
  }
}

/** @param {KeyboardEvent} event */
function onKey(event) {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  if (event.key in ARROWS) pan(...ARROWS[event.key]);
  else if (event.key === "+" || event.key === "=") zoom(1.25);
  else if (event.key === "-") zoom(0.8);
  else if (event.key === "0") fit(SMALLEST);
  else return;
  event.preventDefault();
}

/** Connects the canvas and its buttons. */
export function startViewport() {
  canvas.addEventListener("pointerdown", (event) => {
    if (event.button === 0) pointers.set(event.pointerId, [event.clientX, event.clientY]);
    dragged = 0;
  });
  addEventListener("pointermove", onPointerMove);
  addEventListener("pointerup", (event) => pointers.delete(event.pointerId));
  addEventListener("pointercancel", (event) => pointers.delete(event.pointerId));
  canvas.addEventListener("dragstart", (event) => event.preventDefault());
  canvas.addEventListener("click", (event) => {
    if (event.detail > 0 && dragged > SLOP) event.preventDefault();
  });
  canvas.addEventListener("wheel", (event) => {
    event.preventDefault();
    zoom(Math.exp(-event.deltaY / 500), [event.clientX, event.clientY]);
  });
  canvas.addEventListener("keydown", onKey);
  canvas.addEventListener("focusin", () => reveal(canvas.querySelector(".box:focus-visible")));
  byId("zoom-in").addEventListener("click", () => zoom(1.25));
  byId("zoom-out").addEventListener("click", () => zoom(0.8));
  byId("zoom-fit").addEventListener("click", () => fit(SMALLEST));
  new ResizeObserver(() => place(shownKey)).observe(canvas);
}
