/**
 * Copies what `apply` has returned or thrown, for the caller. The caller continues only after further commands have
 * been applied, so it would otherwise see their changes to any part of the state that its result shares.
 *
 * `structuredClone` would not do: it refuses functions, and turns the instance of a class into a plain object. Such an
 * instance may have private fields, so it is passed on as it is.
 *
 * Nothing here throws. Only one replica makes the copy, and a result that cannot be read must not end it.
 */

type Fields = Record<string, unknown>;

/** Copies plain objects, arrays, Maps, Sets, Dates and typed arrays, at any depth. Cycles are kept. */
export function copyResult<T>(result: T): T {
  if (typeof result !== "object" || result === null) return result;
  const copies = new Map<object, object>();
  const copyOf = (value: unknown): unknown => {
    if (typeof value !== "object" || value === null) return value;
    const copy = copies.get(value) ?? shallowCopy(value);
    if (copy !== value) copies.set(value, copy);
    return copy;
  };
  try {
    const copy = copyOf(result) as T;
    // The loop also visits the copies that it adds. Recursion would overflow the stack on a long chain.
    for (const [original, shallow] of copies) fill(shallow, original, copyOf);
    return copy;
  } catch {
    return result;
  }
}

/** An error keeps its class and its stack, so its fields are replaced by copies instead. */
export function copyThrown(thrown: unknown): unknown {
  if (!(thrown instanceof Error)) return copyResult(thrown);
  for (const [key, { value }] of Object.entries(Object.getOwnPropertyDescriptors(thrown)))
    if (typeof value === "object") Reflect.defineProperty(thrown, key, { value: copyResult(value) });
  return thrown;
}

/** Returns the value itself if it cannot be copied. A Map or a Set is copied without its contents. */
function shallowCopy(value: object): object {
  const prototype: object | null = Object.getPrototypeOf(value);
  if (prototype === null || Object.getPrototypeOf(prototype) === null)
    return Object.setPrototypeOf({ ...value }, prototype);
  // A Buffer's own `slice` shares its memory.
  if (isTypedArray(value)) return Uint8Array.prototype.slice.call(value);
  if (Array.isArray(value)) return Array.isArray(prototype) ? copyArray(value) : value;
  if (prototype === Map.prototype) return new Map();
  if (prototype === Set.prototype) return new Set();
  return prototype === Date.prototype ? new Date(value as Date) : value;
}

function copyArray(array: unknown[]): unknown[] {
  return isList(array) ? array.slice() : Object.assign(array.slice(), array);
}

/** Replaces the contents of a shallow copy by their copies. */
function fill(copy: object, original: object, copyOf: (value: unknown) => unknown): void {
  if (copy instanceof Map)
    for (const [key, value] of original as Map<unknown, unknown>) copy.set(copyOf(key), copyOf(value));
  else if (copy instanceof Set) for (const value of original as Set<unknown>) copy.add(copyOf(value));
  else if (Array.isArray(copy) && isList(copy)) for (let at = 0; at < copy.length; at++) copy[at] = copyOf(copy[at]);
  else if (!isTypedArray(copy))
    for (const key of Object.keys(copy)) (copy as Fields)[key] = copyOf((copy as Fields)[key]);
}

/** Returns true for an array without holes or further fields. Going through its keys would be much slower. */
function isList(array: unknown[]): boolean {
  return Object.values(array).length === array.length;
}

function isTypedArray(value: object): boolean {
  return ArrayBuffer.isView(value) && "length" in value;
}
