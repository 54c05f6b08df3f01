/** Shared types and helpers for the commands that imitate etcdctl, including the choice of a format by `-w`. */
import { decodeUtf8 } from "@quorate/base";
import type { ResponseHeader } from "@quorate/proto";
import { boxTable, type Table } from "../../offline/box-table.ts";
import type { Context, Leaf } from "../command.ts";
import type { Output } from "../output.ts";
import { columnsOf, shown } from "../text.ts";
import type { Flags, ValuesOf } from "../values.ts";
import { ETCDCTL_EXIT, Exit } from "./exit.ts";
import { goJson, goMessage } from "./go-format.ts";

/**
 * Runs a command with etcdctl's output. If the user asks for a feature that etcdctl lacks, the runner calls `runOwn`,
 * which runs Quorate's own version of the command.
 */
export type Runner<F extends Flags = Record<never, never>> = (
  context: Context,
  args: readonly string[],
  flags: ValuesOf<F>,
  runOwn: () => ReturnType<Leaf["run"]>,
) => Promise<unknown>;

/** Runners keyed by the command's path, such as `lease grant`. */
export type Runners = Readonly<Record<string, Runner<never>>>;

/** A line of output. A byte array is a key or a value, which `--hex` prints in hexadecimal. */
export type Line = string | Uint8Array;
export type Headed = { readonly header: ResponseHeader | undefined };

/** How to print a response in each `-w` format. As in etcdctl, asking for an unsupported format is an error. */
export type Forms<R> = {
  readonly simple: (response: R) => readonly Line[];
  /** By default the response is printed as Go would encode its protobuf message in JSON. */
  readonly json?: (response: R) => unknown;
  readonly fields?: ((response: R) => readonly Line[]) | undefined;
  readonly table?: (response: R) => Table;
};

/**
 * Returns the printer for the chosen format. Call this before sending the request, so that an unsupported format is
 * rejected before the cluster is changed.
 */
export function printerOf<R extends object>(out: Output, forms: Forms<R>): (response: R) => void {
  const { format = "simple" } = out;
  const { simple, json = goMessage, fields, table } = forms;
  const linesOf = {
    simple,
    json: (response: R) => [goJson(json(response))],
    fields,
    table: table && ((response: R) => boxTable(table(response), columnsOf)),
  }[format];
  if (linesOf === undefined) throw new Exit(`${format} not supported as output format`, ETCDCTL_EXIT.badFeature);
  return (response) => {
    for (const line of linesOf(response)) out.value(line);
  };
}

/** Returns the `table` and `simple` formats of a list. `simple` prints the same rows with commas between the cells. */
export function tabular<R>(table: (response: R) => Table): Pick<Forms<R>, "simple" | "table"> {
  return { table, simple: (response) => table(response).rows.map((row) => row.join(", ")) };
}

/** Returns the formats of a response that has only a header. The `simple` format prints `text`. */
export function confirmation(text: string): Forms<Headed> {
  return { simple: () => [text], fields: headerFields };
}

export function fieldLines(fields: Readonly<Record<string, string | number | bigint | boolean>>): string[] {
  return Object.entries(fields).map(([name, value]) => `"${name}" : ${value}`);
}

export function headerFields({ header }: Headed): string[] {
  const { clusterId = 0, memberId = 0, revision = 0, raftTerm = 0 } = header ?? {};
  return fieldLines({ ClusterID: clusterId, MemberID: memberId, Revision: revision, RaftTerm: raftTerm });
}

/** Formats a key for use in a message. A key that is not UTF-8 is escaped. */
export function keyText(key: Uint8Array): string {
  return decodeUtf8(key) ?? shown(key);
}
