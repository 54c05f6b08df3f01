/** A caller gets the outcome of its command as it was when `apply` ended, whatever later commands do. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { runInNewContext } from "node:vm";
import { Rejection } from "../errors.ts";
import { Cluster, Sentence, text, url } from "../testing/cluster.ts";

/** Returns the outcomes of three simultaneous deposits of 10. `deposit` gets the new balance, and acts as `apply`. */
async function outcomesOf(deposit, optionsOf = (_n: number) => ({})) {
  let deposits = 0;
  const make = () => Object.assign(new Sentence(), { apply: () => deposit(10 * ++deposits) });
  const cluster = await Cluster.of([1], { members: { 1: url(1) }, make });
  const calls = [0, 1, 2].map((n) => cluster.at(1).propose(text("a"), optionsOf(n)));
  return cluster.world.until(Promise.all(calls.map((call) => call.catch((error) => error))));
}

describe("replicate/results", () => {
  const setField = (state, balance) => Object.assign(state, { balance });
  const setFirst = (state, balance) => Object.assign(state, { 0: balance });
  for (const [name, create, set] of [
    ["a plain object", () => ({}), setField],
    ["an object without a prototype", () => Object.create(null), setField],
    ["an object of another realm", runInNewContext("() => ({})"), setField],
    ["an object with the key __proto__", () => JSON.parse('{"__proto__":{"a":1}}'), setField],
    ["an array", () => [], setFirst],
    ["an array with fields", () => /(?<word>a)/.exec("a"), (state, balance) => setField(state.groups, balance)],
    ["a Map", () => new Map([["ann", {}]]), (state, balance) => setField(state.get("ann"), balance)],
    ["a Set", () => new Set(), (state, balance) => [state.clear(), state.add(balance)]],
    ["a Date", () => new Date(0), (state, balance) => state.setTime(balance)],
    ["a Buffer", () => Buffer.alloc(1), setFirst],
    ["a Float64Array", () => new Float64Array(1), setFirst],
  ])
    it(`copies ${name}, also inside another result`, async () => {
      const changed = (state, balance) => [set(state, balance), state][1];
      for (const wrap of [(state) => state, (state) => ({ all: [state] })]) {
        const state = create();
        assert.deepEqual(
          await outcomesOf((balance) => wrap(changed(state, balance))),
          [10, 20, 30].map((balance) => wrap(changed(create(), balance))),
        );
      }
    });

  it("keeps cycles, and copies a chain of any length", async () => {
    const account = { balance: 0 };
    let chain = account;
    for (let n = 0; n < 50_000; n++) chain = { next: chain };
    account.chain = chain;
    const [first] = await outcomesOf((balance) => setField(account, balance));
    let end = first.chain;
    while (end.next) end = end.next;
    assert.ok(end === first);
    assert.equal(first.balance, 10);
  });

  it("passes on what a copy would break", async () => {
    class Account {
      readonly #owner = "ann";
      owner = () => this.#owner;
    }
    const kept = [new Account(), new (class extends Map {})(), new (class extends Array {})(), () => 1];
    const [first] = await outcomesOf(() => kept);
    assert.ok(kept.every((value, n) => first[n] === value));
    const unreadable = Object.defineProperty({}, "balance", { enumerable: true, get: () => assert.fail() });
    assert.ok((await outcomesOf(() => unreadable)).every((result) => result === unreadable));
  });

  it("copies the fields of a rejection, which keeps its class", async () => {
    class Overdrawn extends Rejection {}
    const account = {};
    const errors = await outcomesOf((balance) => {
      throw Object.assign(new Overdrawn("no", { cause: account }), { account: setField(account, balance) });
    });
    assert.deepEqual(
      errors.map((error) => [error instanceof Overdrawn, error.account.balance, error.cause.balance]),
      [10, 20, 30].map((balance) => [true, balance, balance]),
    );
  });

  it("gives a retry the same result as the first call", async () => {
    const account = {};
    const results = await outcomesOf(
      (balance) => setField(account, balance),
      (n) => ({ id: `${n % 2}` }),
    );
    assert.deepEqual(results, [{ balance: 10 }, { balance: 20 }, { balance: 10 }]);
  });

  it("copies for the leader task, and only at the replica whose caller waits", async () => {
    const readers = [];
    const make = (id: number) => {
      let deposits = 0;
      const account = Object.defineProperty({}, "balance", {
        enumerable: true,
        get: () => readers.push(id) && 10 * deposits,
      });
      return Object.assign(new Sentence(), { apply: () => ++deposits && account });
    };
    const cluster = await Cluster.of([2, 3], { make });
    const task = Promise.withResolvers();
    await cluster.start(1, { leaderTask: task.resolve });
    await cluster.lead(1);
    const { propose } = await cluster.world.until(task.promise);
    const results = await cluster.world.until(Promise.all([propose(text("a")), propose(text("a"))]));
    for (const id of [2, 3]) await cluster.wordsAt(id);
    assert.deepEqual(
      [results, readers],
      [
        [{ balance: 10 }, { balance: 20 }],
        [1, 1],
      ],
    );
  });
});
