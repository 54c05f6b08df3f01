import assert from "node:assert/strict";
import { describe, it, type TestContext } from "node:test";
import {
  ClusterService,
  type HistoryQuery,
  MaintenanceService,
  newWatchCreateRequest,
  WatchService,
} from "@quorate/proto";
import type { HistoryView } from "../etcd-server.ts";
import { UsersLab } from "../testing/users-lab.ts";

const PENDING = "quorate: the member does not know its history ID yet";

function labWith(t: TestContext, history: HistoryView): UsersLab {
  const lab = new UsersLab(t);
  Object.assign(lab.server, { history });
  return lab;
}

/** The ID, or the error, from Status, MemberList and Watch. */
async function askAll(lab: UsersLab, history: HistoryQuery | undefined): Promise<(bigint | string)[]> {
  const calls = [
    await lab.call(MaintenanceService.status, { history }),
    await lab.call(ClusterService.memberList, { linearizable: false, history }),
  ];
  const watch = lab.stream(WatchService.watch);
  watch.write({ requestUnion: { kind: "createRequest", value: newWatchCreateRequest({ history }) } });
  await watch.until(1);
  const { canceled, cancelReason, historyId } = watch.messages[0]!;
  return [
    ...calls.map(({ response, status }) => response?.historyId ?? status.message),
    canceled ? cancelReason : historyId,
  ];
}

describe("api/history", () => {
  it("gives the ID only to a caller that asks", async (t) => {
    const lab = labWith(t, { id: 7n, isPending: false });
    assert.deepEqual(await askAll(lab, undefined), [0n, 0n, 0n]);
    assert.deepEqual(await askAll(lab, { knownId: 8n }), [7n, 7n, 7n]);
  });

  it("refuses a caller that knows an ID while its own is pending", async (t) => {
    const lab = labWith(t, { id: 0n, isPending: true });
    assert.deepEqual(await askAll(lab, { knownId: 0n }), [0n, 0n, 0n]);
    const reason = `rpc error: code = Unavailable desc = ${PENDING}`;
    assert.deepEqual(await askAll(lab, { knownId: 8n }), [PENDING, PENDING, reason]);
  });

  it("tells a caller without a login its IDs, but not its members", async (t) => {
    const lab = labWith(t, { id: 7n, isPending: false });
    await lab.enable();
    const { historyId, members } = await lab.ok(ClusterService.memberList, {
      linearizable: true,
      history: { knownId: 0n },
    });
    assert.deepEqual([historyId, members], [7n, []]);
    assert.match(await lab.failure(ClusterService.memberList, { linearizable: false }), /user name is empty/);
  });
});
