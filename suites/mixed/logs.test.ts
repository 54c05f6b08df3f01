import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { countSnapshots, findPanics } from "./logs.ts";

const etcd = (text) => ({ name: "m1", side: "etcd", text });
const quorate = (text) => ({ name: "m2", side: "quorate", text });

describe("mixed/logs", () => {
  it("finds the line with which a member gave up", () => {
    const logs = [
      etcd('{"level":"info","msg":"panic over"}\npanic: tocommit(5) is out of range\n\ngoroutine 1 [running]:'),
      quorate('{"level":"fatal","msg":"discovery failed"}'),
      etcd('{"level":"error","msg":"a fatal error: not quite"}'),
    ];
    assert.deepEqual(findPanics(logs), [
      "m1 (etcd): panic: tocommit(5) is out of range",
      'm2 (quorate): {"level":"fatal","msg":"discovery failed"}',
    ]);
  });

  it("counts snapshots that went from one side to the other", () => {
    const sent = '"msg":"sending database snapshot","snapshot-index":205,"remote-peer-id":"8e9e"';
    const received = '"msg":"received and saved database snapshot","remote":"8e9e","incoming-snapshot-index":310,';
    const logs = [
      etcd(`${sent}\n${received}`),
      quorate('"msg":"applying snapshot at index 205"\n"msg":"sending database snapshot at index 310 to 8e9e"'),
      quorate('"msg":"applying snapshot at index 310"'),
    ];
    assert.deepEqual(countSnapshots(logs), { etcd: 1, quorate: 1 });
  });
});
