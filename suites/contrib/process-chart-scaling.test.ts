/** Scales and rolls back the chart under writes, with Helm 3. */
import assert from "node:assert/strict";
import { examplesRunBy } from "@quorate/testkit";
import { type ChartLab, inChartLab, SHORT_WAIT } from "./testing/chart-lab.ts";

const [example] = examplesRunBy("suites/contrib/process-chart-scaling.test.ts");
const INSTALL = example!.text.trim().split(" ").slice(1);

await inChartLab({ main: import.meta.filename, name: "chart-scaling", behaviour: "scales and loses no write" }, run);

async function run(lab: ChartLab): Promise<void> {
  const scale = async (size: number, step = `${size} members`): Promise<bigint[]> => {
    await lab.upgrade(`replicas=${size}`);
    return lab.check(step, size);
  };
  lab.plane.helmVersion = 3;
  await lab.helm(...INSTALL, SHORT_WAIT, "--set=replicas=1");
  const [first] = await lab.check("one member", 1);
  // A pending pod has no DNS name, which must not block a rollback.
  await lab.exec(
    "quorate-0",
    "member",
    "shrink",
    "quorate",
    "1",
    "--if-available",
    "--endpoints=quorate-1.quorate:2379",
  );
  const three = await scale(3);
  const five = await scale(5);
  assert.deepEqual([five[0], five.slice(0, 3)], [first, three]);

  await lab.exec("quorate-0", "move-leader", "quorate-4");
  assert.deepEqual(await scale(3, "three members again"), three);
  const again = await scale(5, "five members on old volumes");
  assert.deepEqual(
    again.filter((id) => five.includes(id)),
    three,
  );
  await lab.helm("rollback", "quorate", "1");
  assert.deepEqual(await lab.check("a rollback to one member", 1), [first]);
  await lab.backedUp();
}
