/** A short use of the client, for runtimes that cannot run the test suite. Once compiled it imports nothing. */
import type { Client } from "@quorate/client";

export const TOURED = "binary put,big put,binary delete; 1000000 bytes; 00ff80; locked; alive; FutureRevision";

/** Resolves to `TOURED`, and closes the client. */
export async function tour(client: Client): Promise<string> {
  try {
    const db = client.namespace(`${crypto.randomUUID()}/`);
    const watch = db.watch({ prefix: "key/" });
    await db.put("key/binary", new Uint8Array([0, 255, 128]));
    await db.put("key/big", "\u00e9".repeat(500_000));
    const binary = [...((await db.get("key/binary"))?.value ?? [])].map((byte) => byte.toString(16).padStart(2, "0"));
    const big = (await db.get("key/big"))?.value.length;
    await db.delete("key/binary");
    const events: string[] = [];
    for await (const { key, type } of watch) if (events.push(`${key.slice("key/".length)} ${type}`) === 3) break;
    const first = await db.lock("lock", { ttl: 600 });
    const isLocked = (await db.tryLock("lock")) === undefined;
    const waiting = db.lock("lock", { ttl: 600 });
    await first.release();
    const locked = isLocked && (await waiting).token > first.token ? "locked" : "not locked";
    const lease = await client.leases.grant(600);
    const alive = (await client.leases.renew(lease.lease)).ttl === 600 ? "alive" : "expired";
    const code = await db.get("key/big", { revision: 2 ** 40 }).catch((error) => error.code);
    return [events.join(), `${big} bytes`, binary.join(""), locked, alive, code].join("; ");
  } finally {
    await client.close();
  }
}
