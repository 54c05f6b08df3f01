/** The cost of auth and TLS: the same load with TLS, with neither and with both, on one cluster. */
import { type Client, createClient } from "@quorate/client";
import { get } from "@quorate/harness";
import { decodePutRequest, KVService } from "@quorate/proto";
import { Cluster } from "../cluster.ts";
import { type H2loadJob, h2loadThroughput } from "../h2load.ts";
import { singleGet, singlePut } from "../messages.ts";
import { h2loadJob, PUT_PATH, RANGE_PATH, warmUp } from "../scenarios.ts";
import type { Turn } from "../turn.ts";
import { BRIEF } from "./queries.ts";

const LOADER = { user: "loader", password: "loader" };

export async function secured(turn: Turn): Promise<void> {
  const { system, folder } = turn;
  const cluster = await Cluster.start({ system, members: 3, folder, tls: "auto" });
  // While auth is disabled, the login is ignored.
  const db = createClient({ ...LOADER, ...BRIEF, endpoints: `127.0.0.1:${cluster.leaderPort}`, sync: false });
  try {
    const plain = h2loadJob(turn, cluster);
    const overTls = { ...plain, port: cluster.leaderSecurePort, isSecured: true };
    await warmUp(turn, cluster);
    if (turn.wants("tput")) turn.record("tput", await rateOf(overTls, db, "put"));
    // The gets need their key.
    await db.call(KVService.put, decodePutRequest(singlePut()));
    const plainRates = new Map<"put" | "get", number>();
    for (const what of ["put", "get"] as const)
      if (turn.wants(`u${what}`)) plainRates.set(what, await rateOf(plain, db, what));
    await enableAuth(db);
    const byUser = { ...overTls, token: await db.auth.authenticate(LOADER.user, LOADER.password) };
    for (const [what, rate] of plainRates) turn.record(`u${what}`, (100 * (await rateOf(byUser, db, what))) / rate);
  } finally {
    await db.close();
    await cluster.kill();
  }
}

/** Calls a second. */
async function rateOf(job: Omit<H2loadJob, "path" | "request">, db: Client, what: "put" | "get"): Promise<number> {
  const before = await revisionOf(db);
  const work =
    what === "put" ? { path: PUT_PATH, request: singlePut() } : { path: RANGE_PATH, request: singleGet(false) };
  const { perSecond, answers, answerBytes } = await h2loadThroughput({ ...job, ...work });
  // An error response has no body.
  if (answerBytes < 1) throw new Error("the answers are empty");
  if (what === "put" && (await revisionOf(db)) - before < answers) throw new Error("not every put was made");
  return perSecond;
}

async function revisionOf(db: Client): Promise<number> {
  return (await db.call(KVService.range, get("any"))).header?.revision ?? 0;
}

/** Creates a user with the load's permissions, and enables auth. */
async function enableAuth({ auth }: Client): Promise<void> {
  await auth.users.add("root", "root");
  await auth.users.grantRole("root", "root");
  await auth.roles.add("all");
  await auth.roles.grant("all", "readwrite", { prefix: "" });
  await auth.users.add(LOADER.user, LOADER.password);
  await auth.users.grantRole(LOADER.user, "all");
  await auth.enable();
}
