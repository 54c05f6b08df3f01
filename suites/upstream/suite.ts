/**
 * etcd's own end-to-end suite, built from Debian's packages, with Quorate in place of `etcd`. Each test has its own
 * process, since a panic would abort the others, and its own network namespace, since all use the same ports.
 */
import { spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { removeFolder, spawnLogged } from "@quorate/testkit";

/** Below the folder that the suite was built in. */
const SOURCE = "go/usr/share/gocode/src/go.etcd.io/etcd/tests/e2e";
/** Only a hang reaches it; the longest test takes some minutes. */
const TEST_SECONDS = 900;
/** Also kills everything that a test has started. */
const OWN_WORLD = ["unshare", "--map-root-user", "--net", "--pid", "--fork", "--kill-child", "--mount-proc"];
const OWN_NETWORK = [...OWN_WORLD, "sh", "-c", 'ip link set lo up && "$@"', "sh"];
/** These kill a member, and then open its `member/snap/db` with bbolt. It must exist, and have the last writes. */
const OPENS_BACKEND =
  /^Test(EtcdCorruptHash|PeriodicCheck|CompactHashCheck|HTTPLivezReadyz|ForceNewCluster_MemberCount|CtlV3(DefragOffline|PromotingLearner))/;
const FRESH_COPY = { ETCD_ETCD_COPY: "continuous" };

export class Suite {
  readonly #folder: string;
  readonly #programs: string;
  readonly #logs: string;
  readonly #prefix: readonly string[];

  /**
   * @param folder where the suite was built.
   * @param subject the server to test.
   */
  constructor(folder: string, subject: string) {
    this.#folder = folder;
    this.#programs = mkdtempSync(join(folder, "programs-"));
    symlinkSync(subject, join(this.#programs, "etcd"));
    for (const name of ["etcdctl", "etcdutl"]) symlinkSync(join(folder, "bin", name), join(this.#programs, name));
    this.#logs = join(folder, "logs");
    mkdirSync(this.#logs, { recursive: true });
    const [program, ...args] = [...OWN_NETWORK, "true"];
    this.#prefix = spawnSync(program!, args).status === 0 ? OWN_NETWORK : [];
  }

  /** Whether several tests may run at a time. */
  get hasOwnNetworks(): boolean {
    return this.#prefix.length > 0;
  }

  logOf(name: string): string {
    return join(this.#logs, `${name}.log`);
  }

  /** Whether the test passes. Its output is in `logOf(name)`. */
  async run(name: string): Promise<boolean> {
    const place = mkdtempSync(join(this.#folder, "run-"));
    const test = [join(this.#folder, "e2e.test"), "-bin-dir", this.#programs, "-test.v", "-test.run", `^${name}$`];
    const command = [...this.#prefix, "timeout", "-k", "5", `${TEST_SECONDS}`, ...test];
    const own = { ...(OPENS_BACKEND.test(name) && FRESH_COPY), TMPDIR: place, ETCD_UNSUPPORTED_ARCH: "amd64" };
    const options = { cwd: join(this.#folder, SOURCE), env: { ...process.env, ...own } };
    rmSync(this.logOf(name), { force: true });
    const { exited, output } = spawnLogged(command, this.logOf(name), options);
    await exited;
    removeFolder(place);
    return output().includes(`--- PASS: ${name} `);
  }

  close(): void {
    removeFolder(this.#programs);
  }
}
