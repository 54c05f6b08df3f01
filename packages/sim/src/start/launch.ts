/**
 * Carries out the decision of `decideStart` for a simulated process whose identity may depend on its peers. It is the
 * counterpart of the server's `findIdentity`. Every fault with --join or --restore-from starts its processes here.
 */
import { fail, StartError } from "@quorate/base";
import {
  type Admission,
  type Directory,
  decideStart,
  type Founders,
  Founding,
  type JoinDeps,
  type JoinOptions,
  type JoinRuntime,
  join,
  RestoreAgreement,
  type RestoreDeps,
  type RestoreSteps,
  type RestoreVerdict,
  restoreOrJoin,
  type StartFlags,
} from "@quorate/control";

/** Returns the body of a 200 response, or undefined for a 503. */
export type ServePeer = (path: string) => string | undefined;

export type Launch = {
  readonly flags: StartFlags;
  readonly directory: Directory;
  readonly joiner: JoinOptions;
  readonly deps: JoinDeps;
  /** Needed if the flags let the process start a cluster. */
  readonly founders?: Founders;
  /** Opens the peer port while the process decides with its peers. Undefined closes it. */
  readonly listen?: (serve: ServePeer | undefined) => void;
  /** Needed with --restore-from. It is called for each agreement. */
  readonly openBackup?: () => OpenedBackup;
  readonly refused: (error: unknown) => void;
};

export type OpenedBackup = Pick<RestoreDeps, "staged" | "findLatest" | "stage" | "random" | "wallMs"> & {
  /** Ends the work on the backup, and installs or discards the staged directory. */
  readonly close: (verdict: RestoreVerdict, done: () => void) => void;
};

/** As whom the process runs. After `restored`, its start must be decided again. */
export type Launched = "restart" | "resume-join" | "bootstrap" | "restored" | Admission;

type Done = (launched: Launched) => void;

export function launch(process: Launch, done: Done): void {
  const start = decideStart(process.flags, process.directory);
  if (start instanceof StartError) return process.refused(start);
  switch (start.kind) {
    case "restart":
    case "resume-join":
    case "bootstrap":
      return done(start.kind);
    case "join-added":
      return fail("the operator starts the members that it has added");
    case "join":
      return joinCluster(process, process.deps, done);
    case "bootstrap-or-join":
      return bootstrapOrJoin(process, done);
    case "restore":
      return restoreOrJoin(restoreStepsOf(process), done);
  }
}

function joinCluster(
  { joiner, deps, refused }: Launch,
  runtime: JoinRuntime,
  done: (admission: Admission) => void,
): void {
  join(joiner, { ...deps, ...runtime }, done, refused);
}

function bootstrapOrJoin(process: Launch, done: Done): void {
  const { deps, listen, founders = fail("an initial member knows the others") } = process;
  const founding = new Founding({ ...deps, ...founders });
  listen?.((path) => (founding.serve(path) ? "" : undefined));
  founding.decide((verdict) => {
    listen?.(undefined);
    if (verdict === "join") joinCluster(process, deps, done);
    else done(verdict);
  });
}

function restoreStepsOf(process: Launch): RestoreSteps {
  const { deps, listen, founders = fail("an initial member knows the others") } = process;
  const hasJoin = process.flags.joinsAs !== undefined;
  const agree: RestoreSteps["agree"] = (done) => {
    const backup = process.openBackup?.() ?? fail("--restore-from names a backup");
    const agreement = new RestoreAgreement({ ...deps, ...founders, ...backup, call: hasJoin ? deps.call : undefined });
    listen?.((path) => agreement.serve(path));
    agreement.decide((verdict) => {
      listen?.(undefined);
      backup.close(verdict, () => done(verdict));
    });
  };
  if (!hasJoin) return { agree };
  return { agree, join: { runtime: deps, run: (runtime, done) => joinCluster(process, runtime, done) } };
}
