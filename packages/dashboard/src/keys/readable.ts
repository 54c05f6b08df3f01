/** Values as decoded texts. This file and the decoders are loaded on first use. */
import { comparedTexts, decodeValue, textOfTree } from "@quorate/decode";

export type Readable = {
  /** The format of the last value that has one. */
  readonly label: string;
  readonly notice: string | undefined;
  readonly hasSecrets: boolean;
  readonly textsOf: (showsSecrets: boolean) => readonly string[];
};

/** For one value, or two versions of one. Undefined if none has a known format. */
export async function readableOf(values: readonly Uint8Array[]): Promise<Readable | undefined> {
  const versions = await Promise.all(values.map(async (bytes) => ({ bytes, decoded: await decodeValue(bytes) })));
  const last = versions.findLast(({ decoded }) => decoded !== undefined)?.decoded;
  if (last === undefined) return undefined;
  const [before, after] = versions;
  return {
    label: last.label,
    notice: last.notice,
    hasSecrets: versions.some(({ decoded }) => decoded?.hasSecrets === true),
    textsOf: (showsSecrets) =>
      after === undefined ? [textOfTree(last.tree, { showsSecrets })] : comparedTexts(before!, after, showsSecrets),
  };
}
