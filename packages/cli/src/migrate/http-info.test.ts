import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { isQuorate, quotaIn } from "@quorate/diagnosis";
import { clusterVersionIn, flagsIn, hasV2Keys } from "./http-info.ts";

describe("cli/migrate/http-info", () => {
  it("reads what members report", () => {
    assert.equal(clusterVersionIn('{"etcdserver":"3.5.30","etcdcluster":"3.5.0"}'), "3.5.0");
    assert.equal(quotaIn("a 1\netcd_server_quota_backend_bytes 2.147483648e+09\nb 2\n"), 2 ** 31);
    assert.equal(isQuorate("etcd_x 1\nquorate_disk_free_bytes 5\n"), true);
    assert.equal(isQuorate('etcd_x{name="\\nquorate_"} 1\n'), false);
    assert.deepEqual(flagsIn('{"cmdline": ["etcd","--name","a b"],"memstats": {}}', "etcd"), ["--name", "a b"]);
    assert.deepEqual(flagsIn('{"cmdline": ["node","quorate","--name=m1"]}', "quorate"), ["--name=m1"]);
    assert.equal(hasV2Keys('{"action":"get","node":{"dir":true,"nodes":[{"key":"/a"}]}}'), true);
    assert.equal(hasV2Keys('{"action":"get","node":{"dir":true}}'), false);
  });

  it("ignores the responses of other programs", () => {
    for (const page of ["", "hello", "null", "[]", '{"cmdline": 1, "etcdcluster": 1}', '{"cmdline": [1]}']) {
      assert.deepEqual(
        [clusterVersionIn(page), quotaIn(page), flagsIn(page, "etcd")],
        [undefined, undefined, undefined],
      );
      assert.equal(hasV2Keys(page), false);
    }
  });
});
