import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { rejectionLog } from "./rejection-log.ts";

describe("http/listen/rejection-log", () => {
  it("logs an expired certificate during a scan", () => {
    const errors = [];
    const rejected = rejectionLog({ warn: (_line, { error }) => errors.push(error) }, "client", () => 0);
    for (let i = 0; i < 100; i++) rejected(`10.0.0.${i}`, "tls: first record does not look like a TLS handshake");
    rejected("10.1.0.1", "x509: certificate has expired");
    assert.deepEqual([errors.length, errors.at(-1)], [11, "x509: certificate has expired"]);
  });
});
