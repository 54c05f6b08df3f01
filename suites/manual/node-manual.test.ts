/** Runs the commands of the manual's pages in order, if etcdctl is available. Skips those that need other tools. */
import assert from "node:assert/strict";
import { relative } from "node:path";
import { describe, it } from "node:test";
import { findEtcdProgram } from "@quorate/testkit";
import { ROOT } from "../common/root.ts";
import { PAGES, runPage } from "./run-page.ts";

describe("suites/manual", () => {
  const etcdctl = findEtcdProgram("etcdctl");
  const skip = etcdctl === undefined ? "no etcdctl on the PATH or in QUORATE_ETCD_DIR" : false;
  for (const page of PAGES) {
    it(`${relative(ROOT, page)} works as it is written`, { skip }, async (t) => {
      const { blocks, leftOut, failure } = await runPage(page, etcdctl ?? "", []);
      assert.equal(failure, undefined);
      assert.ok(blocks > 0, "there is something to run");
      for (const block of leftOut) t.diagnostic(`left out: ${block}`);
    });
  }
});
