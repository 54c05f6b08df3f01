/** Reads a YAML file of rules as editors save it. Every error names the file, and the line if there is one. */
import { readFileSync } from "node:fs";
import { messageOf } from "@quorate/base";
import type { Parsed } from "@quorate/flags";
import { parseYaml } from "./node-yaml.ts";
import { isNull, RuleError } from "./rule-tree.ts";
import { decodeText } from "./text-encoding.ts";
import type { FileNode, FilePlace } from "./tree.ts";

/** Converts the tree with the functions of rule-tree.ts. The root is undefined if the file has only comments. */
export type RuleReader<Rules> = (root: FileNode | undefined) => Rules;

export function readRuleFile<Rules>(file: string, read: RuleReader<Rules>): Parsed<Rules> {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    return { problem: `${file}: ${messageOf(error)}` };
  }
  return parseRuleFile(bytes, file, read);
}

/** `file` is used only in error messages. */
export function parseRuleFile<Rules>(bytes: Uint8Array, file: string, read: RuleReader<Rules>): Parsed<Rules> {
  const at = ({ line, column }: FilePlace): string => `${file}:${line}:${column}`;
  const text = decodeText(bytes);
  if ("problem" in text) return { problem: `${file}: ${text.problem}` };
  const tree = parseYaml(text.value);
  if ("problem" in tree) return { problem: `${at(tree.place)}: invalid YAML: ${tree.problem}` };
  const [remark] = tree.remarks;
  if (remark !== undefined) return { problem: `${at(remark.place)}: ${remark.what} would be ignored` };
  try {
    return { value: read(tree.root === undefined || isNull(tree.root) ? undefined : tree.root) };
  } catch (error) {
    if (error instanceof RuleError) return { problem: `${at(error.place)}: ${error.message}` };
    throw error;
  }
}
