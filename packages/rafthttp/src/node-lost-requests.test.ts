/** Requests whose connections die silently, and slow ones that must not be taken for them. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { describe, it } from "node:test";
import { MessageType, newMessage, newSnapshot } from "@quorate/proto";
import { PeerLab, SlowLink, until } from "@quorate/testkit";
import { createDialer, exchange } from "./node-request.ts";

const limits = { readTimeoutMs: 300 };
const SNAPSHOT = newMessage({ type: MessageType.MsgSnap, from: 1n, to: 2n, snapshot: newSnapshot() });
const CHUNK = new Uint8Array(100_000);
const WITHIN_MS = 30_000;

function labFor(t) {
  const lab = new PeerLab();
  t.after(() => lab.stop());
  return lab;
}

/** A sender, and a receiver behind a relay. The test may replace the functions of `sink`. */
async function pair(t) {
  const [link, lab] = [new SlowLink({}, t), labFor(t)];
  const seen = { ends: [], inquiries: 0 };
  const sink = { write() {}, commit: () => seen.ends.push("commit"), abort: () => seen.ends.push("abort") };
  const from = await lab.start({ id: 1n, limits });
  const to = await lab.start({ id: 2n, limits, snapshots: { openSink: async () => sink } });
  to.server.on("request", ({ url }) => url.startsWith("/quorate/requests/") && seen.inquiries++);
  from.transport.addPeer(2n, [`http://127.0.0.1:${await link.open(to.port)}`]);
  to.join(from);
  return { link, from, to, sink, seen };
}

async function outcomeOf(from, chunks) {
  from.transport.sendSnapshot(SNAPSHOT, chunks);
  await until(() => from.raft.snapshots.length > 0, "the end of the transfer", WITHIN_MS);
  return from.raft.snapshots.pop().status;
}

const chunks = (count) => Array(count).fill(CHUNK);

describe("rafthttp: lost requests", { concurrency: true }, () => {
  it("gives up a snapshot whose connection is forgotten halfway, and sends the next", async (t) => {
    const { link, from, sink, seen } = await pair(t);
    sink.write = () => seen.ends.length === 0 && link.forget("POST /raft/snapshot");
    assert.equal(await outcomeOf(from, chunks(1_000)), "failure");
    assert.equal(await outcomeOf(from, chunks(2)), "finish");
    assert.deepEqual(seen.ends, ["abort", "commit"]);
  });

  it("gives up a snapshot whose response is lost", async (t) => {
    const { link, from, sink } = await pair(t);
    sink.commit = () => link.forget("POST /raft/snapshot");
    assert.equal(await outcomeOf(from, chunks(2)), "failure");
  });

  it("gives up at a receiver that knows no inquiries and reads nothing", async (t) => {
    const lab = labFor(t);
    const from = await lab.start({ id: 1n, limits: { readTimeoutMs: 50 } });
    const etcd = await lab.serve(({ method }, response) => method === "GET" && response.writeHead(404).end());
    from.transport.addPeer(2n, [etcd.url]);
    assert.equal(await outcomeOf(from, chunks(1_000)), "failure");
  });

  it("discards the snapshot of a sender that has vanished", async (t) => {
    const { link, from, sink, seen } = await pair(t);
    sink.write = () => link.forget();
    from.transport.sendSnapshot(SNAPSHOT, chunks(1_000));
    await until(() => seen.ends.length > 0, "the receiver gives up", WITHIN_MS);
    assert.deepEqual(seen.ends, ["abort"]);
  });

  it("closes the connection of a message whose body has stopped", async (t) => {
    const { link, from, to } = await pair(t);
    const requests = [];
    to.server.on("request", (request) => request.url === "/raft" && requests.push(request) && link.forget());
    link.shape = { bytesPerSecond: 10_000 };
    from.transport.send([{ ...SNAPSHOT, snapshot: newSnapshot({ data: CHUNK }) }]);
    await until(() => requests[0]?.socket.destroyed, "the receiver gives up", WITHIN_MS);
  });

  for (const step of ["write", "commit"]) {
    it(`waits for a receiver whose ${step} takes long`, async (t) => {
      const { from, sink, seen } = await pair(t);
      sink[step] = () => until(() => seen.inquiries > 6, "several inquiries", WITHIN_MS);
      assert.equal(await outcomeOf(from, chunks(200)), "finish");
    });
  }

  it("waits while buffers hide the progress of a thin link", async (t) => {
    const { link, from, sink, seen } = await pair(t);
    link.shape = { bytesPerSecond: 50_000, only: "/raft/snapshot" };
    sink.write = () => seen.inquiries > 6 && Object.assign(link, { shape: {} });
    assert.equal(await outcomeOf(from, chunks(20)), "finish");
  });

  it("loses only one request when all idle connections are forgotten", async (t) => {
    const link = new SlowLink({}, t);
    const peer = await labFor(t).serve((_request, response) => response.end());
    const url = `http://127.0.0.1:${await link.open(peer.port)}`;
    const dialer = createDialer(undefined, WITHIN_MS);
    t.after(() => dialer.close());
    const get = () => exchange(dialer, { method: "GET", url, path: "/", headers: {}, deadlineMs: WITHIN_MS });
    await Promise.all([get(), get(), get()]);
    assert.equal(link.forget(), 3);
    const lost = dialer.open(url, { path: "/" }, false).end();
    await once(lost, "finish");
    await new Promise((closed) =>
      lost
        .on("error", () => {})
        .on("close", closed)
        .destroy(),
    );
    assert.equal((await get()).status, 200);
  });
});
