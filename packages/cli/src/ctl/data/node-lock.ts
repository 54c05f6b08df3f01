/** The `lock` and `elect` commands. The lock or the leadership is released when the client closes. */
import type { Entry } from "@quorate/client";
import { quote } from "@quorate/flags";
import { type Command, command } from "../command.ts";
import { EXIT, Failure, hasCode, usageError } from "../failure.ts";
import type { Output } from "../output.ts";
import { duration, option, seconds, toggle } from "../values.ts";
import { entryJson, printPair } from "./entries.ts";
import { holdUntilInterrupted, lost } from "./hold.ts";
import { runLocked } from "./node-locked-program.ts";
import { stopAbandoned } from "./node-watchdog.ts";

/**
 * When the lock is lost, the program gets SIGTERM, and then SIGKILL after a grace period. The grace period is this many
 * milliseconds per second of TTL, or 5% of the TTL. The client reports the loss while 10% of the TTL remains, so the
 * program is killed before the lease can expire.
 */
const GRACE_MS_PER_SECOND = 50;
const WAIT_NOTICE_MS = 1_000;
const TTL = option("SECONDS", "how long it outlives a crash of this process; default 10", seconds);

export const lock: Command = command({
  name: "lock",
  summary: "hold a lock",
  about:
    "Waits for a lock, holds it until the program and its descendants have exited, and exits with the program's " +
    "code. If the lock is lost, they are stopped and the exit code is 6. ETCD_LOCK_REV holds a fencing token. " +
    "Without a program, holds the lock until Ctrl-C.\n\n" +
    "Signals are forwarded to the program and its descendants. If only descendants remain, a second Ctrl-C sends " +
    "them SIGTERM. If the lock is lost or this command is killed, they get SIGTERM, and SIGKILL after a twentieth " +
    "of --ttl, which is before the lease can expire.\n\n" +
    "A daemon with its own session may keep running if the program exits without a signal from this command. Only " +
    "on Linux is a descendant found after its parent has exited. On Windows, the command waits only for the " +
    "program itself, which can be a batch file, and a lost lock ends the process tree at once.",
  args: "<name> [program...]",
  flags: {
    ttl: TTL,
    wait: option("DURATION", "exit 1 if it is not free within this time", duration),
    try: toggle("exit 1 if it is not free now"),
    stopAbandoned: toggle("used by the watchdog", { isHidden: true }),
  },
  examples: ["quorate lock nightly -- ./backup.sh --full"],
  async run(context, [name = "", ...program], flags) {
    if (flags.stopAbandoned) {
      await stopAbandoned(name);
      return 0;
    }
    const { out } = context;
    const db = await context.connect({ follow: true });
    const signal = context.interruption();
    const options = { ttl: flags.ttl, timeoutMs: flags.wait, signal };
    const taking = flags.try ? db.tryLock(name, options) : db.lock(name, options);
    const held = await withNotice(out, `Waiting for the lock ${quote(name)}.`, taking).catch((error: unknown) => {
      if (flags.wait === undefined || !hasCode(error, "Timeout")) throw error;
      throw new Failure(error.message, EXIT.no);
    });
    if (held === undefined) throw new Failure(`the lock ${quote(name)} is held by another process`, EXIT.no);
    const { key, token, ttl } = held;
    if (program.length === 0) {
      out.result({ key, token }, key);
      await holdUntilInterrupted("lock", held.signal, signal);
      return 0;
    }
    if (held.signal.aborted) throw lost("lock", held.signal);
    signal.throwIfAborted();
    const exitCode = await runLocked(program, {
      env: { ETCD_LOCK_KEY: key, ETCD_LOCK_REV: String(token) },
      loss: held.signal,
      graceMs: ttl * GRACE_MS_PER_SECOND,
      onWaiting: (pids) => out.note(`The lock is held until the program's other processes exit: ${pids.join(", ")}`),
    });
    if (held.signal.aborted) throw lost("lock", held.signal);
    return exitCode;
  },
});

export const elect: Command = command({
  name: "elect",
  summary: "elect a leader",
  about:
    "With a proposal, waits to be elected, prints its key and the proposal, and leads until Ctrl-C. Without one, " +
    "prints the current leader, and exits 1 if there is none.",
  args: "<name> [proposal]",
  flags: { listen: toggle("print each new leader", { short: "l" }), ttl: TTL },
  examples: ["quorate elect scheduler host-1", "quorate elect scheduler --listen"],
  async run(context, [name = "", proposal], { listen, ttl }) {
    const { out } = context;
    if (listen && proposal !== undefined) throw usageError("--listen does not go with a proposal");
    const election = (await context.connect({ follow: listen || proposal !== undefined })).election(name);
    if (proposal !== undefined) {
      const signal = context.interruption();
      const term = await withNotice(out, "Waiting to be elected.", election.campaign(proposal, { ttl, signal }));
      out.result({ key: term.key, value: proposal, createRevision: term.token }, term.key, proposal);
      await holdUntilInterrupted("leadership", term.signal, signal);
    } else if (listen) {
      for await (const leader of election.observe()) {
        if (leader === undefined) out.note("There is no leader.");
        else await printLeader(out, leader);
      }
    } else {
      const leader = await election.leader();
      if (leader === undefined) throw new Failure(`the election ${quote(name)} has no leader`, EXIT.no);
      await printLeader(out, leader);
    }
  },
});

async function withNotice<T>(out: Output, notice: string, waiting: Promise<T>): Promise<T> {
  const timer = setTimeout(() => out.hint(notice), WAIT_NOTICE_MS);
  try {
    return await waiting;
  } finally {
    clearTimeout(timer);
  }
}

function printLeader(out: Output, leader: Entry): Promise<void> {
  if (out.isJson) out.json(entryJson(leader));
  else printPair(out, leader);
  return out.flush();
}
