import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { describe, it } from "node:test";
import { decodeMessage } from "@quorate/proto";
import type { ClusterState, MemberState } from "../model/state.ts";
import { messageTitle, writeText } from "../text/explain.ts";
import { languageOf, TEXTS } from "../text/text.ts";
import { clusterAfter, FOLLOWER, type Frame, LEADER, recordTour } from "./recording.ts";
import { type Panel, recordScene } from "./scenes.ts";
import { STEPS } from "./steps.ts";
import { parseWalkthrough } from "./walkthrough.ts";

const [english, chinese] = ["walkthrough.md", "walkthrough.zh-CN.md"].map((name) =>
  parseWalkthrough(readFileSync(new URL(`../../../../../docs/${name}`, import.meta.url), "utf8")),
);
const frames = recordTour();
const frameOf = (number: number): Frame => frames.find(({ step }) => step.number === number)!;
const memberAt = (number: number, id: number): MemberState => frameOf(number).state.members[id - 1]!;
const codeOf = (text: string): string[] => text.split("`").filter((_, i) => i % 2 === 1);

describe("dashboard/playground/tour", () => {
  it("finds its 28 steps in both walkthroughs, with the same places in the source", () => {
    assert.deepEqual([STEPS.length, english?.length, chinese?.length], [28, 28, 28]);
    assert.deepEqual(
      chinese?.map(({ where }) => codeOf(where)),
      english?.map(({ where }) => codeOf(where)),
    );
    assert.deepEqual([english?.[7]?.section, chinese?.[7]?.section], ["Inside raft", "raft 内部"]);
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
      frames.map(({ step }) => step.number),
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
    const steps = [...english!, ...chinese!].flatMap(({ section, what, why }) => [section, what, why]);
    const texts = [...steps, ...Object.values(TEXTS.en), ...Object.values(TEXTS["zh-CN"])];
    const uses = texts.filter((text) => /state machine|状态机/i.test(text));
    assert.ok(uses.length > 0);
    for (const text of uses) assert.match(text, /store|存储/);
  });

  it("hands over a cluster that continues from a step", () => {
    const cluster = clusterAfter(28);
    assert.deepEqual(cluster.state(), frameOf(28).state);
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
