import { useQuery } from "@tanstack/react-query";
import { useEffect } from "react";
import { Link } from "wouter";
import { isDenied } from "../api/queries";
import { send } from "../api/request";
import { markStale } from "../api/stale";
import { capital } from "../format";
import { State } from "../parts/basics";
import { Text } from "../parts/text";
import { pageOf } from "../routes";
import type { Shown } from "../states";
import type { Progress, Report, Work } from "./work";

export function Reported({ of: { lines, warnings } }: { of: Report }) {
  return (
    <>
      {[...new Set(lines)].map((line) => (
        <p key={line}>
          <Text>{capital(line)}</Text>
        </p>
      ))}
      {[...new Set(warnings)].map((warning) => (
        <p key={warning} className="problem">
          <Text>{`Warning: ${warning}`}</Text>
        </p>
      ))}
    </>
  );
}

const states: Record<Progress["state"], Shown> = {
  running: { tone: "joining", text: "In progress" },
  succeeded: { tone: "serving", text: "Succeeded" },
  failed: { tone: "failing", text: "Failed" },
};

const hasEnded = (progress?: Progress) => progress !== undefined && progress.state !== "running";

/** Following shows work until it ends. It outlasts elections, and takes no stale read for an outcome. */
export function Following({ work, started, requestId }: { work: Work; started: object; requestId: string }) {
  const { data, error } = useQuery({
    queryKey: [`${requestId}:progress`],
    queryFn: ({ signal }) => work.follow(started, async (path) => (await send(path, { signal })).json()),
    enabled: (query) => !hasEnded(query.state.data) && !isDenied(query),
    refetchInterval: 1_000,
    gcTime: 0,
  });
  const ended = hasEnded(data);
  useEffect(() => {
    if (ended) markStale((path) => path !== "caller");
  }, [ended]);
  if (error) return <p className="failing">The work has begun, but its outcome cannot be read: {error.message}</p>;
  const page = pageOf(data?.details);
  return (
    <>
      <strong>
        <State {...states[data?.state ?? "running"]} />
      </strong>
      {data && <Reported of={data} />}
      {!ended && <p className="muted">The work goes on if you close this dialog.</p>}
      {page && location.pathname !== `/ui${page}` && <Link href={page}>Show details</Link>}
    </>
  );
}
