/** A member with data and a probe, and a gRPC proxy with a probe if a behaviour needs one. */
import { execFileSync } from "node:child_process";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { LabCluster, type LabMember, LabProxy, put, tlsFlags } from "@quorate/harness";
import { encodeUtf8, KVService, LeaseService, LoadService, LockService } from "@quorate/proto";
import { createCertificateAuthority, freePort } from "@quorate/testkit";
import { type Behaviour, DATA, EVENTS } from "./behaviour.ts";
import type { Target } from "./node-load.ts";
import { MAIN, type MemoryLimits, MIB, Probe } from "./node-probe.ts";
import { EVENT_PREFIX, LOAD_LEASE, LOAD_LOCK } from "./node-requests.ts";

export type Lab = {
  readonly member: LabMember;
  readonly proxy: LabProxy | undefined;
  readonly target: Target;
  /** The member's probe is the first. */
  readonly probes: readonly [Probe, ...Probe[]];
};

/** Everything stops after the test `t`. */
export async function startLab(t: TestContext, limits: MemoryLimits, behaviours: readonly Behaviour[]): Promise<Lab> {
  const cluster = await LabCluster.placeFor(t, { mode: "spawned", size: 1 });
  const member = cluster.members[0]!;
  const probe = new Probe("member", limits, join(cluster.root, "member.sock"));
  const [authority, tlsPort] = [createCertificateAuthority("lab"), await freePort()];
  member.use(probe.program);
  await cluster.boot(member, [
    limitFlag(limits),
    `--listen-client-urls=${member.clientUrl},https://127.0.0.1:${tlsPort}`,
    ...tlsFlags(authority.issue("member")),
  ]);
  await member.ready();
  await fill(member);
  const target = { port: member.place.clientPort, tlsPort, proxyPort: 0, ca: authority.ca };
  if (behaviours.every(({ front }) => front !== "proxy")) return { member, proxy: undefined, target, probes: [probe] };
  const proxyProbe = new Probe("proxy", limits, join(cluster.root, "proxy.sock"));
  const flags = [`--endpoints=${member.clientUrl}`, ...(proxyHasLimit() ? [limitFlag(limits)] : [])];
  const proxy = await LabProxy.start(flags, join(cluster.root, "proxy.log"), proxyProbe.program);
  t.after(() => proxy.kill());
  await member.wait("the proxy has connected", () => proxy.log.includes("connected to a member") || undefined);
  return { member, proxy, target: { ...target, proxyPort: proxy.port }, probes: [probe, proxyProbe] };
}

/** The member's account: the sum of what its holders hold. */
export async function accountOf({ member }: Lab): Promise<number> {
  const { members } = await member.client.ok(LoadService.report, { cluster: false, limit: 0 });
  return members.flatMap(({ load }) => load?.holders ?? []).reduce((sum, { bytes }) => sum + bytes, 0);
}

/** Writes one event for the busy watches. */
export async function publish({ member }: Lab): Promise<void> {
  await member.client.ok(KVService.put, put(`${EVENT_PREFIX}0`, "v".repeat(EVENTS.valueBytes)));
}

function limitFlag({ processMiB }: MemoryLimits): string {
  return `--memory-limit-bytes=${processMiB * MIB}`;
}

/** The proxy of 0.7.0 does not have the flag. */
function proxyHasLimit(): boolean {
  return execFileSync(process.execPath, [MAIN, "grpc-proxy", "start", "--help"]).includes("--memory-limit-bytes");
}

async function fill({ client }: LabMember): Promise<void> {
  for (const [name, { keys, valueBytes }] of Object.entries(DATA))
    for (let i = 0; i < keys; i++) await client.ok(KVService.put, put(`${name}/${i}`, "v".repeat(valueBytes)));
  await client.ok(LeaseService.leaseGrant, { ID: LOAD_LEASE, TTL: 3_600 });
  const { ID: lease } = await client.ok(LeaseService.leaseGrant, { ID: 0n, TTL: 3_600 });
  await client.ok(LockService.lock, { name: encodeUtf8(LOAD_LOCK), lease });
}
