/** Steps through the pages of something that is too long to show at once. */
import { Button } from "../ui/button.tsx";
import { formatCount } from "../ui/format.ts";

type PagerProps = {
  readonly noun: string;
  /** The current page, counted from 0. */
  readonly page: number;
  readonly pages: number;
  readonly onChange: (page: number) => void;
};

/** Returns page number `wanted` of `all`, or the last page if the list has become too short. */
export function pageOf<T>(all: readonly T[], wanted: number, size: number) {
  const pages = Math.ceil(all.length / size);
  const page = Math.max(0, Math.min(wanted, pages - 1));
  return { items: all.slice(page * size, (page + 1) * size), page, pages };
}

export function Pager({ noun, page, pages, onChange }: PagerProps) {
  if (pages <= 1) return null;
  return (
    <div class="row keys-pager">
      <span class="muted small">{`${noun} ${formatCount(page + 1)} of ${formatCount(pages)}`}</span>
      <Button small disabled={page === 0} onClick={() => onChange(page - 1)}>
        Previous
      </Button>
      <Button small disabled={page >= pages - 1} onClick={() => onChange(page + 1)}>
        Next
      </Button>
    </div>
  );
}
