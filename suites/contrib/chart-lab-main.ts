/**
 * `chart-lab-main [COMMAND...]` starts the chart's lab, and runs a shell or the command there, with Helm and kubectl.
 *
 * LAB_HELM=3 selects Helm 3, and LAB_DNS_SECONDS changes how long names are cached (30 s). `kubectl exec` and `kubectl
 * logs` need a kubelet, which the lab lacks. Instead, `$QUORATE status` reaches the release `quorate`, and the volumes
 * and logs are in $LAB_VOLUMES, named by the UIDs of their claims.
 */
import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { tempFolder } from "@quorate/testkit";
import { withChartLab } from "./testing/chart-lab.ts";
import { QUORATE, Sandbox, UNSHARE } from "./testing/sandbox.ts";

const { LAB_VOLUMES, LAB_HELM, LAB_DNS_SECONDS = "30" } = process.env;
const [, , program = "bash", ...args] = process.argv;

if (LAB_VOLUMES === undefined) {
  const env = { ...process.env, LAB_VOLUMES: tempFolder() };
  process.exitCode =
    spawnSync(UNSHARE[0]!, [...UNSHARE.slice(1), ...process.argv], { env, stdio: "inherit" }).status ?? 1;
} else {
  await withChartLab(new Sandbox(LAB_VOLUMES), async ({ plane, runner }) => {
    plane.helmVersion = LAB_HELM === "3" ? 3 : 4;
    runner.dns.cacheSeconds = Number(LAB_DNS_SECONDS);
    const { cwd, env } = plane.shellOptions;
    const own = { LAB_VOLUMES, QUORATE, ETCDCTL_ENDPOINTS: "quorate-client:2379" };
    const shell = spawn(program, args, { cwd, env: { ...env, ...own }, stdio: "inherit" });
    await once(shell, "exit");
    process.exitCode = shell.exitCode ?? 1;
  });
}
