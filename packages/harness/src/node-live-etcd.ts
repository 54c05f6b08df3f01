/** A single etcd member for tests that compare Quorate with it. They must be skipped without its binary. */
import { etcdBinary, freePort } from "@quorate/testkit";
import { LabCluster } from "./node-lab-cluster.ts";
import { LabMember, newPlace, urlOf } from "./node-lab-member.ts";

/** The command of etcd 3.5. */
export const ETCD: readonly string[] = [etcdBinary() ?? "etcd"];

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
  await cluster.boot(etcd, [`--listen-metrics-urls=${urlOf(metricsPort)}`, ...flags]);
  await etcd.healthy();
  return { ...place, metricsPort, stop: () => cluster.stop() };
}
