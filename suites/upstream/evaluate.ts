/**
 * Evaluates a run of etcd's end-to-end suite: the tests that the reference passes, in three groups with a target each.
 */

/** Matches the tests that set keys in etcd's retired v2 store, which is not served. */
const RETIRED = /^Test(?:(?:Utl)?CtlV2|V2Curl|V2Deprecation(?:Check|$)|ConnectionMultiplexing$)/;
/** Tests of etcdctl and curl, which must all pass. */
const COMMANDS = /^Test(?:CtlV3|V3Curl)/;
const WANTED_OF_THE_REST = 0.95;

/** The tests to compare with, from a file with a line `PASS TestName` for each test that the reference passes. */
export function readBaseline(text: string): readonly string[] {
  const passed = [...text.matchAll(/^PASS (\S+)$/gm)].map((match) => match[1]!);
  return passed.filter((name) => !RETIRED.test(name));
}

/** The tests that a page names in backquotes: each difference from etcd is on it with its reason. */
export function readExplained(page: string): ReadonlySet<string> {
  return new Set([...page.matchAll(/`(Test\w+)`/g)].map((match) => match[1]!));
}

export type Evaluation = { readonly hasPassed: boolean; readonly lines: readonly string[] };

/** @param results whether each test passed. */
export function evaluate(results: ReadonlyMap<string, boolean>, explained: ReadonlySet<string>): Evaluation {
  const names = [...results.keys()];
  const commands = groupOf(results, (name) => COMMANDS.test(name));
  const rest = groupOf(results, (name) => !COMMANDS.test(name));
  const unexplained = names.filter((name) => results.get(name) === false && !explained.has(name));
  const lines = [
    `etcdctl and curl: ${commands.passed} of ${commands.all} pass; wanted: all`,
    `the rest: ${rest.passed} of ${rest.all} pass; wanted: ${WANTED_OF_THE_REST * 100} %`,
    ...unexplained.map((name) => `${name} fails, and docs/reference/divergence.md does not say why`),
  ];
  const hasPassed =
    commands.passed === commands.all && rest.passed >= rest.all * WANTED_OF_THE_REST && unexplained.length === 0;
  return { hasPassed, lines };
}

function groupOf(
  results: ReadonlyMap<string, boolean>,
  isIn: (name: string) => boolean,
): { readonly all: number; readonly passed: number } {
  const group = [...results].filter(([name]) => isIn(name));
  return { all: group.length, passed: group.filter(([, hasPassed]) => hasPassed).length };
}
