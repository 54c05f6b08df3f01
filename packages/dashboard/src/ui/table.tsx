/** A table of a few rows. On a phone each row becomes a list of its cells. */
import type { ComponentChildren } from "preact";

export type Column<Row> = {
  readonly title: string;
  readonly cell: (row: Row) => ComponentChildren;
  /** Aligns the column to the right. */
  readonly numeric?: boolean;
  /** Hides the title from everyone except screen readers. This suits a column of buttons. */
  readonly hidesTitle?: boolean;
};

type TableProps<Row> = {
  readonly label: string;
  readonly rows: readonly Row[];
  readonly rowKey: (row: Row) => string;
  readonly columns: readonly Column<Row>[];
};

export function Table<Row>({ label, rows, rowKey, columns }: TableProps<Row>) {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: the keyboard must be able to scroll a wide table
    <div class="table" tabIndex={0}>
      <table aria-label={label}>
        <thead>
          <tr>
            {columns.map(({ title, numeric, hidesTitle }) => (
              <th key={title} scope="col" class={numeric ? "numeric" : undefined}>
                {hidesTitle ? <span class="sr-only">{title}</span> : title}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row) => (
            <tr key={rowKey(row)}>
              {columns.map(({ title, numeric, hidesTitle, cell }) => (
                <td key={title} data-title={hidesTitle ? "" : title} class={numeric ? "numeric" : undefined}>
                  <div>{cell(row)}</div>
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}
