/** Measures three members as they are deployed, with mutual TLS and probes, under leases, resuming watchers and lists. */
import { LabClient, writeIn } from "@quorate/harness";
import { createCertificateAuthority } from "@quorate/testkit";
import type { Cluster } from "../cluster.ts";
import { runLoad } from "../loader.ts";
import type { RowName } from "../rows.ts";
import { type Turn, withFilledCluster } from "../turn.ts";
import type { Deployment } from "./deployed-phase.ts";
import { revisionOf } from "./queries.ts";

const LEASE_ROWS: readonly RowName[] = ["lease-cpu", "lease-p99"];
const RESUME_ROWS: readonly RowName[] = ["resume-cpu", "resume-time"];
const LIST_ROWS: readonly RowName[] = ["list-time", "list-keys", "list-p99", "list-cpu"];

export async function* deployed(turn: Turn): AsyncGenerator<void, void> {
  const { scale, wants } = turn;
  const authority = createCertificateAuthority("benchmark");
  const credentials = { ca: authority.ca, ...authority.issue("client") };
  const tlsFile = writeIn(turn.folder, "client.json", JSON.stringify(credentials));
  const jobOf = (cluster: Cluster, seed: number): Deployment => ({
    port: cluster.leaderSecurePort,
    otherPorts: cluster.followerSecurePorts,
    probedPorts: [cluster.leaderPort, ...cluster.followerPorts],
    pids: cluster.pids,
    tlsFile,
    scale,
    seed,
  });
  let startRevision = 0;
  const fill = async (cluster: Cluster): Promise<void> => {
    const job = jobOf(cluster, 0);
    if (wants(...LEASE_ROWS)) await runLoad(turn, "grantLeases", job);
    if (wants(...LIST_ROWS)) await runLoad(turn, "fillListed", job);
    // The history is written last, because a resuming watcher reads every later revision.
    startRevision = (await LabClient.with(cluster.leaderPort, revisionOf)) + 1;
    if (wants(...RESUME_ROWS)) await runLoad(turn, "writeHistory", job);
  };
  yield* withFilledCluster(turn, { members: 3, tls: authority }, fill, (cluster, round) =>
    measure(turn, jobOf(cluster, round), startRevision),
  );
}

async function measure(turn: Turn, job: Deployment, startRevision: number): Promise<void> {
  const { record, wants } = turn;
  if (wants(...LEASE_ROWS)) {
    const { cpuPercent, latencies } = await runLoad(turn, "renewLeases", job);
    record("lease-cpu", cpuPercent);
    record("lease-p99", latencies.renew.p99Ms);
  }
  if (wants(...RESUME_ROWS)) {
    const { cpuPercent, latencies } = await runLoad(turn, "resumeWatchers", { ...job, startRevision });
    record("resume-cpu", cpuPercent);
    record("resume-time", latencies.resume.p50Ms);
  }
  if (wants(...LIST_ROWS)) {
    const { cpuPercent, latencies } = await runLoad(turn, "listAll", job);
    record("list-time", latencies.pages.p50Ms);
    record("list-keys", latencies.keysOnly.p50Ms);
    record("list-p99", latencies.get.p99Ms);
    record("list-cpu", cpuPercent);
  }
}
