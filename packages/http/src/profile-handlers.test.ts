import assert from "node:assert/strict";
import { describe, it } from "node:test";
import type { HandlerResponse } from "./handler.ts";
import { nodeProfiler } from "./node-profiler.ts";
import { type Profiler, profileHandlers } from "./profile-handlers.ts";

/** The response of a path, which is asynchronous for profiles. */
function ask(profiler: Profiler, path: string): Promise<HandlerResponse> {
  const url = new URL(path, "http://a/debug/pprof/");
  const handler = new Map(profileHandlers(profiler, ["quorate", "--name=a"])).get(url.pathname);
  assert.ok(handler !== undefined, path);
  const head = { method: "GET", target: path, path: url.pathname, query: url.searchParams, host: "a", isSecure: false };
  return new Promise((resolve) => handler({ ...head, header: () => undefined, body: new Uint8Array(0) }, resolve));
}

const textOf = ({ body }: HandlerResponse): string => (typeof body === "string" ? body : Buffer.from(body).toString());

describe("http/profile-handlers", () => {
  it("lists the available profiles, and explains the missing ones", async () => {
    const profiler: Profiler = { cpu: () => {}, heap: (done) => done("{}") };
    assert.match(textOf(await ask(profiler, "./")), /href="profile\?seconds=30"/);
    assert.equal(textOf(await ask(profiler, "cmdline")), "quorate\0--name=a");
    const trace = await ask(profiler, "trace");
    assert.deepEqual([trace.status, textOf(trace)], [404, "trace: Node has no such profile; see /debug/pprof/\n"]);
    for (const seconds of ["0", "-1", "x", "301", ""]) {
      assert.equal((await ask(profiler, `profile?seconds=${seconds}`)).status, 400, seconds);
    }
  });

  it("makes the profiles that Node's tools open, one at a time", async (t) => {
    // A running profile does not keep the process alive.
    const alive = setInterval(() => {}, 1_000);
    t.after(() => clearInterval(alive));
    const failures: string[] = [];
    const profiler = nodeProfiler((message) => failures.push(message));
    const [first, second] = await Promise.all([
      ask(profiler, "profile?seconds=0.01"),
      ask(profiler, "profile?seconds=0.01"),
    ]);
    assert.deepEqual([first.status, second.status], [200, 500]);
    const cpu = JSON.parse(textOf(first)) as Record<string, unknown>;
    assert.ok(Array.isArray(cpu["nodes"]) && Array.isArray(cpu["timeDeltas"]));
    assert.equal((await ask(profiler, "profile?seconds=0.01")).status, 200, "the next one is made again");
    const heap = JSON.parse(textOf(await ask(profiler, "heap"))) as Record<string, unknown>;
    assert.ok(heap["head"] !== undefined && Array.isArray(heap["samples"]));
    assert.deepEqual(failures, []);
  });
});
