import { keepPreviousData, useQuery } from "@tanstack/react-query";
import { Link } from "wouter";
import { read } from "../api/request";
import type { Event, Events } from "../api/types";
import { capital, exactTime, list, words } from "../format";
import { Data, Headline, Name, Section, Time } from "../parts/basics";
import { NoMatch, Search } from "../parts/filters";
import { type Column, PageLink, Table } from "../parts/table";
import { Text } from "../parts/text";
import { groupTitle, useParams } from "../routes";

/** The filter offers these types, and those on the page. */
const commonTypes: Event["type"][] = [
  "ACTIVITY_ENDED",
  "ALARM_STATE_CHANGED",
  "CONDITION_RAISED",
  "DESIRED_CHANGED",
  "GROUP_UPDATED",
  "HOST_CHANGED",
  "INSTANCE_HEALTH",
  "LAUNCH_FAILED",
  "LEADER_ELECTED",
  "REFRESH_CHANGED",
];

function groupOf({ namespace, group }: Event) {
  if (!group) return null;
  return <Link href={`/${namespace}/groups/${group}`}>{groupTitle(`namespaces/${namespace}/groups/${group}`)}</Link>;
}

function subjectOf({ namespace, group, instance, activity, subject, rule }: Event) {
  const parent = `namespaces/${namespace}/groups/${group}`;
  if (group && instance) return <Name of={`${parent}/instances/${instance}`} />;
  if (group && activity)
    return <Link href={`/${namespace}/groups/${group}/activities?activity=${activity}`}>activity {activity}</Link>;
  return <Text>{subject || rule || instance}</Text>;
}

function textOf({ type, state, step, message }: Event): string {
  const what = type === "INSTANCE_STATE" ? words(state) : type === "INSTANCE_STEP" && `${words(step)} done`;
  return capital(list([what, message], ": ") || words(type));
}

const columns: Column<Event>[] = [
  { title: "When", main: true, width: 96, cell: (e) => <Time at={e.time} /> },
  { title: "Group", width: 140, cell: groupOf },
  { title: "Type", width: 180, cell: (e) => <span className="muted">{words(e.type)}</span> },
  { title: "About", width: 172, cell: subjectOf },
  {
    title: "What happened",
    main: true,
    cell: (e) => (
      <>
        <span className="narrow muted">
          {groupOf(e)} {words(e.type)} {subjectOf(e)}
        </span>
        <Text>{textOf(e)}</Text>
      </>
    ),
    below: (e) => e.principal && !e.message?.includes(e.principal) && `by ${e.principal}`,
  },
];

/** useEvents gets the page of events that the URL asks for. Its group is an id, or NAMESPACE/ID. */
function useEvents() {
  const params = useParams();
  const [group = "", ...before] = params.get("group").trim().toLowerCase().split("/").reverse();
  const namespace = before.join("/") || params.get("namespace") || "-";
  // The stream that marks the page as stale comes from this node, too, and a search spares the leader.
  const query = { namespace, group, types: params.get("type"), beforeIndex: params.get("page"), consistency: "STALE" };
  const areIds = [namespace, group].every((id) => /^[a-z0-9-]{0,63}$/.test(id));
  return useQuery({
    queryKey: [`namespaces/${namespace}/groups/${group || "-"}/events`, query],
    queryFn: async ({ signal }): Promise<Events> => (areIds ? read("events:query", query, signal) : {}),
    placeholderData: keepPreviousData,
  });
}

function Filters({ events }: { events: Event[] }) {
  const params = useParams();
  const type = params.get("type");
  const types = new Set([type, ...commonTypes, ...events.map((e) => e.type)].filter(Boolean).sort());
  return (
    <div className="buttons">
      <Search label="Group" name="group" />
      <select aria-label="Type" value={type} onChange={(e) => params.set({ type: e.target.value, page: undefined })}>
        <option value="">All types</option>
        {[...types].map((t) => (
          <option key={t} value={t}>
            {capital(words(t))}
          </option>
        ))}
      </select>
    </div>
  );
}

export function EventsPage() {
  const params = useParams();
  const found = useEvents();
  const events = found.data?.events ?? [];
  const isOlder = params.get("page") !== "";
  return (
    <>
      <Headline title="Events">
        {events[0] && (
          <>
            {isOlder ? "The newest event of this page" : "The last event"} was <Time at={events[0].time} />
          </>
        )}
      </Headline>
      <Section title={isOlder ? "Older events" : "Newest events"} aside={<Filters events={events} />}>
        <Data of={found}>
          {({ nextBeforeIndex, completeSince }) => (
            <>
              {events.length > 0 ? (
                <Table
                  key={found.isPlaceholderData ? "previous" : params.to({})}
                  label="Events"
                  wraps
                  columns={columns}
                  rows={events}
                  name={(e) => e.index ?? ""}
                />
              ) : (
                <NoMatch what="event" filters={["group", "type", "namespace"]} />
              )}
              {completeSince && !nextBeforeIndex && (
                <p className="prose muted">
                  Most events before {exactTime(completeSince)} are deleted. A group keeps its last changes here, and
                  its launches and removals under Activities.
                </p>
              )}
              {(isOlder || nextBeforeIndex) && (
                <nav className="pager" aria-label="Pages">
                  {isOlder && <PageLink to={{ page: undefined }}>Newest events</PageLink>}
                  {nextBeforeIndex && <PageLink to={{ page: nextBeforeIndex }}>Older events</PageLink>}
                </nav>
              )}
            </>
          )}
        </Data>
      </Section>
    </>
  );
}
