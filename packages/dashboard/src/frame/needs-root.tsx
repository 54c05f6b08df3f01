/** Shown instead of the cluster's internals to a user who is not root. */
import { Card } from "../ui/layout.tsx";
import { Empty } from "../ui/states.tsx";
import { href } from "./router.ts";

/** `what` is the plural subject of a sentence, such as "The members' logs". */
export function NeedsRoot({ what }: { readonly what: string }) {
  return (
    <Card>
      <Empty icon="lock" title="This needs the root role" action={<a href={href("keys")}>Go to your keys</a>}>
        {what} are shown only to users with that role.
      </Empty>
    </Card>
  );
}
