import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, it } from "node:test";
import { decodeMessage } from "@quorate/proto";
import type { ClusterState, MemberState } from "../model/state.ts";
import { messageTitle, writeText } from "../text/explain.ts";
import { languageOf, TEXTS } from "../text/text.ts";
import { layersOf } from "./forms.ts";
import { ARROWS, type Box, boxOf, type Part } from "./layout.ts";
import { clusterAfter, FOLLOWER, type Frame, LEADER, recordTour } from "./recording.ts";
import { type Panel, recordScene } from "./scenes.ts";
import { destinationOf, isRead, routesOf, STEPS, type StepId } from "./steps.ts";
import { parseWalkthrough } from "./walkthrough.ts";

const pages = ["walkthrough.md", "walkthrough.zh-CN.md"].map((name) =>
  readFileSync(new URL(`../../../../../docs/guides/${name}`, import.meta.url), "utf8"),
);
const [english, chinese] = pages.map(parseWalkthrough);
const frames = recordTour();
const frameOf = (id: StepId): Frame => frames.find(({ step }) => step.id === id)!;
const memberAt = (step: StepId, id: number): MemberState => frameOf(step).state.members[id - 1]!;
const codeOf = (text: string): string[] => text.split("`").filter((_, i) => i % 2 === 1);

function contains(outer: Box, { x, y, width, height }: Box): boolean {
  return x >= outer.x && y >= outer.y && x + width <= outer.x + outer.width && y + height <= outer.y + outer.height;
}

/** A hop follows an arrow, enters or leaves an inner part, or uses the wire, which is given as undefined. */
function isDrawn(from: Part | undefined, to: Part | undefined): boolean {
  if (from === undefined || to === undefined) return from === "outQueue" || to === "inQueue";
  const [a, b] = [boxOf(from, false), boxOf(to, false)];
  return contains(a, b) || contains(b, a) || ARROWS.some((arrow) => arrow.from === from && arrow.to === to);
}

describe("dashboard/playground/tour", () => {
  it("finds the steps of the write and the reads in both walkthroughs, with the same places in the source", () => {
    assert.deepEqual([STEPS.length, english?.length, chinese?.length], [33, 33, 33]);
    assert.deepEqual(
      chinese?.map(({ where }) => codeOf(where)),
      english?.map(({ where }) => codeOf(where)),
    );
    for (const { what, where, why } of [...english!, ...chinese!]) {
      assert.doesNotMatch(`${what} ${where} ${why}`, /\*\*|\]\(/, "the tour renders only code spans");
    }
  });

  it("refuses a table with a missing step or cell", () => {
    assert.throws(() => parseWalkthrough("| 2 | a | b | c |"), /expected step 1/);
    assert.throws(() => parseWalkthrough("| 1 | a | b |"), /four cells/);
  });

  it("sees the steps in the order of time that the walkthrough describes", () => {
    assert.deepEqual(
      frames.flatMap(({ step }) => (isRead(step) ? [] : step.id)),
      [1, 2, 3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 14, 15, 16, 17, 18, 19, 23, 24, 21, 25, 26, 27, 28, 13, 20, 22],
    );
    assert.deepEqual(
      frames.map(({ step }) => step),
      STEPS,
      "the tour never goes back in time",
    );
  });

  it("shows at each step what the walkthrough says about it", () => {
    const marks = (number: number, id: number): number[] => {
      const { entries, stored, committed, applied } = memberAt(number, id);
      return [entries.length, stored, committed, applied];
    };
    assert.deepEqual(frameOf(1).state.packets, []);
    assert.deepEqual(
      [1, 2, 20, 22].map((n) => memberAt(n, LEADER).waitingRequests.length),
      [0, 1, 1, 0],
    );
    assert.deepEqual(
      [11, 12, 18, 13, 22].map((number) => marks(number, LEADER)),
      [
        [1, 1, 1, 1],
        [2, 1, 1, 1],
        [2, 2, 1, 1],
        [2, 2, 2, 1],
        [2, 2, 2, 2],
      ],
    );
    assert.deepEqual(memberAt(12, LEADER).afterSync.map(messageTitle), ["MsgAppResp 1→1"]);
    const appends = [2, 3, 4, 5].map((id) => `MsgApp 1→${id}`);
    assert.deepEqual(memberAt(15, LEADER).outbox.map(messageTitle), appends);
    for (const number of [16, 17, 18, 19])
      assert.deepEqual(memberAt(number, LEADER).ready?.messages.map(messageTitle), appends);
    for (const number of [24, 21]) assert.deepEqual(memberAt(number, LEADER).unflushed.map(messageTitle), appends);
    assert.deepEqual(
      [17, 18, 24, 21].map((number) => [memberAt(number, LEADER).stored, memberAt(number, LEADER).progress[0]?.match]),
      [
        [1, 1],
        [2, 1],
        [2, 1],
        [2, 2],
      ],
    );
    assert.deepEqual(
      memberAt(20, LEADER).ready?.committedEntries.map(({ index }) => index),
      [2],
    );
    assert.deepEqual(
      frameOf(25)
        .state.packets.map(({ bytes }) => messageTitle(decodeMessage(bytes)))
        .sort(),
      appends,
    );
    assert.deepEqual(
      [marks(27, FOLLOWER), marks(28, FOLLOWER)],
      [
        [1, 1, 1, 1],
        [2, 1, 1, 1],
      ],
    );
    assert.deepEqual(memberAt(28, FOLLOWER).afterSync.map(messageTitle), ["MsgAppResp 2→1"]);
    const quorum = memberAt(13, LEADER).progress.flatMap(({ id, match }) => (match === 2 ? [id] : []));
    assert.deepEqual([quorum.length, quorum.slice(0, 2)], [3, [LEADER, FOLLOWER]]);
    assert.equal(memberAt(22, LEADER).store.get("greeting"), "hello");
  });

  it("publishes the entry while the new commit index is still queued, as the example does", () => {
    const queued = (id) => memberAt(id, LEADER).unflushed.filter(({ to }) => Number(to) === FOLLOWER);
    assert.deepEqual([queued(20).map(({ commit }) => commit), queued(22)], [[2], []]);
  });

  it("ends each step in the part that its text names", () => {
    const phrases: Partial<Record<Part | "wire", RegExp>> = {
      api: /HTTP API receives|answers the requests|local store and returns/,
      proposeC: /to `proposeC`/,
      raftNode: /raft node (takes|receives)/,
      node: /to `Node`|`Node.propose` wraps/,
      propc: /into the queue `propc`/,
      raft: /calls `step`|calls `sendAppend`/,
      term: /compares the term/,
      role: /member's role/,
      member: /still a member/,
      config: /configuration change/,
      match: /a quorum has stored|its own acknowledgement/,
      raftLog: /appends it to .* raft log/,
      msgs: /`msgs`|(sends|forwards) .*`Msg/,
      ready: /builds a `Ready`/,
      wal: /to the write-ahead log/,
      transport: /to the transport/,
      peer: /finds the peer/,
      outQueue: /outgoing queue/,
      wire: /flushes/,
      inQueue: /incoming queue/,
      recvc: /into the queue `recvc`/,
      commitC: /on `commitC`/,
    };
    for (const { id, what } of english!) {
      const named = Object.entries(phrases).flatMap(([part, phrase]) => (phrase.test(what) ? part : []));
      assert.deepEqual([id, destinationOf(frameOf(id).step) ?? "wire"], [id, ...named]);
    }
  });

  it("moves the request only along the arrows", () => {
    for (const route of STEPS.flatMap(routesOf)) {
      const parts = route.map((spot) => spot.split(".")[1] as Part | undefined);
      for (let i = 1; i < parts.length; i++)
        assert.ok(isDrawn(parts[i - 1], parts[i]), `${route[i - 1]} to ${route[i]}`);
    }
  });

  it("has the message in the outbox, and no Ready yet, when a step ends in msgs", () => {
    for (const { step, member } of frames.filter((frame) => destinationOf(frame.step) === "msgs")) {
      const { outbox, afterSync, ready } = memberAt(step.id, member);
      const [type] = messageTitle(outbox[0] ?? afterSync[0]!).split(" ");
      assert.deepEqual([step.id, type, ready], [step.id, step.form, undefined]);
    }
  });

  it("shows only messages and responses that a member has sent", () => {
    const layers = ([21, 28, 13, "R1", "R2", "R3", "R4", "R5"] as const).flatMap((id) => layersOf(frameOf(id), frames));
    assert.deepEqual(
      layers.map(({ form, fields }) => `${form} ${fields}`),
      [
        "MsgAppResp 1→1 index=2",
        "MsgAppResp 2→1 index=2",
        "MsgAppResp 2→1 index=2",
        "404 GET /greeting?consistent=serializable: Not Found",
        "MsgReadIndex 2→1",
        "MsgHeartbeat 1→2",
        "MsgReadIndexResp 1→2 index=2",
        "200 GET /greeting: hello",
      ],
    );
  });

  it("confirms the linearizable read with heartbeats, and adds nothing to the log", () => {
    const arrivals = (["R3", "R4", "R5"] as const).map((id) => frameOf(id).state.lastArrival!.packet.bytes);
    assert.deepEqual(
      arrivals.map((bytes) => messageTitle(decodeMessage(bytes))),
      ["MsgReadIndex 2→1", "MsgHeartbeatResp 2→1", "MsgReadIndexResp 1→2"],
    );
    const [stale, current] = [memberAt("R1", FOLLOWER), memberAt("R4", FOLLOWER)];
    assert.deepEqual([stale.stored, stale.applied, current.applied], [2, 1, 2]);
    assert.equal(memberAt("R5", LEADER).entries.length, 2);
  });

  it("shows in each scene what its captions say", () => {
    const logs = ({ members }: ClusterState): string[] =>
      members.map(({ entries, committed }) =>
        entries.map(({ index, write }) => `${write ? writeText(write) : "-"}${index > committed ? "?" : ""}`).join(" "),
      );
    const [first, asking, elected] = recordScene("term");
    const roleOf = (panel: Panel | undefined, id = panel?.member ?? 0): string => {
      const member = panel?.state.members[id - 1];
      return `${member?.role} ${member?.term}`;
    };
    assert.deepEqual(
      [roleOf(first), roleOf(asking, 1), roleOf(asking), roleOf(elected), roleOf(elected, 1)],
      ["leader 1", "stopped 1", "candidate 2", "leader 2", "follower 2"],
    );
    assert.equal(asking?.state.members.filter(({ role }) => role === "follower").length, 3);
    assert.deepEqual(
      recordScene("quorum").map(({ state }) => logs(state).slice(0, 4)),
      [
        ["- x=1", "- x=1", "- x=1", "-"],
        ["- x=1 y=2?", "- x=1 y=2?", "- x=1", "-"],
        ["- x=1 y=2", "- x=1 y=2", "- x=1 y=2", "-"],
      ],
    );
    assert.deepEqual(
      recordScene("log").map(({ state }) => logs(state).slice(0, 2)),
      [
        ["- x=1", "- x=1"],
        ["- x=1 x=2?", "- x=1 - x=3"],
        ["- x=1 - x=3", "- x=1 - x=3"],
      ],
    );
  });

  it("calls only the store a state machine", () => {
    const steps = [...english!, ...chinese!].flatMap(({ what, why }) => [what, why]);
    const headings = pages.flatMap((page) => page.match(/^## .*/gm));
    const texts = [...headings, ...steps, ...Object.values(TEXTS.en), ...Object.values(TEXTS["zh-CN"])];
    const uses = texts.filter((text) => /state machine|状态机/i.test(text));
    assert.ok(uses.length > 0);
    for (const text of uses) assert.match(text, /store|存储/);
  });

  it("hands over a cluster that continues from a step", () => {
    const cluster = clusterAfter(25);
    assert.deepEqual(cluster.state(), frameOf(25).state);
    cluster.stop(LEADER);
    cluster.advance(2_000);
    assert.equal(cluster.state().members[FOLLOWER - 1]?.store.get("greeting"), "hello");
  });

  it("has every text in both languages, with the same values in it", () => {
    const valuesOf = (texts: object) =>
      Object.entries(texts).map(([key, text]) => [key, new Set(`${text}`.match(/\{\w+\}/g))]);
    assert.deepEqual(valuesOf(TEXTS["zh-CN"]), valuesOf(TEXTS.en));
    assert.deepEqual(["zh", "ZH-tw", "de", "zhx", ""].map(languageOf), ["zh-CN", "zh-CN", "en", "en", "en"]);
  });
});
