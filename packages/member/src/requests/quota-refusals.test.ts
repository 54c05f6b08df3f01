import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { AlarmAction, AlarmType, newAlarmRequest } from "@quorate/proto";
import { codesOf, LONE_ID, LoneMember, put } from "../testing/lone-member.ts";

const DISARM = newAlarmRequest({ action: AlarmAction.DEACTIVATE, memberID: LONE_ID, alarm: AlarmType.NOSPACE });

function fullMember(): LoneMember {
  const lone = new LoneMember({ quotaBytes: 1_000 }).elect();
  lone.backendBytes = 1_000;
  return lone;
}

describe("member/requests/quota-refusals", () => {
  it("refuses a write only once the alarm is raised, and waits for no tick", () => {
    const lone = fullMember();
    const { alarms } = lone.member.machine.parts;
    for (let round = 0; round < 2; round++) {
      const { event, answers } = lone.request(put("v"));
      lone.step(event);
      while (answers.length === 0 && lone.pending.length > 0) lone.sync();
      assert.deepEqual([codesOf(answers), alarms.isAnyRaised], [["NoSpace"], true]);
      lone.ask({ kind: "alarm", value: DISARM });
    }
    lone.pass(2_000);
    assert.equal(alarms.isAnyRaised, false);
  });

  it("lets the write time out if the alarm is not committed, and responds only once", () => {
    const lone = fullMember();
    const { event, answers } = lone.request(put("v"));
    lone.step(event);
    lone.sync();
    lone.nowMs += 60_000;
    lone.settle({ kind: "tick" });
    assert.match(codesOf(answers).join(), /^Timeout\w*$/);
  });
});
