import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { translationsInto } from "@quorate/client";
import {
  AlarmAction,
  encodeTxnRequest,
  KVService,
  MaintenanceService,
  type Method,
  newAlarmRequest,
  newCompare,
  newTxnRequest,
} from "@quorate/proto";
import { ALL_SERVICES } from "@quorate/telemetry";
import { accessOf } from "./namespace-rules.ts";

const EMPTY = new Uint8Array();
const PATHS = ALL_SERVICES.flatMap((service) => Object.values(service) as Method<unknown, unknown>[]).map(
  ({ path }) => path,
);
const isServed = (path: string): boolean => accessOf(path, EMPTY).kind !== "refused";
const namesOf = (paths: readonly string[]): string[] => paths.map((path) => path.replace(/.*\./, "")).sort();

describe("proxy/grpc-proxy/namespace-rules", () => {
  it("does not decode a transaction with too many operations", () => {
    const compare = Array(30_000).fill(newCompare());
    assert.equal(accessOf(KVService.txn.path, encodeTxnRequest(newTxnRequest({ compare }))).kind, "tooLong");
  });

  it("serves the methods whose keys are translated, and of all others only those listed here", () => {
    const translations = translationsInto(Uint8Array.of(1));
    for (const path of translations.keys()) assert.ok(isServed(path), path);
    assert.deepEqual(namesOf(PATHS.filter((path) => isServed(path) && !translations.has(path))), [
      "Auth/AuthStatus",
      "Auth/Authenticate",
      "Cluster/MemberList",
      "Health/Check",
      "Health/List",
      "Health/Watch",
      "KV/Compact",
      "Lease/LeaseGrant",
      "Lease/LeaseKeepAlive",
      "Lease/LeaseLeases",
      "Lease/LeaseRevoke",
      "Maintenance/Alarm",
      "Maintenance/Status",
    ]);
  });

  it("refuses a method that it does not know", () => {
    assert.equal(isServed("/etcdserverpb.KV/New"), false);
  });

  it("lets nobody raise or disarm an alarm", () => {
    const { path, encodeRequest } = MaintenanceService.alarm;
    for (const action of [AlarmAction.ACTIVATE, AlarmAction.DEACTIVATE])
      assert.equal(accessOf(path, encodeRequest(newAlarmRequest({ action }))).kind, "refused");
  });
});
