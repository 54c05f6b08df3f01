/** Draws the time axis and the overview of the whole run, and thins out dense arrows. */
import type { Item, PageData } from "../page-data.ts";
import { AXIS_HEIGHT, colourOf, LANE_HEIGHT, topOf, type View, xAt } from "./draw.ts";
import { byId, svg } from "./elements.ts";
import { seconds } from "./words.ts";

/** Beyond FEW_ARROWS, arrows are drawn faintly; beyond MAX_ARROWS they are thinned out. */
export const FEW_ARROWS = 250;
const MAX_ARROWS = 1500;
const TICK_PIXELS = 110;
/** Parts of the run in which messages are counted for the strip. */
const PARTS = 200;

export function thinned(items: Item[], view: View): Item[] {
  let shown = items;
  for (let column = 1; shown.filter(({ shape }) => shape === "arrow").length > MAX_ARROWS; column *= 2) {
    const taken = new Set<string>();
    shown = items.filter((item) => {
      if (item.shape !== "arrow") return true;
      const columns = [item.fromMs, item.toMs].map((ms) => Math.round(xAt(view, ms) / column));
      const key = `${columns} ${item.lane} ${item.to} ${item.kind} ${item.fate}`;
      return !taken.has(key) && taken.add(key);
    });
  }
  return shown;
}

export function axis(view: View, { lanes, keptFromMs }: PageData): SVGElement[] {
  const wanted = ((view.toMs - view.fromMs) / view.width) * TICK_PIXELS;
  const magnitude = 10 ** Math.floor(Math.log10(wanted));
  const step = magnitude * ([1, 2, 5].find((factor) => factor * magnitude >= wanted) ?? 10);
  const digits = Math.max(0, 3 - Math.floor(Math.log10(step)));
  const rows = lanes.map((_, lane) =>
    svg("rect", { class: "row", y: topOf(lane), width: "100%", height: lane % 2 === 0 ? LANE_HEIGHT : 0 }),
  );
  const lost = svg("rect", { class: "lost", y: AXIS_HEIGHT - 4, width: Math.max(0, xAt(view, keptFromMs)), height: 4 });
  lost.append(svg("title", {}, "messages before this were not kept"));
  const ticks: SVGElement[] = [];
  for (let i = Math.ceil(view.fromMs / step); i * step <= view.toMs; i++) {
    const x = xAt(view, i * step);
    ticks.push(svg("line", { class: "moment", x1: x, x2: x, y1: AXIS_HEIGHT - 6, y2: "100%" }));
    ticks.push(svg("text", { x: x + 4, y: AXIS_HEIGHT - 9 }, seconds(i * step, digits)));
  }
  return [...rows, lost, ...ticks];
}

export function drawOverview({ items, lanes, endMs }: PageData): void {
  const overview = byId("overview");
  overview.setAttribute("viewBox", `0 0 100 ${lanes.length}`);
  const parts = items.flatMap((item) => {
    const { shape, kind, lane, fromMs, toMs } = item;
    if (shape !== "band" && shape !== "shade" && kind !== "violation") return [];
    const height = kind === "violation" ? lanes.length : kind === "follower" || kind === "leaderless" ? 0.2 : 0.8;
    const y = kind === "violation" ? 0 : lane + (1 - height) / 2;
    const [x, width] = [(fromMs / endMs) * 100, Math.max(((toMs - fromMs) / endMs) * 100, 0.2)];
    return [svg("rect", { class: shape, x, y, width, height, style: `fill: ${colourOf(item)}` })];
  });
  overview.replaceChildren(
    ...traffic(items, lanes.length, endMs),
    ...parts,
    svg("rect", { id: "window", height: lanes.length }),
  );
}

/** How busy the network was. */
function traffic(items: readonly Item[], high: number, endMs: number): SVGElement[] {
  const counts = Array.from({ length: PARTS + 1 }, () => 0);
  for (const { shape, fromMs } of items) if (shape === "arrow") counts[Math.floor((fromMs / endMs) * PARTS)]! += 1;
  const most = Math.max(1, ...counts);
  return counts.map((count, i) => {
    const height = (count / most) * high;
    return svg("rect", { class: "traffic", x: (i * 100) / PARTS, y: high - height, width: 100 / PARTS, height });
  });
}
