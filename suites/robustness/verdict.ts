/**
 * Decides a round from the output of etcd's two programs. Their exit codes are not enough: `finally` exits with 0 after
 * a failed validation, and only logs a WAL that it cannot read. So a round passes only if each validation says so.
 */

export type ProgramOutput = {
  readonly exitCode: number;
  /** Standard error, which has a line of JSON for each message. */
  readonly log: string;
  /** The file that ANTITHESIS_SDK_LOCAL_OUTPUT names, which has a line of JSON for each assertion. */
  readonly assertions: string;
};

export type Verdict = {
  /** The kind of traffic that the program has drawn: "etcd" or "kubernetes". */
  readonly traffic: string;
  readonly successes: number;
  readonly defragmentations: { readonly calls: number; readonly successes: number };
  /** Empty if the round has passed. */
  readonly problems: readonly string[];
};

type Fields = Readonly<Record<string, unknown>>;
type Assertion = { readonly message: string; readonly condition: boolean; readonly details?: Fields };
type Operation = { readonly Input: { readonly Type: string }; readonly Output: { readonly Error?: string } };

const LINEARIZATION = "Linearization validation passes";
const VALIDATIONS = [
  "Loaded client reports",
  "Loaded persisted requests",
  "Validation assumptions fulfilled",
  LINEARIZATION,
  "Watch validation passes",
  "Serializable validation passes",
];
/** A history in which nearly every request has failed is always valid. */
const MIN_SUCCESSES = 200;
const MIN_REVISION = 40;
/** Calls of Defragment time out at a member that suffers a fault, and some faults hit all members. */
const MIN_DEFRAGMENTED_SHARE = 0.1;

/** The problem of a history that is not linearizable, as opposed to a search that has timed out. */
export const NOT_LINEARIZABLE: string = `"${LINEARIZATION}" is false: {"msg":"illegal"}`;
/** `traffic` logs this after its last request. Then it waits until every member's watch has caught up. */
export const TRAFFIC_ENDED = "Finished simulating Traffic";

/** @param histories the operations that each client has recorded. */
export function verdictOf(traffic: ProgramOutput, validation: ProgramOutput, histories: readonly string[]): Verdict {
  const lines = jsonLines(traffic.log);
  const logged = (message: string, field: string): unknown => lines.find(({ msg }) => msg === message)?.[field];
  const successes = Number(logged("Completed traffic generation", "successes") ?? 0);
  const revision = Number(logged(TRAFFIC_ENDED, "max-revision") ?? 0);
  const reported = assertionsOf(validation).map(({ message }) => message);
  const problems = [
    ...failuresOf("traffic", traffic),
    ...failuresOf("finally", validation),
    ...VALIDATIONS.filter((name) => !reported.includes(name)).map((name) => `"${name}" was not checked`),
  ];
  if (successes < MIN_SUCCESSES || revision < MIN_REVISION)
    problems.push(`too few requests succeeded: ${successes}, up to revision ${revision}`);
  const defragmentations = defragmentationsIn(histories);
  if (defragmentations.successes <= MIN_DEFRAGMENTED_SHARE * defragmentations.calls)
    problems.push(`too few calls of Defragment succeeded: ${defragmentations.successes} of ${defragmentations.calls}`);
  return { traffic: String(logged("Traffic", "Type")), successes, defragmentations, problems };
}

/** Each operation of a history is indented JSON, whose opening brace starts a line. */
function defragmentationsIn(histories: readonly string[]): Verdict["defragmentations"] {
  const operations = histories.flatMap((text) => text.split(/^(?=\{)/m)).map((text) => JSON.parse(text) as Operation);
  const calls = operations.filter(({ Input }) => Input.Type === "defragment");
  return { calls: calls.length, successes: calls.filter(({ Output }) => !Output.Error).length };
}

function failuresOf(program: string, output: ProgramOutput): string[] {
  const failed = assertionsOf(output).filter(({ condition }) => !condition);
  const errors = jsonLines(output.log).filter(({ level }) => level === "error");
  return [
    ...failed.map(({ message, details }) => `"${message}" is false: ${JSON.stringify(details)}`),
    ...errors.map(({ msg, error = "" }) => `${program} logged an error: ${msg} ${error}`.trim()),
    ...(output.exitCode === 0 ? [] : [`${program} exited with ${output.exitCode}`]),
  ];
}

function assertionsOf({ assertions }: ProgramOutput): Assertion[] {
  return jsonLines(assertions).flatMap((line) => (line["antithesis_assert"] as Assertion | undefined) ?? []);
}

/** Ignores the other lines, such as those of a panic. */
function jsonLines(text: string): Fields[] {
  return (text.match(/^\{".*\}$/gm) ?? []).map((line) => JSON.parse(line) as Fields);
}
