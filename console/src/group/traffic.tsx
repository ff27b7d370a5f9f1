import { useQuery } from "@tanstack/react-query";
import { polling } from "../api/queries";
import { link, onNode, send } from "../api/request";
import { useStore } from "../api/store";
import { inTurn } from "../api/turns";
import type { Group, Points } from "../api/types";
import { number, span } from "../format";
import { useOnScreen } from "../parts/on-screen";

const figures = [
  { metric: "requests", label: "requests/s", format: number },
  { metric: "errors", label: "failed/s", format: number },
  { metric: "latency_p50", label: "median latency", format: span },
  { metric: "latency_p99", label: "p99 latency", format: span },
  // Only the built-in balancer has a queue.
  { metric: "queued", label: "queued", format: number, optional: true },
  { metric: "queue_time_p99", label: "p99 in the queue", format: span, optional: true },
];

/** total adds up the samples of a metric of the balancer in the last minute. */
async function total(group: string, metric: string, signal: AbortSignal): Promise<{ sum: number; samples: number }> {
  const params = { source: "balancer", metric, period: "5s", startTime: new Date(onNode() - 60_000).toISOString() };
  const { points = [] }: Points = await (await send(`${group}/metrics:query`, { params, signal })).json();
  return {
    sum: points.reduce((sum, p) => sum + Number(p.value ?? 0) * (p.samples ?? 0), 0),
    samples: points.reduce((sum, p) => sum + (p.samples ?? 0), 0),
  };
}

/** mean returns the mean of the last minute, as findings judge it: a request has also failed if its client gave up. */
async function mean(group: string, metric: string, signal: AbortSignal): Promise<number | undefined> {
  const { sum, samples } = await total(group, metric, signal);
  if (samples === 0) return undefined;
  const givenUp = metric === "errors" ? (await total(group, "unanswered", signal)).sum : 0;
  return (sum + givenUp) / samples;
}

interface FigureProps {
  of: Group;
  metric: "requests" | "errors" | "latency_p99";
}

/** Figure is one figure of Traffic for a list of groups: a dash without samples, and "?" if it cannot be read. */
export function Figure({ of: { name = "", balancers }, metric }: FigureProps) {
  const [ref, onScreen] = useOnScreen();
  const leaderless = useStore(link, (l) => l.leaderless); // only a leader answers queries of metrics
  const inPool = Boolean(balancers?.length);
  const { data, isError } = useQuery({
    queryKey: [`${name}/metrics:query`, "mean", metric],
    queryFn: async ({ signal }) => (await inTurn(signal, () => mean(name, metric, signal))) ?? null,
    enabled: inPool && onScreen && !leaderless,
    staleTime: 5_000,
    refetchInterval: polling(10_000),
  });
  if (!inPool) return null;
  if (isError || leaderless) return <span ref={ref}>?</span>;
  const format = metric === "latency_p99" ? span : number;
  const failing = metric === "errors" && Boolean(data);
  return (
    <span ref={ref} className={failing ? "failing" : undefined}>
      {data === null ? "–" : data !== undefined && format(data)}
    </span>
  );
}

/** Traffic shows what the pools of a group have measured. A figure that is unknown is a dash, unless it is optional. */
export function Traffic({ group }: { group: string }) {
  const { data, isError } = useQuery({
    queryKey: [`${group}/metrics:query`, "traffic"],
    queryFn: async ({ signal }) => {
      const values = [];
      for (const { metric } of figures) values.push(await mean(group, metric, signal)); // on one connection
      return values;
    },
    refetchInterval: 5_000,
  });
  return (
    <p className="traffic">
      {figures.map(({ label, format, optional }, n) => {
        const value = isError ? undefined : data?.[n];
        if (optional && value === undefined) return null;
        return (
          <span key={label}>
            <strong>{value === undefined ? "–" : format(value)}</strong> {label}
          </span>
        );
      })}
      <span className="muted">averages of the last minute</span>
    </p>
  );
}
