/** A serializable read in several requests needs a quorum only if a member lags, or the cluster may be restored. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { encodeUtf8, newKeyValue, newRangeRequest } from "@quorate/proto";
import { ScriptedMembers } from "../testing/scripted-members.ts";
import { getMany } from "./get-many.ts";
import { Pages } from "./pages.ts";
import { operationOf } from "./task.ts";

const key = encodeUtf8("k");
const header = { clusterId: 1n, revision: 9 };
const FUTURE_REVISION = [11, "etcdserver: mvcc: required revision is a future revision"];

const READS = {
  list: {
    *read(rpc) {
      const pages = new Pages(rpc, newRangeRequest({ key, serializable: true }), { pageSize: 1 });
      while (!pages.isDone) yield* pages.next();
    },
    rangeIn: (request) => request,
    response: (more) => ({ header, kvs: [newKeyValue({ key })], more }),
  },
  getMany: {
    read: (rpc) => getMany(rpc, new Array(129).fill(key), { revision: 0, serializable: true, timeoutMs: undefined }),
    rangeIn: ({ success }) => success[0].request.value,
    response: () => ({ header, responses: [] }),
  },
};

for (const [name, { read, rangeIn, response }] of Object.entries(READS))
  describe(`client/a serializable ${name}`, () => {
    /** Stops a second after the second request was sent, so that the history ID must be checked again. */
    function begin() {
      const members = new ScriptedMembers({ a: "up" });
      members.core.history.learn({ clusterId: 1n, historyId: 7n }, members.nowMs);
      const results = members.start(operationOf(read(members.core)));
      members.last.respond(response(true));
      members.advance(1_000);
      const lastRange = () => {
        const { revision, serializable } = rangeIn(members.last.requests[0]);
        return { revision, serializable };
      };
      return { members, lastRange, errors: () => results.map(({ error }) => error) };
    }

    it("asks no quorum", () => {
      const { members, lastRange, errors } = begin();
      assert.deepEqual(lastRange(), { revision: 9, serializable: true });
      members.last.respond(response(false));
      assert.equal(members.last.method, "Status");
      members.last.respond({ header, historyId: 7n });
      assert.deepEqual(errors(), [undefined]);
    });

    it("repeats a request linearizably if its member lacks the first response's revision", () => {
      const { members, lastRange } = begin();
      assert.deepEqual(lastRange(), { revision: 9, serializable: true });
      members.last.fail(...FUTURE_REVISION);
      assert.deepEqual(lastRange(), { revision: 9, serializable: false });
    });

    it("does not return parts of two histories", () => {
      const { members, lastRange, errors } = begin();
      members.last.respond(response(false));
      members.last.respond({ header, historyId: 8n });
      assert.deepEqual([members.last.method, members.last.requests[0].linearizable], ["MemberList", true]);
      members.last.respond({ header, historyId: 8n });
      members.advance(100);
      if (name === "list") assert.equal(errors()[0].code, "ClusterChanged");
      else assert.deepEqual([errors(), lastRange()], [[], { revision: 0, serializable: true }]);
    });
  });
