import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { decodeUtf8 } from "@quorate/base";
import { type Answered, get, LabClient, LabCluster, startEtcd, suiteCluster } from "@quorate/harness";
import {
  ElectionService,
  encodeUtf8,
  KVService,
  type LeaderKey,
  type LeaderResponse,
  LeaseService,
  LockService,
  type ResponseHeader,
} from "@quorate/proto";
import { skipWithoutEtcd, waitUntil } from "@quorate/testkit";

const WITHIN_MS = 60_000;
const LONG_SECONDS = 600;
const NAME = encodeUtf8("job");
/** Only the leader that stops should be missed, however busy the machine is. */
const PATIENT = ["--heartbeat-interval=300", "--election-timeout=3000"];

/** Waits until a key exists: its owner then holds the lock or is queued. */
function appears(client: LabClient, key: string): Promise<true> {
  return waitUntil(`${key} is in line`, WITHIN_MS, async () => {
    const { kvs } = await client.ok(KVService.range, get(key));
    return kvs.length > 0 || undefined;
  });
}

async function grant(client: LabClient, ID: bigint, TTL: number = LONG_SECONDS): Promise<void> {
  await client.ok(LeaseService.leaseGrant, { ID, TTL });
}

describe("server/node-locks", () => {
  const cluster = suiteCluster({ mode: "inside", size: 3, flags: PATIENT });

  it("keeps the order of waiters across a leader change", async () => {
    const leader = await cluster.leader();
    const [one, other] = await cluster.followers();
    assert.ok(one !== undefined && other !== undefined);
    for (const id of [1n, 2n, 3n]) await grant(one.client, id);
    const { key } = await one.client.ok(LockService.lock, { name: NAME, lease: 1n });
    const second = one.client.ok(LockService.lock, { name: NAME, lease: 2n });
    await appears(one.client, "job/2");
    const third = other.client.ok(LockService.lock, { name: NAME, lease: 3n });
    await appears(one.client, "job/3");
    await leader.stop();
    await cluster.leader();
    await one.client.ok(LockService.unlock, { key });
    assert.equal(decodeUtf8((await second).key), "job/2");
    await other.client.ok(LockService.unlock, { key: (await second).key });
    assert.equal(decodeUtf8((await third).key), "job/3");
    await one.client.ok(LockService.unlock, { key: (await third).key });
    await cluster.boot(leader);
    await cluster.leader();
  });

  it("passes the lock to the next waiter when the holder's lease expires", async () => {
    const { client } = await cluster.leader();
    await grant(client, 4n, 1);
    await grant(client, 5n);
    await client.ok(LockService.lock, { name: NAME, lease: 4n });
    const { key } = await client.ok(LockService.lock, { name: NAME, lease: 5n });
    assert.equal(decodeUtf8(key), "job/5");
    assert.equal((await client.ok(KVService.range, get("job/4"))).kvs.length, 0);
  });
});

describe("server/node-locks, beside etcd", { skip: skipWithoutEtcd() }, () => {
  for (const { what, flags, ask } of [
    { what: "answers as etcd does", flags: [], ask: allLines },
    { what: "refuses what does not fit the quota as etcd does", flags: ["--quota-backend-bytes=1"], ask: refusedLines },
  ]) {
    it(what, async () => {
      const [etcd, ours] = await Promise.all([startEtcd(flags), LabCluster.start({ mode: "inside", size: 1, flags })]);
      const client = new LabClient(etcd.clientPort);
      try {
        const expected = await ask(client);
        assert.deepEqual(await ask(ours.members[0]!.client), expected);
      } finally {
        client.close();
        await ours.stop();
        await etcd.stop();
      }
    });
  }
});

async function allLines(client: LabClient): Promise<string[]> {
  return [...(await lockLines(client)), ...(await electionLines(client))];
}

async function refusedLines(client: LabClient): Promise<string[]> {
  const leader = { name: NAME, key: encodeUtf8("job/1"), rev: 2, lease: 7n };
  return [
    lineOf("lock", await client.call(LockService.lock, { name: NAME, lease: 0n })),
    lineOf("campaign", await client.call(ElectionService.campaign, { name: NAME, lease: 7n, value: NAME })),
    lineOf("proclaim", await client.call(ElectionService.proclaim, { leader, value: NAME })),
    lineOf("resign", await client.call(ElectionService.resign, { leader })),
  ];
}

type WithHeader = { readonly header: ResponseHeader | undefined };

/** A response as one line, without the cluster and member ids. */
function lineOf<Res extends WithHeader>(what: string, { status, response }: Answered<Res>): string {
  if (response === undefined) return `${what}: ${status.code} ${status.message}`;
  const { header, ...rest } = response;
  const text = JSON.stringify(rest, (_, value: unknown) => {
    if (value instanceof Uint8Array) return decodeUtf8(value);
    return typeof value === "bigint" ? `${value}` : value;
  });
  const ids = header?.memberId === 0n || header?.clusterId === 0n ? " without ids" : "";
  return `${what}: at ${header?.revision}${ids} ${text}`;
}

async function lockLines(client: LabClient): Promise<string[]> {
  const lines: string[] = [];
  const ask = async (what: string, lease: bigint, name = NAME): Promise<string> =>
    lineOf(what, await client.call(LockService.lock, { name, lease }));
  const lock = async (what: string, lease: bigint, name = NAME): Promise<void> => {
    lines.push(await ask(what, lease, name));
  };
  const unlock = async (key: string): Promise<void> => {
    lines.push(lineOf(`unlock ${key}`, await client.call(LockService.unlock, { key: encodeUtf8(key) })));
  };
  for (const id of [0x10n, 0x11n, 0x12n, -5n]) await grant(client, id);
  await lock("lock", 0x10n);
  await lock("lock again", 0x10n);
  // The responses to an unlock and to the waiter arrive in either order, so the waiter's line is added afterwards.
  const waiting = ask("after a wait", 0x11n);
  await appears(client, "job/11");
  // etcd reports this when the waiter's turn comes; we report it at once.
  const expiring = ask("with a lease that ends in line", 0x12n);
  await appears(client, "job/12");
  await unlock("job/10");
  lines.push(await waiting);
  await client.ok(LeaseService.leaseRevoke, { ID: 0x12n });
  await unlock("job/11");
  lines.push(await expiring);
  await lock("without a lease that is there", 0x99n);
  await lock("with a negative lease", -5n);
  await unlock("job/-5");
  await lock("without a name", 0x10n, new Uint8Array(0));
  await unlock("/10");
  await unlock("nothing");
  await unlock("");
  return lines;
}

async function electionLines(client: LabClient): Promise<string[]> {
  const lines: string[] = [];
  const name = encodeUtf8("vote");
  const observer = client.stream(ElectionService.observe);
  observer.call.send({ name });
  const note = <Res extends WithHeader>(what: string, answered: Answered<Res>): Answered<Res> => {
    lines.push(lineOf(what, answered));
    return answered;
  };
  const campaign = async (what: string, lease: bigint, value: string): Promise<LeaderKey | undefined> => {
    const request = { name, lease, value: encodeUtf8(value) };
    return note(what, await client.call(ElectionService.campaign, request)).response?.leader;
  };
  const proclaim = async (what: string, leader: LeaderKey | undefined, value: string): Promise<void> => {
    note(what, await client.call(ElectionService.proclaim, { leader, value: encodeUtf8(value) }));
  };
  const resign = async (what: string, leader: LeaderKey | undefined): Promise<void> => {
    note(what, await client.call(ElectionService.resign, { leader }));
  };
  const leader = async (what: string): Promise<void> => {
    note(what, await client.call(ElectionService.leader, { name }));
  };
  const heard: LeaderResponse[] = observer.messages;
  const told = async (count: number): Promise<void> => {
    await observer.until(count);
    lines.push(...heard.slice(count - 1).map((response) => lineOf("observed", { status: OK, response })));
  };
  await leader("nobody leads");
  const first = await campaign("campaign", 0x10n, "one");
  assert.ok(first !== undefined);
  await told(1);
  await leader("one leads");
  await campaign("campaign with another value", 0x10n, "uno");
  await told(2);
  await campaign("campaign with the same value", 0x10n, "uno");
  await proclaim("proclaim", first, "more");
  await told(3);
  await proclaim("proclaim for an earlier key", { ...first, rev: first.rev - 1 }, "x");
  await proclaim("proclaim without a key", { ...first, key: new Uint8Array(0) }, "x");
  await proclaim("proclaim without a lease that is there", { ...first, lease: 0x99n }, "x");
  await proclaim("proclaim for nobody", undefined, "x");
  const next = client.call(ElectionService.campaign, { name, lease: 0x11n, value: encodeUtf8("two") });
  await appears(client, "vote/11");
  await resign("resign from an earlier key", { ...first, rev: first.rev - 1 });
  await resign("resign from nothing", undefined);
  await resign("resign without a key", { ...first, key: new Uint8Array(0) });
  await resign("resign", first);
  const second = note("campaign after a wait", await next).response?.leader;
  await told(4);
  await resign("resign again", first);
  await resign("the last one resigns", second);
  await leader("nobody leads again");
  await proclaim("proclaim after the end", second, "x");
  observer.call.cancel();
  return lines;
}

const OK = { code: 0, message: "" } as const;
