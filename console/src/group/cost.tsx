import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { polling } from "../api/queries";
import { send } from "../api/request";
import type { Group } from "../api/types";
import { last, list } from "../format";
import type { PeriodCostJson as Row } from "../gen/autoscaling/v1/cost_pb";
import { Data, Headline, Section } from "../parts/basics";
import { Choices } from "../parts/filters";
import { scopeOf, useParams } from "../routes";

/** Range is a number of days or months of UTC, of which the last is the present one. */
interface Range {
  title: string;
  period: "DAY" | "MONTH";
  count: number;
}

const days: Range = { title: "30 days", period: "DAY", count: 30 };
const months: Range = { title: "12 months", period: "MONTH", count: 12 };
const figure = new Intl.NumberFormat("en", { minimumFractionDigits: 2, maximumFractionDigits: 2 });
const sum = (rows: Row[], of: (row: Row) => unknown) => rows.reduce((total, row) => total + Number(of(row) ?? 0), 0);
const hours = (row: Row) => row.instanceHours;
const amount = (row: Row) => row.amount;
const currencyOf = (row: Row) => row.currency ?? "";
const quantity = (value: number, unit: string) => `${figure.format(value)} ${unit}`.trim();

/** periodsOf returns names such as 2027-01-31 or 2027-01, the oldest first. */
function periodsOf({ period, count }: Range): string[] {
  const now = new Date();
  const [year, month, day] = [now.getUTCFullYear(), now.getUTCMonth(), now.getUTCDate()];
  return Array.from({ length: count }, (_, n) => {
    const back = count - 1 - n;
    if (period === "DAY") return new Date(Date.UTC(year, month, day - back)).toISOString().slice(0, 10);
    return new Date(Date.UTC(year, month - back)).toISOString().slice(0, 7);
  });
}

export function Cost({ group }: { group: Group }) {
  const range = useParams().get("by") === "month" ? months : days;
  const id = last(group.name);
  const path = `namespaces/${scopeOf(group.name ?? "").namespace}/costs:query`;
  const costs = useQuery({
    queryKey: [path, id, range],
    queryFn: async ({ signal }) => {
      const periods = periodsOf(range);
      const params = { group: id, period: range.period, startTime: new Date(periods[0] ?? "").toISOString() };
      const { costs: rows = [] }: { costs?: Row[] } = await (await send(path, { params, signal })).json();
      return { rows, periods, per: range.period.toLowerCase() };
    },
    placeholderData: keepPreviousData,
    refetchInterval: polling(60_000),
  });
  return (
    <>
      <Headline title={`Cost of ${id}`}>What {id} has cost</Headline>
      <Choices label="Range" name="by" of={{ "": days.title, month: months.title }} />
      <Data of={costs}>{(data) => <Charts {...data} />}</Data>
    </>
  );
}

interface Props {
  rows: Row[];
  periods: string[];
  per: string;
}

function Charts(props: Props) {
  const { rows, per } = props;
  if (rows.length === 0) return <p className="empty">The group had no machines in this time.</p>;
  const priced = rows.filter((row) => row.amount !== undefined);
  const unpriced = sum(rows, (row) => row.unpricedHours);
  return (
    <>
      {[...new Set(priced.map(currencyOf))].map((unit) => {
        const own = priced.filter((row) => currencyOf(row) === unit);
        return <Bars key={unit} {...props} title="Cost" rows={own} of={amount} unit={unit} />;
      })}
      <Bars {...props} title="Instance-hours" of={hours} unit="h" />
      <p className="empty muted">
        {list(
          [
            priced.length === 0 && "The machines have no price.",
            priced.length > 0 && unpriced > 0 && `The cost omits ${quantity(unpriced, "h")} without a price.`,
            `Times are in UTC, and the last ${per} is not over.`,
          ],
          " ",
        )}
      </p>
    </>
  );
}

function Bars({ rows, periods, per, title, of, unit }: Props & { title: string; of: typeof amount; unit: string }) {
  const values = periods.map((period) =>
    sum(
      rows.filter((row) => row.startTime?.startsWith(period)),
      of,
    ),
  );
  const highest = Math.max(...values);
  return (
    <Section title={`${title} per ${per}`} aside={`${quantity(sum(rows, of), unit)} in all`}>
      <p className="muted">At most {quantity(highest, unit)}</p>
      <div className="cost-bars">
        {values.map((value, n) => {
          const label = `${periods[n]}: ${value > 0 ? quantity(value, unit) : "none"}`;
          return (
            <div key={periods[n]} role="img" aria-label={label} title={label}>
              {value > 0 && <div style={{ height: `${(100 * value) / highest}%` }} />}
            </div>
          );
        })}
      </div>
      <p className="cost-axis muted">
        <span>{periods[0]}</span>
        <span>{periods.at(-1)}</span>
      </p>
    </Section>
  );
}
