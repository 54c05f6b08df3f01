import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { StatusCode } from "@quorate/grpc";
import { KVService } from "@quorate/proto";
import { freePort } from "@quorate/testkit";
import { GrpcChannel } from "./node-grpc.ts";

describe("client/transport/node-grpc", () => {
  it("takes a transaction that is already encoded before it has connected", async (t) => {
    const channel = new GrpcChannel({ host: "127.0.0.1", port: await freePort() }, () => {});
    t.after(() => channel.close());
    const encoded = { ...KVService.txn, encodeRequest: () => {} };
    const { code } = await new Promise((resolve) => channel.client.unary(encoded, new Uint8Array(0), {}, resolve));
    assert.equal(code, StatusCode.Unavailable);
  });
});
