import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { partsNamed, runParts } from "./parts.ts";

describe("suites/clients/parts", () => {
  it("runs every part once, and one that needs the machine beside no other", async () => {
    const running = new Set<string>();
    const company = new Map<string, string[]>();
    await runParts(partsNamed([]), async ({ name }) => {
      assert.ok(!company.has(name), name);
      company.set(name, [...running]);
      running.add(name);
      await nextTurn();
      running.delete(name);
    });
    assert.equal(company.size, partsNamed([]).length);
    assert.deepEqual(company.get("python"), ["etcdctl"]);
    assert.deepEqual(company.get("client"), ["manual"]);
    for (const { name } of partsNamed([]).filter(({ lane }) => lane === "alone")) {
      assert.deepEqual(company.get(name), [], name);
      assert.ok(![...company.values()].flat().includes(name), name);
    }
  });

  it("fails if a part throws, after the other lane has ended", async () => {
    const ended: string[] = [];
    const all = runParts(partsNamed(["etcdctl", "patroni"]), async ({ name }) => {
      if (name === "etcdctl") throw new Error("broken");
      await nextTurn();
      ended.push(name);
    });
    await assert.rejects(all, /broken/);
    assert.deepEqual(ended, ["patroni"]);
  });

  it("leaves out the long parts, other languages and what test files repeat if it is to be quick, unless they are named", () => {
    const quick = partsNamed([], true);
    const leftOut = partsNamed([]).filter((entry) => !quick.includes(entry));
    assert.deepEqual(
      leftOut.map(({ name }) => name),
      [
        "grpc-js-many",
        "clientv3",
        "returning",
        "streams",
        "python",
        "patroni",
        "kubernetes",
        "jetcd",
        "manual",
        "client",
      ],
    );
    assert.equal(partsNamed(["python"], true)[0]?.name, "python");
  });

  it("refuses an unknown name", () => {
    assert.throws(() => partsNamed(["etcd3", "nope"]), /the parts are etcdctl, /);
  });
});
