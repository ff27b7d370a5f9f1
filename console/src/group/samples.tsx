import { send } from "../api/request";
import type { Group, Points } from "../api/types";
import { Choices } from "../parts/filters";
import { useParams } from "../routes";
import type { Samples } from "./plot";
import { column, type Line, ranges } from "./series";

const createdOf = (group: Group) => Date.parse(group.createTime ?? "") / 1000;

/** spanOf returns the last seconds of that length. For a younger group it is shorter, down to a third. */
export function spanOf(group: Group, length: number): [number, number] {
  const now = Date.now() / 1000;
  return [Math.max(now - length, Math.min(createdOf(group), now - length / 3)), now];
}

/** sample reads the lines of a plot. Times are in seconds. */
export async function sample(
  group: Group,
  lines: Line[],
  [from, to]: [number, number],
  period: number,
  signal: AbortSignal,
): Promise<Samples> {
  const start = Math.floor(from / period) * period;
  const length = Math.floor((to - start) / period) + 1;
  const columns = lines.map(async ({ source, metric, statistic, formula }) => {
    const params = { source, metric, statistic, period: `${period}s`, startTime: new Date(start * 1000).toISOString() };
    const query = formula ? { body: { ...params, ...formula } } : { params };
    const points: Points = await (await send(`${group.name}/metrics:query`, { ...query, signal })).json();
    const hasHistory = source === "group" || source === "rule";
    return column(points, start, period, length, hasHistory ? createdOf(group) : 0);
  });
  return { from, to, times: Array.from({ length }, (_, n) => start + n * period), values: await Promise.all(columns) };
}

/** useRange returns the time range of the URL, and how often to read it, in milliseconds. */
export function useRange(group: Group) {
  const chosen = useParams().get("range");
  const young = Date.now() / 1000 - createdOf(group) < 3_600;
  const rangeKey = Object.hasOwn(ranges, chosen) ? chosen : young ? "15m" : "6h";
  return { rangeKey, range: ranges[rangeKey], every: rangeKey === "15m" ? 5_000 : 30_000 };
}

export function RangeChoices({ chosen }: { chosen: string }) {
  const titles = Object.fromEntries(Object.entries(ranges).map(([key, r]) => [key, r.title]));
  return <Choices label="Time range" name="range" chosen={chosen} of={titles} />;
}
