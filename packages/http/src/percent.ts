/** Percent-encoding of URLs, down to the octets: what stands there need not be text. */

const PERCENT = 0x25;
const HEX_PAIR = /^[0-9a-f]{2}$/i;

/** Undefined where a percent sign is not followed by two digits, or a character is no octet. @param text as it came, one character an octet. */
export function percentDecode(text: string): Uint8Array | undefined {
  const bytes = new Uint8Array(text.length);
  let length = 0;
  for (let i = 0; i < text.length; i++) {
    const character = text.charCodeAt(i);
    if (character > 0xff) return undefined;
    if (character !== PERCENT) bytes[length++] = character;
    else {
      const pair = text.slice(i + 1, i + 3);
      if (!HEX_PAIR.test(pair)) return undefined;
      bytes[length++] = Number.parseInt(pair, 16);
      i += 2;
    }
  }
  return bytes.subarray(0, length);
}
