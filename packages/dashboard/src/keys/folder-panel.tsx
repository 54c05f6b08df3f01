/** A folder or a filter's prefix: how many keys it has, and what can be done with all of them. */
import { useState } from "preact/hooks";
import { useLoad } from "../frame/hooks.ts";
import { lazyView } from "../frame/lazy-view.tsx";
import { useSession } from "../frame/session.ts";
import { Button } from "../ui/button.tsx";
import { Confirm } from "../ui/dialog.tsx";
import { formatCount, plural } from "../ui/format.ts";
import { Card, Facts } from "../ui/layout.tsx";
import { Await, Empty } from "../ui/states.tsx";
import { toast } from "../ui/toast.tsx";
import { deleteFolder } from "./changes.ts";
import { clip, covers, type Key, keyOf, under } from "./intervals.ts";
import { KeyText } from "./key-text.tsx";
import { browseHref, spaceHref } from "./links.ts";
import { noteWrite, useLive, useReader, useRights } from "./live.ts";
import { KeyList, Path } from "./path.tsx";

const NAMED_KEYS = 5;
const CopyDialog = lazyView(async () => (await import("./bulk/copy-dialog.tsx")).CopyDialog);
const ExportDialog = lazyView(async () => (await import("./bulk/export-dialog.tsx")).ExportDialog);

export function FolderPanel({ prefix }: { readonly prefix: Key }) {
  const { readable, writable } = useRights();
  const [dialog, open] = useState<"export" | "copy" | "rename" | "delete">();
  const close = (): void => open(undefined);
  const keys = under(prefix);
  const live = useLive(async (reader) => (await reader.counts([keys]))[0]!, [prefix]);
  const isWhole = covers(readable, keys);
  const mayWrite = covers(writable, keys);
  const hasKeys = Boolean(live.value);
  const actions = (
    <>
      <a class="button compact" href={spaceHref(prefix)}>
        Measure space
      </a>
      {hasKeys && (
        <Button small icon="download" onClick={() => open("export")}>
          Export
        </Button>
      )}
      {hasKeys && writable.length > 0 && (
        <Button small icon="copy" onClick={() => open("copy")}>
          Copy to
        </Button>
      )}
      {hasKeys && mayWrite && prefix !== "" && (
        <Button small icon="edit" onClick={() => open("rename")}>
          Rename
        </Button>
      )}
      {hasKeys && mayWrite && prefix !== "" && (
        <Button small icon="trash" onClick={() => open("delete")}>
          Delete all
        </Button>
      )}
    </>
  );
  const title = prefix === "" ? "All keys" : <Path path={prefix} hrefOf={(folder) => browseHref("folder", folder)} />;
  const access = mayWrite ? "Read and write" : clip(writable, keys).length > 0 ? "Write to some keys" : "Read only";
  return (
    <Card title={title} actions={actions}>
      <Await loaded={live}>
        {(count) => (
          <Facts
            items={[
              [isWhole ? "Keys" : "Keys that you may read", formatCount(count)],
              ["Your access", clip(readable, keys).length === 0 ? "None" : access],
            ]}
          />
        )}
      </Await>
      {hasKeys && (
        <div class="keys-hint">
          <Empty icon="file" title="Select a key to see its value">
            In the tree, the arrow keys move and open folders, and <kbd>Enter</kbd> selects.
          </Empty>
        </div>
      )}
      {dialog === "export" && <ExportDialog prefix={prefix} onClose={close} />}
      {(dialog === "copy" || dialog === "rename") && <CopyDialog kind={dialog} from={prefix} onClose={close} />}
      {dialog === "delete" && <DeleteFolder prefix={prefix} onClose={close} />}
    </Card>
  );
}

function DeleteFolder({ prefix, onClose }: { readonly prefix: Key; readonly onClose: () => void }) {
  const { client } = useSession();
  const newReader = useReader();
  const seen = useLoad((signal) => newReader(signal).range(under(prefix), { limit: NAMED_KEYS, keysOnly: true }), []);
  const run = async (): Promise<void> => {
    const deleted = await deleteFolder(client, prefix, seen.value!.revision);
    noteWrite();
    if (deleted !== undefined) return toast(`Deleted ${plural(deleted, "key")}`, "ok");
    seen.reload();
    throw new Error("Nothing was deleted, because a key was created or changed meanwhile. Check the list again.");
  };
  const action = seen.value === undefined ? "Delete" : `Delete ${plural(seen.value.count, "key")}`;
  return (
    <Confirm danger title="Delete all these keys?" action={action} disabled={!seen.value} run={run} onClose={onClose}>
      <p>
        This deletes every key that starts with <KeyText path={prefix} />.
      </p>
      <Await loaded={seen}>{({ entries, count }) => <KeyList keys={entries.map(keyOf)} count={count} />}</Await>
    </Confirm>
  );
}
