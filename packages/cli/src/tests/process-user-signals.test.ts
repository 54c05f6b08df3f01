/** SIGUSR1 must not open Node's debugger, and no signal that a Go program ignores may kill a command. */
import assert from "node:assert/strict";
import { describe, it } from "node:test";
import { suiteCluster } from "@quorate/harness";
import { freePort, MEMBER_MAIN, skipWithoutLinux, tempFolder } from "@quorate/testkit";
import { INSTALLED, Running } from "../testing/node-ctl.ts";

const IGNORED = ["SIGUSR1", "SIGUSR2", "SIGPIPE", "SIGALRM", "SIGXCPU", "SIGXFSZ", "SIGVTALRM", "SIGIO", "SIGPWR"];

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
      // A signal that kills by default does so as soon as it is sent, so SIGTERM cannot overtake it.
      for (const signal of IGNORED) running.child.kill(signal);
      const { err } = await running.stop("SIGTERM");
      assert.ok(!IGNORED.includes(running.child.signalCode), running.child.signalCode);
      assert.doesNotMatch(err, /Debugger|usage|^Error/im);
    });
  }
});
