/** An exception in a task is a bug, so it must stop the member's process, whether or not the member runs yet. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { LabCluster, LabMember, newPlace, SERVER_MAIN } from "@quorate/harness";
import { joinFlag } from "../testing/node-replica.ts";

/** Returns the command of a server in which logging `line` throws. */
function throwingAt(line: string): string[] {
  const hook = `
    const { stringify } = JSON;
    JSON.stringify = (...args) => {
      const text = stringify(...args);
      if (text?.includes('"${line}"')) throw new Error(["planted", "bug"].join(" "));
      return text;
    };`;
  return [process.execPath, "--import", `data:text/javascript,${encodeURIComponent(hook)}`, SERVER_MAIN];
}

describe("server/process-task-exception", { concurrency: true }, () => {
  for (const line of ["added this member as a learner", "joined the cluster as a voter"]) {
    it(`exits if the task that logs "${line}" throws`, async (t) => {
      const cluster = await LabCluster.startFor(t, { mode: "spawned", size: 1 });
      const flags = [joinFlag(cluster.members)];
      const joiner = new LabMember(await newPlace(cluster.root, "joiner"), "spawned", throwingAt(line));
      cluster.members.push(joiner);
      await joiner.start(flags);
      assert.equal(await joiner.wait("it exits", () => joiner.exitStatus), 1);
      assert.match(joiner.log, /planted bug/);
    });
  }
});
