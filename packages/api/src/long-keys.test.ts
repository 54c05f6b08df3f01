/** No request puts a very long string into a hash table, where it would collide with all others of its length. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { bytesFromLatin1 } from "@quorate/base";
import { singleKeyRange } from "@quorate/mvcc";
import * as proto from "@quorate/proto";
import { checkLongKey } from "@quorate/testkit";
import { txnAction } from "./call-record/action.ts";
import { growthOf, JointGrowth } from "./limits/growth.ts";
import { UsersLab } from "./testing/users-lab.ts";

const { AuthService, KVService } = proto;
const putOf = (key: string) => proto.newPutRequest({ key: bytesFromLatin1(key) });

describe("api/long-keys", () => {
  it("estimates the growth of a long key for a quota", (t) =>
    checkLongKey(async (key) => {
      const lab = new UsersLab(t);
      await lab.ok(KVService.put, putOf(key));
      const { store } = lab.server.machine.parts;
      const usage = { range: singleKeyRange(key), countsBytes: true };
      const { op } = txnAction(
        proto.newTxnRequest({ success: [{ request: { kind: "requestPut", value: putOf(key) } }] }),
      );
      const joint = new JointGrowth(store, usage);
      joint.add(op);
      assert.deepEqual(joint.with(op, growthOf(op, store, usage, true)), { keys: 0, bytes: 0 });
    }));

  it("checks a long password", (t) =>
    checkLongKey(async (password) => {
      const lab = new UsersLab(t);
      await lab.enable();
      assert.match(await lab.failure(AuthService.authenticate, { name: "root", password }), /authentication failed/);
    }));
});
