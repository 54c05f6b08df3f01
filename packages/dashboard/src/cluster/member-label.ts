/** How the page names a member. */
import { idToHex } from "@quorate/base";
import type { ReportedMember } from "@quorate/proto";
import { escapeText } from "../ui/bytes.ts";

/** A member has no name until it has started. */
export function labelOf({ ID, name }: Pick<ReportedMember, "ID" | "name">): string {
  return escapeText(name) || idToHex(ID);
}
