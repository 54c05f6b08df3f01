/** The values of the flags of programs in front of a cluster. Their texts were checked before. */
import { assert } from "@quorate/base";
import { type Parsed, parseGoBool, parseGoDuration, parseGoInt } from "./go-values.ts";

export class FlagReader {
  readonly #texts: ReadonlyMap<string, string>;

  /** @param texts of all flags, given or not. */
  constructor(texts: ReadonlyMap<string, string>) {
    this.#texts = texts;
  }

  text(name: string): string {
    const text = this.#texts.get(name);
    assert(text !== undefined, `--${name} is in the table`);
    return text;
  }

  texts(name: string): string[] {
    const parts = this.text(name).split(",");
    return parts.map((part) => part.trim()).filter((part) => part !== "");
  }

  isOn(name: string): boolean {
    return checked(parseGoBool(this.text(name)));
  }

  number(name: string): number {
    return checked(parseGoInt(this.text(name), { min: Number.MIN_SAFE_INTEGER, max: Number.MAX_SAFE_INTEGER }));
  }

  /** In milliseconds. */
  duration(name: string): number {
    return checked(parseGoDuration(this.text(name)));
  }
}

function checked<T>(parsed: Parsed<T>): T {
  assert("value" in parsed, "the text was checked");
  return parsed.value;
}
