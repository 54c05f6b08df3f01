/** The rolling upgrade from the last release. It has a file of its own, because CI runs it for every commit. */
import { describe } from "node:test";
import { release } from "../testing/node-release.ts";
import { testUpgradeFrom } from "../testing/node-rolling-upgrade.ts";

describe("server/process-upgrade", () => testUpgradeFrom({ ...release("bb4a519"), name: "0.7.0", hasId: true }));
