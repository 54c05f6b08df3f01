/** A member's role, with the same word and colour in every view. The playground has the same colours. */
import { Icon } from "../ui/icon.tsx";
import { Badge, type Tone } from "../ui/layout.tsx";
import type { Role } from "./report-facts.ts";

const TONES: Readonly<Record<Role, Tone>> = {
  Leader: "accent",
  Follower: "neutral",
  Learner: "neutral",
  Replica: "neutral",
  Voter: "neutral",
  Candidate: "warn",
  "Pre-candidate": "warn",
  "No leader": "warn",
  "Old leader": "warn",
  Repairing: "warn",
  "Not started": "danger",
  Unreachable: "danger",
};

export function RoleBadge({ of: role }: { readonly of: Role }) {
  return (
    <Badge tone={TONES[role]}>
      {role === "Leader" && <Icon name="crown" />}
      {role}
    </Badge>
  );
}
