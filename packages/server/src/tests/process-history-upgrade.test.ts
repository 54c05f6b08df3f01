/** Rolling upgrades from etcd, and from the releases before the last one. */
import { describe } from "node:test";
import { ETCD_RELEASES } from "@quorate/harness";
import { release } from "../testing/node-release.ts";
import { testUpgradeFrom } from "../testing/node-rolling-upgrade.ts";

const PROGRAMS = [
  { ...release("1466ccf"), name: "0.6.0", hasId: true },
  { ...release("60cdd75"), name: "0.5.0", hasId: true },
  { ...release("3f41d84"), name: "0.4.0", hasId: true },
  { ...release("c39030b"), name: "0.3.0", hasId: true },
  { ...release("f6a19aa"), name: "0.2.1", hasId: true },
  { ...release("44280a5"), name: "0.2.0", hasId: true },
  { ...release("a8dc89d"), name: "a release without history IDs", hasId: false },
  { ...ETCD_RELEASES[0], name: "etcd", hasId: false },
];

describe("server/process-history-upgrade", () => {
  for (const origin of PROGRAMS) testUpgradeFrom(origin);
});
