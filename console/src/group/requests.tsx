import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { polling } from "../api/queries";
import { send } from "../api/request";
import type { Group, RecentRequest, RecentRequests } from "../api/types";
import { count, duration, last, list, seconds } from "../format";
import { Data, Headline, Name, Time } from "../parts/basics";
import { Choices, NoMatch } from "../parts/filters";
import { type Column, Table } from "../parts/table";
import { useParams } from "../routes";

const filters = [
  { value: "", title: "All", params: {} },
  { value: "5xx", title: "5xx", params: { status: "5xx" } },
  { value: "4xx", title: "4xx", params: { status: "4xx" } },
  { value: "slow", title: "Slower than 1 s", params: { slowerThan: "1s" } },
];
const choices = Object.fromEntries(filters.map(({ value, title }) => [value, title]));

function columnsOf(group: Group): Column<RecentRequest>[] {
  return [
    {
      title: "Status",
      main: true,
      width: 64,
      cell: ({ status = 0 }) => <span className={status >= 500 ? "failing" : undefined}>{status}</span>,
    },
    {
      title: "Request",
      main: true,
      // What a client has sent is never a link, and never passes the component Text, which turns names into links.
      cell: (r) => <code>{`${r.method ?? ""} ${r.host ?? ""}${r.path ?? ""}`}</code>,
      below: (r) => list([r.reason, r.requestId && `id ${r.requestId}`]),
      summary: (r) => (
        <>
          {duration(r.duration)}, <Time at={r.time} />
        </>
      ),
    },
    { title: "Ended", numeric: true, width: 100, cell: (r) => <Time at={r.time} /> },
    {
      title: "Took",
      numeric: true,
      width: 120,
      cell: (r) => duration(r.duration),
      below: (r) => seconds(r.wait) > 0 && `waited ${duration(r.wait)}`,
    },
    {
      title: "Instance",
      width: 196,
      cell: (r) => r.instance && <Name of={`${group.name}/instances/${r.instance}`} />,
      below: (r) => r.version && `version ${r.version}`,
    },
    { title: "Client", width: 160, cell: (r) => r.client, below: (r) => `on ${r.node}` },
  ];
}

export function Requests({ group }: { group: Group }) {
  const chosen = useParams().get("show");
  const { params = {} } = filters.find(({ value }) => value === chosen) ?? {};
  const path = `${group.name}/requests:query`;
  const recent = useQuery({
    queryKey: [path, params],
    queryFn: async ({ signal }): Promise<RecentRequests> => (await send(path, { params, signal })).json(),
    placeholderData: keepPreviousData,
    refetchInterval: polling(5_000),
  });
  const id = last(group.name);
  return (
    <>
      <Headline title={`Requests of ${id}`}>Recent requests to {id}</Headline>
      <Choices label="Requests" name="show" of={choices} />
      <Data of={recent}>
        {({ requests = [], missingNodes = [], ...reach }) => (
          <>
            {missingNodes.map(({ node, reason }) => (
              <p key={node} className="problem">
                The requests of node {node} are missing: {reason}.
              </p>
            ))}
            {requests.length > 0 ? (
              <Table label="Requests" columns={columnsOf(group)} rows={requests.toReversed()} name={keyOf} wraps />
            ) : (
              <NoRequests isFiltered={chosen !== ""} />
            )}
            <Reach {...reach} />
          </>
        )}
      </Data>
    </>
  );
}

function keyOf(r: RecentRequest): string {
  return `${r.node} ${r.time} ${r.duration}`;
}

function NoRequests({ isFiltered }: { isFiltered: boolean }) {
  if (isFiltered) return <NoMatch what="request" filters={["show"]} />;
  return <p className="empty">There are none. Only the built-in balancer in mode http keeps requests.</p>;
}

/** Reach says how far back the rows reach. */
function Reach({ omittedCount = 0, allSinceTime, failedOrSlowSinceTime }: RecentRequests) {
  return (
    <p className="empty muted">
      {omittedCount > 0 && `${count(omittedCount, "older request is", "older requests are")} left out. `}
      The nodes have all requests since <Time at={allSinceTime} />, and those that got 5xx or took over a second since{" "}
      <Time at={failedOrSlowSinceTime} />.
    </p>
  );
}
