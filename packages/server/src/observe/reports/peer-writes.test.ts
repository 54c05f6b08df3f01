import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Contact, newMemberReport, newRaftReport } from "@quorate/proto";
import { acceptsWrites } from "./peer-writes.ts";

describe("server/observe/reports/peer-writes", () => {
  it("counts only a peer that is known to accept writes", () => {
    const reporting = (auditLog: string, more = {}): boolean =>
      acceptsWrites({ value: newMemberReport({ auditLog, raft: newRaftReport({ leader: 1n }), ...more }) });
    const accepting = ["", "off", "ok", "blocked", "refusing"].filter((state) => reporting(state));
    assert.deepEqual(accepting, ["off", "ok", "blocked"]);
    assert.ok(!reporting("ok", { isCatchingUp: true }));
    assert.ok(!reporting("ok", { raft: newRaftReport() }));
    assert.ok(acceptsWrites({ contact: Contact.ETCD, version: "", error: "" }));
    assert.ok(!acceptsWrites({ contact: Contact.UNREACHABLE, version: "", error: "" }));
  });
});
