/** Recipes for running the server or the raft example as a local cluster. `root` is the package's directory. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { assert, parseMemberUrl, platformOf } from "@quorate/base";
import { httpGet } from "@quorate/client";
import { LOOPBACK_ORIGINS } from "@quorate/flags";
import { memberName, type Ports, voterCount } from "./node-ports.ts";
import type { Recipe } from "./node-supervisor.ts";

const PROBE_TIMEOUT_MS = 10_000;

/**
 * @param command the command that starts `quorate`, for the printed examples.
 * @param flags extra flags for every member.
 */
export function serverRecipe(root: string, command: string, flags: readonly string[]): Recipe {
  return {
    preferred: { client: [2379, 22379, 32379], peer: [2380, 22380, 32380] },
    command: (i, ports, dataDir) => {
      const [clientUrl, peerUrl] = [urls(ports.client)[i]!, urls(ports.peer)[i]!];
      return [
        ...[...serverProgram(root), "--name", memberName(ports, i), "--data-dir", dataDir],
        ...["--listen-client-urls", clientUrl, "--advertise-client-urls", clientUrl],
        ...["--listen-peer-urls", peerUrl, "--initial-advertise-peer-urls", peerUrl],
        ...clusterFlags(ports, i),
        // A member refuses a flag whose variable is also set.
        ...(process.env["ETCD_CORS"] ? [] : ["--cors", LOOPBACK_ORIGINS]),
        ...flags,
      ];
    },
    isReady: async (port) => (await getJson(port, "/health?exclude=NOSPACE")).health === "true",
    welcome: (ports) => serverWelcome(ports, command),
  };
}

function clusterFlags(ports: Ports, i: number): string[] {
  const voters = voterCount(ports);
  if (i >= voters) return ["--join", urls(ports.client.slice(0, voters)).join(","), "--replica", "--replace"];
  const cluster = urls(ports.peer.slice(0, voters)).map((url, n) => `${memberName(ports, n)}=${url}`);
  return ["--initial-cluster", cluster.join(","), "--initial-cluster-token", "npm-start"];
}

function serverWelcome(ports: Ports, command: string): string {
  const endpoints = ports.client.map((port) => `127.0.0.1:${port}`);
  const replicas = endpoints.splice(voterCount(ports)).join(",");
  return `the dashboard is at ${urls(ports.client)[0]}/ui/${replicas && `\nthe read replicas are at ${replicas}`}

try, in another terminal:

  ${examples(command, endpoints.join(",")).join("\n  ")}`;
}

/**
 * Returns example commands. On Windows they use --endpoints instead of an environment variable, because cmd.exe and
 * PowerShell have no common syntax for setting a variable.
 */
function examples(command: string, endpoints: string): string[] {
  const lines = ['put greeting "hello, quorum"', "get greeting", "status"].map((words) => `${command} ${words}`);
  if (platformOf(process.platform).shell === "sh") return [`export ETCDCTL_ENDPOINTS=${endpoints}`, ...lines];
  return lines.map((line) => `${line} --endpoints "${endpoints}"`);
}

export function exampleRecipe(root: string): Recipe {
  return {
    preferred: { client: [12380, 22381, 32381], peer: [12379, 22378, 32378] },
    command: (i, { client, peer }, dataDir) => [
      ...[process.execPath, join(root, "dist/raftexample.js"), "--id", `${i + 1}`, "--cluster", urls(peer).join(",")],
      ...["--port", `${client[i]}`, "--data-dir", dataDir],
    ],
    isReady: async (port) => (await getJson(port, "/status")).leader !== "0",
    welcome: ({ client }) => {
      const [first, second, third] = urls(client);
      return `try:

  curl -i -X PUT -d 'hello, quorum' ${first}/greeting
  curl ${second}/greeting
  curl ${third}/status`;
    },
  };
}

/**
 * Returns the command that runs bin/quorate. The script's shebang line holds Node flags. Some systems ignore that line,
 * so the command passes the flags explicitly.
 */
function serverProgram(root: string): string[] {
  const path = join(root, "bin/quorate");
  const [, , , ...flags] = readFileSync(path, "utf8").split(/\r?\n/, 1).join().split(" ");
  return [process.execPath, ...flags, path];
}

function urls(ports: readonly number[]): string[] {
  return ports.map((port) => `http://127.0.0.1:${port}`);
}

/** This does not use `fetch`, which refuses to connect to certain ports, such as 6000. */
async function getJson(port: number, path: string): Promise<{ health?: string; leader?: string }> {
  const url = parseMemberUrl(`http://127.0.0.1:${port}`);
  assert("value" in url, "a loopback URL is valid");
  return JSON.parse((await httpGet(url.value, path, { tls: undefined, timeoutMs: PROBE_TIMEOUT_MS }))?.text ?? "");
}
