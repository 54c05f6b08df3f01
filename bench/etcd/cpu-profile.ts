/** Reads Node's .cpuprofile files and ranks functions by self time. */

/** The used part of the format: a tree of call frames, and the top node of each sample. */
type CpuProfile = {
  readonly nodes: readonly {
    readonly id: number;
    readonly callFrame: { readonly functionName: string; readonly url: string; readonly lineNumber: number };
  }[];
  readonly samples: readonly number[];
  /** Microseconds since the sample before. */
  readonly timeDeltas: readonly number[];
};

export type SelfTime = { readonly place: string; readonly ms: number; readonly share: number };

/** V8's names for time outside the program's functions. */
const IDLE = "(idle)";

/**
 * Functions by self time, highest first. Idle time is excluded, also from the total that shares refer to.
 * @throws SyntaxError if the text is not a profile.
 */
export function selfTimes(text: string): SelfTime[] {
  const profile = JSON.parse(text) as CpuProfile;
  const places = new Map(profile.nodes.map(({ id, callFrame }) => [id, placeOf(callFrame)]));
  const micros = new Map<string, number>();
  let busy = 0;
  for (let i = 0; i < profile.samples.length; i++) {
    const place = places.get(profile.samples[i] as number) ?? "(unknown)";
    if (place === IDLE) continue;
    // A sample is charged the time since the previous one; nothing more precise is known.
    const delta = profile.timeDeltas[i] ?? 0;
    busy += delta;
    micros.set(place, (micros.get(place) ?? 0) + delta);
  }
  return [...micros]
    .map(([place, time]) => ({ place, ms: time / 1_000, share: time / busy }))
    .sort((a, b) => b.ms - a.ms);
}

/** "name package/file.js:line", or V8's own name. */
function placeOf({ functionName, url, lineNumber }: CpuProfile["nodes"][number]["callFrame"]): string {
  const name = functionName === "" ? "(anonymous)" : functionName;
  if (url === "") return name;
  const file = url
    .replace(/^file:\/\//, "")
    .replace(/^.*\/(?:packages|node_modules)\//, "")
    .replace("/src/", "/");
  return `${name} ${file}:${lineNumber + 1}`;
}
