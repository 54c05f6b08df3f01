/**
 * Parses JSON into a Tree. Unlike `JSON.parse`, it keeps all digits of numbers, the order of keys, and duplicate keys.
 */
import { type Budget, type Entry, map, type Tree, text, Undecodable } from "./tree.ts";

/** Matches the next token. It skips commas and colons, which is safe because the JSON has already been validated. */
const TOKEN = /["{}[\]]|[^\s"{}[\],:]+/g;

/**
 * @throws Undecodable
 */
export function readJson(json: string, budget: Budget): Tree {
  try {
    JSON.parse(json);
  } catch {
    throw new Undecodable("it is not valid JSON");
  }
  const tokens = new RegExp(TOKEN);
  const next = (): string => {
    const { 0: token, index } = tokens.exec(json)!;
    if (token !== '"') return token;
    let end = index + 1;
    while (json[end] !== '"') end += json[end] === "\\" ? 2 : 1;
    tokens.lastIndex = end + 1;
    return json.slice(index, end + 1);
  };
  const read = (first: string, depth: number): Tree => {
    budget.spend(depth);
    if (first === "[") {
      const items: Tree[] = [];
      for (let token = next(); token !== "]"; token = next()) items.push(read(token, depth + 1));
      return { kind: "list", items };
    }
    if (first !== "{") return first.startsWith('"') ? text(JSON.parse(first)) : { kind: "literal", text: first };
    const entries: Entry[] = [];
    for (let token = next(); token !== "}"; token = next()) entries.push([JSON.parse(token), read(next(), depth + 1)]);
    return map(entries);
  };
  return read(next(), 0);
}
