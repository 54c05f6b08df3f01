/** Every program that listens on 0.0.0.0 also accepts IPv6 connections, as a probe in an IPv6 pod needs. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { connect } from "node:net";
import { networkInterfaces } from "node:os";
import { join } from "node:path";
import { describe, it } from "node:test";
import { suiteCluster } from "@quorate/harness";
import { freePort, spawnNode, tempFolder, waitUntil } from "@quorate/testkit";
import { INSTALLED } from "../testing/node-ctl.ts";

const WITHIN_MS = 120_000;
const hasIpv6 = Object.values(networkInterfaces()).some((all) => all?.some(({ address }) => address === "::1"));

async function accepts(port: number, host: string): Promise<true | undefined> {
  const socket = connect(port, host);
  const isAccepted = await once(socket, "connect").then(Boolean, () => false);
  socket.destroy();
  return isAccepted || undefined;
}

describe("cli/process-listen", () => {
  const cluster = suiteCluster({ mode: "inside", size: 1 });
  const skip = !hasIpv6 && "no IPv6 on loopback";

  for (const command of [
    "backup run --to=b --listen-metrics",
    "gateway start --listen-addr",
    "grpc-proxy start --listen-addr",
  ])
    it(command, { skip }, async (t) => {
      const [folder, port] = [tempFolder(), await freePort()];
      const args = [...command.split(" "), `0.0.0.0:${port}`, `--endpoints=${cluster.clientUrls[0]}`];
      const program = spawnNode([INSTALLED, ...args], join(folder, "log"), folder);
      t.after(() => program.stop("SIGKILL"));
      await waitUntil("it listens", WITHIN_MS, () => accepts(port, "127.0.0.1"));
      assert.equal(await accepts(port, "::1"), true);
    });

  it("the transport of quorate/replicate, in the raft example", { skip }, async (t) => {
    const [folder, port, api] = [tempFolder(), await freePort(), await freePort()];
    const args = ["--id", "1", "--cluster", `http://0.0.0.0:${port}`, "--port", `${api}`];
    const program = spawnNode([join(INSTALLED, "../raftexample"), ...args], join(folder, "log"), folder);
    t.after(() => program.stop("SIGKILL"));
    await waitUntil("it serves", WITHIN_MS, () => fetch(`http://127.0.0.1:${api}/status`).catch(() => undefined));
    assert.equal(await accepts(port, "::1"), true);
  });
});
