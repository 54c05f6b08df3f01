/** Reads a YAML file of rules as editors save it. Every error names the file, and the line if there is one. */
import { readFileSync } from "node:fs";
import { messageOf } from "@quorate/base";
import type { Parsed } from "@quorate/flags";
import { parseYaml } from "../config/file/node-yaml.ts";
import { decodeText } from "../config/file/text-encoding.ts";
import type { FilePlace } from "../config/file/tree.ts";
import type { RuleReader, RuleSet } from "./rule-set.ts";
import { isNull, RuleError } from "./rule-tree.ts";

export function readRuleFile<Rule>(file: string, read: RuleReader<Rule>): Parsed<RuleSet<Rule>> {
  let bytes: Uint8Array;
  try {
    bytes = readFileSync(file);
  } catch (error) {
    return { problem: `${file}: ${messageOf(error)}` };
  }
  return parseRuleFile(bytes, file, read);
}

/** `file` is used only in error messages. */
export function parseRuleFile<Rule>(bytes: Uint8Array, file: string, read: RuleReader<Rule>): Parsed<RuleSet<Rule>> {
  const at = ({ line, column }: FilePlace): string => `${file}:${line}:${column}`;
  const text = decodeText(bytes);
  if ("problem" in text) return { problem: `${file}: ${text.problem}` };
  const tree = parseYaml(text.value, "rules");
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
