/** The parts of `npm run suite -- clients`: what each needs beforehand, and which may run at the same time. */

import { allEnded } from "../common/all-ended.ts";
import type { Part, PartResult } from "../common/part.ts";
import { testLanguages } from "../manual/manual.ts";
import { testKubernetes } from "./applications/kubernetes.ts";
import { preparePatroni, testPatroni } from "./applications/patroni.ts";
import { testClientSuite } from "./client-suite.ts";
import { prepareClientv3, testClientv3 } from "./clientv3/clientv3.ts";
import { testReturning } from "./clientv3/returning.ts";
import { testStreams } from "./clientv3/streams.ts";
import { testDifferential } from "./differential/differential.ts";
import { testEtcd3 } from "./etcd3/etcd3.ts";
import { testEtcdctl } from "./etcdctl/etcdctl.ts";
import { testGrpcJs, testGrpcJsMany } from "./grpc-js/grpc-js.ts";
import { testJetcd } from "./jetcd/jetcd.ts";
import { preparePython, testPython } from "./python/python.ts";

/** The stages run one after the other, and the lanes of a stage at the same time. */
const STAGES = [
  // The parts of "waits" spend most of their time waiting for leases to expire.
  ["computes", "waits"],
  // Both also run in `npm run test:all`, beside other files.
  ["pages", "suite"],
  // These need the whole machine.
  ["alone"],
] as const;

type Lane = (typeof STAGES)[number][number];

export type Entry = {
  readonly name: string;
  readonly lane: Lane;
  readonly test: (part: Part) => Promise<PartResult>;
  /** Downloads and builds into the caches what `test` would. Returns the reason if something is unavailable. */
  readonly prepare?: () => Promise<string | undefined>;
};

const PARTS: readonly Entry[] = [
  { name: "etcdctl", lane: "computes", test: testEtcdctl },
  { name: "differential", lane: "computes", test: testDifferential },
  { name: "etcd3", lane: "computes", test: testEtcd3 },
  { name: "grpc-js", lane: "computes", test: testGrpcJs },
  { name: "grpc-js-many", lane: "computes", test: testGrpcJsMany },
  { name: "clientv3", lane: "alone", test: testClientv3, prepare: prepareClientv3 },
  { name: "returning", lane: "alone", test: testReturning, prepare: prepareClientv3 },
  { name: "streams", lane: "alone", test: testStreams },
  { name: "python", lane: "waits", test: testPython, prepare: preparePython },
  { name: "patroni", lane: "waits", test: testPatroni, prepare: preparePatroni },
  { name: "kubernetes", lane: "alone", test: testKubernetes },
  { name: "jetcd", lane: "alone", test: testJetcd },
  { name: "manual", lane: "pages", test: testLanguages },
  { name: "client", lane: "suite", test: testClientSuite },
];

/** The quick parts need only Node and the reference, and no test file repeats them. */
const QUICK_PARTS = ["etcdctl", "differential", "etcd3", "grpc-js"];

/**
 * All parts, or all quick ones, for an empty list.
 * @throws Error for an unknown name.
 */
export function partsNamed(names: readonly string[], isQuick: boolean = false): readonly Entry[] {
  if (names.length === 0) return isQuick ? partsNamed(QUICK_PARTS) : PARTS;
  return names.map((wanted) => {
    const entry = PARTS.find(({ name }) => name === wanted);
    if (entry === undefined) throw new Error(`the parts are ${PARTS.map(({ name }) => name).join(", ")}`);
    return entry;
  });
}

/** Calls `run` for each part, in order within a lane. */
export async function runParts(entries: readonly Entry[], run: (entry: Entry) => Promise<void>): Promise<void> {
  const runLane = async (lane: Lane): Promise<void> => {
    for (const entry of entries) if (entry.lane === lane) await run(entry);
  };
  for (const lanes of STAGES) await allEnded(lanes.map(runLane));
}
