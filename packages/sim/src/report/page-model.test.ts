import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { idToHex } from "@quorate/base";
import { type Item, type ItemOf, indexAt } from "./page-data.ts";
import { pageModel } from "./page-model.ts";
import { clusterAt } from "./story.ts";
import { failingInput, healthyInput } from "./testing/page-inputs.ts";

const healthy = healthyInput();
const failing = failingInput();
const data = pageModel(healthy);
const of = <S extends Item["shape"]>(shape: S) => data.items.filter((item): item is ItemOf<S> => item.shape === shape);

describe("sim/page-model", () => {
  it("finds one leader a term, and more than one term", () => {
    const leaders = new Map<number, Set<number>>();
    for (const item of data.items)
      if (item.kind === "leader") leaders.set(item.term, (leaders.get(item.term) ?? new Set()).add(item.lane));
    assert.ok(leaders.size > 1);
    for (const [term, lanes] of leaders) assert.equal(lanes.size, 1, `term ${term}`);
  });

  it("shows all of a healthy run and the moments around a failure", () => {
    assert.deepEqual(data.opening, { fromMs: 0, toMs: data.endMs });
    const { opening, violations, items, endMs } = pageModel(failing);
    const first = items.find((item) => item.shape === "bar" && item.evidence === 1);
    assert.ok(first !== undefined && violations[0] !== undefined);
    assert.ok(opening.fromMs < first.fromMs && opening.toMs > violations[0].ms);
    assert.ok(opening.toMs - opening.fromMs < endMs / 2);
  });

  it("draws each request at the member that received it", () => {
    const requests = of("bar");
    assert.equal(requests.length, healthy.history.operations.length);
    for (const { lane, fromMs, client } of requests) {
      const { member } = healthy.history.operations.find((o) => o.called.ms === fromMs && o.client === client)!;
      const start = healthy.events.find(({ kind, text }) => kind === "start" && text.endsWith(idToHex(member)));
      assert.equal(start?.lane, `m${lane + 1}`);
    }
  });

  it("shows the faults: who was cut off, paused, down, and started again", () => {
    const shades = of("shade").map(({ kind }) => kind);
    for (const kind of ["cut", "pause", "down"])
      assert.ok(
        shades.some((shown) => shown === kind),
        kind,
      );
    assert.equal(of("sign").filter(({ kind }) => kind === "start").length, 6);
    assert.equal(of("sign").filter(({ kind }) => kind === "crash").length, 1);
  });

  it("has the other kinds: watches, the disk, phases, messages that were lost", () => {
    for (const kind of ["watch", "disk", "phase"])
      assert.ok(
        data.items.some((item) => item.kind === kind),
        kind,
      );
    assert.ok(data.items.some((item) => item.shape === "arrow" && item.fate === "lost"));
  });

  it("lists items in the order in which they began, and follows the committed index", () => {
    assert.ok(data.items.every(({ fromMs }, i) => fromMs >= (data.items[i - 1]?.fromMs ?? 0)));
    const ends = data.lanes.map(({ commits }) => indexAt(commits, data.endMs));
    assert.equal(new Set(ends).size, 1);
    assert.equal(indexAt(data.lanes[0]!.commits, -1), 0);
  });

  it("says from when on messages were kept", () => {
    assert.equal(data.keptFromMs, 0);
    const events = healthy.events.filter(({ kind, ms }) => kind === "role" || ms > 3000);
    const { keptFromMs } = pageModel({ ...healthy, events, dropped: 5 });
    assert.ok(keptFromMs > 3000 && keptFromMs < 3200, `${keptFromMs}`);
  });

  it("names the leader and the member that was cut off", () => {
    const isolated = data.items.find(({ kind }) => kind === "cut")!;
    const story = clusterAt(data, isolated.toMs - 1).join("\n");
    assert.match(story, /m\d was the leader of term \d+; it had committed up to index \d+/);
    assert.match(story, new RegExp(`m${isolated.lane + 1} since 4.000 s: cut off from m\\d, m\\d, m\\d, m\\d`));
  });

  it("places a violation without a moment at its last operation", () => {
    const [violation] = failing.violations;
    const { violations } = pageModel({ ...failing, violations: [{ ...violation!, at: undefined }] });
    assert.equal(violations[0]?.ms, violation?.at?.ms);
  });

  it("survives an empty run", () => {
    const empty = pageModel({ ...healthy, events: [], history: { operations: [], watches: [], holds: [] } });
    assert.equal(empty.lanes.length, 5);
    assert.ok(empty.endMs > 0);
  });
});
