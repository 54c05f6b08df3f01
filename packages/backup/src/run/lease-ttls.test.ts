import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 } from "@quorate/base";
import { newKeyValue } from "@quorate/proto";
import type { Change } from "../folder/block.ts";
import { type GrantedTtl, LeaseTtls } from "./lease-ttls.ts";

/** `a7` puts the key `a` with lease 7, and `a` deletes it. */
function changeOf(text: string, revision: number): Change {
  const key = bytesFromLatin1(text.replace(/\d+$/, ""));
  const kv = newKeyValue({ key, lease: BigInt(text.slice(key.length)) });
  const event =
    key.length < text.length ? ({ type: "put", kv, ttl: undefined } as const) : ({ type: "delete", key } as const);
  return { revision, receivedMs: 0, events: [event] };
}

async function ttlsOf(texts: readonly string[], grantedTtl: GrantedTtl): Promise<unknown[]> {
  const [leases, requested] = [new LeaseTtls(grantedTtl), texts.map(changeOf)];
  for (const change of requested) leases.request(change);
  const { changes, error } = await leases.addTo(requested);
  const ttls = changes.map(({ events: [event] }) => (event?.type === "put" ? event.ttl : "-"));
  return error === undefined ? ttls : [...ttls, error.message];
}

describe("backup/lease-ttls", () => {
  it("looks up every lease of a burst, with a bound on the calls in flight", async () => {
    const ids = Array.from({ length: 6_000 }, (_, i) => i + 1);
    let [inFlight, most] = [0, 0];
    const grantedTtl = async (lease: bigint): Promise<number> => {
      most = Math.max(most, ++inFlight);
      await new Promise(setImmediate);
      inFlight--;
      return Number(lease);
    };
    assert.deepEqual(
      await ttlsOf(
        ids.map((id) => `${id}/${id}`),
        grantedTtl,
      ),
      ids,
    );
    assert.equal(most, 800);
  });

  it("uses a TTL again only while a key shows that the lease is the same", async () => {
    let lookups = 0;
    const ttls = await ttlsOf("a7 b7 a7 b c7 a a7 a0 c7 c8 d7".split(" "), async () => ++lookups);
    assert.deepEqual(ttls, [1, 1, 1, "-", 1, "-", 2, undefined, 3, 4, 5]);
  });

  it("ends before the first put whose lookup has failed, but not at a lease that has ended", async () => {
    const grantedTtl: GrantedTtl = async (lease) => (lease === 8n ? assert.fail("no") : undefined);
    assert.deepEqual(await ttlsOf(["a7", "b", "c8", "d0"], grantedTtl), [undefined, "-", "no"]);
  });
});
