/** Values as decoded texts. This file and the decoders are loaded on first use. */
import { comparedTexts, decodeValue, textOfTree } from "@quorate/decode";

export type Readable = {
  /** The name of the format. If two versions are both decoded, it describes the newer version. */
  readonly label: string;
  readonly notice: string | undefined;
  readonly hasSecrets: boolean;
  readonly textsOf: (showsSecrets: boolean) => readonly string[];
};

/** Decodes a value, or two versions of a value. Returns undefined if none has a known format. */
export async function readableOf(values: readonly Uint8Array[], key: string): Promise<Readable | undefined> {
  const versions = await Promise.all(values.map(async (bytes) => ({ bytes, decoded: await decodeValue(bytes, key) })));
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
