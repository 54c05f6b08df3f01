/**
 * Keeps the machine's `NODE_EXTRA_CA_CERTS` from the tests' processes. Each would parse that file, which
 * takes a tenth of a second for a system's bundle. Only npm, which may be behind a proxy, needs it.
 */

const NAME = "NODE_EXTRA_CA_CERTS";
const HIDDEN_NAME = "QUORATE_HIDDEN_CA_CERTS";

export function hideExtraCas(env: NodeJS.ProcessEnv): void {
  if (env[NAME] !== undefined) env[HIDDEN_NAME] = env[NAME];
  delete env[NAME];
}

export function withExtraCas(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return env[HIDDEN_NAME] === undefined ? env : { ...env, [NAME]: env[HIDDEN_NAME] };
}
