import assert from "node:assert/strict";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { asCachedScript, withBuiltinsOnFirstUse } from "./member-script.ts";

test("a seldom used module is loaded where it is used, unless a local name hides its export", () => {
  const loaded = [];
  const getBuiltinModule = (name) => {
    loaded.push(name);
    return { connect: () => "connected" };
  };
  const bundle = `const { connect: connect2 } = process.getBuiltinModule("node:tls");
globalThis.hidden = (connect2) => ({ connect2 });
globalThis.dial = () => connect2();`;
  const context = { process: { getBuiltinModule } };
  runInNewContext(withBuiltinsOnFirstUse(bundle), context);
  assert.deepEqual([context.hidden(1).connect2, loaded], [1, []]);
  assert.deepEqual([context.dial(), loaded], ["connected", ["node:tls"]]);
});

test("a script is given its import.meta and its import", async () => {
  const context = {};
  const program = runInNewContext(asCachedScript("globalThis.found = await import(import.meta.url);"), context);
  await program({ url: "here" }, async (specifier) => `loaded from ${specifier}`);
  assert.equal(context.found, "loaded from here");
});
