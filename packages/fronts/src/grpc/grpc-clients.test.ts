import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Metadata } from "@quorate/grpc";
import { clientApiVersion } from "./grpc-clients.ts";

/** Metadata as it comes off the wire: bytes as latin1. */
function received(value: string): Metadata {
  return { get: (name: string) => (name === "client-api-version" ? value : undefined) } as Metadata;
}

describe("fronts/grpc/grpc-clients", () => {
  it("reads the API version that a client reports", () => {
    assert.equal(clientApiVersion(Metadata.of([])), "unknown");
    assert.equal(clientApiVersion(Metadata.of([["client-api-version", "3.5"]])), "3.5");
    assert.equal(clientApiVersion(received("\xc3\xa4")), "\u00e4");
    assert.equal(clientApiVersion(received("3.\xff")), undefined);
  });
});
