import { useList, useResource } from "../api/queries";
import type { Activity, Group } from "../api/types";
import { capital, count, last, list, number, span, version, words } from "../format";
import { Data, Facts, Headline, Name, Section, State, Time } from "../parts/basics";
import { Choices, NoMatch } from "../parts/filters";
import { Panel } from "../parts/panel";
import { type Column, Pager, Table } from "../parts/table";
import { Text } from "../parts/text";
import { useParams } from "../routes";
import { activityState } from "../states";

/** A request moves the desired capacity. The service's own activities count what the group has, with its canaries. */
function capacity({ fromCapacity: from = 0, toCapacity: to = 0 }: Activity): string {
  return from === to ? String(to) : `${from} to ${to}`;
}

const kindOf = (a: Activity) => (a.isRestore ? "restore volume" : words(a.kind));

function took({ startTime = "", endTime }: Activity): string {
  return endTime ? span((Date.parse(endTime) - Date.parse(startTime)) / 1000) : "";
}

const columns: Column<Activity>[] = [
  {
    title: "Activity",
    main: true,
    width: 200,
    cell: (a) => (
      <>
        {capital(kindOf(a))} <span className="muted">· activity {last(a.name)}</span>
      </>
    ),
  },
  {
    title: "Status",
    main: true,
    width: 124,
    cell: (a) => <State {...activityState(a)} />,
    summary: (a) => (
      <>
        capacity {capacity(a)}, <Time at={a.startTime} />
      </>
    ),
  },
  { title: "Capacity", numeric: true, width: 84, cell: capacity },
  { title: "Started", numeric: true, width: 100, cell: (a) => <Time at={a.startTime} /> },
  { title: "Took", numeric: true, width: 84, cell: took },
  {
    title: "Cause",
    cell: (a) => (
      <Text>{capital(a.status === "REJECTED" || a.status === "FAILED" ? a.message || a.cause : a.cause)}</Text>
    ),
  },
];

export function ActivityTable(props: { rows: Activity[]; href: (a: Activity) => string; selected?: string }) {
  return <Table label="Activities" columns={columns} name={(a) => last(a.name)} wraps {...props} />;
}

const statuses = {
  "": "All",
  IN_PROGRESS: "In progress",
  SUCCESSFUL: "Successful",
  PARTIAL: "Partial",
  FAILED: "Failed",
  REJECTED: "Rejected",
};

export function Activities({ group }: { group: Group }) {
  const params = useParams();
  const [status, opened] = [params.get("status"), params.get("activity")];
  const path = `${group.name}/activities`;
  const activities = useList<Activity>(path, {
    filter: Object.hasOwn(statuses, status) && status ? `status = ${status}` : "",
    pageToken: params.get("page"),
  });
  const running = useList<Activity>(path, { filter: "status = IN_PROGRESS", pageSize: 1 }).data;
  const id = last(group.name);
  return (
    <>
      <Headline title={`Activities of ${id}`}>
        {running &&
          (running.rows.length > 0
            ? `${count(running.total ?? 1, "activity", "activities")} of ${id} in progress`
            : `Nothing is in progress in ${id}`)}
      </Headline>
      <Choices label="Status" name="status" of={statuses} />
      <Data of={activities}>
        {(page) =>
          page.rows.length > 0 ? (
            <>
              <ActivityTable rows={page.rows} href={(a) => params.to({ activity: last(a.name) })} selected={opened} />
              <Pager of={page} />
            </>
          ) : (
            status && <NoMatch what="activity" filters={["status"]} />
          )
        }
      </Data>
      {opened && <ActivityPanel key={opened} name={`${path}/${encodeURIComponent(opened)}`} />}
    </>
  );
}

const shownInstances = 100;

function ActivityPanel({ name }: { name: string }) {
  const activity = useResource<Activity>(name);
  return (
    <Panel parameter="activity" title={`Activity ${last(name)}`}>
      <Data of={activity}>
        {({ instances = [], victims = [], ...a }) => (
          <>
            <p className="lead">
              <Text>{capital(a.cause)}</Text>
            </p>
            {[a.message, ...(a.notes ?? []), ...(a.violations ?? []).map((v) => v.message)]
              .filter(Boolean)
              .map((text) => (
                <p key={text} className="problem">
                  <Text>{capital(text)}</Text>
                </p>
              ))}
            <Facts
              of={{
                Status: <State {...activityState(a)} />,
                Progress: a.status === "IN_PROGRESS" && `${a.progressPercent ?? 0} %`,
                Kind: kindOf(a),
                Capacity: capacity(a),
                Trigger: list([words(a.trigger?.kind), a.trigger?.principal]),
                Version: a.configuration && <code>{version(a.configuration)}</code>,
                Started: <Time at={a.startTime} />,
                Took: took(a),
                Repeated: (a.repeats ?? 0) > 1 && `${a.repeats} times`,
              }}
            />
            {a.decision && <Decision of={a.decision} />}
            {victims.length > 0 && (
              <Section title="Chosen to leave">
                {victims.map((victim) => (
                  <p key={victim.instance}>
                    <Name of={victim.instance} /> <Text>{victim.why}</Text>
                  </p>
                ))}
              </Section>
            )}
            {instances.length > 0 && (
              <Section
                title={instances.length > shownInstances ? `The first ${shownInstances} instances` : "Instances"}
              >
                {instances.slice(0, shownInstances).map((i) => (
                  <p key={`${i.instance} ${i.direction}`}>
                    <Name of={i.instance} /> {words(i.direction)}, <State {...activityState(i)} />
                    {i.error && `: ${i.error}`}
                  </p>
                ))}
              </Section>
            )}
          </>
        )}
      </Data>
    </Panel>
  );
}

type Decided = NonNullable<Activity["decision"]>;

const recommendations: Column<NonNullable<Decided["recommendations"]>[number]>[] = [
  { title: "Rule", main: true, cell: (r) => r.rule },
  { title: "Value", numeric: true, cell: (r) => number(r.value) },
  { title: "Load", numeric: true, cell: (r) => number(r.load) },
  { title: "Forecast", numeric: true, cell: (r) => number(r.forecast) },
  { title: "Reserve", numeric: true, cell: (r) => number(r.reserve) },
  { title: "Asks for", main: true, numeric: true, cell: (r) => number(r.recommendation) },
];

function Decision({ of }: { of: Decided }) {
  return (
    <Section title="Decision">
      <p>
        Rule {of.winner} asked for the most{of.clamp && `, and ${words(of.clamp)} limited it`}.
      </p>
      <Table
        label="Recommendations"
        columns={recommendations}
        rows={of.recommendations ?? []}
        name={(r) => r.rule ?? ""}
      />
    </Section>
  );
}
