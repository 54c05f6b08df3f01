import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Prng } from "./prng.ts";
import { SerialMap } from "./serial-map.ts";

const SEED = process.env["SEED"] ?? "serial-map";

describe("base/serial-map", () => {
  for (const stride of [1, 2, 65_536]) {
    it(`does what a Map does, with keys ${stride} apart (seed ${SEED})`, () => {
      const prng = new Prng(SEED);
      const map = new SerialMap<number>();
      const model = new Map<number, number>();
      for (let i = 0; i < 20_000; i++) {
        const key = stride * prng.below(1 + (i >> 1));
        assert.equal(map.get(key), model.get(key));
        if (model.delete(key)) map.delete(key);
        else {
          map.add(key, i);
          model.set(key, i);
        }
        assert.deepEqual([map.size, map.oldest], [model.size, model.values().next().value]);
      }
      assert.deepEqual([...map.values()], [...model.values()]);
      map.clear();
      map.add(stride, -1);
      assert.deepEqual([map.size, map.get(0), ...map.values()], [1, undefined, -1]);
    });
  }

  it("leaves out what is deleted on the way, and takes no key twice", () => {
    const map = new SerialMap<number>();
    for (const key of [1, 2, 3]) map.add(key, key);
    const seen: number[] = [];
    for (const value of map.values()) {
      seen.push(value);
      map.delete(1);
      map.delete(2);
    }
    assert.deepEqual(seen, [1, 3]);
    assert.throws(() => map.add(3, 0), /added once/);
  });
});
