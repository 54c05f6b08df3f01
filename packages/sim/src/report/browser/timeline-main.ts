/** The script of a timeline page: reads the embedded data, and passes the user's input to the timeline. */
import type { PageData } from "../page-data.ts";
import { byId } from "./elements.ts";
import { Timeline } from "./timeline.ts";

const ZOOM = 1.6;
/** A press that moves less is a click. */
const CLICK_PIXELS = 4;

const timeline = new Timeline(JSON.parse(byId("data").textContent ?? "") as PageData);
const svg = byId("timeline");
const overview = byId("overview");

/** By key; each toolbar button triggers one of them. */
const ACTIONS: Readonly<Record<string, () => void>> = {
  "+": () => timeline.zoom(1 / ZOOM),
  "=": () => timeline.zoom(1 / ZOOM),
  "-": () => timeline.zoom(ZOOM),
  f: () => timeline.showAll(),
  v: () => timeline.showFailure(),
  n: () => timeline.step(true),
  p: () => timeline.step(false),
};
/** These scroll the page unless the timeline, or nothing, has the focus. */
const ARROWS: Readonly<Record<string, () => void>> = {
  ArrowLeft: () => timeline.move(-0.15),
  ArrowRight: () => timeline.move(0.15),
  PageUp: () => timeline.move(-0.9),
  PageDown: () => timeline.move(0.9),
  ArrowUp: () => timeline.zoom(1 / ZOOM),
  ArrowDown: () => timeline.zoom(ZOOM),
};

document.addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  const isOnTimeline = event.target === document.body || event.target === svg;
  const action = ACTIONS[event.key] ?? (isOnTimeline ? ARROWS[event.key] : undefined);
  if (action === undefined) return;
  event.preventDefault();
  action();
});

let pressed: { readonly x: number; lastX: number; isDrag: boolean } | undefined;
svg.addEventListener("pointerdown", (event) => {
  pressed = { x: event.offsetX, lastX: event.offsetX, isDrag: false };
  svg.setPointerCapture(event.pointerId);
});
svg.addEventListener("pointermove", (event) => {
  if (pressed === undefined) return timeline.point(event);
  if (Math.abs(event.offsetX - pressed.x) > CLICK_PIXELS) pressed.isDrag = true;
  if (!pressed.isDrag) return;
  timeline.move((pressed.lastX - event.offsetX) / svg.clientWidth);
  pressed.lastX = event.offsetX;
});
svg.addEventListener("pointerup", (event) => {
  if (pressed?.isDrag === false) timeline.chooseAt(event);
  pressed = undefined;
});
svg.addEventListener("pointerleave", () => timeline.point(undefined));
svg.addEventListener(
  "wheel",
  (event) => {
    event.preventDefault();
    const isSideways = event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY);
    if (isSideways) timeline.move((event.deltaX || event.deltaY) / svg.clientWidth);
    else timeline.zoom(1.0022 ** Math.min(Math.max(event.deltaY, -200), 200), event.offsetX / svg.clientWidth);
  },
  { passive: false },
);

const goTo = (event: PointerEvent): void => timeline.showShare(event.offsetX / overview.clientWidth);
overview.addEventListener("pointerdown", (event) => {
  overview.setPointerCapture(event.pointerId);
  goTo(event);
});
overview.addEventListener("pointermove", (event) => {
  if (event.buttons !== 0) goTo(event);
});

for (const button of document.querySelectorAll<HTMLElement>("button[data-key], button[data-ms]")) {
  const { key = "", ms, to = ms } = button.dataset;
  button.addEventListener("click", () => {
    if (ms === undefined) return ACTIONS[key]?.();
    timeline.go(Number(ms), Number(to));
    svg.scrollIntoView({ block: "nearest", behavior: "smooth" });
  });
}

/** Also selects the text, in case the browser denies access to the clipboard. */
byId("copy").addEventListener("click", () => {
  getSelection()?.selectAllChildren(byId("replay"));
  void navigator.clipboard?.writeText(byId("replay").textContent ?? "");
});

const boxes = [...document.querySelectorAll<HTMLInputElement>(".toolbar input")];
const filter = (): void => timeline.hide(boxes.filter(({ checked }) => !checked).map(({ value }) => value));
for (const box of boxes) box.addEventListener("change", filter);
addEventListener("resize", () => timeline.refresh());
filter();
