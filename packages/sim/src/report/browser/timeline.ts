/**
 * Owns the view state of a timeline page: the time window, the selected moment and the hidden kinds. It redraws at most
 * once per frame.
 */
import { covers, type Item, indexAt, type PageData, type Span } from "../page-data.ts";
import { drawItem, drawSteps, topOf, xAt } from "./draw.ts";
import { byId, html, svg } from "./elements.ts";
import { axis, drawOverview, FEW_ARROWS, thinned } from "./frame.ts";
import { roleOf, seconds, textOf } from "./words.ts";

/** From the back to the front. */
const LAYERS: readonly Item["shape"][] = ["shade", "arrow", "band", "bar", "tick", "sign", "line"];
/** The narrowest window; messages take longer than this. */
const MIN_SPAN_MS = 2;
/** The widest window after a jump to a moment. */
const JUMP_SPAN_MS = 2500;
/** The margin on both sides, as a fraction of the run. */
const MARGIN = 0.01;
/** Lines of the list before and after the chosen moment. */
const LOG_EACH = 30;
/** How far from a thin line the pointer may be, in pixels. */
const REACH = [0, -4, 4];

export class Timeline {
  readonly #data: PageData;
  readonly #svg = byId("timeline");
  readonly #drawn = new Map<Element, Item>();
  #hidden: ReadonlySet<string> = new Set();
  /** What is not hidden, in order of time. */
  #items: readonly Item[] = [];
  #span: Span;
  #chosenMs: number;
  #isFramePlanned = false;

  constructor(data: PageData) {
    this.#data = data;
    this.#span = data.opening;
    this.#chosenMs = data.violations[0]?.ms ?? data.endMs;
    this.#svg.style.height = `${topOf(data.lanes.length)}px`;
    drawOverview(data);
  }

  /** Kinds that are not shown. */
  hide(kinds: readonly string[]): void {
    this.#hidden = new Set(kinds);
    this.#items = this.#data.items.filter(({ kind }) => !this.#hidden.has(kind));
    this.choose(this.#chosenMs);
  }

  /** Shows `factor` times as much time; what is at `share` of the width stays there. */
  zoom(factor: number, share = 0.5): void {
    const { fromMs, toMs } = this.#span;
    const atMs = fromMs + (toMs - fromMs) * share;
    this.#show({ fromMs: atMs - (atMs - fromMs) * factor, toMs: atMs + (toMs - atMs) * factor });
  }

  /** Moves by a share of what is shown. */
  move(share: number): void {
    const { fromMs, toMs } = this.#span;
    const byMs = (toMs - fromMs) * share;
    this.#show({ fromMs: fromMs + byMs, toMs: toMs + byMs });
  }

  showAll(): void {
    this.#show({ fromMs: -this.#data.endMs, toMs: 2 * this.#data.endMs });
  }

  /** Back to where the page opened. */
  showFailure(): void {
    this.#show(this.#data.opening);
    this.choose(this.#data.violations[0]?.ms ?? this.#data.endMs);
  }

  /** Centres the window on a fraction of the run, from 0 to 1. */
  showShare(share: number): void {
    this.#centre(share * this.#data.endMs);
  }

  /** Goes to a moment or a span and chooses it. */
  go(fromMs: number, toMs: number = fromMs): void {
    const span = Math.max(Math.min(this.#span.toMs - this.#span.fromMs, JUMP_SPAN_MS), (toMs - fromMs) * 1.5);
    const middle = (fromMs + toMs) / 2;
    this.#show({ fromMs: middle - span / 2, toMs: middle + span / 2 });
    this.choose(fromMs);
  }

  /** Goes to the next or previous milestone. */
  step(isForward: boolean): void {
    const milestones = this.#items.filter(isMilestone);
    const next = isForward
      ? milestones.find(({ fromMs }) => fromMs > this.#chosenMs)
      : milestones.findLast(({ fromMs }) => fromMs < this.#chosenMs);
    if (next === undefined) return;
    if (!covers(this.#span, next.fromMs)) this.#centre(next.fromMs);
    this.choose(next.fromMs);
  }

  /** Marks a moment and lists what happened around it. */
  choose(ms: number): void {
    this.#chosenMs = ms;
    this.#showLog();
    this.refresh();
  }

  /** Selects the item under the pointer, or the moment there. */
  chooseAt(event: PointerEvent): void {
    this.choose(this.#itemAt(event)?.fromMs ?? this.#msAt(event));
  }

  /** Updates the tooltip; undefined means that the pointer has left. */
  point(event: PointerEvent | undefined): void {
    const tip = byId("tip");
    const item = event === undefined ? undefined : this.#itemAt(event);
    this.#showLanes(event === undefined ? this.#chosenMs : this.#msAt(event));
    tip.hidden = item === undefined;
    if (item === undefined || event === undefined) return;
    tip.replaceChildren(html("small", `${this.#whoOf(item)} ${seconds(item.fromMs, 6)}`), textOf(item));
    tip.style.translate = `${Math.min(event.offsetX, this.#svg.clientWidth - 420) + 14}px ${event.offsetY + 16}px`;
  }

  /** Draws in the next frame. */
  refresh(): void {
    if (this.#isFramePlanned) return;
    this.#isFramePlanned = true;
    requestAnimationFrame(() => {
      this.#isFramePlanned = false;
      this.#draw();
    });
  }

  #centre(ms: number): void {
    const half = (this.#span.toMs - this.#span.fromMs) / 2;
    this.#show({ fromMs: ms - half, toMs: ms + half });
  }

  /** Shows a span, clamped to the run and to the minimum width. */
  #show({ fromMs, toMs }: Span): void {
    const { endMs } = this.#data;
    const margin = endMs * MARGIN;
    const span = Math.min(Math.max(toMs - fromMs, MIN_SPAN_MS), endMs + 2 * margin);
    const from = Math.min(Math.max((fromMs + toMs - span) / 2, -margin), endMs + margin - span);
    this.#span = { fromMs: from, toMs: from + span };
    this.refresh();
  }

  #draw(): void {
    const view = { ...this.#span, width: this.#svg.clientWidth };
    this.#drawn.clear();
    const shown = thinned(
      this.#items.filter(({ fromMs, toMs }) => fromMs <= view.toMs && toMs >= view.fromMs),
      view,
    );
    const groups = shown
      .sort((a, b) => layerOf(a) - layerOf(b))
      .map((item) => {
        const group = drawItem(item, view);
        this.#drawn.set(group, item);
        return group;
      });
    this.#svg.classList.toggle("crowded", shown.filter(({ shape }) => shape === "arrow").length > FEW_ARROWS);
    const x = xAt(view, this.#chosenMs);
    const chosen = svg("line", { class: "chosen", x1: x, x2: x, y1: 0, y2: "100%" });
    this.#svg.replaceChildren(...axis(view, this.#data), ...drawSteps(this.#data.lanes, view), ...groups, chosen);
    const part = 100 / this.#data.endMs;
    const frame = byId("window");
    frame.setAttribute("x", `${view.fromMs * part}`);
    frame.setAttribute("width", `${(view.toMs - view.fromMs) * part}`);
    this.#showLanes(this.#chosenMs);
  }

  #msAt({ offsetX }: PointerEvent): number {
    const { fromMs, toMs } = this.#span;
    return fromMs + (offsetX / this.#svg.clientWidth) * (toMs - fromMs);
  }

  /** The topmost item near the pointer. */
  #itemAt({ clientX, clientY }: PointerEvent): Item | undefined {
    const near = REACH.flatMap((dy) => {
      const group = document.elementFromPoint(clientX, clientY + dy)?.closest("g");
      return (group && this.#drawn.get(group)) ?? [];
    });
    return near.sort((a, b) => layerOf(b) - layerOf(a))[0];
  }

  /** Shows each member's state at a moment, beside its lane. */
  #showLanes(ms: number): void {
    const now = this.#data.items.filter(
      (item) => (item.shape === "band" || item.shape === "shade") && covers(item, ms),
    );
    const rows = this.#data.lanes.map(({ name, commits, applies }, lane) => {
      const row = html("li", "");
      const own = now.filter((item) => item.lane === lane);
      const states = own.map((item) => (item.shape === "band" ? `${roleOf(item.kind)}, term ${item.term}` : item.kind));
      row.append(html("b", name), html("span", states.join(", ") || "not there", own[0]?.kind));
      row.append(html("span", `commit ${indexAt(commits, ms)}`), html("span", `applied ${indexAt(applies, ms)}`));
      return row;
    });
    byId("lanes").replaceChildren(...rows);
  }

  #showLog(): void {
    const now = this.#items.findLastIndex(({ fromMs }) => fromMs <= this.#chosenMs);
    const first = Math.max(now - LOG_EACH, 0);
    const rows = this.#items.slice(first, now + LOG_EACH + 1).map((item, i) => {
      const button = html("button", "", first + i === now ? "now" : "");
      button.append(html("b", seconds(item.fromMs, 4)), html("b", this.#whoOf(item)), html("span", textOf(item)));
      button.addEventListener("click", () => this.go(item.fromMs));
      const row = html("li", "");
      row.append(button);
      return row;
    });
    const log = byId("log");
    byId("around").textContent = `Events around ${seconds(this.#chosenMs, 3)}`;
    log.replaceChildren(...rows);
    const row = rows[now - first];
    if (row !== undefined) log.scrollTop = row.offsetTop - log.offsetTop - log.clientHeight / 2;
  }

  /** Who, or from whom to whom. */
  #whoOf(item: Item): string {
    const name = this.#data.lanes[item.lane]?.name ?? "";
    if (item.shape === "arrow") return `${name}\u2192${this.#data.lanes[item.to]?.name ?? ""}`;
    return item.shape === "bar" ? `c${item.client}\u2192${name}` : name;
  }
}

function layerOf(item: Item): number {
  return item.shape === "bar" && item.evidence > 0 ? LAYERS.length : LAYERS.indexOf(item.shape);
}

function isMilestone(item: Item): boolean {
  if (item.shape === "bar") return item.evidence > 0;
  return item.shape === "band" ? item.kind === "leader" : item.shape !== "arrow" && item.shape !== "tick";
}
