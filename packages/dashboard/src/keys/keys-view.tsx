/** The Keys view: its sections, and the notices that apply to all of them. */
import { useState } from "preact/hooks";
import { loadSettings } from "../frame/access.ts";
import { Alarms } from "../frame/alarms.tsx";
import { usePoll } from "../frame/hooks.ts";
import { lazyView } from "../frame/lazy-view.tsx";
import { href, route } from "../frame/router.ts";
import { Button } from "../ui/button.tsx";
import { Icon } from "../ui/icon.tsx";
import { Card, PageHeader, Tabs } from "../ui/layout.tsx";
import { Empty, Notice } from "../ui/states.tsx";
import { Browse } from "./browse.tsx";
import { isChanged, NEW_KEY, useDrafts } from "./drafts.ts";
import { covers, folderOf, under } from "./intervals.ts";
import { Lease, Leases } from "./leases-view.tsx";
import { browseHref, keyParam, parseKey, textOf } from "./links.ts";
import { useRights } from "./live.ts";
import { Locks } from "./locks-view.tsx";
import { KeyLink } from "./path.tsx";
import { chooseSeparator, separator } from "./separator.ts";
import { Space } from "./space-view.tsx";

const SECTIONS = {
  "": "Browse",
  search: "Search",
  deleted: "Deleted",
  space: "Space",
  leases: "Leases",
  locks: "Locks",
};
const LEADER_POLL_MS = 3_000;
const Search = lazyView(async () => (await import("./find/search-view.tsx")).Search);
const Deleted = lazyView(async () => (await import("./find/deleted-view.tsx")).Deleted);
const ImportDialog = lazyView(async () => (await import("./bulk/import-dialog.tsx")).ImportDialog);

export function KeysView() {
  const { readable, writable } = useRights();
  const [isImporting, setImporting] = useState(false);
  const section = Object.hasOwn(SECTIONS, route.value.section) ? route.value.section : "";
  const tabs = Object.entries(SECTIONS).map(([name, label]) => {
    return { label, href: href(name === "" ? "keys" : `keys/${name}`), isCurrent: name === section };
  });
  const here = keyParam("folder") ?? keyParam("prefix") ?? folderOf(keyParam("key") ?? "", separator.value);
  const newName = covers(writable, under(here)) ? here : (writable[0]?.from.replace(/^\0$/, "") ?? "");
  const isRestricted = readable.length > 0 && !covers(readable, under(""));
  return (
    <div class="stack">
      <PageHeader title="Keys" subtitle={isRestricted && "Only the keys that your roles may read are shown."}>
        {(section === "" || section === "space") && <SeparatorField />}
        {writable.length > 0 && (
          <Button icon="upload" onClick={() => setImporting(true)}>
            Import
          </Button>
        )}
        {writable.length > 0 && (
          <a class="button primary" href={browseHref("new", newName)}>
            <Icon name="plus" />
            New key
          </a>
        )}
      </PageHeader>
      <Tabs label="Sections" items={tabs} />
      <NoLeader />
      <Alarms />
      <OtherDrafts />
      {readable.length > 0 ? (
        <Section name={section} />
      ) : (
        <Card>
          <Empty icon="lock" title="You may not read any key">
            An administrator can grant a permission to one of your roles.
          </Empty>
        </Card>
      )}
      {isImporting && <ImportDialog onClose={() => setImporting(false)} />}
    </div>
  );
}

function SeparatorField() {
  // Keep the text as typed, so that an incomplete escape sequence is not rewritten.
  const [text, setText] = useState(textOf(separator.value));
  const change = (typed: string): void => {
    setText(typed);
    chooseSeparator(parseKey(typed));
  };
  return (
    <label class="row muted keys-separator">
      Separator
      <input
        class="mono"
        placeholder="none"
        autocapitalize="off"
        spellcheck={false}
        value={text}
        onInput={({ currentTarget }) => change(currentTarget.value)}
      />
    </label>
  );
}

function Section({ name }: { readonly name: string }) {
  const { readable } = useRights();
  const prefix = keyParam("prefix") ?? "";
  const lease = route.value.params.get("id");
  if (name === "search") return <Search key={JSON.stringify(readable)} />;
  if (name === "deleted") return <Deleted key={JSON.stringify(readable)} />;
  if (name === "space") return <Space key={JSON.stringify([prefix, readable, separator.value])} prefix={prefix} />;
  if (name === "leases") return lease === null ? <Leases /> : <Lease text={lease} />;
  return name === "locks" ? <Locks name={keyParam("name")} /> : <Browse />;
}

/** Warns if the member has no leader. The view's reads are serializable, so the keys may then be out of date. */
function NoLeader() {
  if (usePoll(loadSettings, LEADER_POLL_MS, []).value?.hasLeader !== false) return null;
  return (
    <Notice tone="warn" title="This member has no leader">
      You see the keys as it last knew them, and changes will fail. The <a href={href("cluster")}>Cluster</a> view says
      what is wrong.
    </Notice>
  );
}

/** Links to the unsaved drafts of keys other than the open key. */
function OtherDrafts() {
  const drafts = useDrafts();
  const shown = keyParam("new") === undefined ? keyParam("key") : NEW_KEY;
  const others = [...drafts].filter(([key, draft]) => key !== shown && isChanged(draft));
  if (others.length === 0) return null;
  return (
    <Notice tone="accent">
      <span class="row">
        You have not saved your changes to
        {others.map(([key]) =>
          key === NEW_KEY ? (
            <a key={key} href={browseHref("new", "")}>
              a new key
            </a>
          ) : (
            <KeyLink key={key} path={key} />
          ),
        )}
      </span>
    </Notice>
  );
}
