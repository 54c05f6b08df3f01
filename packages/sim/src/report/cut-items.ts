/**
 * Turns "cut" and "join" events into timeline items. Both name their sides in the same format: "m1,m2 and m3"; "m1 to
 * m3" if only what m1 sends is lost; "m4 for good" if it is permanent. A join of "all" ends all cuts except the
 * permanent ones.
 */
import type { Lane, TraceEvent } from "../trace/trace-event.ts";
import type { Item } from "./page-data.ts";

type Cut = { readonly fromMs: number; readonly text: string };

export function cutItems(names: readonly Lane[], events: readonly TraceEvent[], endMs: number): Item[] {
  const items: Item[] = [];
  let open: readonly Cut[] = [];
  const end = (ended: readonly Cut[], toMs: number): void => {
    items.push(...ended.flatMap((cut) => shades(names, cut, toMs)));
    open = open.filter((cut) => !ended.includes(cut));
  };
  for (const { kind, ms, text } of events) {
    if (kind === "cut") open = [...open, { fromMs: ms, text }];
    if (kind !== "join") continue;
    if (text === "all")
      end(
        open.filter((cut) => !cut.text.endsWith(" for good")),
        ms,
      );
    else end(open.filter((cut) => cut.text === text).slice(0, 1), ms);
  }
  end(open, endMs);
  return items;
}

/** The smaller side is the one that was cut off. */
function shades(names: readonly Lane[], { fromMs, text }: Cut, toMs: number): Item[] {
  const [near = "", word = "", far = ""] = text.split(" ");
  const isNear = word === "for" || near.length <= far.length;
  const others = (isNear ? far : near).replaceAll(",", ", ");
  const says = { for: "cut off for good", and: `cut off from ${others}` };
  const oneWay = isNear ? `what it sends to ${others} is lost` : `receives nothing from ${others}`;
  const what = word === "for" || word === "and" ? says[word] : oneWay;
  return (isNear ? near : far).split(",").map((name) => {
    return { shape: "shade", kind: "cut", lane: names.indexOf(name), fromMs, toMs, text: what };
  });
}
