import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { skipWithoutLinux, until } from "@quorate/testkit";
import { ProcessReader } from "./node-process-stats.ts";

describe("telemetry/node-process-stats", () => {
  it("reports the resource usage of this process", () => {
    const reader = new ProcessReader();
    const figures = reader.read();
    reader.close();
    assert.equal(figures.runtimeVersion, `node${process.versions.node}`);
    assert.ok(figures.cpuSeconds > 0);
    assert.ok(figures.residentBytes > 1e6);
    assert.ok(Math.abs(figures.startTimeSeconds * 1000 - (Date.now() - performance.now())) < 60_000);
  });

  it("reads the figures that only Linux has", { skip: skipWithoutLinux("/proc") }, () => {
    const reader = new ProcessReader();
    const figures = reader.read();
    reader.close();
    assert.ok(figures.virtualBytes !== undefined && figures.virtualBytes > figures.residentBytes);
    assert.ok(figures.openFds !== undefined && figures.openFds > 2);
    assert.ok(figures.maxFds !== undefined && figures.maxFds >= figures.openFds);
    assert.ok(figures.virtualMaxBytes !== undefined && figures.virtualMaxBytes > 0);
    assert.ok(figures.networkReceivedBytes !== undefined && figures.networkReceivedBytes >= 0);
  });

  it("omits Linux-only values without procfs", () => {
    const reader = new ProcessReader({ kernel: "/no/such/folder" });
    const { cpuSeconds, residentBytes, openFds, eventLoopDelay, ...figures } = reader.read();
    reader.close();
    assert.ok(cpuSeconds > 0 && residentBytes > 1e6 && openFds !== 0 && eventLoopDelay.count >= 0);
    assert.equal(figures.runtimeVersion, `node${process.versions.node}`);
    const { virtualBytes, virtualMaxBytes, maxFds, networkReceivedBytes, networkSentBytes } = figures;
    for (const figure of [virtualBytes, virtualMaxBytes, maxFds, networkReceivedBytes, networkSentBytes])
      assert.equal(figure, undefined);
  });

  it("detects a blocked event loop", async () => {
    const reader = new ProcessReader();
    const largest = (): number => reader.read().eventLoopDelay.quantiles.at(-1)?.seconds ?? 0;
    try {
      await until(() => reader.read().eventLoopDelay.count > 0, "a first sample");
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 170);
      await until(
        () => largest() >= 0.05,
        () => `a delay of 50 ms; it says ${largest()}`,
      );
      const { quantiles, sum } = reader.read().eventLoopDelay;
      assert.deepEqual(
        quantiles.map(({ quantile }) => quantile),
        [0.5, 0.99, 0.999],
      );
      assert.ok(quantiles[0]!.seconds <= quantiles[2]!.seconds);
      assert.ok(sum >= 0.05);
    } finally {
      reader.close();
    }
  });
});
