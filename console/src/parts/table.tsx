import { type CSSProperties, type MouseEvent, type ReactNode, useEffect, useRef, useState } from "react";
import { Link, useLocation } from "wouter";
import type { Page } from "../api/queries";
import { list } from "../format";
import { useParams } from "../routes";

export interface Column<T> {
  title: string;
  cell: (row: T) => ReactNode;
  /** A second, muted line of the cell. The table must wrap. */
  below?: (row: T) => ReactNode;
  /** The same on narrow screens only, for what their missing columns would say. */
  summary?: (row: T) => ReactNode;
  /** In pixels. Columns without one share the rest. */
  width?: number;
  numeric?: boolean;
  /** Narrow screens show only the two columns with this mark. */
  main?: boolean;
  /** The field that the server orders by when the title is clicked. */
  order?: string;
}

interface Props<T> {
  label: string;
  columns: Column<T>[];
  rows: T[];
  name: (row: T) => string;
  /** Where a click on the row leads. The first cell is the link for keyboards. */
  href?: (row: T) => string;
  selected?: string;
  /** Cells may take several lines. */
  wraps?: boolean;
}

/** Columns that take more pixels in all shrink with a screen below 1,200 pixels. */
const crowdedWidth = 900;
const pointerRest = 10_000;

/**
 * useHeldOrder keeps rows in place while the pointer is over them: new ones come last, and those that are gone stay.
 * A pointer that rests for long holds nothing, or a forgotten one would freeze the page.
 */
function useHeldOrder<T>(rows: T[], name: (row: T) => string) {
  const [held, setHeld] = useState<T[]>();
  const timer = useRef<number>(undefined);
  useEffect(() => () => clearTimeout(timer.current), []);
  const release = () => setHeld(undefined);
  const hold = ({ pointerType }: { pointerType: string }) => {
    if (pointerType !== "mouse") return;
    setHeld((was) => was ?? rows);
    clearTimeout(timer.current);
    timer.current = window.setTimeout(release, pointerRest);
  };
  const current = new Map(rows.map((row) => [name(row), row]));
  const shown = new Map((held ?? []).map((row) => [name(row), row]));
  for (const [key, row] of current) shown.set(key, row);
  return { shown, current, events: { onPointerMove: hold, onPointerLeave: release } };
}

export function Table<T>({ label, columns, rows, name, href, selected, wraps }: Props<T>) {
  const [, navigate] = useLocation();
  const { shown, current, events } = useHeldOrder(rows, name);
  const open = (row: T) => (event: MouseEvent) => {
    const onControl = event.target instanceof Element && event.target.closest("a, button");
    if (href && !onControl && getSelection()?.isCollapsed) navigate(href(row));
  };
  const crowded = wraps && columns.reduce((sum, column) => sum + (column.width ?? 0), 0) > crowdedWidth;
  return (
    <table aria-label={label} className={list([href && "opens", wraps && "wraps", crowded && "crowded"], " ")}>
      <thead>
        <tr>
          {columns.map((column) => (
            <Title key={column.title} {...column} />
          ))}
        </tr>
      </thead>
      <tbody {...events}>
        {[...shown].map(([key, row]) => (
          <tr
            key={key}
            onClick={open(row)}
            className={current.has(key) ? undefined : "gone"}
            aria-current={key === selected || undefined}
          >
            {columns.map((column, n) => (
              <td key={column.title} className={classOf(column)}>
                {n === 0 && href ? <Link href={href(row)}>{column.cell(row)}</Link> : column.cell(row)}
                {column.below && <div className="below">{column.below(row)}</div>}
                {column.summary && <div className="below narrow">{column.summary(row)}</div>}
              </td>
            ))}
          </tr>
        ))}
      </tbody>
    </table>
  );
}

type Heading = Omit<Column<never>, "cell" | "below" | "summary">;

function classOf({ numeric, main }: Heading): string {
  return [numeric && "numeric", main ? "main" : "more"].filter(Boolean).join(" ");
}

function Title(column: Heading) {
  const params = useParams();
  const order = params.get("order");
  const { title, order: field, width } = column;
  const sort = order === field ? "ascending" : order === `${field} desc` ? "descending" : undefined;
  const next = sort === "ascending" ? `${field} desc` : field;
  return (
    <th
      scope="col"
      className={classOf(column)}
      style={{ "--width": width && `${width}px`, "--share": width && `${width / 15}vw` } as CSSProperties}
      aria-sort={sort}
    >
      {field ? <Link href={params.to({ order: next, page: undefined })}>{title}</Link> : title}
      {sort && <span aria-hidden="true">{sort === "ascending" ? " ↑" : " ↓"}</span>}
    </th>
  );
}

interface PagerProps {
  of: Page<unknown>;
  parameter?: string;
  /** Two pagers on one page need different labels. */
  label?: string;
}

/** Pager leads through the pages of a list, by a parameter of the URL. The browser's history leads back. */
export function Pager({ of, parameter = "page", label = "Pages" }: PagerProps) {
  const params = useParams();
  const later = params.get(parameter) !== "";
  if (!later && !of.next) return null;
  return (
    <nav className="pager" aria-label={label}>
      <span className="muted">
        {of.rows.length} rows{of.total !== undefined && ` of ${of.total.toLocaleString("en")}`}
      </span>
      {later && <PageLink to={{ [parameter]: undefined }}>First page</PageLink>}
      {of.next && <PageLink to={{ [parameter]: of.next }}>Next page</PageLink>}
    </nav>
  );
}

/** PageLink leads to another page of a list, and to its top: the link is below the last row. */
export function PageLink({ to, children }: { to: Record<string, string | undefined>; children: string }) {
  return (
    <Link href={useParams().to(to)} onClick={() => scrollTo(0, 0)}>
      {children}
    </Link>
  );
}
