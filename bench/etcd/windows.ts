/** Compares short windows of the put load that were measured in turn. */
import { compare, type Fraction } from "./paired.ts";

export type Window = { readonly puts: number; readonly seconds: number; readonly cpuSeconds: number };

/** The first entry is the baseline. */
export function tableOf(title: string, windows: ReadonlyMap<string, readonly Window[]>): string[] {
  const [baseline = []] = windows.values();
  const columns = (all: readonly Window[], fractionOf: (window: Window) => Fraction, digits: number): string => {
    const { quotient, ratio, margin } = compare(all.map(fractionOf), baseline.map(fractionOf));
    const change = `${ratio >= 1 ? "+" : ""}${(100 * (ratio - 1)).toFixed(1)} % +/- ${(100 * margin).toFixed(1)}`;
    return `${quotient.toLocaleString("en", { maximumFractionDigits: digits })} | ${all === baseline ? "" : change}`;
  };
  const rows = [...windows].map(([name, all]) => {
    const rate = columns(all, ({ puts, seconds }) => [puts, seconds], 0);
    return `| ${name} | ${rate} | ${columns(all, ({ puts, cpuSeconds }) => [1e6 * cpuSeconds, puts], 1)} |`;
  });
  const head = [`| ${title} | puts/s | change | members' CPU per put, us | change |`, "|---|---|---|---|---|"];
  return [`${baseline.length} windows each; the margins are 95 % intervals`, ...head, ...rows];
}
