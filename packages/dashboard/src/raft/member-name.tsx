/** Names members by their ids. */
import { idToHex } from "@quorate/base";
import { Name } from "../ui/text.tsx";

type Named = { readonly ID: bigint; readonly name: string };
type Among = { readonly members: readonly Named[] };

/** Shows a member's name, or its ID if the member has never started or was removed. */
export function MemberName({ id, members }: Among & { readonly id: bigint }) {
  return <Name value={members.find(({ ID }) => ID === id)?.name || idToHex(id)} />;
}

export function MemberNames({ ids, members }: Among & { readonly ids: readonly bigint[] }) {
  return <>{ids.map((id, i) => [i > 0 && ", ", <MemberName key={id} id={id} members={members} />])}</>;
}
