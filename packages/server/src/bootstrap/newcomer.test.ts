import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { StartError } from "@quorate/base";
import { newMessage } from "@quorate/proto";
import { Newcomer, type NewcomerDeps } from "./newcomer.ts";

const [A, B] = [2n, 3n];

describe("server/bootstrap/newcomer", () => {
  it("hears a sender behind its answer, in order, and then at once", async () => {
    const { newcomer, take, heard, answer } = newcomerWith({});
    for (const index of [1, 2, 3]) newcomer.hear(newMessage({ from: A, index }), take);
    newcomer.hear(newMessage({ from: B, index: 1 }), take);
    assert.deepEqual(heard, []);
    await answer(A, false);
    assert.deepEqual(heard, ["2/1", "2/2", "2/3"]);
    newcomer.hear(newMessage({ from: A, index: 4 }), take);
    assert.equal(heard.at(-1), "2/4");
  });

  it("hears nothing of who knows it from before", async () => {
    const { newcomer, take, heard, answer, ends } = newcomerWith({});
    newcomer.hear(newMessage({ from: A, index: 1 }), take);
    await answer(A, true);
    newcomer.hear(newMessage({ from: A, index: 2 }), take);
    await answer(A, true);
    assert.deepEqual([heard, ends()], [[], 1]);
  });

  it("is not mistaken for an old one when others know what it told in this run", async () => {
    const { newcomer, take, heard, answer, ends } = newcomerWith({ isBlank: () => false });
    newcomer.hear(newMessage({ from: A, index: 1 }), take);
    await answer(A, true);
    assert.deepEqual([heard, ends()], [["2/1"], 0]);
  });
});

function newcomerWith({ isBlank = () => true }: Partial<NewcomerDeps>) {
  const heard: string[] = [];
  const questions = new Map<bigint, (fault: StartError | undefined) => void>();
  let ended = 0;
  const newcomer = new Newcomer({
    faultFor: (id) => new Promise((resolve) => void questions.set(id, resolve)),
    isBlank,
    onFault: () => void ended++,
  });
  return {
    newcomer,
    heard,
    take: ({ from, index }: { from: bigint; index: number }) => void heard.push(`${from}/${index}`),
    ends: () => ended,
    answer: async (id: bigint, isKnown: boolean): Promise<void> => {
      questions.get(id)?.(isKnown ? new StartError("Forgetful", "it is known") : undefined);
      await new Promise(setImmediate);
    },
  };
}
