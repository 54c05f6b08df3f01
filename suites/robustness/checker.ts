/** Runs the programs of etcd's robustness checker: `traffic` records a history, and `finally` validates it. */
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { LabCluster } from "@quorate/harness";
import { findInstalled, notInstalled, spawnLogged } from "@quorate/testkit";
import { type ProgramOutput, TRAFFIC_ENDED } from "./verdict.ts";

/** The traffic lasts up to 15 s, and `finally` gives up its search after five minutes. */
const TIMEOUTS_MS = { traffic: 120_000, finally: 360_000 };

type Program = keyof typeof TIMEOUTS_MS;

export type Running = {
  /** Whether the program has sent its last request, or has exited. */
  readonly isOver: () => boolean;
  readonly output: Promise<ProgramOutput>;
  readonly stop: () => Promise<unknown>;
};

export function whyNoChecker(): string | undefined {
  return pathOf("finally") === undefined ? notInstalled("robustness checker", "robustness") : undefined;
}

export function startTraffic(cluster: LabCluster): Running {
  // It copies these directories at its end, and saves no history if a running member removes a file meanwhile.
  const empty = join(cluster.root, "empty");
  mkdirSync(empty);
  return start(
    "traffic",
    cluster,
    cluster.members.map(() => empty),
  );
}

/** `finally` reads only WALs, and repairs them, so it gets copies. Returns their data directories. */
function copyWals({ members, root }: LabCluster): string[] {
  return members.map(({ place }) => {
    const copy = join(root, "copies", place.name);
    const filter = (path: string): boolean => !path.endsWith(".tmp");
    cpSync(join(place.dataDir, "member/wal"), join(copy, "member/wal"), { recursive: true, filter });
    return copy;
  });
}

/** Call it after the members have stopped. */
export function validate(cluster: LabCluster): Promise<ProgramOutput> {
  return start("finally", cluster, copyWals(cluster)).output;
}

/** Returns the operations that each client of `traffic` has saved. There are none if the program has failed. */
export function readHistories({ root }: LabCluster): string[] {
  const report = join(root, "report");
  const files = existsSync(report) ? readdirSync(report).map((client) => join(report, client, "operations.json")) : [];
  return files.filter(existsSync).map((file) => readFileSync(file, "utf8"));
}

function start(program: Program, { root, clientUrls }: LabCluster, dataDirs: readonly string[]): Running {
  const assertionFile = join(root, `${program}.assertions`);
  const env = {
    ...process.env,
    ETCD_ROBUSTNESS_ENDPOINTS: clientUrls.map((url) => new URL(url).host).join(),
    ETCD_ROBUSTNESS_DATA_PATHS: dataDirs.join(),
    ETCD_ROBUSTNESS_REPORT_PATH: join(root, "report"),
    ANTITHESIS_SDK_LOCAL_OUTPUT: assertionFile,
  };
  const options = { env, timeout: TIMEOUTS_MS[program] };
  const { child, exited, output, stop } = spawnLogged([pathOf(program)!], join(root, `${program}.log`), options);
  return {
    isOver: () => (child.exitCode ?? child.signalCode) !== null || output().includes(TRAFFIC_ENDED),
    output: exited.then(({ code }) => ({
      exitCode: code ?? 137,
      log: output(),
      assertions: existsSync(assertionFile) ? readFileSync(assertionFile, "utf8") : "",
    })),
    stop: () => stop("SIGKILL"),
  };
}

function pathOf(program: Program): string | undefined {
  return findInstalled(join("robustness", program));
}
