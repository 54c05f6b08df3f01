/** Rolling upgrades from etcd, and from the release before the last one. */
import { describe } from "node:test";
import { ETCD_RELEASES } from "@quorate/harness";
import { release } from "../testing/node-release.ts";
import { testUpgradeFrom } from "../testing/node-rolling-upgrade.ts";

const PROGRAMS = [
  { ...release("1466ccf"), name: "0.6.0", hasId: true },
  { ...ETCD_RELEASES[0], name: "etcd", hasId: false },
];

describe("server/process-history-upgrade", () => {
  for (const origin of PROGRAMS) testUpgradeFrom(origin);
});
