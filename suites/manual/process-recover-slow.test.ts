/**
 * Runs the section of docs/guides/recover.md about a slow member.
 *
 * Runs alone: the starved member counts as slow only while the event loops of its peers are hardly delayed.
 */
import { describe } from "node:test";
import { examplesRunBy, skipWithoutLinux } from "@quorate/testkit";
import { outagesOf, symptom } from "./testing/outages.ts";

const { outage } = outagesOf(examplesRunBy("suites/manual/process-recover-slow.test.ts"));

describe("suites/manual/recover-slow", { skip: skipWithoutLinux("the shell's tools") }, () => {
  outage(
    "The cluster is slow",
    (move) => `
USUAL=(--auto-leader-transfer=false)
boot
quorate move-leader m1
(while :; do kill -STOP "\${PID[m1]}"; sleep 0.38; kill -CONT "\${PID[m1]}"; sleep 0.02; done) &
PID[starver]=$!
await shows ${symptom("m1 is slow")}
grep "m1 is slow: its event loop" status.txt
${move}
await shows "\${CLIENT[m2]}	leader"
stop starver
kill -CONT "\${PID[m1]}"`,
  );
});
