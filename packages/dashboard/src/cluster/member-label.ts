/** How the page names a member. */
import { idToHex } from "@quorate/base";
import type { ReportedMember } from "@quorate/proto";
import { escapeText } from "../ui/bytes.ts";

/** Returns the member's name, or its ID if it has never started and so has no name. */
export function labelOf({ ID, name }: Pick<ReportedMember, "ID" | "name">): string {
  return escapeText(name) || idToHex(ID);
}
