import assert from "node:assert/strict";
import { once } from "node:events";
import * as http from "node:http";
import * as http2 from "node:http2";
import { describe, it } from "node:test";
import { nodeTimers } from "@quorate/http";
import { request, until } from "@quorate/testkit";
import { HOST, openHttpLab } from "../testing/node-http-lab.ts";

const ALL_BYTES = Uint8Array.from({ length: 256 }, (_, i) => i);
/** Encodes every byte, so that nothing on the way normalizes the path. */
const pathOf = (key) =>
  `/kv/${Array.from(Buffer.from(key), (byte) => `%${byte.toString(16).padStart(2, "0")}`).join("")}`;

/** Segments that fetch normalizes, however they are encoded. */
const isFolder = (key) => [".", ".."].includes(Buffer.from(key).toString());

async function open(t, options) {
  const lab = await openHttpLab(t, options);
  const ask = async (method, path, { body, ...headers } = {}) => {
    const response = await fetch(`http://${HOST}:${lab.port}${path}`, { method, headers, body });
    const bytes = new Uint8Array(await response.arrayBuffer());
    const text = Buffer.from(bytes).toString();
    return { status: response.status, headers: response.headers, bytes, text };
  };
  const put = async (path, body, headers = {}) => {
    const { status, headers: answered, text } = await ask("PUT", path, { body, ...headers });
    assert.equal(status, 204, text);
    return answered.get("etag");
  };
  const list = async (path) => JSON.parse((await ask("GET", path)).text);
  return { lab, ask, put, list };
}

/** Server-sent events of a path, as a browser reads them. */
function listen(t, lab, path, headers = {}) {
  const source = { text: "", lastEventId: "", events: [], isOver: false, status: 0, close: () => outgoing.destroy() };
  const outgoing = http.get({ host: HOST, port: lab.port, path, headers, agent: false }, (response) => {
    source.status = response.statusCode;
    source.type = response.headers["content-type"];
    response.setEncoding("utf8").on("data", (chunk) => {
      source.text += chunk;
      const blocks = source.text.split("\n\n");
      source.text = blocks.pop();
      for (const block of blocks) {
        const fields = Object.fromEntries(block.split("\n").map((line) => line.split(/: (.*)/s)));
        source.lastEventId = fields.id ?? source.lastEventId;
        if (fields.data !== undefined) source.events.push({ event: fields.event, ...JSON.parse(fields.data) });
      }
    });
    response.on("close", () => (source.isOver = true)).on("error", () => {});
  });
  outgoing.on("error", () => {});
  t.after(() => outgoing.destroy());
  return source;
}

describe("fronts/node-rest", () => {
  it("has a path for every key, and returns every value unchanged", async (t) => {
    const { lab, ask, put, list } = await open(t);
    const names = ["/registry/a", "a//b", "a/../b", "a/./b", "ü", "a+b", "a b", "a?b#c", "%41", "/", "\0", ".", ".."];
    const keys = [ALL_BYTES, Uint8Array.of(0xff), ...names.map((name) => Buffer.from(name))];
    const write = (key) => (isFolder(key) ? putRaw(lab, key) : put(pathOf(key), key));
    const read = (key) => (isFolder(key) ? raw(lab, key) : ask("GET", pathOf(key)));
    await Promise.all(keys.map(write));
    const answers = await Promise.all(keys.map(read));
    assert.deepEqual(
      answers.map(({ status, bytes }) => [status, Buffer.from(bytes)]),
      keys.map((key) => [200, Buffer.from(key)]),
    );
    const { kvs, count } = await list("/kv/?prefix");
    assert.equal(count, String(keys.length));
    const told = kvs.map((kv) => [
      Buffer.from(kv.key ?? kv.key_base64, kv.key === undefined ? "base64" : "utf8"),
      Buffer.from(kv.value ?? kv.value_base64, kv.value === undefined ? "base64" : "utf8"),
    ]);
    const sorted = keys.map((key) => Buffer.from(key)).sort(Buffer.compare);
    assert.deepEqual(
      told,
      sorted.map((key) => [key, key]),
    );
    await put("/kv//slash", "1");
    assert.equal((await ask("GET", "/kv/%2Fslash")).text, "1");
    assert.equal((await ask("GET", "/kv/slash")).text, '{"code":5,"message":"key \\"slash\\" not found"}\n');
  });

  it("responds with the value as the body and its metadata in headers", async (t) => {
    const { lab, ask, put } = await open(t);
    await lab.ok("/v3/lease/grant", { TTL: "60", ID: 255 });
    const first = await put("/kv/a", "<b>1</b>");
    const etag = await put("/kv/a?lease=0xff", "<b>2</b>");
    await put("/kv/b", "");
    const expected = {
      "content-type": "application/octet-stream",
      "x-content-type-options": "nosniff",
      "cache-control": "no-cache",
      etag: '"3"',
      "kv-revision": "4",
      "kv-create-revision": "2",
      "kv-mod-revision": "3",
      "kv-version": "2",
      "kv-lease": "255",
      "content-length": "8",
    };
    for (const method of ["GET", "HEAD"]) {
      const { status, headers, text } = await ask(method, "/kv/a");
      assert.deepEqual([status, text], [200, method === "GET" ? "<b>2</b>" : ""]);
      for (const [name, value] of Object.entries(expected)) assert.equal(headers.get(name), value, name);
    }
    assert.deepEqual([first, etag], ['"2"', '"3"']);
    assert.equal((await ask("GET", "/kv/a?rev=2&serializable")).text, "<b>1</b>");
    assert.deepEqual([(await ask("GET", "/kv/b")).status, (await ask("GET", "/kv/b")).text], [200, ""]);
    const missing = await ask("GET", "/kv/c");
    assert.deepEqual([missing.status, missing.headers.get("kv-revision")], [404, "4"]);
    await lab.ok("/v3/kv/compaction", { revision: "4" });
    assert.equal((await ask("GET", "/kv/a?rev=2")).status, 410);
  });

  it("supports conditional reads and writes, and reports the key's state if a condition fails", async (t) => {
    const { ask, put } = await open(t);
    await put("/kv/a", "1", { "If-None-Match": "*" });
    for (const { method, path = "/kv/a", status, ...headers } of [
      { method: "GET", "If-None-Match": '"2"', status: 304 },
      { method: "GET", "If-None-Match": 'W/"2", "9"', status: 304 },
      { method: "GET", "If-None-Match": '"1"', status: 200 },
      { method: "GET", "If-Match": '"1"', status: 412 },
      { method: "GET", path: "/kv/b", "If-None-Match": "*", status: 404 },
      { method: "GET", path: "/kv/b", "If-Match": '"2"', status: 404 },
      { method: "DELETE", path: "/kv/b", "If-Match": '"2"', status: 404 },
      { method: "GET", "If-None-Match": ', "1", ,"2",', status: 304 },
      { method: "GET", Range: "bytes=0-0", status: 200 },
      { method: "PUT", "If-None-Match": "*", status: 412 },
      { method: "PUT", "If-Match": '"1"', status: 412 },
      { method: "PUT", "If-Match": 'W/"2"', status: 412 },
      { method: "PUT", "If-Match": '"x"', status: 412 },
      { method: "PUT", "If-None-Match": '"1", "2"', status: 412 },
      { method: "DELETE", "If-Match": '"3"', status: 412 },
    ]) {
      const answer = await ask(method, path, headers);
      const name = `${method} ${JSON.stringify(headers)}`;
      assert.deepEqual([answer.status, answer.headers.get("etag")], [status, status === 404 ? null : '"2"'], name);
    }
    assert.equal((await ask("PUT", "/kv/b", { "If-Match": "*" })).headers.get("etag"), null);
    assert.equal(await put("/kv/a", "2", { "If-Match": '"2"' }), '"3"');
    assert.equal(await put("/kv/a", "3", { "If-Match": "*", "If-None-Match": '"2"' }), '"4"');
    const deleted = await ask("DELETE", "/kv/a", { "If-Match": '"4"' });
    assert.deepEqual([deleted.status, deleted.headers.get("kv-revision")], [204, "5"]);
    assert.equal((await ask("DELETE", "/kv/a")).status, 404);
    assert.equal((await ask("DELETE", "/kv/a", { "If-None-Match": '"1"' })).status, 404);
  });

  it("lists keys by their prefix, page by page, at one revision", async (t) => {
    const { ask, put, list } = await open(t);
    const names = ["p/", "p/+", "p/a b", "p/ü", "p/\u{10ffff}"];
    for (const name of [...names, "p", "q"]) await put(`/kv/${encodeURIComponent(name)}`, name);
    const { header } = await list("/kv/p/?prefix&limit=1");
    await put("/kv/p%2Fz", "later");
    const found = [];
    for (let after = "", more = true; more; after = `&after=${encodeURIComponent(found.at(-1))}`) {
      const page = await list(`/kv/p/?prefix&keys&limit=2&rev=${header.revision}${after}`);
      assert.ok(page.kvs.every((kv) => kv.value === undefined));
      found.push(...page.kvs.map(({ key }) => key));
      more = page.more === true;
    }
    assert.deepEqual(found, names);
    assert.deepEqual((await list("/kv/%FF?prefix")).kvs, undefined);
    assert.equal(JSON.parse((await ask("DELETE", "/kv/p?prefix")).text).deleted, "7");
    assert.deepEqual(
      (await list("/kv/?prefix")).kvs.map(({ key }) => key),
      ["q"],
    );
    const refused = await ask("DELETE", "/kv/?prefix");
    assert.deepEqual([refused.status, /add yes/.test(refused.text)], [400, true], refused.text);
    assert.equal((await ask("DELETE", "/kv/?prefix&yes=false")).status, 400);
    assert.equal((await ask("DELETE", "/kv/none?prefix&yes")).status, 200);
    assert.equal(JSON.parse((await ask("DELETE", "/kv/?prefix&yes")).text).deleted, "1");
  });

  it("rejects invalid requests with a message that says what is expected", async (t) => {
    const { ask, put } = await open(t, { limits: { maxRequestBytes: 1_000 } });
    for (const [method, path, status, message, headers] of [
      ["GET", "/kv/", 400, /key is not provided/],
      ["GET", "/kv/a?prefx", 400, /unknown parameter "prefx"; expected prefix, /],
      ["GET", "/kv/a?limit=2", 400, /unknown parameter "limit"/],
      ["GET", "/kv/a?rev=x", 400, /rev must be a positive integer/],
      ["GET", "/kv/a?rev=99", 400, /future revision/],
      ["GET", "/kv/a?rev=1&rev=2", 400, /duplicate parameter rev/],
      ["GET", "/kv/a?prefix=perhaps", 400, /true, false or empty/],
      ["GET", "/kv/a?prefix&after=b", 400, /a key with the prefix/],
      ["GET", "/kv/a?after=%zz", 400, /hexadecimal/],
      ["GET", "/kv/a", 400, /a quoted ETag/, { "If-None-Match": "5" }],
      ["GET", "/kv/a?watch", 400, /Last-Event-ID/, { "Last-Event-ID": "x" }],
      ["GET", "/kv/a", 400, /Grpc-Timeout/, { "Grpc-Timeout": "5" }],
      ["PUT", "/kv/a?prefix", 400, /unknown parameter "prefix"; expected lease, ttl$/],
      ["PUT", "/kv/a?ttl=0", 400, /ttl must be a positive integer/],
      ["PUT", "/kv/a?ttl=30s", 400, /ttl must be a positive integer/],
      ["PUT", "/kv/a?ttl=99999999999", 400, /too large lease TTL/],
      ["PUT", "/kv/a?ttl=5&lease=7", 400, /either lease or ttl/],
      ["GET", "/kv/a?initial", 400, /unknown parameter "initial"/],
      ["GET", "/kv/a?watch&initial&rev=1", 400, /either initial or rev/],
      ["PUT", "/kv/a?lease=7fff", 400, /hexadecimal with 0x/],
      ["PUT", "/kv/a?lease=7", 404, /lease not found/],
      ["PUT", "/kv/a", 400, /one ETag/, { "If-Match": '"1", "2"' }],
      ["PUT", "/kv/a", 413, /exceeds 1000 bytes/, { body: "x".repeat(1_001) }],
      ["DELETE", "/kv/a?prefix", 400, /not a prefix/, { "If-Match": "*" }],
      ["PUT", "/kv/a", 400, /Content-Range is not supported/, { body: "x", "Content-Range": "bytes 0-0/5" }],
      ["DELETE", "/kv/a", 400, /Content-Range is not supported/, { "Content-Range": "bytes 0-0/5" }],
      ["PUT", "/kv/a", 415, /Content-Encoding is not supported/, { body: "x", "Content-Encoding": "identity, GZIP" }],
      ["PUT", "/kv/a?lease=9223372036854775808", 400, /range of int64/],
      ["PUT", "/kv/a?lease=-7", 404, /lease not found/],
      ["GET", "/kv/?watch", 400, /key is not provided/],
      ["GET", "/kv/a?prefix", 400, /not a list or a watch/, { "If-Match": '"1"' }],
      ["GET", "/kv/a?watch", 400, /not a list or a watch/, { "If-None-Match": "*" }],
      ["POST", "/kv/a", 405, /GET, HEAD, PUT, DELETE/],
      ["PATCH", "/kv/a", 405, /GET, HEAD, PUT, DELETE/],
    ]) {
      const answer = await ask(method, path, headers);
      assert.equal(answer.status, status, `${method} ${path} ${answer.text}`);
      assert.match(JSON.parse(answer.text).message, message);
      assert.equal(answer.headers.get("x-content-type-options"), "nosniff");
    }
    assert.equal((await ask("DELETE", "/kv/a?prefix=false")).status, 404);
    await put("/kv/a", "1", { "Content-Encoding": "identity" });
  });

  it("streams changes as events, and resumes after Last-Event-ID", async (t) => {
    const { lab, ask, put } = await open(t);
    const source = listen(t, lab, "/kv/a?watch&prefix");
    await until(() => source.lastEventId === "1", "the place before the first event");
    assert.deepEqual([source.status, source.type], [200, "text/event-stream"]);
    await put("/kv/a", "1\n2");
    lab.services.afterStep();
    await until(() => source.events.length === 1, "a put");
    assert.deepEqual(source.events, [
      { event: "put", key: "a", create_revision: "2", mod_revision: "2", version: "1", value: "1\n2" },
    ]);
    source.close();
    await until(() => lab.services.pump.size === 0, "the watch ends with its client");
    await put("/kv/ab", Uint8Array.of(0xff));
    await ask("DELETE", "/kv/a?prefix");
    const next = listen(t, lab, "/kv/a?watch&prefix&rev=1", { "Last-Event-ID": source.lastEventId });
    await until(() => next.events.length === 3, "what happened meanwhile");
    assert.equal(next.events[0].value_base64, "/w==");
    assert.deepEqual(next.events.slice(1), [
      { event: "delete", key: "a", mod_revision: "4" },
      { event: "delete", key: "ab", mod_revision: "4" },
    ]);
    assert.equal(next.lastEventId, "4");
  });

  it("sends the progress of an idle watch, so that its resume position is not compacted", async (t) => {
    const ticks = [];
    const every = (_ms, tick) => {
      ticks.push(tick);
      return () => {};
    };
    const { lab, put } = await open(t, { timers: { ...nodeTimers, every } });
    const source = listen(t, lab, "/kv/a?watch");
    await until(() => source.lastEventId === "1", "the watch");
    await put("/kv/b", "1");
    lab.services.afterStep();
    for (const tick of ticks) tick();
    await until(() => source.lastEventId === "2", "its place");
    assert.deepEqual(source.events, []);
  });

  it("reports a compacted resume position, and resumes at the oldest revision", async (t) => {
    const { lab, put } = await open(t);
    for (const value of ["1", "2", "3"]) await put("/kv/a", value);
    await lab.ok("/v3/kv/compaction", { revision: "3" });
    const late = listen(t, lab, "/kv/a?watch&rev=2");
    await until(() => late.isOver, "the end");
    assert.deepEqual([late.events, late.lastEventId], [[{ event: "compacted", compact_revision: "3" }], "2"]);
    const next = listen(t, lab, "/kv/a?watch&rev=2", { "Last-Event-ID": late.lastEventId });
    await until(() => next.events.length === 2, "what is left");
    assert.deepEqual(
      next.events.map(({ value }) => value),
      ["2", "3"],
    );
  });

  it("buffers little for a client that does not read, and sends everything once it does", async (t) => {
    const { lab, put } = await open(t);
    const outgoing = http.get({ host: HOST, port: lab.port, path: "/kv/a?watch", agent: false });
    t.after(() => outgoing.destroy());
    const [response] = await once(outgoing, "response");
    const count = 200;
    const value = "x".repeat(100_000);
    for (let i = 0; i < count; i++) {
      await put("/kv/a", value);
      lab.services.afterStep();
    }
    const { eventsSent } = lab.services.pump;
    assert.ok(eventsSent < count, `${eventsSent} events were sent`);
    let versions = "";
    response.setEncoding("utf8").on("data", (chunk) => (versions += chunk.replaceAll("x", "")));
    await until(() => versions.includes(`"version":"${count}"`), "the last event");
    const told = Array.from(versions.matchAll(/"version":"(\d+)"/g), ([, version]) => Number(version));
    assert.deepEqual(
      told,
      Array.from({ length: count }, (_, i) => i + 1),
    );
  });

  it("puts a key with a TTL, and leaves no lease if the put is refused", async (t) => {
    const { lab, ask } = await open(t);
    const { lessor } = lab.member.machine.parts;
    const { status, headers } = await ask("PUT", "/kv/a?ttl=30", { body: "1", "If-None-Match": "*" });
    assert.deepEqual([status, headers.get("etag"), headers.get("kv-ttl")], [204, '"2"', "30"]);
    assert.equal((await ask("GET", "/kv/a")).headers.get("kv-lease"), headers.get("kv-lease"));
    assert.equal((await ask("PUT", "/kv/a?ttl=30", { body: "2", "If-None-Match": "*" })).status, 412);
    assert.equal((await ask("PUT", "/kv/?ttl=30", { body: "2" })).status, 400);
    assert.equal((await ask("PUT", "/kv/a", { body: "2", "Grpc-Timeout": "1n" })).status, 504);
    lab.member.isHeld = true;
    assert.equal((await ask("PUT", "/kv/a?ttl=30", { body: "2", "Grpc-Timeout": "5m" })).status, 504);
    lab.member.release();
    await until(() => lab.member.proposed.at(-1) === "leaseRevoke" && lessor.size === 1, "the late lease's revocation");
    assert.equal((await ask("GET", "/kv/a")).text, "1");
    await lab.ok("/v3/lease/revoke", { ID: headers.get("kv-lease") });
    assert.equal((await ask("GET", "/kv/a")).status, 404);
  });

  it("keeps the lease of a failed put that was or may be applied", async (t) => {
    const { lab, ask } = await open(t);
    const { member } = lab;
    const propose = member.propose.bind(member);
    const failPuts = (code, isApplied) => {
      member.propose = (caller, body, settle) => {
        const fail = () => settle({ kind: "failed", code, revision: 2 });
        if (body.kind !== "put") propose(caller, body, settle);
        else if (isApplied) propose(caller, body, fail);
        else fail();
      };
    };
    failPuts("NoSpace", true);
    assert.equal((await ask("PUT", "/kv/a?ttl=30", { body: "1" })).status, 507);
    failPuts("Timeout", false);
    assert.equal((await ask("PUT", "/kv/a?ttl=30", { body: "2" })).status, 503);
    assert.deepEqual([(await ask("GET", "/kv/a")).text, member.machine.parts.lessor.size], ["1", 2]);
  });

  it("begins a watch with the current values, and again after a compaction", async (t) => {
    const { lab, put } = await open(t);
    const summary = ({ events }) => events.map(({ event, value, revision }) => `${event} ${value ?? revision ?? ""}`);
    for (const key of ["a/2", "a/1", "b"]) await put(`/kv/${key}`, key);
    const path = "/kv/a/?prefix&watch&initial";
    const [source, missing] = [listen(t, lab, path), listen(t, lab, "/kv/a?watch&initial")];
    await until(() => source.lastEventId === "4" && missing.lastEventId === "4", "the current values");
    await put("/kv/a/1", "new");
    lab.services.afterStep();
    await until(() => source.lastEventId === "5", "the change");
    assert.deepEqual(summary(source), ["reset ", "put a/1", "put a/2", "synced 4", "put new"]);
    assert.deepEqual(summary(missing), ["reset ", "synced 4"]);

    const resumed = listen(t, lab, path, { "Last-Event-ID": "4" });
    await until(() => resumed.lastEventId === "5", "only the change");
    assert.deepEqual(summary(resumed), ["put new"]);
    await lab.ok("/v3/kv/compaction", { revision: "5" });
    const late = listen(t, lab, path, { "Last-Event-ID": "2" });
    await until(() => late.isOver, "the end");
    assert.deepEqual([summary(late), late.lastEventId], [["compacted "], ""]);
  });

  it("reads a large prefix at one revision as the client reads, with no id before its end", async (t) => {
    const { lab, put } = await open(t);
    // Many small values make the pieces long, and then large ones follow.
    const keys = Array.from({ length: 1_000 }, (_, i) => `k${1_000 + i}`);
    const values = keys.map((_, i) => "x".repeat(i < 640 ? 1 : 150_000));
    for (const [i, key] of keys.entries()) void lab.member.put(key, values[i]);
    const outgoing = http.get({ host: HOST, port: lab.port, path: "/kv/k?prefix&watch&initial", agent: false });
    t.after(() => outgoing.destroy());
    const [response] = await once(outgoing, "response");
    await put("/kv/k1999", "later");
    lab.services.afterStep();
    assert.equal(lab.services.pump.size, 0, "the values wait for the client");
    let text = "";
    response.setEncoding("latin1").on("data", (chunk) => (text += chunk.replace(/x+/g, "")));
    await until(() => text.includes("later"), "the change");
    const [initial, changes] = text.split("event: synced\nid: 1001\n");
    assert.deepEqual(initial.match(/k\d+/g), keys);
    assert.doesNotMatch(initial, /^id:|later/m);
    assert.deepEqual(changes.match(/k\d+/g), ["k1999"]);
  });

  it("reports the loss of the quorum and its return, but no election", async (t) => {
    const { lab, put } = await open(t);
    const names = ({ events }) => events.map(({ event }) => event);
    const loseLeader = (polls) => {
      lab.member.follow(0n);
      for (let i = 0; i < polls; i++) lab.services.pollLeader();
    };
    const regainLeader = () => {
      lab.member.follow(lab.member.memberId);
      lab.services.afterStep();
    };
    const early = listen(t, lab, "/kv/a?watch");
    await until(() => early.lastEventId !== "", "the watch");
    loseLeader(2);
    regainLeader();
    loseLeader(5);
    lab.member.isHeld = true;
    const [late, listing] = [listen(t, lab, "/kv/a?watch"), listen(t, lab, "/kv/a?watch&initial")];
    await until(() => [early, late, listing].every(({ events }) => events.length > 0), "the loss");
    regainLeader();
    lab.member.release();
    await until(() => listing.lastEventId !== "", "the current values");
    await put("/kv/a", "1");
    lab.services.afterStep();
    await until(() => [early, late, listing].every(({ lastEventId }) => lastEventId === "2"), "the put");
    for (const source of [early, late]) assert.deepEqual(names(source), ["quorum-lost", "quorum-restored", "put"]);
    assert.deepEqual(names(listing), ["quorum-lost", "quorum-restored", "reset", "synced", "put"]);
  });

  it("starts a watch that has waited for a starting member", async (t) => {
    const { lab } = await open(t);
    let wasAsked = false;
    lab.member.serving = {
      get state() {
        wasAsked = true;
        return "starting";
      },
    };
    const source = listen(t, lab, "/kv/a?watch");
    await until(() => wasAsked, "the watch waits");
    lab.member.serving = { state: "serving" };
    lab.services.servingChanged();
    await until(() => source.lastEventId !== "", "the watch");
  });

  it("ends the watches of a server that stops", async (t) => {
    const { lab, ask } = await open(t);
    const source = listen(t, lab, "/kv/a?watch");
    await until(() => source.lastEventId !== "", "the watch");
    lab.services.stop();
    await until(() => source.isOver, "the end");
    assert.equal((await ask("GET", "/kv/a?watch")).status, 503);
    // A browser's EventSource reconnects only after a stream that began with 200.
    const { status, headers, text } = await ask("GET", "/kv/a?watch", { accept: "text/event-stream" });
    assert.deepEqual([status, headers.get("content-type")], [200, "text/event-stream"]);
    assert.equal(text, ": etcdserver: server stopped\n\n");
  });

  it("enforces permissions, by token or by name and password", async (t) => {
    const { lab, ask, put } = await open(t);
    await put("/kv/a/1", "1");
    await put("/kv/b", "2");
    const basic = (user) => ({ Authorization: `Basic ${Buffer.from(user).toString("base64")}` });
    const key = btoa("a/");
    for (const [path, message] of [
      ["user/add", { name: "root", password: "r" }],
      ["role/add", { name: "root" }],
      ["user/grant", { user: "root", role: "root" }],
      ["user/add", { name: "eve", password: "e:ü" }],
      ["role/add", { name: "reads a" }],
      ["role/grant", { name: "reads a", perm: { permType: "READ", key, range_end: btoa("a0") } }],
      ["user/grant", { user: "eve", role: "reads a" }],
      ["enable", {}],
    ])
      await lab.ok(`/v3/auth/${path}`, message);
    const { token } = await lab.ok("/v3/auth/authenticate", { name: "eve", password: "e:ü" });
    lab.verified.length = 0;
    for (const headers of [basic("eve:e:ü"), { Authorization: `Bearer ${token}` }]) {
      assert.equal((await ask("GET", "/kv/a/1", headers)).text, "1");
      assert.equal(JSON.parse((await ask("GET", "/kv/a/?prefix", headers)).text).count, "1");
      for (const [method, path] of [
        ["GET", "/kv/b"],
        ["GET", "/kv/?prefix"],
        ["PUT", "/kv/a/1"],
        ["PUT", "/kv/a/1?ttl=60"],
        ["DELETE", "/kv/a/1"],
        ["GET", "/kv/b?watch"],
        ["GET", "/kv/?prefix&watch&initial"],
      ])
        assert.equal((await ask(method, path, headers)).status, 403, `${method} ${path}`);
    }
    assert.equal((await ask("PUT", "/kv/a/1?ttl=60")).status, 401);
    assert.equal(lab.member.machine.parts.lessor.size, 0);
    assert.equal(lab.verified.length, 1);
    await Promise.all([1, 2, 3].map(() => ask("GET", "/kv/b", basic("root:r"))));
    assert.equal(lab.verified.length, 2);
    for (const headers of [{}, basic("eve:wrong"), basic("nobody:"), { Authorization: "Bearer x" }]) {
      const { status, headers: answered } = await ask("GET", "/kv/a/1", headers);
      assert.deepEqual([status, answered.get("www-authenticate")], [401, 'Basic realm="keys", charset="UTF-8"']);
    }
    await lab.ok(
      "/v3/auth/user/changepw",
      { name: "eve", password: "new" },
      {
        Authorization: (await lab.ok("/v3/auth/authenticate", { name: "root", password: "r" })).token,
      },
    );
    assert.equal((await ask("GET", "/kv/a/1", basic("eve:e:ü"))).status, 401);
    assert.equal((await ask("GET", "/kv/a/1", basic("eve:new"))).status, 200);
  });

  it("ends a watch when its user's access is withdrawn, and only then", async (t) => {
    const { lab, put } = await open(t);
    const basic = (name) => ({ Authorization: `Basic ${Buffer.from(`${name}:p`).toString("base64")}` });
    const key = btoa("a");
    const withdrawals = {
      deleted: ["user/delete", { name: "deleted" }],
      changed: ["user/changepw", { name: "changed", password: "new" }],
      demoted: ["user/revoke", { name: "demoted", role: "demoted" }],
      narrowed: ["role/revoke", { role: "narrowed", key }],
    };
    const names = [...Object.keys(withdrawals), "kept"];
    for (const name of [...names, "root"]) {
      await lab.ok("/v3/auth/user/add", { name, password: "p" });
      await lab.ok("/v3/auth/role/add", { name });
      await lab.ok("/v3/auth/role/grant", { name, perm: { permType: "READ", key } });
      await lab.ok("/v3/auth/user/grant", { user: name, role: name });
    }
    const anonymous = listen(t, lab, "/kv/a?watch");
    await until(() => anonymous.lastEventId !== "", "the anonymous watch");
    await lab.ok("/v3/auth/enable", {});
    lab.services.afterStep();
    await until(() => anonymous.isOver, "the end of an idle watch");

    const sources = names.map((name) => listen(t, lab, "/kv/a?watch", basic(name)));
    await until(() => sources.every(({ lastEventId }) => lastEventId !== ""), "the watches");
    const { token } = await lab.ok("/v3/auth/authenticate", { name: "root", password: "p" });
    for (const [path, message] of Object.values(withdrawals)) {
      await lab.ok(`/v3/auth/${path}`, message, { Authorization: token });
    }
    // All tokens expire.
    lab.member.machine.parts.auth.tokens.clear();
    await put("/kv/a", "secret", basic("root"));
    lab.services.afterStep();
    await until(() => sources.every(({ isOver, events }) => isOver || events.length > 0), "the event or the end");
    assert.deepEqual(
      sources.map(({ isOver, events }, i) => [names[i], isOver, events.length]),
      names.map((name) => (name === "kept" ? [name, false, 1] : [name, true, 0])),
    );
    assert.equal(lab.services.pump.size, 1);
  });

  it("sends all events of a revision that is longer than one response", async (t) => {
    const { lab, ask } = await open(t);
    const count = 3_000;
    const keys = Array.from({ length: count }, (_, i) => `${"a".repeat(1_000)}${i}`);
    for (const key of keys) void lab.member.put(key, "");
    const source = listen(t, lab, "/kv/a?watch&prefix");
    await until(() => source.lastEventId !== "", "the watch");
    await ask("DELETE", "/kv/a?prefix");
    lab.services.afterStep();
    await until(() => source.lastEventId === String(count + 2), "the end of the revision");
    assert.equal(source.events.length, count);
  });

  it("applies the port's access rules and the client's timeout", async (t) => {
    const { lab } = await open(t, { rules: { hostWhitelist: ["good"], corsOrigins: ["http://page"] } });
    assert.equal((await request(lab.port, "GET", "/kv/a")).status, 421);
    const headers = { Host: "good", Origin: "http://page" };
    const before = await request(lab.port, "OPTIONS", "/kv/a", { headers });
    assert.deepEqual([before.status, before.body], [200, ""]);
    assert.match(before.headers["access-control-allow-headers"], /authorization, if-match, if-none-match$/);
    assert.match(
      (await request(lab.port, "GET", "/kv/a", { headers })).headers["access-control-expose-headers"],
      /etag/,
    );
    lab.member.isHeld = true;
    const late = await request(lab.port, "PUT", "/kv/a", { body: "1", headers: { ...headers, "Grpc-Timeout": "5m" } });
    assert.equal(late.status, 504);
    lab.member.release();
  });

  it("serves HTTP/2 too, where HEAD has no body either", async (t) => {
    const { lab, put } = await open(t);
    await put("/kv/a", "1");
    const session = http2.connect(`http://${HOST}:${lab.port}`);
    t.after(() => session.destroy());
    for (const [method, path, length] of [
      ["GET", "/kv/a", 1],
      ["HEAD", "/kv/a", 0],
      ["HEAD", "/kv/?prefix", 0],
      ["HEAD", "/kv/a?watch", 0],
      ["HEAD", "/kv/a?watch&initial", 0],
      ["PUT", "/kv/b", 0],
      ["PUT", "/kv/b?ttl=60", 0],
    ]) {
      const stream = session.request({ ":method": method, ":path": path }, { endStream: method !== "PUT" });
      if (method === "PUT") stream.end("2");
      const [headers] = await once(stream, "response");
      assert.equal(headers[":status"], method === "PUT" ? 204 : 200);
      assert.equal(Buffer.concat(await stream.toArray()).length, length);
    }
    // HTTP/2 clients lose a response that arrives before they have sent everything.
    for (const [path, status] of [
      ["/kv/b", 413],
      ["/kv/b?lase=1", 400],
    ]) {
      const stream = session.request({ ":method": "PUT", ":path": path });
      stream.end(new Uint8Array(8 * 1024 * 1024));
      const [headers] = await once(stream, "response");
      assert.equal(headers[":status"], status);
    }
  });
});

/** Requests a raw path, which fetch would normalize. */
async function raw(lab, key) {
  const { status, body } = await request(lab.port, "GET", `/kv/${Buffer.from(key)}`);
  return { status, bytes: Buffer.from(body) };
}

async function putRaw(lab, key) {
  assert.equal((await request(lab.port, "PUT", `/kv/${Buffer.from(key)}`, { body: key })).status, 204);
}
