import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { createLogger } from "@quorate/telemetry";
import { joinCluster, RetryableError } from "./register.ts";
import { refusal, registrationOf } from "./registry.ts";

const own = registrationOf("t", 1n, "m1", ["http://a:1"]);
const other = registrationOf("t", 2n, "m2", ["http://b:1"]);

/** A service in memory, whose calls fail as often as `failures` says; the other member comes while this one waits. */
function service({ size = "2", failures = [] } = {}) {
  const members = [];
  const asked = [];
  const answer = (what, work) => {
    asked.push(what);
    const failure = failures.shift();
    return failure === undefined ? Promise.resolve(work()) : Promise.reject(failure);
  };
  const add = (member) => void members.push({ ...member, createRevision: members.length + 1 });
  const client = {
    read: () => answer("read", () => ({ size, members: [...members], revision: members.length })),
    register: (member) => answer("register", () => add(member)),
    changedAfter: (revision) => answer(`changedAfter ${revision}`, () => add(other)),
  };
  return { client, asked };
}

function join(client) {
  const [lines, pauses] = [[], []];
  const logger = createLogger(
    { level: "info", format: "json" },
    { sink: { write: (line) => lines.push(line) }, wallMs: () => 0 },
  );
  const pause = (ms) => Promise.resolve(void pauses.push(ms));
  return { lines, pauses, cluster: joinCluster(client, own, { logger, pause }) };
}

describe("server/start/discovery/register", () => {
  it("registers once, waits for the others, and returns the list", async () => {
    const { client, asked } = service();
    assert.equal(await join(client).cluster, `${own.text},${other.text}`);
    assert.deepEqual(asked, ["read", "register", "read", "changedAfter 1", "read"]);
  });

  it("retries with backoff while the service is unreachable, and logs why", async () => {
    const failures = Array.from({ length: 6 }, () => new RetryableError("http://s:1: connection refused"));
    const { lines, pauses, cluster } = join(service({ size: "1", failures }).client);
    assert.equal(await cluster, own.text);
    assert.deepEqual(pauses, [1_000, 2_000, 4_000, 8_000, 8_000, 8_000]);
    assert.match(lines[0], /retry connecting to discovery service.*http:\/\/s:1: connection refused/);
  });

  it("stops retrying once it is refused", async () => {
    const failures = [refusal("etcdserver: permission denied")];
    const { client, asked } = service({ failures });
    await assert.rejects(join(client).cluster, /\(etcdserver: permission denied\)$/);
    assert.deepEqual(asked, ["read"]);
  });
});
