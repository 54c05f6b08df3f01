import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { CertificateLog } from "./certificate-log.ts";

const HOUR_MS = 3_600_000;

/** Checks once an hour, and returns the warnings with their hours. */
function warnings(use: "peer" | "ca", fromHour: number, toHour: number, hours: number): string[] {
  const lines: string[] = [];
  let hour = 0;
  const log = new CertificateLog({ warn: (message) => void lines.push(`${hour}: ${message}`) });
  const certificate = { use, subject: "CN=a", validFromMs: fromHour * HOUR_MS, validToMs: toHour * HOUR_MS };
  for (; hour < hours; hour++) log.check([certificate], hour * HOUR_MS);
  return lines.map((line) => line.replace("a certificate ", ""));
}

describe("server/certificate-log", () => {
  it("warns in the last fifth of a short life, at the expiry, and then daily", () => {
    assert.deepEqual(warnings("peer", 0, 20, 50), ["17: expires soon", "21: has expired", "45: has expired"]);
  });

  it("warns 30 days before the end of a long life", () => {
    assert.deepEqual(warnings("ca", -10_000, 31 * 24, 50), ["25: expires soon", "49: expires soon"]);
  });

  it("warns of a certificate that is not yet valid, but not of such a CA", () => {
    assert.deepEqual(warnings("peer", 5, 1_000, 50), ["0: is not yet valid"]);
    assert.deepEqual(warnings("ca", 5, 1_000, 50), []);
  });
});
