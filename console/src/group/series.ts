import type { AlarmTask, Group, Metric, Points, Rule } from "../api/types";
import { last, list, seconds } from "../format";

/** Line is one query of metrics, and how it is drawn. */
export interface Line {
  label: string;
  source: string;
  metric: string;
  statistic?: string;
  /** A formula takes the place of the source and the metric. */
  formula?: Pick<Metric, "formula" | "inputs">;
  /** A custom property of the style sheet. */
  color: string;
  dashed?: boolean;
  /** It has the axis on the right. */
  onRight?: boolean;
}

/** View is what the lower plot can show. `period` is the usual time between its samples, in seconds. */
export interface View {
  title: string;
  unit?: string;
  formula?: string;
  lines: Line[];
  period: number;
  /** `sumOver` is the period, in seconds, of a threshold for a sum. */
  thresholds: { label: string; value: number; sumOver?: number }[];
}

export const capacityLines: Line[] = [
  { label: "desired", source: "group", metric: "desired", color: "--ink", dashed: true },
  { label: "in service", source: "group", metric: "in_service", color: "--serving" },
];

/** isRecorded reports whether the line is of the group or a rule. These have weeks of history, and other metrics a day. */
export const isRecorded = ({ source }: Line) => source === "group" || source === "rule";

/** presentOf returns the value that the rest of the page shows for a recorded line, or null if it is unknown. */
export function presentOf({ source, metric }: Line, group: Group, rules: Rule[]): number | null {
  if (source === "group") return (metric === "desired" ? group.desiredCapacity : group.counts?.inService) ?? 0;
  const [id, field] = metric.split("/");
  const status = rules.find((rule) => last(rule.name) === id)?.status;
  const value = field === "load" ? status?.load : status?.forecast;
  return value === undefined || status?.state === "BLIND" ? null : Number(value);
}

/** The time ranges, each with its length and the period of its points, in seconds. */
export const ranges: Record<string, { title: string; words: string; length: number; period: number }> = {
  "15m": { title: "15 min", words: "in these 15 minutes", length: 900, period: 5 },
  "1h": { title: "1 h", words: "in this hour", length: 3_600, period: 60 },
  "6h": { title: "6 h", words: "in these 6 hours", length: 21_600, period: 300 },
  "24h": { title: "24 h", words: "in this day", length: 86_400, period: 300 },
  "7d": { title: "7 days", words: "in this week", length: 604_800, period: 1_800 },
};

const units: [metric: RegExp, unit: string][] = [
  [/^provider\/cpu_utilization$/, "% of one instance's CPU"],
  [/^provider\/memory_utilization$/, "% of one instance's memory"],
  [/^provider\/cpu_/, "% of one instance's time"],
  [/^provider\/network_/, "bytes/s"],
  [/^balancer\/(requests|requests_per_target|completed|errors|rejected)$/, "requests/s"],
  [/^balancer\/(open_requests|queued)$/, "requests"],
  [/^balancer\/(latency|queue_time)_/, "seconds"],
  // These terms of a Redis source count the entries of queues.
  [/^[^/]+\/(LLEN|ZCARD|SCARD|HLEN|XLEN|ZDUE|HSUM) /i, "tasks"],
];

/** inputsOf returns what a metric reads: the inputs of its formula, or else its one series. */
export function inputsOf(metric: Metric = {}): NonNullable<Metric["inputs"]>[string][] {
  return metric.formula ? Object.values(metric.inputs ?? {}) : [metric];
}

/** unitOf knows the units of the metrics that AS measures itself, and of queues. */
function unitOf({ source, name, query }: Metric): string | undefined {
  return units.find(([metric]) => metric.test(`${source}/${name || query}`))?.[1];
}

/** unitOfLoad names the metric or the source where the unit is unknown. A query can be a page long. */
export function unitOfLoad(metric: Metric = {}): string {
  if (metric.formula) return "units of the formula";
  return unitOf(metric) ?? `units of ${metric.name ? `metric ${metric.name}` : `source ${metric.source}`}`;
}

function formulaLine(label: string, formula: Line["formula"]): Line {
  return { label, source: "", metric: "", formula, color: "--ink" };
}

/** viewsOf returns the metrics that a group has reason to show, by their key in the URL. Those that scale it come first. */
export function viewsOf(group: Group, rules: Rule[], alarms: AlarmTask[]): Map<string, View> {
  const views = new Map<string, View>();
  // As a formula of its own, an input is read as the rule reads it, also from another group.
  const addInputs = ({ inputs = {} }: Metric, period: number, reader: string) => {
    for (const [id, input] of Object.entries(inputs)) {
      const lines = [formulaLine(id, { formula: id, inputs: { [id]: input } })];
      const view = { title: `input ${id} of ${reader}`, unit: unitOf(input), lines, period, thresholds: [] };
      views.set(`input/${reader.replace(" ", "/")}/${id}`, view);
    }
  };
  const add = (of: Metric, period: number, reader = ""): View => {
    const { source = "push", name, query, statistic, formula, inputs } = of;
    if (formula) {
      const lines = [formulaLine("formula", { formula, inputs })];
      const view: View = { title: `formula of ${reader}`, formula, lines, period, thresholds: [] };
      views.set(`formula/${reader.replace(" ", "/")}`, view);
      addInputs(of, period, reader);
      return view;
    }
    const metric = name || query || "value";
    const special = statistic !== "AVERAGE" && statistic?.toLowerCase();
    const key = list([source, metric, special], "/");
    const line: Line = { label: name || source, source, metric, statistic, color: "--ink" };
    const title = list([name || `metric of ${reader}`, special]);
    const view = views.get(key) ?? {
      title,
      unit: unitOf({ source, name, query }),
      lines: [line],
      period,
      thresholds: [],
    };
    views.set(key, view);
    return view;
  };
  for (const rule of rules) {
    const kind = rule.targetTracking ?? rule.load;
    if (!kind && !rule.latency) continue;
    const id = last(rule.name);
    const metric = kind?.metric ?? { source: "balancer", name: "requests" };
    const lines: Line[] = [{ label: "load", source: "rule", metric: `${id}/load`, color: "--ink" }];
    if (!rule.load)
      lines.push({ label: "forecast", source: "rule", metric: `${id}/forecast`, color: "--muted", dashed: true });
    views.set(`rule/${id}`, {
      title: `load of rule ${id}`,
      unit: unitOfLoad(metric),
      formula: kind?.metric?.formula,
      lines,
      period: seconds(kind?.period ?? "15s"),
      thresholds: [],
    });
    if (rule.load) addInputs(metric, 15, `rule ${id}`);
  }
  for (const { name, metric = {}, period, threshold } of alarms) {
    const sumOver = metric.statistic === "SUM" ? seconds(period) : undefined;
    const view = add(metric, Math.ceil(Math.min(60, seconds(period))), `alarm ${last(name)}`);
    view.thresholds.push({ label: last(name), value: Number(threshold), sumOver });
  }
  for (const { name, targetTracking: t, status } of rules) {
    if (status?.learnedTarget) {
      const view = add({ source: "balancer", name: "requests_per_target" }, 15);
      view.thresholds.push({ label: "learned target", value: Number(status.learnedTarget) });
    }
    if (t?.metric)
      add(t.metric, 15, `rule ${last(name)}`).thresholds.push({ label: "target", value: Number(t.target) });
  }
  if (group.balancers?.length) add({ source: "balancer", name: "requests" }, 15);
  add({ source: "provider", name: "cpu_utilization" }, 15);
  return views;
}

/** column puts the highest point of each period on a grid from `start`. A period without one is null, so gaps stay gaps. */
export function column({ points = [] }: Points, start: number, period: number, length: number): (number | null)[] {
  const values = Array<number | null>(length).fill(null);
  for (const { time = "", value = 0 } of points) {
    const n = Math.floor((Date.parse(time) / 1000 - start) / period);
    if (n >= 0 && n < length && Number.isFinite(value)) values[n] = Math.max(values[n] ?? -Infinity, Number(value));
  }
  return values;
}

/** newest returns the value of the last point, or null if that began before `since`. */
export function newest({ points = [] }: Points, since: number): number | null {
  const { time = "", value = 0 } = points.at(-1) ?? {};
  return Date.parse(time) / 1000 >= since && Number.isFinite(value) ? Number(value) : null;
}
