/**
 * With a configuration file, a member reads only the file's known keys. This finds the restrictions of certificates
 * that are set anywhere else: in flags, in variables, or at a wrong place in the file. Such a restriction is an error,
 * unless the file's own key enforces it too.
 */
import { type Environment, environmentName, type FlagValues, RESTRICTIONS, termsOf } from "@quorate/flags";
import type { RestrictionKey } from "./file/restriction-keys.ts";
import { fileKeyOf, flagNamed } from "./flags.ts";

/** The configuration file, with the values of its known keys. */
export type GivenFile = {
  readonly path: string;
  readonly values: FlagValues;
  readonly restrictionKeys: readonly RestrictionKey[];
};

/**
 * Returns an error message for each restriction that would be ignored.
 * @param flags the unparsed values of the command line, by name.
 */
export function ignoredRestrictions(file: GivenFile, flags: ReadonlyMap<string, string>, env: Environment): string[] {
  const beside = Object.values(RESTRICTIONS)
    .flat()
    .flatMap((flag) => {
      const variable = environmentName("ETCD", flag);
      const sources = [[`--${flag}`, flags.get(flag)] as const, [variable, env[variable]] as const];
      const why = `flags and variables are ignored with a configuration file. Set ${fileKeyOf(flag)} to the same value`;
      return sources
        .filter(([, text = ""]) => !isEnforced(flag, text, file.values))
        .map(([name]) => problemOf(name, `${why} in ${file.path}`));
    });
  return [...beside, ...file.restrictionKeys.flatMap((key) => keyProblem(key, file) ?? [])];
}

function keyProblem({ path, line, text, flags }: RestrictionKey, file: GivenFile): string | undefined {
  const name = path.join(".");
  const problem = (why: string): string => `${file.path}:${line}: ${problemOf(name, why)}`;
  const lost = flags.find((flag) => !isEnforced(flag, text, file.values));
  if (lost === undefined) return undefined;
  const [section, key] = fileKeyOf(lost).split(".");
  const isInPlace = path.length === 2 && name.toLowerCase() === fileKeyOf(lost);
  return problem(
    isInPlace
      ? "a key or a section is repeated, or this is a second document. Set it only once, in the first document"
      : `the member does not read it there. Set ${key} in the top-level section ${section}`,
  );
}

function problemOf(name: string, why: string): string {
  return `${name} would have no effect: ${why}, or remove ${name} to run without it`;
}

/** Whether the values of the file restrict at least as much as this value of a flag. */
function isEnforced(flag: string, text: string, file: FlagValues): boolean {
  if (termsOf(text).length === 0) return true;
  const parsed = flagNamed(flag)!.parse(text);
  // Only a switch can be invalid. A word such as "yes" may be meant to turn it on.
  const asked = termsOf("value" in parsed ? parsed.value : true);
  const enforced = termsOf(file.get(flag));
  return asked.length === 0 || (enforced.length > 0 && enforced.every((term) => asked.includes(term)));
}
