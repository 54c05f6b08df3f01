import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { heartbeat, NetworkLab } from "./testing/network-lab.ts";

describe("sim/world/link", () => {
  it("delays each message independently, with the configured minimum and mean, and reorders them", () => {
    const lab = new NetworkLab({ minDelayMs: 3, meanDelayMs: 10 });
    for (let i = 1; i <= 2_000; i++) lab.network.send(1n, [heartbeat(1n, 2n, i)]);
    lab.run(10_000);
    const delays = lab.arrivals.map(({ ms }) => ms);
    assert.equal(delays.length, 2_000);
    assert.ok(delays.every((ms) => ms >= 3));
    const mean = delays.reduce((sum, ms) => sum + ms, 0) / delays.length;
    assert.ok(mean > 12 && mean < 14, `mean ${mean}`);
    const indexes = lab.indexesAt(2n);
    assert.notDeepEqual(
      indexes,
      indexes.toSorted((a, b) => a - b),
    );
  });

  it("loses the configured share", () => {
    const lab = new NetworkLab({ loss: 0.1 });
    for (let i = 1; i <= 4_000; i++) lab.network.send(1n, [heartbeat(1n, 2n, i)]);
    lab.run(10_000);
    const { lost } = lab.network.counts;
    assert.ok(lost > 300 && lost < 500, `${lost} of 4000 lost`);
  });

  it("duplicates some messages, without sharing their bytes", () => {
    const lab = new NetworkLab({ duplicate: 0.5 });
    const context = new Uint8Array(8);
    for (let i = 1; i <= 200; i++) lab.network.send(1n, [{ ...heartbeat(1n, 2n, i), context }]);
    lab.run(1_000);
    const { copies } = lab.network.counts;
    assert.ok(copies > 60 && copies < 140, `${copies} copies`);
    assert.equal(lab.arrivals.length, 200 + copies);
    assert.equal(new Set(lab.indexesAt(2n)).size, 200);
    const buffers = new Set(lab.arrivals.map(({ message }) => message.context!.buffer));
    assert.equal(buffers.size, lab.arrivals.length, "they share no bytes");
  });

  it("replays some messages much later, up to a limit", () => {
    const lab = new NetworkLab({ replay: 1 });
    for (let i = 1; i <= 200; i++) lab.network.send(1n, [heartbeat(1n, 2n, i)]);
    lab.run(900);
    assert.equal(lab.arrivals.length, 200);
    lab.run(30_000);
    assert.equal(lab.arrivals.length, 200 + 64);
    assert.ok(lab.arrivals.at(-1)!.ms > 10_000);
    assert.equal(lab.inFlight, 0);
  });

  it("replays nothing after heal", () => {
    const lab = new NetworkLab({ replay: 1 });
    for (let i = 1; i <= 10; i++) lab.network.send(1n, [heartbeat(1n, 2n, i)]);
    lab.run(900);
    lab.network.heal();
    lab.run(30_000);
    assert.equal(lab.arrivals.length, 10);
    assert.equal(lab.inFlight, 0);
  });

  it("lets a late message reach the next process of a member", () => {
    const lab = new NetworkLab({ minDelayMs: 50 });
    lab.network.send(1n, [heartbeat(1n, 2n, 7)]);
    lab.run(10);
    lab.end(2n);
    lab.start(2n);
    lab.run(1_000);
    assert.deepEqual(lab.indexesAt(2n), [7]);
  });
});
