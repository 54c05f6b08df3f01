import assert from "node:assert/strict";
import { copyFileSync, mkdirSync } from "node:fs";
import { it } from "node:test";
import { dataDir } from "@quorate/storage";
import { tempFolder } from "@quorate/testkit";
import { UncleanStops } from "./node-unclean-stops.ts";

it("server/node-unclean-stops: reads the record of release 0.6.0", async (t) => {
  const dir = dataDir(tempFolder());
  mkdirSync(`${dir.root}/member`);
  const sample = new URL("../../../../testdata/released/unclean-stops-0.6.0.json", import.meta.url);
  copyFileSync(sample, `${dir.root}/member/unclean-stops.json`);
  t.mock.method(Date, "now", () => Date.parse("2027-01-04T05:00:00Z"));
  const stops = new UncleanStops(dir);
  await stops.recordStart(false, { warn: assert.fail });
  assert.equal(stops.recent, 2);
});
