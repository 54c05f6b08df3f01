/** Which processes count as a program's. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { ProcessTree, parseProcStat, parsePs } from "./process-tree.ts";

describe("cli/process-tree", () => {
  it("follows a descendant after its parent has exited, but not a later process with the same pid", () => {
    const at = (second: number): string => `Mon Jan  4 10:00:0${second} 2027`;
    const tree = new ProcessTree(() => false);
    const pidsIn = (...lines: string[]): number[] => tree.update(parsePs(lines.join("\n"))).map(({ pid }) => pid);
    tree.add(parsePs(`10 5 5 S+ ${at(0)}`)[0]!);
    const family = [`   12 11 5 S ${at(1)}`, `11 10 5 S ${at(1)}`, `10 5 5 S+ ${at(0)}`, `13 10 5 Z ${at(1)}`];
    assert.deepEqual(pidsIn(...family, `14 5 5 S ${at(1)}`), [10, 11, 12]);
    assert.deepEqual(pidsIn(`12 1 5 S ${at(1)}`, `11 1 5 S ${at(2)}`), [12]);
  });

  it("reads a process with any name, which runs while it has threads", () => {
    const row = parseProcStat("12 (a) Z (b) Z 11 10 9 34816 10 0 0 0 0 0 0 0 0 0 20 0 2 0 777 0 0\n");
    const expected = {
      pid: 12,
      parent: 11,
      group: 10,
      session: 9,
      isForeground: true,
      startedAt: 777,
      isZombie: false,
    };
    assert.deepEqual(row, expected);
  });
});
