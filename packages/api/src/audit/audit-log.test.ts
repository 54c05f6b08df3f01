import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { StatusCode, silentLogger } from "@quorate/base";
import type { OpOutcome } from "@quorate/machine";
import { type Status, statusOf } from "../call/statuses.ts";
import { CallRecord } from "../call-record/account.ts";
import { CANCELLED, OK } from "../call-record/accounted-call.ts";
import type { Action, KeyOp } from "../call-record/action.ts";
import { prefixRange } from "../call-record/action.ts";
import { deleteOf, getOf, putOf, txnOf } from "../testing/limits-lab.ts";
import { UsersLab } from "../testing/users-lab.ts";
import { AuditLog } from "./audit-log.ts";
import { MAX_QUEUED } from "./audit-queue.ts";
import { AUDIT_FAILURE, AUDIT_REFUSAL, outcomeOf } from "./outcome.ts";
import { OWN_METHODS } from "./own-changes.ts";
import { type AuditRule, isRecorded, methodsMatching } from "./policy.ts";
import { type AuditRecord, formatAccount, MAX_KEY_BYTES, MAX_KEYS } from "./record.ts";
import { MAX_GROUPS, MAX_SINGLES } from "./repeats.ts";

const put = (key: string): KeyOp => putOf(key, 1);
const write = (op: KeyOp): CallRecord => accountOf({ kind: "write", op });
const read = (op: KeyOp): CallRecord => accountOf({ kind: "read", op }, "KV.Range");
const recordOf = (account: CallRecord): AuditRecord => JSON.parse(`{${formatAccount(account, "ok", "")}`);

function accountOf(action: Action, method = "KV.Txn"): CallRecord {
  return Object.assign(new CallRecord(method, undefined, action, 0, 0), { isAdmitted: true });
}

/** An audit log whose sink and timer the test drives. */
class Lab {
  readonly log: AuditLog;
  readonly records: AuditRecord[] = [];
  readonly responses: (Status | undefined)[] = [];
  batch: { lines: string; written: () => void; failing: (reason: string) => void } | undefined;
  readonly #timers = new Set<() => void>();

  constructor(isStrict: boolean, rules: readonly AuditRule[] = []) {
    const after = (_ms: number, wake: () => void) => {
      this.#timers.add(wake);
      return () => void this.#timers.delete(wake);
    };
    const sink = (lines: string, written: () => void, failing: (reason: string) => void): void => {
      this.batch = { lines, written, failing };
    };
    const deps = { timers: { after }, logger: silentLogger, wallMs: () => 1, formatTime: String };
    const options = { member: "m", runId: "r", rules, isStrict };
    this.log = new AuditLog(options, { ...deps, sink: { write: sink }, defer: queueMicrotask });
  }

  /** Ends a call as AccountedCall does. */
  async respond(account: CallRecord = write(put("k"))): Promise<void> {
    if (this.log.record(account, OK)) this.log.whenWritten(account, (failure) => this.responses.push(failure));
    else this.responses.push(undefined);
  }

  passTimer(times: number): void {
    for (let i = 0; i < times; i++) {
      for (const wake of [...this.#timers]) if (this.#timers.delete(wake)) wake();
    }
  }

  /** Writes what is queued, and returns the records since the last call. */
  async take(): Promise<AuditRecord[]> {
    await Promise.resolve();
    while (this.batch !== undefined) this.finishBatch();
    return this.records.splice(0);
  }

  deny(key: string, address = "10.0.0.1", port = 1): void {
    const account = new CallRecord(
      "KV.Range",
      { front: "grpc", address, port },
      { kind: "read", op: getOf(key) },
      0,
      0,
    );
    this.log.record(account, statusOf("InvalidAuthToken"));
  }

  finishBatch(): void {
    const { batch } = this;
    assert.ok(batch !== undefined);
    this.batch = undefined;
    for (const line of batch.lines.trimEnd().split("\n")) this.records.push(JSON.parse(line));
    batch.written();
  }
}

describe("api/audit/audit-log", () => {
  it("holds each response until the batch with its own record is written", async () => {
    const lab = new Lab(false);
    await lab.respond();
    await lab.respond();
    assert.equal(lab.responses.length, 0);
    lab.finishBatch();
    assert.equal(lab.responses.length, 1);
    lab.finishBatch();
    assert.deepEqual(lab.responses, [undefined, undefined]);
    assert.deepEqual(
      lab.records.map(({ id }) => id),
      ["r-1", "r-2"],
    );
  });

  it("stops waiting for a blocked sink, drops what does not fit, and says how many", async () => {
    const lab = new Lab(false);
    await lab.respond();
    lab.passTimer(2);
    const calls = Math.ceil(MAX_QUEUED / MAX_KEY_BYTES);
    for (let i = 1; i < calls; i++) void lab.respond(write(put("k".repeat(MAX_KEY_BYTES))));
    assert.equal(lab.responses.length, calls);
    assert.equal(lab.log.refusal(write(put("k"))), undefined);
    lab.finishBatch();
    lab.finishBatch();
    const { written, dropped, isBlocked } = lab.log.counts;
    assert.ok(dropped > 0 && !isBlocked);
    assert.deepEqual(
      [written + dropped, lab.records.length, lab.records.at(-1)?.dropped],
      [calls, written + 1, dropped],
    );
    await lab.respond();
    assert.equal(lab.responses.length, calls);
  });

  it("if strict, refuses changes while blocked, and fails held responses when the sink is overdue", async () => {
    const lab = new Lab(true, [{ action: "drop", prefixes: [prefixRange("noise")] }]);
    await lab.respond();
    assert.equal(lab.log.refusal(write(put("k"))), undefined);
    lab.passTimer(2);
    const login = accountOf({ kind: "login" });
    const refusals = [write(put("k")), write(put("noise")), read(getOf("k")), login].map((one) => lab.log.refusal(one));
    assert.deepEqual(refusals, [AUDIT_REFUSAL, undefined, undefined, undefined]);
    await lab.respond(login);
    await lab.respond();
    assert.deepEqual(lab.responses, [undefined]);
    lab.passTimer(1);
    assert.deepEqual(lab.responses, [undefined, AUDIT_FAILURE, AUDIT_FAILURE]);
    lab.finishBatch();
    lab.finishBatch();
    assert.deepEqual([lab.records.length, lab.responses.length], [3, 3]);
    assert.equal(lab.log.refusal(write(put("k"))), undefined);
  });

  it("releases responses at an error of the sink, and fails them only if strict", async () => {
    for (const isStrict of [false, true]) {
      const lab = new Lab(isStrict);
      await lab.respond();
      lab.batch?.failing("ENOSPC");
      assert.deepEqual(lab.responses, [isStrict ? AUDIT_FAILURE : undefined]);
    }
  });

  it("does not fail the login whose record is the first that a strict log cannot write", async () => {
    const lab = new Lab(true);
    await lab.respond(accountOf({ kind: "login" }));
    assert.deepEqual(lab.responses, []);
    lab.batch.failing("ENOSPC");
    assert.deepEqual(lab.responses, [undefined]);
  });

  it("sums up a caller's denials for as long as they continue, and no other caller's", async () => {
    const lab = new Lab(false);
    for (let port = 1; port <= 1_000; port++) lab.deny(port === 500 ? "rare" : "k", "10.0.0.1", port);
    lab.deny("k", "10.0.0.2");
    assert.equal((await lab.take()).length, MAX_SINGLES + 1);
    lab.passTimer(1);
    lab.deny("later");
    lab.passTimer(2);
    lab.deny("after a pause");
    assert.deepEqual(
      (await lab.take()).map(({ address, repeated, keys }) => [address, repeated, ...keys.map(({ key }) => key)]),
      [
        ["10.0.0.1", 1_000 - MAX_SINGLES, "k", "rare"],
        ["10.0.0.1", 1, "later"],
        ["10.0.0.1:1", undefined, "after a pause"],
      ],
    );
  });

  it("counts every denial of very many callers in a bounded number of lines", async () => {
    const lab = new Lab(false);
    const calls = 8 * MAX_GROUPS;
    for (let i = 0; i < calls; i++) lab.deny(`${i}`.padEnd(MAX_KEY_BYTES), `fd00::${i % (2 * MAX_GROUPS)}`);
    lab.log.finish(0, () => {});
    const records = await lab.take();
    assert.equal(records.pop()?.method, "Audit.Stop");
    assert.equal(
      records.reduce((sum, { repeated = 1 }) => sum + repeated, 0),
      calls,
    );
    assert.ok(records.length < 1.5 * MAX_GROUPS && records.every(({ keys }) => keys.length <= 2));
  });

  it("never sums up a change that may have been applied", async () => {
    const lab = new Lab(false);
    for (let i = 0; i < 2 * MAX_SINGLES; i++) lab.log.record(write(put("k")), statusOf("Timeout"));
    assert.equal((await lab.take()).length, 2 * MAX_SINGLES);
  });

  it("says once that its policy drops changes", async () => {
    const lab = new Lab(false, [{ action: "drop" }]);
    await lab.respond(read(getOf("k")));
    assert.deepEqual(await lab.take(), []);
    for (let i = 0; i < 2; i++) await lab.respond();
    assert.deepEqual(
      (await lab.take()).map(({ method }) => method),
      ["Audit.Filtered"],
    );
  });

  it("calls an outcome unknown only for a change that was admitted", () => {
    const gated = Object.assign(write(put("k")), { isAdmitted: false });
    for (const [status, ofAdmitted, ofOthers] of [
      [statusOf("Timeout"), "unknown", "failed"],
      [{ ...statusOf("TimeoutDueToLeaderFail"), code: StatusCode.Unknown }, "unknown", "failed"],
      [statusOf("NoSpace"), "unknown", "refused"],
      [CANCELLED, "unknown", "cancelled"],
      [{ ...statusOf("PermissionDenied"), code: StatusCode.Unknown }, "denied", "denied"],
      [{ code: StatusCode.ResourceExhausted, message: "a rule" }, "refused", "refused"],
      [statusOf("LeaseNotFound"), "failed", "failed"],
    ] as const) {
      const outcomes = [write(put("k")), gated, read(getOf("k"))].map((account) => outcomeOf(account, status));
      assert.deepEqual(outcomes, [ofAdmitted, ofOthers, ofOthers], status.message);
    }
  });

  it("lists the branches that ran, or all if that is unknown", () => {
    const account = write(txnOf([put("a")], [put("b"), txnOf([deleteOf("c")], [put("d")])]));
    const places = recordOf(account).keys?.map((key) => `${key.key} ${key.in}`);
    assert.deepEqual(places, ["a success", "b failure", "c failure.1.success", "d failure.1.failure"]);
    const deleted: OpOutcome = { kind: "deleteRange", revision: 2, deleted: 1, prevRows: [] };
    const inner: OpOutcome = { kind: "txn", revision: 2, succeeded: true, outcomes: [deleted] };
    account.settle({ ...inner, succeeded: false, outcomes: [{ kind: "put", revision: 2, prevRow: undefined }, inner] });
    const { branch, nested, keys } = recordOf(account);
    assert.deepEqual([branch, nested], ["failure", ["failure.1.success"]]);
    assert.deepEqual(keys, [
      { op: "put", key: "b", bytes: 1 },
      { op: "delete", key: "c", deleted: 1, in: "failure.1.success" },
    ]);
  });

  it("cuts long keys and lists, says so, and keeps the changes", () => {
    const gets = Array.from({ length: MAX_KEYS + 5 }, (_, i) => getOf(`${i}`));
    const { keys = [], omittedKeys } = recordOf(write(txnOf([...gets, deleteOf("x".repeat(MAX_KEY_BYTES + 1))])));
    assert.deepEqual(keys[0], { op: "delete", key: "x".repeat(MAX_KEY_BYTES), cut: true, in: "success" });
    assert.deepEqual([keys.length, omittedKeys], [MAX_KEYS, 6]);
  });

  it("judges each key by the first rule that matches", () => {
    const rules: AuditRule[] = [
      { action: "record", outcomes: new Set(["denied"]) },
      { action: "record", prefixes: [prefixRange("/secret/"), prefixRange("/noise/not/")] },
      { action: "drop", prefixes: [prefixRange("/noise/")] },
      { action: "drop", users: new Set(["bot"]), methods: new Set(["KV.Txn"]) },
    ];
    const revoking = (count: number): CallRecord =>
      Object.assign(accountOf({ kind: "write" }), { revoked: { keys: ["/noise/a"], count } });
    const cases: [CallRecord, boolean][] = [
      [write(put("/noise/a")), false],
      [write(put("/noise/not/a")), true],
      [write(txnOf([put("/noise/a")], [txnOf([deleteOf("/other")])])), true],
      [write({ op: "delete", range: { from: "/noise/z", to: "/o", single: false } }), true],
      [revoking(1), false],
      [revoking(2), true],
      [read(getOf("/other")), false],
      [read({ op: "get", range: prefixRange("/") }), true],
      [Object.assign(write(put("/other")), { user: "bot" }), false],
      [Object.assign(write(put("/secret/a")), { user: "bot" }), true],
    ];
    for (const [i, [account, expected]] of cases.entries())
      assert.equal(isRecorded(rules, account, "ok"), expected, `${i}`);
    assert.ok(isRecorded(rules, write(put("/noise/a")), "denied"));
    assert.ok(isRecorded([], read(getOf("a")), "refused"));
  });

  it("knows each method by the name that its records have", (t) => {
    const served = new UsersLab(t).services.methods.map(({ service, name }) => `${service.split(".").at(-1)}.${name}`);
    // Both versions of reflection have one name.
    assert.deepEqual(methodsMatching("*").sort(), [...new Set(served), ...OWN_METHODS].sort());
  });
});
