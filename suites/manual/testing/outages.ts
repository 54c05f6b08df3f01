/** Declares the tests of docs/guides/recover.md: each runs the blocks of one section in a shell, on a cluster of its own. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { it, type TestContext } from "node:test";
import { type CodeBlock, skipWithoutS3, startS3 } from "@quorate/testkit";
import { ROOT } from "../../common/root.ts";
import { runScript } from "../run-page.ts";

type Need = "bucket" | "mount";

type Outages = {
  /** Declares a test. `script` must take every block of the section. */
  readonly outage: (section: string, script: (...blocks: string[]) => string, needs?: Need) => void;
  /** The headings of the sections that have a test so far. */
  readonly tested: readonly string[];
};

const LINES = readFileSync(join(ROOT, "docs/guides/recover.md"), "utf8").split("\n");
export const SECTIONS: readonly string[] = LINES.filter((line) => line.startsWith("## "));
const WITHIN_SECONDS = 300;

/** What the page leaves to its reader, and the checks. `USUAL` has more flags for every member. */
const PRELUDE = `
CLUSTER=m1=http://127.0.0.1:2380,m2=http://127.0.0.1:12380,m3=http://127.0.0.1:22380
declare -A CLIENT=([m1]=2379 [m2]=12379 [m3]=22379 [m4]=32379) PEER=([m1]=2380 [m2]=12380 [m3]=22380 [m4]=32380) PID
export ETCDCTL_ENDPOINTS=127.0.0.1:2379,127.0.0.1:12379,127.0.0.1:22379 ETCDCTL_COMMAND_TIMEOUT=30s
USUAL=()
start() {
  local client=http://127.0.0.1:\${CLIENT[$1]} peer=http://127.0.0.1:\${PEER[$1]}
  quorate --name "$1" --data-dir "data/$1" --initial-cluster "$CLUSTER" --listen-client-urls "$client" \\
    --advertise-client-urls "$client" --listen-peer-urls "$peer" --initial-advertise-peer-urls "$peer" \\
    "\${USUAL[@]}" "\${@:2}" >> "$1.log" 2>&1 &
  PID[$1]=$!
}
end() { for name in "\${@:2}"; do kill "$1" "\${PID[$name]}" || true; wait "\${PID[$name]}" || true; done; }
stop() { end -TERM "$1"; }
crash() { end -KILL "$@"; }
await() { until "$@"; do sleep 0.5; done; }
shows() { quorate status > status.txt || true; grep -F "$1" status.txt; }
logs() { grep -qsF "$2" "$1.log"; }
refuses() { ! quorate put probe 1 2> refusal.txt && grep -F "$1" refusal.txt; }
boot() {
  start m1; start m2; start m3
  await logs m3 "ready to serve"
  await shows "No problems"
  quorate put greeting hello
}
serves() {
  await quorate put probe 1
  for name in m1 m2 m3; do
    await quorate get greeting --endpoints "127.0.0.1:\${CLIENT[$name]}" > value.txt
    test "$(cat value.txt)" = hello
  done
  voters() { test "$(quorate member list | grep -c voter)" = 3; }
  await voters
}
trap 'test $? = 0 || tail -n 12 status.txt ./*.log | cut -c 1-400; eval "\${CLEAN_UP:-}"' EXIT
trap 'exit 124' TERM
(sleep ${WITHIN_SECONDS}; kill $$) &
`;

/** Quotes a text of the page's table for the shell. */
export function symptom(text: string): string {
  assert.ok(
    LINES.some((line) => line.startsWith("|") && line.includes(`"${text}"`)),
    `the page does not quote "${text}"`,
  );
  return `'${text}'`;
}

const succeeds = (line: string): boolean => spawnSync("bash", ["-c", line]).status === 0;
const TRY_MOUNT = 'd=$(mktemp -d); trap "rmdir $d" EXIT; mount -t tmpfs t $d && umount $d';
const SKIPS: Readonly<Record<Need, () => string | false>> = {
  bucket: () => skipWithoutS3() || (!succeeds("age-keygen") && "no age-keygen on the PATH"),
  mount: () => !succeeds(TRY_MOUNT) && "needs the right to mount a tmpfs",
};

export function outagesOf(examples: readonly CodeBlock[]): Outages {
  const tested: string[] = [];
  const outage: Outages["outage"] = (section, script, needs) => {
    tested.push(`## ${section}`);
    it(section, { skip: needs !== undefined && SKIPS[needs]() }, async (t) => {
      const blocks = examples.filter((block) => headingOf(block) === `## ${section}`).map(({ text }) => text);
      assert.equal(blocks.length, script.length);
      await runUntilServing(t, script(...blocks), needs);
    });
  };
  return { outage, tested };
}

function headingOf({ line }: CodeBlock): string | undefined {
  return LINES.slice(0, line).findLast((one) => one.startsWith("## "));
}

async function runUntilServing(t: TestContext, script: string, needs: Need | undefined): Promise<void> {
  const s3 = needs === "bucket" ? await startS3() : undefined;
  t.after(() => s3?.stop());
  const env = Object.entries(s3 ? { ...s3.env, BUCKET: s3.url } : {}).map(([name, text]) => `export ${name}='${text}'`);
  const lines = [...env, PRELUDE, script, "serves"];
  // In braces, so that the shell has read it all before a command reads standard input.
  const { code, output } = await runScript(`{\n${lines.join("\n")}\n} < /dev/null\n`);
  assert.equal(code, 0, output.slice(-20_000));
}
