/**
 * `npm run suite -- leaks [--seconds N] [--cgroup DIR] [--proxy] [KIND...]`: a client leaks one kind of thing at full
 * speed, while another client puts keys and opens watches. Fails if that client gets an error.
 *
 * The member, or with --proxy the gRPC proxy, has a heap of 96 MB. With --cgroup it runs in that memory cgroup instead.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { LabCluster, LabProxy, LEAK_KINDS, Leak, type LeakKind, SERVER_MAIN, workBesideLeak } from "@quorate/harness";
import { freePort } from "@quorate/testkit";

const { values, positionals } = parseArgs({
  options: { seconds: { type: "string", default: "300" }, cgroup: { type: "string" }, proxy: { type: "boolean" } },
  allowPositionals: true,
});
const seconds = Number(values.seconds);
const served = LEAK_KINDS.filter((kind) => values.proxy !== true || (kind !== "json" && kind !== "tls"));
const kinds = served.filter((kind) => positionals.length === 0 || positionals.includes(kind));
if (!(seconds > 0) || kinds.length < positionals.length) {
  process.stderr.write(`--seconds must be a number above 0, and the kinds are ${served.join(", ")}\n`);
  process.exit(2);
}
const LIMITED =
  values.cgroup === undefined
    ? [process.execPath, "--max-old-space-size=96", SERVER_MAIN]
    : ["sh", "-c", 'echo $$ > "$0/cgroup.procs" && exec "$@"', values.cgroup, process.execPath, SERVER_MAIN];

async function leakBeside(kind: LeakKind, ports: Record<"leak" | "honest", number>, pid: number | undefined) {
  const untilMs = performance.now() + seconds * 1_000;
  const isOver = (): boolean => performance.now() >= untilMs;
  const leak = new Leak(ports.leak);
  let [rounds, peakKib] = [0, 0];
  const work = async (): Promise<void> => {
    while (!isOver()) {
      await workBesideLeak(ports.honest, rounds++);
      peakKib = Math.max(peakKib, Number(/RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, "utf8"))?.[1]));
    }
  };
  try {
    // The server may stop serving a client that reads nothing, so the leak need not end.
    const working = work();
    await Promise.race([leak.run(kind, isOver).then(() => working), working]);
  } finally {
    leak.close();
  }
  const beside = `${rounds} puts and watches beside it, at most ${Math.round(peakKib / 1_024)} MiB`;
  process.stdout.write(`${kind}: ${leak.opened} opened, ${leak.refused} refused; ${beside}\n`);
}

for (const kind of kinds) {
  const tlsPort = await freePort();
  const program = values.proxy === true ? {} : { program: LIMITED };
  const cluster = new LabCluster({ mode: "spawned", size: 1, ...program });
  const member = (await cluster.placeAll())[0]!;
  let proxy: LabProxy | undefined;
  try {
    const urls = `--listen-client-urls=${member.clientUrl},https://127.0.0.1:${tlsPort}`;
    await cluster.boot(member, [urls, "--auto-tls", "--auto-compaction-retention=30s"]);
    await member.ready();
    const endpoints = `--endpoints=${member.clientUrl}`;
    if (values.proxy === true) proxy = await LabProxy.start([endpoints], join(cluster.root, "proxy.log"), LIMITED);
    const honest = proxy?.port ?? member.place.clientPort;
    await leakBeside(kind, { honest, leak: kind === "tls" ? tlsPort : honest }, proxy?.pid ?? member.process.child.pid);
  } catch (error) {
    process.stdout.write(`${kind}: FAILED: ${error}\n${(proxy ?? member).log.slice(-2_000)}\n`);
    process.exitCode = 1;
  } finally {
    await proxy?.stop();
    await cluster.dispose();
  }
}
