/** A replica that has missed a move can still exchange messages over the connections that the moved one has opened. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { Cluster, loggerInto, MEMBERS, url } from "../testing/cluster.ts";

describe("replicate/missed-moves", () => {
  it("are reported once, by each replica that has the old URL", async () => {
    const lines: string[][] = [[], []];
    const cluster = await Cluster.of([3]);
    for (const id of [1, 2]) await cluster.start(id, { logger: loggerInto(lines[id - 1]!) });
    await cluster.lead(1);
    const members = { ...MEMBERS, 3: url(13) };
    await cluster.world.kill(3);
    await cluster.at(2).setUrls(members);
    await cluster.start(3, { members });
    await cluster.wordsAt(3);
    await cluster.wait(1_000);
    const reports = () => lines.map((logged) => logged.filter((line) => line.includes("setUrls")));
    assert.deepEqual(reports()[1], []);
    assert.match(reports()[0]!.join("\n"), /^member 3 is at \S+0\.13:7000, but this replica dials \S+0\.3:7000.*$/);
    // This is the check in the guide.
    assert.deepEqual(
      [1, 2, 3].map((id) => cluster.at(id).status()?.members[3]),
      [url(3), url(13), url(13)],
    );
    await cluster.at(1).setUrls(members);
    await cluster.wait(1_000);
    // A later start with the old list loses the move again.
    await cluster.restart(2, { logger: loggerInto(lines[1]!) });
    await cluster.wait(1_000);
    assert.deepEqual(
      reports().map(({ length }) => length),
      [1, 1],
    );
  });

  it("are reported if setUrls gets a wrong id, but not for a removed one or before the log is read", async () => {
    const lines: string[] = [];
    const cluster = await Cluster.of([1, 2, 3], { logger: loggerInto(lines) });
    const warningsOf = async (urls: Record<number, string>) => {
      lines.length = 0;
      await cluster.at(1).setUrls(urls);
      return lines.filter((line) => line.includes("setUrls"));
    };
    assert.deepEqual(await warningsOf(MEMBERS), []);
    await cluster.world.until(cluster.at(1).addMember(4, url(4)));
    await cluster.world.until(cluster.at(1).addMember(5, url(5)));
    await cluster.world.until(cluster.at(1).removeMember(5));
    assert.deepEqual(await warningsOf({ 4: url(14), 5: url(15) }), []);
    for (let n = 0; n < 2; n++) assert.match(`${await warningsOf({ 33: url(13) })}`, /33, which is not a member/);
  });
});
