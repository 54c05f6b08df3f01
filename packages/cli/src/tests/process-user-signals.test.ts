/** SIGUSR1 must not open Node's debugger, and SIGUSR2 must not kill a command. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { suiteCluster } from "@quorate/harness";
import { freePort, MEMBER_MAIN, skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { INSTALLED, Running } from "../testing/node-ctl.ts";

describe("cli/process-user-signals", { skip: skipWithoutLinux("signals") }, () => {
  const cluster = suiteCluster({ mode: "spawned", size: 1 });
  const address = async (): Promise<string> => `127.0.0.1:${await freePort()}`;
  const client = (...words: string[]): string[] => [INSTALLED, ...words, `--endpoints=${cluster.clientUrls.join()}`];
  const commands: Record<string, () => Promise<string[]>> = {
    "a member": async () => {
      const url = `http://${await address()}`;
      const urls = [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`];
      return [INSTALLED, `--data-dir=${tempFolder()}`, ...urls, `--listen-peer-urls=http://${await address()}`];
    },
    gateway: async () => client("gateway", "start", `--listen-addr=${await address()}`),
    "grpc-proxy": async () => client("grpc-proxy", "start", `--listen-addr=${await address()}`),
    "backup run": async () => client("backup", "run", `--to=${tempFolder()}`),
    lock: async () => client("lock", "name"),
    raftexample: async () => [
      MEMBER_MAIN,
      "--id",
      "1",
      "--cluster",
      `http://${await address()}`,
      "--port",
      `${await freePort()}`,
      "--data-dir",
      tempFolder(),
    ],
  };

  for (const [name, wordsOf] of Object.entries(commands)) {
    it(`${name} ignores them`, async () => {
      const running = new Running([process.execPath, "--inspect-port=0", ...(await wordsOf())], {});
      await running.shows(/\n/);
      // Linux delivers pending signals in the order of their numbers, so SIGTERM comes last.
      running.child.kill("SIGUSR1");
      running.child.kill("SIGUSR2");
      const { err } = await running.stop("SIGTERM");
      assert.notEqual(running.child.signalCode, "SIGUSR2");
      assert.doesNotMatch(err, /Debugger|usage|^Error/im);
    });
  }
});
