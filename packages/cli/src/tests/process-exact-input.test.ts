/** Arguments, variables and standard input are used as they were given, or refused. */
import assert from "node:assert/strict";
import { before, describe, it } from "node:test";
import type { Client } from "@quorate/client";
import { suiteCluster } from "@quorate/harness";
import { skipWithoutLinux } from "@quorate/testkit";
import { type Ended, INSTALLED, Running } from "../testing/node-ctl.ts";

/** Node cannot pass bytes that are not UTF-8, so a shell does. */
const PRELUDE = String.raw`quorate() { "$NODE" "$INSTALLED" "$@"; }; bad=$(printf 'k\377'); `;

describe("cli/process-exact-input", { skip: skipWithoutLinux("/proc") }, () => {
  const cluster = suiteCluster({ mode: "spawned", size: 1 });
  let db: Client;

  before(async () => {
    db = await cluster.connect({ timeoutMs: 10_000, connectTimeoutMs: 5_000 });
  });

  function shell(script: string): Promise<Ended> {
    const env = { NODE: process.execPath, INSTALLED, ETCDCTL_ENDPOINTS: cluster.clientUrls.join() };
    return new Running(["sh", "-c", `exec </dev/null; ${PRELUDE}${script}`], env).ended;
  }

  async function refuses(script: string, message: RegExp): Promise<void> {
    const { code, err } = await shell(script);
    assert.match(err, message, script);
    assert.equal(code, 2, script);
  }

  it("refuses a put without a value and without input, and stores an empty argument", async () => {
    await db.put("kept", "v");
    await refuses("quorate put kept $UNSET", /standard input is empty/);
    assert.equal((await db.get("kept"))?.text(), "v");
    await shell('quorate put kept ""');
    assert.equal((await db.get("kept"))?.text(), "");
  });

  it("refuses an argument that is not UTF-8, in every program", async () => {
    await db.put("k\ufffd", "another key");
    await refuses('quorate del "$bad"', /^Error: argument 2 is not UTF-8\n/);
    assert.equal(await db.count({ key: "k\ufffd" }), 1);
    await refuses('quorate put \ufffd "$bad"', /argument 3 is not UTF-8/);
    await refuses('quorate --name "$bad" --version', /argument 2 is not UTF-8/);
    await refuses('quorate snapshot status "$bad"', /argument 3 is not UTF-8/);
  });

  it("refuses a variable of its own that is not UTF-8", async () => {
    await refuses('export ETCDCTL_USER="root:$bad"; quorate get k', /^Error: ETCDCTL_USER is not UTF-8\n$/);
    await refuses('export ETCD_NAME="$bad"; quorate --version', /ETCD_NAME is not UTF-8/);
  });

  it("accepts a real U+FFFD, unless npx may have made it", async () => {
    assert.deepEqual(await shell("quorate put real\ufffd \ufffd"), { code: 0, out: "OK\n", err: "" });
    assert.equal((await db.get("real\ufffd"))?.text(), "\ufffd");
    assert.equal((await shell("export ETCD_NAME=\ufffd; quorate --data-dir \ufffd --version")).code, 0);
    await refuses("export npm_lifecycle_event=npx; quorate del real\ufffd", /argument 2 may not be UTF-8/);
  });

  it("passes other variables to a program byte for byte", async () => {
    const { code, out } = await shell(
      `export OTHER="-$bad%\n"; quorate lock l -- sh -c 'printf %s "$OTHER" | od -An -tx1'`,
    );
    assert.deepEqual([code, out.trim()], [0, "2d 6b ff 25 0a"]);
  });
});
