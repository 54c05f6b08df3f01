/** The rolling upgrade from the last release. It has a file of its own, because CI runs it for every commit. */
import { describe } from "node:test";
import { release } from "../testing/node-release.ts";
import { testUpgradeFrom } from "../testing/node-rolling-upgrade.ts";

describe("server/process-upgrade", () => testUpgradeFrom({ ...release("1466ccf"), name: "0.6.0", hasId: true }));
