/** Judges a run of etcd's end-to-end suite: of the tests that etcd passes, only those with a stated reason may fail. */

/** Matches the tests that set keys in etcd's retired v2 store, which is not served. */
const RETIRED = /^Test(?:(?:Utl)?CtlV2|V2Curl|V2Deprecation(?:Check|$)|ConnectionMultiplexing$)/;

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
  const failed = [...results.keys()].filter((name) => !results.get(name));
  const unexplained = failed.filter((name) => !explained.has(name));
  const lines = [
    `${results.size - failed.length} of ${results.size} tests pass`,
    ...unexplained.map((name) => `${name} fails, and docs/reference/divergence.md does not say why`),
  ];
  return { hasPassed: unexplained.length === 0, lines };
}
