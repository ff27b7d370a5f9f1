import { expect, test } from "vitest";
import { column, viewsOf } from "./series";

const point = (seconds: number, value?: number | "NaN") => ({ time: new Date(seconds * 1000).toISOString(), value });

test("column keeps gaps, reads an absent value as 0, and drops what is outside or no number", () => {
  const points = [point(59, 9), point(60, 1), point(95), point(100, "NaN"), point(110, 9)];
  expect(column({ points }, 60, 10, 5)).toEqual([1, null, null, 0, null]);
  expect(column({}, 60, 10, 2)).toEqual([null, null]);
});

test("column has nothing from before the group", () => {
  expect(column({ points: [point(60, 2), point(70, 2), point(80, 2)] }, 60, 10, 3, 75)).toEqual([null, null, 2]);
  expect(column({ points: [point(70, 2)] }, 60, 10, 2, 75)).toEqual([null, 2]);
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
