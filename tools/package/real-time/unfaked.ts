/** Finds the original of a function that Vitest, Jest or Sinon had replaced before the library was loaded. */

type Faked = { readonly clock?: Readonly<Record<string, unknown>> };

/** Each of their fakes refers to its clock, which keeps the originals. */
export function unfaked<T extends object>(current: T, name: string): T {
  return ((current as Faked).clock?.[`_${name}`] as T | undefined) ?? current;
}
