/** The etcd releases that tests compare Quorate with, and a single etcd member. Their binaries may be missing. */
import { etcdBinary, freePort, request, skipWithoutEtcd } from "@quorate/testkit";
import { LabCluster } from "./node-lab-cluster.ts";
import { initialCluster, LabMember, newPlace, urlOf } from "./node-lab-member.ts";

/** The command of etcd 3.5. */
export const ETCD: readonly string[] = [etcdBinary() ?? "etcd"];

export type EtcdRelease = {
  readonly minor: string;
  /** The version that Quorate claims in a cluster with this release. */
  readonly claim: string;
  readonly program: readonly string[];
  /** For the `skip` option of a test: false, or the reason. */
  readonly skip: string | false;
};

export const ETCD_RELEASES: readonly EtcdRelease[] = [
  { minor: "3.5", claim: "3.5.30", program: ETCD, skip: skipWithoutEtcd() },
  fromEnvironment("3.6", "3.6.14", "QUORATE_ETCD_36"),
  fromEnvironment("3.7", "3.7.1", "QUORATE_ETCD_37"),
];

function fromEnvironment(minor: string, claim: string, variable: string): EtcdRelease {
  const binary = process.env[variable];
  const skip = binary === undefined && `no etcd ${minor} here: set ${variable} to its binary`;
  return { minor, claim, program: [binary ?? ""], skip };
}

export type LiveEtcd = {
  readonly clientPort: number;
  readonly peerPort: number;
  readonly metricsPort: number;
  readonly stop: () => Promise<void>;
};

/** Starts etcd 3.5 as a cluster of one, unless `flags` say otherwise. Resolves when it is healthy. */
export async function startEtcd(flags: readonly string[] = []): Promise<LiveEtcd> {
  const cluster = new LabCluster({ mode: "spawned", size: 1 });
  const [place, metricsPort] = [await newPlace(cluster.root, "default"), await freePort()];
  const etcd = new LabMember(place, "spawned", ETCD);
  cluster.members.push(etcd);
  await etcd.start([initialCluster([place]), `--listen-metrics-urls=${urlOf(metricsPort)}`, ...flags]);
  await etcd.waitAlive("etcd is healthy", async () => {
    const reply = await request(place.clientPort, "GET", "/health").catch(() => undefined);
    return reply?.status === 200 || undefined;
  });
  return { ...place, metricsPort, stop: () => cluster.stop() };
}
