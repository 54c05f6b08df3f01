/**
 * Exports the keys of a prefix to a file, which the Import dialog and `quorate load` can read. If the export fails or
 * is stopped, no file is saved.
 */
import { hasCode } from "@quorate/base";
import { useEffect, useMemo, useState } from "preact/hooks";
import { useLoad } from "../../frame/hooks.ts";
import { Confirm } from "../../ui/dialog.tsx";
import { formatCount, plural } from "../../ui/format.ts";
import { Meter } from "../../ui/layout.tsx";
import { saveFile } from "../../ui/save-file.ts";
import { toast } from "../../ui/toast.tsx";
import { covers, type Key, under } from "../intervals.ts";
import { KeyText } from "../key-text.tsx";
import { useReader, useRights } from "../live.ts";
import { exportedLines } from "./sources.ts";

const MAX_NAME_LENGTH = 80;

export function ExportDialog({ prefix, onClose }: { readonly prefix: Key; readonly onClose: () => void }) {
  const newReader = useReader();
  const isWhole = covers(useRights().readable, under(prefix));
  const { value: total } = useLoad(async (signal) => (await newReader(signal).counts([under(prefix)]))[0], []);
  const [isStripped, setStripped] = useState(false);
  const [done, setDone] = useState<number>();
  const stopper = useMemo(() => new AbortController(), []);
  useEffect(() => () => stopper.abort(), []);
  const run = async (): Promise<void> => {
    let count = 0;
    async function* chunks(): AsyncGenerator<Uint8Array, void> {
      for await (const lines of exportedLines(newReader(stopper.signal), prefix, isStripped)) {
        count += lines.length;
        setDone(count);
        yield new TextEncoder().encode(lines.join(""));
      }
    }
    try {
      await saveFile(fileNameOf(prefix), chunks());
      toast(`Exported ${plural(count, "key")}`, "ok");
    } catch (error) {
      if (stopper.signal.aborted) return toast("The export was stopped. No file was saved.", "warn");
      if (!hasCode(error, "Compacted")) throw error;
      throw new Error("No file was saved, because its revision was compacted during the export. Try again.");
    } finally {
      setDone(undefined);
    }
  };
  return (
    <Confirm
      title="Export keys"
      action={total === undefined ? "Export" : `Export ${plural(total, "key")}`}
      run={run}
      onClose={onClose}
    >
      <p>
        This saves{" "}
        {prefix === "" ? (
          "all keys"
        ) : (
          <>
            the keys that start with <KeyText path={prefix} />
          </>
        )}{" "}
        as they are at one revision, for an import or for <code>quorate load</code>. The file has every value as it is
        stored, including secrets.
        {!isWhole && " It has only the keys that you may read."}
      </p>
      {prefix !== "" && (
        <label class="row">
          <input
            type="checkbox"
            checked={isStripped}
            onChange={({ currentTarget }) => setStripped(currentTarget.checked)}
          />
          Leave the prefix out, to import the keys elsewhere
        </label>
      )}
      {done !== undefined && (
        <>
          <p>Read {formatCount(done)}. Closing this dialog stops the export.</p>
          <Meter label="Done" fraction={done / (total || 1)} />
        </>
      )}
    </Confirm>
  );
}

function fileNameOf(prefix: Key): string {
  const words = prefix.slice(0, MAX_NAME_LENGTH).match(/\w+/g) ?? ["keys"];
  return `${words.join("-")}.jsonl`;
}
