import assert from "node:assert/strict";
import { it } from "node:test";
import { dialFailureOf } from "./dial-failure.ts";

for (const [error, word] of [
  ["connect ECONNREFUSED 10.0.0.1:2380", "refused"],
  ["getaddrinfo ENOTFOUND certificate.example", "name"],
  ["lookup m1: no response from the name servers (ECONNREFUSED)", "name"],
  ["lookup m1: no such host", "name"],
  ["no connection in time", "timeout"],
  ["no answer in time", "silent"],
  ["remote error: tls: unsupported certificate", "usage"],
  ["remote error: tls: unknown ca", "own_certificate"],
  ["tls: failed to verify certificate: x509: certificate signed by unknown authority", "their_certificate"],
  ["tls: IP: 10.0.0.1 is not in the cert's list: 10.0.0.9", "their_certificate"],
  ["tls: first record does not look like a TLS handshake", "tls"],
  ["the peer refused the stream with 412: cluster ID mismatch", "rejected"],
  ["socket hang up", "other"],
]) {
  it(`control/dial-failure: calls "${error}" ${word}`, () => assert.equal(dialFailureOf(error), word));
}
