/** The texts that `--time` accepts, and the reasons for which it refuses others. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { type LocalClock, parseTime } from "./time.ts";

const nowMs = Date.parse("2026-12-01T12:00:00Z");
const isSummer = (ms: number): boolean => ms >= Date.parse("2026-03-29T01:00Z") && ms < Date.parse("2026-10-25T01:00Z");
const UTC: LocalClock = { nowMs, offsetAt: () => 0 };
const LONDON: LocalClock = { nowMs, offsetAt: (ms) => (isSummer(ms) ? 60 : 0) };
const ST_JOHNS: LocalClock = { nowMs, offsetAt: () => -210 };

describe("cli/backup/time", () => {
  it("accepts RFC 3339 and its relatives, and times ago", () => {
    for (const [text, expected, clock = ST_JOHNS] of [
      ["2026-03-01T14:05:06Z", "2026-03-01T14:05:06Z"],
      ["2026-03-01t14:05:06.123999999z", "2026-03-01T14:05:06.123Z"],
      ["2026-03-01 15:05:06,5+01:00", "2026-03-01T14:05:06.500Z"],
      [" 2026-03-01  10:35 -0330", "2026-03-01T14:05Z"],
      ["2026-03-01 15:05+01:00", "2026-03-01T14:05Z"],
      ["2026-03-01 15:05:06 +0100 CET", "2026-03-01T14:05:06Z"],
      ["2026-03-01 14:05 UTC", "2026-03-01T14:05Z"],
      ["2026-03-01 14:05", "2026-03-01T14:05Z", UTC],
      ["2026-03-01 14:05", "2026-03-01T14:05Z", LONDON],
      ["10m ago", "2026-12-01T11:50Z"],
      ["1h30m ago", "2026-12-01T10:30Z"],
      ["500ms ago", "2026-12-01T11:59:59.500Z"],
      ["10 Minutes ago", "2026-12-01T11:50Z"],
      ["1 day 1.5 hrs ago", "2026-11-30T10:30Z"],
    ] as const) {
      const value = { ms: Date.parse(expected), isRelative: text.endsWith("ago") };
      assert.deepEqual(parseTime(text, clock), { value }, text);
    }
  });

  it("refuses what is ambiguous or no time, with the reason", () => {
    for (const [text, reason, clock = UTC] of [
      ["2026-03-01 14:05", /no zone: write 2026-03-01T14:05:00-03:30 for local time, or .*:00Z for UTC/, ST_JOHNS],
      ["2026-07-01 14:05", /no zone: write 2026-07-01T14:05:00\+01:00/, LONDON],
      ["2026-10-25 01:30", /repeated that hour: write .*\+01:00 or .*\+00:00/, LONDON],
      ["2026-03-29 01:30", /skipped that hour/, LONDON],
      ["2026-03-01 14:05 IST", /zones share such abbreviations/],
      ["2026-03-01", /no time of day/],
      ["14:05", /no date/],
      ["2026-02-30T10:00Z", /is not a time/],
      ["2026-03-01T24:00Z", /is not a time/],
      ["2026-03-01 02:05 pm", /is not a time/],
      ["2026-03-01 14:05.5Z", /is not a time/],
      ["01/03/2026 14:05", /is not a time/],
      ["1 month ago", /is not a time/],
      ["10m 5 ago", /is not a time/],
      ["-10m ago", /is not a time/],
      ["99999999999 days ago", /is not a time/],
      ["10m", /is not a time/],
      ["", /is not a time/],
    ] as const) {
      const parsed = parseTime(text, clock);
      assert.match("problem" in parsed ? parsed.problem : `accepted ${text}`, reason);
    }
  });
});
