/**
 * Keeps a user's callback in the `AsyncLocalStorage` context of the call that has registered it. Otherwise it would run
 * in the context in which a socket was opened. In a browser, these functions change nothing.
 */
import type { Enter } from "../core/batches.ts";

type Storage = { run<T>(store: true, work: () => T): T; getStore(): true | undefined };
type AsyncHooks = { readonly AsyncLocalStorage: (new () => Storage) & { snapshot(): Enter } };

/** Returns a module of Node, or undefined in a browser. */
export function builtinModule<Module>(name: string): Module | undefined {
  return (globalThis as { process?: { getBuiltinModule?(name: string): unknown } }).process?.getBuiltinModule?.(
    name,
  ) as Module;
}

const storage = builtinModule<AsyncHooks>("async_hooks")?.AsyncLocalStorage;
const ownWork = storage && new storage();

/** Returns a function that runs its argument in the context of this call. */
export function currentContext(): Enter {
  return storage?.snapshot() ?? ((work) => work());
}

/** Runs the client's own work, which outlives the call that starts it, outside the context of that call. */
export const detached: Enter = ownWork?.run(true, currentContext) ?? currentContext();

export function isDetached(): boolean {
  return ownWork?.getStore() === true;
}

export function bound<Args extends unknown[], T>(callback: (...args: Args) => T): (...args: Args) => T {
  const enter = currentContext();
  return (...args) => enter(() => callback(...args));
}
