import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { encodeUtf8, newPutRequest } from "@quorate/proto";
import type { PageInput } from "./page-input.ts";
import { failingInput } from "./testing/page-inputs.ts";
import { type PageScript, timelinePage } from "./timeline-page.ts";

const EVIL = `</script><img src=x onerror=alert(1)>`;
const SCRIPT: PageScript = { text: "start();", sha256: "abc=" };
const failing = failingInput();

describe("sim/timeline-page", () => {
  it("escapes all text from a run", () => {
    const page = timelinePage(evilInput(), SCRIPT);
    assert.ok(!page.includes("<img"));
    assert.equal(page.match(/<\/script>/g)?.length, 2);
    assert.ok(page.includes("&#60;img src=x onerror=alert(1)&#62;"));
  });

  it("embeds the data so that it reads back the same", () => {
    const page = timelinePage(evilInput(), SCRIPT);
    const [, json] = /<script type="application\/json" id="data">(.*)<\/script>/.exec(page) ?? [];
    const data = JSON.parse(json ?? "") as { readonly items: readonly { readonly text: string }[] };
    assert.ok(data.items.some(({ text }) => text === EVIL));
  });

  it("needs nothing from elsewhere, and lets only its own script run", () => {
    const page = timelinePage(failing, SCRIPT);
    assert.ok(/default-src 'none'; style-src 'unsafe-inline'; script-src 'sha256-abc='/.test(page));
    assert.equal(/https?:\/\/(?!m\d)|\bsrc=|\bhref=|@import|\burl\((?!#)/.exec(page)?.[0], undefined);
  });

  it("summarizes a failure, and how to replay it", () => {
    const page = timelinePage(failing, SCRIPT);
    for (const part of [
      "C1 (strict serializability) stale read",
      "1 promise broken",
      "npm run sim",
      "agrees with real time",
    ])
      assert.ok(page.includes(part), part);
    assert.match(page, /client \d+ asked m\d, called \d+\.\d+ s/);
    assert.match(page, /\d m?s after that had returned/);
    assert.match(page, /4\.000 s<\/b><span>the leader \(m\d\) alone for 2\.5 s/);
  });

  it("has no summary without a violation", () => {
    const page = timelinePage({ ...failing, violations: [] }, SCRIPT);
    assert.ok(/all promises kept/.test(page));
    assert.ok(!page.includes("What was promised"));
  });

  it("refuses a script that would end its own element", () => {
    assert.throws(() => timelinePage(failing, { text: `"</script>"`, sha256: "" }));
  });
});

/** A run in which every text is hostile. */
function evilInput(): PageInput {
  const [operation] = failing.history.operations;
  const [violation] = failing.violations;
  assert.ok(operation !== undefined && violation !== undefined);
  const request = newPutRequest({ key: encodeUtf8(EVIL.slice(9)), value: encodeUtf8(EVIL.slice(9)) });
  return {
    ...failing,
    title: EVIL,
    replay: EVIL,
    events: [...failing.events, { ms: 1, lane: "m1", kind: "install", text: EVIL }],
    history: { ...failing.history, operations: [{ ...operation, call: { kind: "put", request } }] },
    violations: [{ ...violation, rule: EVIL, sentence: EVIL, operations: [0] }],
  };
}
