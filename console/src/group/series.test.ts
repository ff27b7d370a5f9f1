import { expect, test } from "vitest";
import { column, newest, presentOf, viewsOf } from "./series";

const point = (seconds: number, value?: number | "NaN") => ({ time: new Date(seconds * 1000).toISOString(), value });

test("column keeps gaps, reads an absent value as 0, and drops what is outside or no number", () => {
  const points = [point(59, 9), point(60, 1), point(95), point(100, "NaN"), point(110, 9)];
  expect(column({ points }, 60, 10, 5)).toEqual([1, null, null, 0, null]);
  expect(column({}, 60, 10, 2)).toEqual([null, null]);
});

test("column keeps the peak of a period that comes twice", () => {
  expect(column({ points: [point(300, 30), point(420, 2)] }, 300, 300, 1)).toEqual([30]);
});

test("an old sample and the load of a blind rule are no present values", () => {
  const points = [point(60, 9), point(120, 2)];
  expect([100, 130].map((since) => newest({ points }, since))).toEqual([2, null]);
  const line = { label: "", source: "rule", metric: "r/load", color: "" };
  expect(presentOf(line, {}, [{ name: "r", status: { state: "TRACKING", load: 4 } }])).toBe(4);
  expect(presentOf(line, {}, [{ name: "r", status: { state: "BLIND", load: 4 } }])).toBeNull();
});

test.for([
  [{ latency: {} }, "requests/s"],
  [{ targetTracking: { metric: { source: "provider", name: "cpu_utilization" } } }, "% of one instance's CPU"],
  [{ load: { metric: { source: "push", name: "requests" } } }, "units of metric requests"],
  [{ load: { metric: { source: "worker-queue", query: 'LLEN mail + LLEN "mail\\x06\\x163"' } } }, "tasks"],
  [{ load: { metric: { source: "prom", query: "sum(jobs)" } } }, "units of source prom"],
] as const)("the load of %j is in %s", ([rule, unit]) => {
  expect(viewsOf({}, [{ name: "r", ...rule }], []).get("rule/r")?.unit).toBe(unit);
});

test("a query is named after what reads it", () => {
  const views = viewsOf({}, [], [{ name: "long", metric: { source: "prom", query: "sum(jobs)" } }]);
  expect([...views.values()].map((view) => view.title)).toEqual(["metric of alarm long", "cpu_utilization"]);
});

test("the formula of an alarm has a view of its own", () => {
  const metric = { formula: "a > 1", inputs: { a: { name: "jobs" } } };
  const view = viewsOf({}, [], [{ name: "long", metric, threshold: 0 }]).get("formula/alarm/long");
  expect(view?.title).toBe("formula of alarm long");
  expect(view?.lines.map((line) => line.formula)).toEqual([metric]);
  expect(view?.thresholds.map((threshold) => threshold.value)).toEqual([0]);
});
