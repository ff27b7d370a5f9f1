import { onNode, send } from "../api/request";
import type { Group, Points, Rule } from "../api/types";
import { span } from "../format";
import { Choices } from "../parts/filters";
import { useParams } from "../routes";
import type { Samples } from "./plot";
import { column, isRecorded, type Line, newest, presentOf, ranges } from "./series";

const createdOf = (group: Group) => Date.parse(group.createTime ?? "") / 1000;

/** spanOf returns the last seconds of that length. For a younger group it is shorter, down to a third. */
export function spanOf(group: Group, length: number): [number, number] {
  const now = onNode() / 1000;
  return [Math.max(now - length, Math.min(createdOf(group), now - length / 3)), now];
}

const minute = 60;
const day = 86_400;

/** stepOf returns the period in which a metric is read. Longer ones would average its peaks away. */
export const stepOf = (period: number) => Math.min(period, minute);

/** Sampled has the newest value of each line too, or null if it has no recent one. */
export type Sampled = Samples & { newest: (number | null)[] };

/** sample reads the maximum of each period, for the lines of a plot. Times are in seconds. */
export async function sample(
  group: Group,
  lines: Line[],
  [from, to]: [number, number],
  period: number,
  signal: AbortSignal,
): Promise<Sampled> {
  const start = Math.floor(from / period) * period;
  const length = Math.floor((to - start) / period) + 1;
  const responses = await Promise.all(
    lines.map(async (line): Promise<Points> => {
      const { source, metric, formula } = line;
      const { statistic, step, since } = isRecorded(line)
        ? { statistic: "MAXIMUM", step: period, since: start }
        : { statistic: line.statistic, step: stepOf(period), since: Math.max(start, to - (to % period) - day) };
      const params = { source, metric, statistic, period: `${step}s`, startTime: new Date(since * 1000).toISOString() };
      const query = formula ? { body: { ...params, ...formula } } : { params };
      return (await send(`${group.name}/metrics:query`, { ...query, signal })).json();
    }),
  );
  const created = createdOf(group);
  const starts = Array.from({ length }, (_, n) => start + n * period);
  return {
    from,
    to,
    times: starts.map((time) => (time < created && created < time + period ? created : time)),
    values: responses.map((points) => column(points, start, period, length)),
    newest: responses.map((points) => newest(points, to - 3 * minute)),
  };
}

/** presentValues returns the labels of a plot. A period's maximum is no present value. */
export function presentValues(lines: Line[], of: Sampled, group: Group, rules: Rule[]): (number | null)[] {
  return lines.map((line, n) => (isRecorded(line) ? presentOf(line, group, rules) : (of.newest[n] ?? null)));
}

/** describePoints says what a point of a range is. */
export function describePoints(period: number, lines: Line[]): string {
  if (period < minute) return "Labels are present values.";
  const metrics = lines.every(isRecorded) ? "" : ", with the metric read by the minute";
  return `Lines show the maximum of each ${span(period)}${metrics}. Labels are present values.`;
}

/** useRange returns the time range of the URL, and how often to read it, in milliseconds. */
export function useRange(group: Group) {
  const chosen = useParams().get("range");
  const young = onNode() / 1000 - createdOf(group) < 3_600;
  const rangeKey = Object.hasOwn(ranges, chosen) ? chosen : young ? "15m" : "6h";
  return { rangeKey, range: ranges[rangeKey], every: rangeKey === "15m" ? 5_000 : 30_000 };
}

export function RangeChoices({ chosen }: { chosen: string }) {
  const titles = Object.fromEntries(Object.entries(ranges).map(([key, r]) => [key, r.title]));
  return <Choices label="Time range" name="range" chosen={chosen} of={titles} />;
}
