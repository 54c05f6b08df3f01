import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Intake } from "./intake.ts";
import { DEFAULT_LIMITS, newSharedUsage } from "./limits.ts";
import { LinkMeter } from "./link-meter.ts";
import { Stream } from "./stream.ts";

const MIB = 2 ** 20;

/** Returns what the meter finds if a megabyte arrives during a ping, or undefined if it sends none. */
function measure(handshakeMs, pingMs) {
  let nowMs = 0;
  const meter = new LinkMeter(() => nowMs);
  nowMs += handshakeMs;
  meter.settingsAcknowledged();
  if (!meter.received(MIB)) return undefined;
  assert.equal(meter.received(MIB), false);
  nowMs += pingMs;
  return meter.pingAcknowledged();
}

/** An intake whose windows have grown, with one stream that has used a part of its own. */
function grown() {
  const streams = new Map();
  const sender = { settings() {}, windowUpdate() {} };
  const options = { limits: DEFAULT_LIMITS, maxRequestBytes: 2 * MIB, holdings: newSharedUsage() };
  const intake = new Intake(options, sender, streams);
  intake.acknowledged();
  intake.fit(100 * MIB);
  intake.acknowledged();
  assert.equal(intake.initialWindow, 2 * MIB);
  const stream = new Stream(1, 0, intake.initialWindow);
  streams.set(1, stream);
  intake.receivedOn(stream, MIB / 2, false);
  intake.consume(stream, MIB / 2);
  return { intake, streams, stream };
}

describe("grpc/http2/link-meter", () => {
  it("finds the bytes in flight on a long link, but counts no queue, and sends no ping on a short link", () => {
    assert.deepEqual([measure(256, 256), measure(256, 4_096), measure(1, 256)], [MIB, MIB / 16, undefined]);
  });

  it("returns to the initial windows when many streams are open, and leaves none of them stuck", () => {
    const { intake, streams, stream } = grown();
    for (let id = 3; streams.size <= 32; id += 2) streams.set(id, new Stream(id, 0, intake.initialWindow));
    intake.received(1);
    const { streamWindowBytes } = DEFAULT_LIMITS;
    assert.deepEqual([intake.initialWindow, stream.receiveWindow], [streamWindowBytes, streamWindowBytes]);
  });

  it("accepts an empty last frame, but no data, on a stream whose window has become negative", () => {
    const { intake, stream } = grown();
    intake.receivedOn(stream, MIB, false);
    intake.hold(DEFAULT_LIMITS.maxHeldTogetherBytes + 1);
    intake.acknowledged();
    assert.ok(stream.receiveWindow < 0);
    assert.deepEqual([intake.receivedOn(stream, 0, true), intake.receivedOn(stream, 1, true)], [true, false]);
  });

  it("narrows grown windows when too much is held, and does not grow them then", () => {
    const { intake, stream } = grown();
    intake.hold(DEFAULT_LIMITS.maxHeldTogetherBytes + 1);
    intake.acknowledged();
    intake.fit(100 * MIB);
    assert.deepEqual([intake.initialWindow, stream.receiveWindow], [4_096, 4_096]);
  });
});
