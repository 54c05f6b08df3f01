/** Uses the separate packages of the client and of the raft libraries, outside the checkout. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { LabCluster } from "@quorate/harness";
import type { Toolchain } from "@quorate/testkit";
import { TOURED, tour } from "./client-tour.ts";
import { RAFT_EXAMPLE_OUTPUT } from "./installs.ts";
import { compileAgainst, runRaftExample, runReplicaExample } from "./trial.ts";

const MAX_CLIENT_BYTES = 2_000_000;
const CLIENT_PROGRAM = `import { createRequire } from "node:module";
import { ClientError, connect } from "@quorate/client";
import { connect as connectWithFetch } from "@quorate/client/fetch";
${tour}
if (createRequire(import.meta.url)("@quorate/client").ClientError !== ClientError) throw new Error("two copies");
for (const open of [connect, connectWithFetch]) console.log(await tour(await open({ endpoints: process.argv[2] })));`;
const CLIENT_TYPES = `import { connect, op, type Schema } from "@quorate/client";
import { connect as connectWithFetch } from "@quorate/client/fetch";
declare const order: Schema<{ id: number }>;
const db = await connect().catch(() => connectWithFetch());
const [orders, view] = [db.json(order).queue("orders"), await db.json(order).view({ prefix: "" })];
orders.work((job) => job.data.id.toFixed() + view.get("a")?.id.toFixed());
await db.transact(async (tx) => {
  tx.push(orders, { id: (await tx.json(order).get("a"))?.id ?? 0 });
  tx.push(db.queue("plain"), new Uint8Array());
  // @ts-expect-error: the schema types a push.
  tx.push(orders, "text");
  // @ts-expect-error: it also types a put.
  tx.json(order).put("a", { id: "text" });
});
op.push(orders, { id: 1 });
// @ts-expect-error: a plain queue takes bytes.
op.push(db.queue("plain"), { id: 1 });`;

/** @param project a folder in which only the client is installed. */
export async function tryClientPackage({ node }: Toolchain, project: string): Promise<void> {
  assert.deepEqual(packagesIn(project), ["@quorate/client"]);
  const folder = join(project, "node_modules/@quorate/client");
  assert.equal(JSON.parse(readFileSync(join(folder, "package.json"), "utf8")).scripts, undefined);
  const sizes = readdirSync(folder, { recursive: true, encoding: "utf8" }).map(
    (path) => statSync(join(folder, path)).size,
  );
  const bytes = sizes.reduce((sum, size) => sum + size);
  assert.ok(bytes < MAX_CLIENT_BYTES, `the client takes ${bytes} bytes`);
  compileAgainst(project, CLIENT_TYPES);
  writeFileSync(join(project, "tour.mjs"), CLIENT_PROGRAM);
  const cluster = await LabCluster.start({ mode: "spawned", size: 1 });
  try {
    const args = ["tour.mjs", cluster.members[0]!.clientUrl];
    assert.equal(execFileSync(node, args, { cwd: project, encoding: "utf8" }), `${TOURED}\n`.repeat(2));
  } finally {
    await cluster.stop();
  }
}

/** @param project a folder in which only the raft libraries are installed. */
export function tryRaftPackage(toolchain: Toolchain, project: string): void {
  assert.ok(!packagesIn(project).some((name) => /lmdb|node-rs|koffi/.test(name)));
  assert.equal(runRaftExample(toolchain, project, "@quorate/raft"), RAFT_EXAMPLE_OUTPUT);
  runReplicaExample(toolchain, project, "@quorate/raft/replicate");
  compileAgainst(
    project,
    `import { RawNode } from "@quorate/raft";
    import type { Replica } from "@quorate/raft/replicate";
    export const id: bigint = new RawNode({} as never).status().id;
    export const result: number = await ({} as Replica<number>).propose(new Uint8Array());`,
  );
}

function packagesIn(project: string): string[] {
  const { packages } = JSON.parse(readFileSync(join(project, "package-lock.json"), "utf8"));
  return Object.keys(packages).flatMap((path) => path.split("node_modules/").slice(1).slice(-1));
}
