import assert from "node:assert/strict";
import childProcess, { spawnSync } from "node:child_process";
import crypto, { randomBytes } from "node:crypto";
import fs, { existsSync } from "node:fs";
import http from "node:http";
import net from "node:net";
import { describe, it } from "node:test";
import timers, { setTimeout as importedTimeout } from "node:timers";
import { SealedWorldError, sealed } from "./node-sealed-world.ts";

const here = import.meta.filename;
const nothing = (): void => {};

/** Calls that work outside a sealed run, by the name in the error message. */
const USES: Readonly<Record<string, () => unknown>> = {
  Date: () => new Date(0),
  "Date.now": () => Date.now(),
  "performance.now": () => performance.now(),
  "process.hrtime": () => process.hrtime(),
  "process.nextTick": () => process.nextTick(nothing),
  "Math.random": () => Math[("rand" + "om") as "random"](),
  setTimeout: () => clearTimeout(setTimeout(nothing, 0)),
  setInterval: () => clearInterval(setInterval(nothing, 1000)),
  setImmediate: () => clearImmediate(setImmediate(nothing)),
  queueMicrotask: () => queueMicrotask(nothing),
  "timers.setTimeout": () => timers.clearTimeout(timers.setTimeout(nothing, 0)),
  "crypto.randomBytes": () => crypto.randomBytes(1),
  "crypto.randomUUID": () => globalThis.crypto.randomUUID(),
  "crypto.getRandomValues": () => globalThis.crypto.getRandomValues(new Uint8Array(1)),
  "fs.existsSync": () => fs.existsSync(here),
  "fs.readFileSync": () => fs.readFileSync(here),
  "fs.promises.stat": () => fs.promises.stat(here),
  "net.isIP": () => net.isIP("::1"),
  "http.createServer": () => http.createServer(),
  "child_process.spawnSync": () => childProcess.spawnSync(process.execPath, ["--version"]),
};

/** Named ESM imports are sealed too. */
const IMPORTED: Readonly<Record<string, () => unknown>> = {
  "fs.existsSync": () => existsSync(here),
  "crypto.randomBytes": () => randomBytes(1),
  "timers.setTimeout": () => clearTimeout(importedTimeout(nothing, 0)),
  "child_process.spawnSync": () => spawnSync(process.execPath, ["--version"]),
};

describe("sim/node-sealed-world", () => {
  for (const [kind, uses] of Object.entries({ "as a property": USES, imported: IMPORTED })) {
    for (const [name, use] of Object.entries(uses)) {
      it(`throws for ${name} ${kind} inside, and not before and after`, () => {
        assert.doesNotThrow(use);
        assert.throws(() => sealed(use), { message: `the simulated code asked for ${name}`, code: "SEALED_WORLD" });
        assert.doesNotThrow(use);
      });
    }
  }

  it("restores the original functions", () => {
    const before = [Date, setTimeout, fs.readFileSync, performance.now, existsSync] as unknown[];
    sealed(nothing);
    const after = [Date, setTimeout, fs.readFileSync, performance.now, existsSync] as unknown[];
    assert.ok(before.every((each, i) => each === after[i]));
    assert.ok(!Object.hasOwn(performance, "now"));
  });

  it("returns what the run returns, and rethrows what it throws", () => {
    assert.equal(
      sealed(() => 7),
      7,
    );
    assert.throws(
      () =>
        sealed(() => {
          throw new TypeError("its own");
        }),
      { name: "TypeError", message: "its own" },
    );
    assert.equal(typeof Date.now(), "number");
  });

  it("stays sealed after a nested run", () => {
    sealed(() => {
      sealed(nothing);
      assert.throws(() => Date.now(), SealedWorldError);
    });
    assert.equal(typeof Date.now(), "number");
  });

  it("refuses an async run", () => {
    assert.throws(() => sealed(() => Promise.resolve(1)), /does not wait/);
  });

  it("lets a function that was captured while sealed work afterwards", () => {
    const taken = sealed(() => fs.existsSync);
    assert.equal(taken(here), true);
  });
});
