/** Draws items as SVG: their positions and labels. The style sheet sets their look, by shape and kind. */
import { type Item, type ItemOf, indexAt, type LaneData, type Span, type Steps } from "../page-data.ts";
import { svg } from "./elements.ts";

/** A window of time, and the pixels that it takes. */
export type View = Span & { readonly width: number };

/** The axis above the lanes shows times, phases and violations. */
export const AXIS_HEIGHT = 44;
export const LANE_HEIGHT = 114;
/** In a lane, from its top. */
const BAND_Y = 21;
const STEPS = { top: 36, bottom: 66 };
const REQUESTS_Y = 78;
const ROW_HEIGHT = 13;
const SHADE_LABEL_Y: Readonly<Record<ItemOf<"shade">["kind"], number>> = { down: 45, pause: 62, cut: 79, slow: 96 };

const BAND_HALF: Readonly<Record<ItemOf<"band">["kind"], number>> = { leader: 9, follower: 3.5, leaderless: 3.5 };
const TERM_COLOURS = 6;
/** A lost message ends on the way. */
const LOST_AT = 0.6;
const MIN_ARROW_TEXT = 96;
const CHAR_PIXELS = 5.8;
const SIGNS: Readonly<Record<ItemOf<"sign">["kind"], string>> = {
  start: "\u25b6",
  crash: "\u2715",
  stop: "\u2715",
  snapshot: "S",
  damage: "D",
  network: "N",
  clock: "C",
  member: "M",
};

export function xAt({ fromMs, toMs, width }: View, ms: number): number {
  return ((ms - fromMs) / (toMs - fromMs)) * width;
}

export function topOf(lane: number): number {
  return AXIS_HEIGHT + lane * LANE_HEIGHT;
}

/** Each kind has a colour in the style sheet; roles have that of their term. */
export function colourOf(item: Item): string {
  return `var(--${item.shape === "band" ? `term-${item.term % TERM_COLOURS}` : item.kind})`;
}

export function drawItem(item: Item, view: View): SVGElement {
  const group = svg("g", { class: `${item.shape} ${item.kind}`, style: `--colour: ${colourOf(item)}` });
  group.append(...partsOf(item, view));
  return group;
}

function partsOf(item: Item, view: View): SVGElement[] {
  // Clipped, because shapes that reach far beyond the window are slow to draw.
  const x = Math.max(xAt(view, item.fromMs), -20);
  const width = Math.max(Math.min(xAt(view, item.toMs), view.width + 20) - x, 2);
  const top = topOf(item.lane);
  switch (item.shape) {
    case "shade":
      return [
        svg("rect", { x, y: top + 2, width, height: LANE_HEIGHT - 4 }),
        ...label(item.text, { x: Math.max(x, 0) + 8, y: top + SHADE_LABEL_Y[item.kind] }, x + width),
      ];
    case "band": {
      const half = BAND_HALF[item.kind];
      const isLeader = item.kind === "leader";
      const text = isLeader ? `\u265b ${item.term}` : `term ${item.term}`;
      return [
        svg("rect", { x, y: top + BAND_Y - half, width: Math.max(width - 1, 1), height: 2 * half, rx: half / 2 }),
        ...label(text, { x: Math.max(x, 0) + 6, y: top + BAND_Y - (isLeader ? 0 : 11) }, x + width),
      ];
    }
    case "arrow":
      return arrow(item, view);
    case "bar":
      return request(item, { x, width, top: top + REQUESTS_Y + item.row * ROW_HEIGHT, viewWidth: view.width });
    case "tick":
      return [svg("rect", { x, y: top + BAND_Y + (item.kind === "disk" ? 10 : -16), width: 1.5, height: 6 })];
    case "sign": {
      const y = top + BAND_Y;
      return [svg("circle", { cx: x, cy: y, r: 8 }), svg("text", { x, y }, SIGNS[item.kind])];
    }
    case "line":
      return [
        svg("line", { x1: x, x2: x, y1: 4, y2: "100%" }),
        svg("text", { x: x + 5, y: 13 }, fitted(item.text.split(";")[0] ?? "", 320)),
      ];
  }
}

/** From the edge of one band to the edge of the other. */
function arrow({ lane, to, fromMs, toMs, fate, text }: ItemOf<"arrow">, view: View): SVGElement[] {
  const edge = Math.sign(to - lane) * BAND_HALF.leader;
  const way = fate === "lost" ? LOST_AT : 1;
  const [x1, y1] = [xAt(view, fromMs), topOf(lane) + BAND_Y + edge / 2];
  const x2 = x1 + (xAt(view, toMs) - x1) * way;
  const y2 = y1 + (topOf(to) + BAND_Y - edge - y1) * way;
  const isAnswer = /^\w+Resp\b/.test(text);
  const line = svg("line", { x1, y1, x2, y2, class: isAnswer ? `${fate} answer` : fate });
  if (Math.hypot(x2 - x1, y2 - y1) < MIN_ARROW_TEXT || x2 - x1 < 24) return [line];
  const turned = (Math.atan2(y2 - y1, x2 - x1) * 180) / Math.PI;
  const transform = `translate(${(x1 + x2) / 2} ${(y1 + y2) / 2}) rotate(${turned})`;
  return [line, svg("text", { transform, y: -6 }, text.split(",")[0])];
}

type BarPlace = { readonly x: number; readonly width: number; readonly top: number; readonly viewWidth: number };

/** A request that is evidence of a violation is labelled in full, however short its bar. */
function request(item: ItemOf<"bar">, { x, width, top, viewWidth }: BarPlace): SVGElement[] {
  const { isWrite, outcome, evidence, client, text, answer } = item;
  const bar = svg("rect", {
    x,
    y: top + 3,
    width,
    height: 4,
    rx: 2,
    class: `${isWrite ? "write" : "read"} ${outcome}`,
  });
  const says = `${text} \u2192 ${answer}`;
  const at = { x: Math.max(x, 0) + 2, y: top - 2 };
  if (evidence === 0) return [bar, ...label(says, at, x + width)];
  bar.classList.add("evidence");
  // Written towards the side that has space.
  const anchor = x > viewWidth / 2 ? { x: x + width, "text-anchor": "end" } : {};
  return [bar, svg("text", { ...at, ...anchor, class: "evidence" }, `${evidence}  c${client}: ${says}`)];
}

/** A label, truncated to end before `right`; none if hardly any text fits. */
function label(text: string, at: { readonly x: number; readonly y: number }, right: number): SVGElement[] {
  const shown = fitted(text, right - at.x);
  return shown === "" ? [] : [svg("text", at, shown)];
}

function fitted(text: string, pixels: number): string {
  const chars = Math.floor(pixels / CHAR_PIXELS);
  if (text.length <= chars) return text;
  return chars < 5 ? "" : `${text.slice(0, chars - 1)}\u2026`;
}

/** Draws the commit and applied indexes of all lanes on one scale, so that a lagging member stands out. */
export function drawSteps(lanes: readonly LaneData[], view: View): SVGElement[] {
  const high = Math.max(1, ...lanes.map(({ commits }) => indexAt(commits, view.toMs)));
  const low = Math.min(high - 1, ...lanes.map(({ applies }) => indexAt(applies, view.fromMs)));
  return lanes.flatMap(({ commits, applies }, lane) => {
    const bottom = topOf(lane) + STEPS.bottom;
    const yAt = (index: number): number =>
      bottom - (Math.max(index - low, 0) / (high - low)) * (STEPS.bottom - STEPS.top);
    const pathOf = (points: readonly StepPoint[]): string =>
      points.map(([x, index], i) => `${i === 0 ? "M" : "H"}${x}${i === 0 ? " " : "V"}${yAt(index)}`).join("");
    const [applied, committed] = [stepPoints(applies, view), stepPoints(commits, view)];
    if (applied.length === 0 || committed.length === 0) return [];
    const numbers = committed.flatMap(([x, index], i) =>
      label(`${index}`, { x: x + 4, y: yAt(index) - 6 }, committed[i + 1]?.[0] ?? view.width),
    );
    return [
      svg("path", { class: "applied", d: `${pathOf(applied)}H${view.width}V${bottom}H${applied[0]?.[0]}Z` }),
      svg("path", { class: "committed", d: `${pathOf(committed)}H${view.width}` }),
      ...numbers,
    ];
  });
}

type StepPoint = readonly [x: number, index: number];

/** The last step in each pixel. The index at the left edge starts at 0 pixels. */
function stepPoints({ ms, index }: Steps, view: View): StepPoint[] {
  const last = new Map<number, number>();
  ms.forEach((at, i) => {
    if (at <= view.toMs) last.set(Math.max(0, Math.round(xAt(view, at))), index[i]!);
  });
  return [...last];
}
