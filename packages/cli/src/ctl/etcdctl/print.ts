/** What the commands that print as etcdctl does have in common: their type, and the choice of a form by `-w`. */
import type { ResponseHeader } from "@quorate/proto";
import { boxTable, type Table } from "../../box-table.ts";
import type { Context, Leaf } from "../command.ts";
import type { Output } from "../output.ts";
import { columnsOf, shown, utf8Of } from "../text.ts";
import type { Flags, ValuesOf } from "../values.ts";
import { ETCDCTL_EXIT, Exit } from "./exit.ts";
import { goJson, goMessage } from "./go-format.ts";

/** Replaces the `run` of a command, and gets its flags. `runOwn` runs that instead, for what etcdctl does not have. */
export type Runner<F extends Flags = Record<never, never>> = (
  context: Context,
  args: readonly string[],
  flags: ValuesOf<F>,
  runOwn: () => ReturnType<Leaf["run"]>,
) => Promise<unknown>;

/** By the path of the command, such as `lease grant`. */
export type Runners = Readonly<Record<string, Runner<never>>>;

/** Bytes are a key or a value, and follow `--hex`. */
export type Line = string | Uint8Array;
export type Headed = { readonly header: ResponseHeader | undefined };

/** The ways to print a response. etcdctl refuses those that are missing. */
export type Forms<R> = {
  readonly simple: (response: R) => readonly Line[];
  /** Default: the response as a protobuf message. */
  readonly json?: (response: R) => unknown;
  readonly fields?: ((response: R) => readonly Line[]) | undefined;
  readonly table?: (response: R) => Table;
};

/** Call it before the request, so that a command with a wrong format changes nothing. */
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

/** For a list whose simple form is the rows of its table. */
export function tabular<R>(table: (response: R) => Table): Pick<Forms<R>, "simple" | "table"> {
  return { table, simple: (response) => table(response).rows.map((row) => row.join(", ")) };
}

/** For a response that has only a header. */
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

/** A key in a sentence. */
export function keyText(key: Uint8Array): string {
  return utf8Of(key) ?? shown(key);
}
