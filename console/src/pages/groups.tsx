import { type Page, useList } from "../api/queries";
import type { Finding, Group } from "../api/types";
import { count, hostnames, version, words } from "../format";
import { GroupImage } from "../group/image";
import { Figure } from "../group/traffic";
import { RowStates } from "../group/troubles";
import { Command, Data, Headline, Section, State, Time } from "../parts/basics";
import { NoMatch, Search } from "../parts/filters";
import { Findings, useFindings } from "../parts/findings";
import { Strip } from "../parts/strip";
import { type Column, Pager, Table } from "../parts/table";
import { groupTitle, pageOf, useParams } from "../routes";
import { needsPerson, refreshState, type Shown } from "../states";
import { FoundInstance, FoundNamespaces, isInstanceId } from "./found";

const columns: Column<Group>[] = [
  { title: "Group", main: true, width: 200, order: "name", cell: (g) => groupTitle(g.name), below: firstHostname },
  {
    title: "Serving of desired",
    main: true,
    width: 260,
    order: "desired_capacity",
    cell: (g) => <Strip of={g} />,
    summary: (g) => <Summary of={g} />,
  },
  {
    title: "Version and image",
    width: 240,
    cell: (g) => <code>{version(g.launchConfiguration)}</code>,
    below: (g) => <GroupImage of={g} />,
  },
  { title: "Refresh", width: 140, cell: refreshCell },
  { title: "State and conditions", cell: (g) => <RowStates of={g} more={conditionsOf(g)} /> },
];

const trafficColumns: Column<Group>[] = [
  { title: "Requests/s", numeric: true, width: 80, cell: (g) => <Figure of={g} metric="requests" /> },
  { title: "Failed/s", numeric: true, width: 68, cell: (g) => <Figure of={g} metric="errors" /> },
  { title: "p99 latency", numeric: true, width: 72, cell: (g) => <Figure of={g} metric="latency_p99" /> },
];

function firstHostname(g: Group) {
  const [first, ...others] = hostnames(g);
  if (others.length === 0) return first;
  return <span title={others.join(", ")}>{`${first} +${others.length}`}</span>;
}

/** Summary has what a narrow screen has no columns for. */
function Summary({ of: g }: { of: Group }) {
  return (
    <>
      <GroupImage of={g} />
      {g.balancers?.length ? (
        <p>
          <Figure of={g} metric="requests" /> requests/s, <Figure of={g} metric="errors" /> failed/s
          <br />
          <Figure of={g} metric="latency_p99" /> p99 latency
        </p>
      ) : null}
      <p>{refreshCell(g)}</p>
      <RowStates of={g} more={conditionsOf(g)} />
    </>
  );
}

function refreshCell({ refresh: r }: Group) {
  if (!r || r.state === "SUCCESSFUL") return null;
  const { replaced = 0, remaining = 0 } = r;
  return (
    <>
      <State {...refreshState(r)} />{" "}
      <span className="muted">
        {r.endTime ? <Time at={r.endTime} /> : replaced + remaining > 0 && `${replaced} of ${replaced + remaining}`}
      </span>
    </>
  );
}

function conditionsOf(g: Group): Shown[] {
  return (g.conditions ?? []).map((c) => ({ tone: "waiting", text: words(c.type) }));
}

/** verdict is the sentence about all groups. */
export function verdict(groups: number, findings: Page<Finding>): string {
  const urgent = findings.rows.filter(needsPerson);
  const needy = new Set(urgent.map((f) => f.group).filter(Boolean)).size;
  const more = findings.next !== "" && findings.rows.length === urgent.length;
  if (needy > 0) return `${more ? "At least " : ""}${count(needy, "group needs", "groups need")} you`;
  if (groups === 0) return "No groups yet";
  const all = groups === 1 ? "The group is as wanted" : `All ${groups.toLocaleString("en")} groups are as wanted`;
  return urgent.length > 0 ? `${all}, but the cluster needs you` : all;
}

/** filterOf matches the groups with a word that starts with the text, and those of a namespace with that name. */
function filterOf(text: string): string {
  const [group, namespace] = text
    .replace(/[^a-z0-9/-]/g, "?")
    .split("/")
    .reverse();
  if (namespace) return `name = "namespaces/${namespace}/groups/${group}*"`;
  return group ? `name = "*/groups/${group}*" OR name = "*-${group}*" OR name = "namespaces/${group}/*"` : "";
}

export function GroupsPage() {
  const params = useParams();
  const parent = `namespaces/${encodeURIComponent(params.get("namespace") || "-")}`;
  const text = params.get("q").trim().toLowerCase();
  const filter = filterOf(text);
  const groups = useList<Group>(`${parent}/groups`, {
    filter,
    orderBy: params.get("order"),
    pageToken: params.get("page"),
  });
  const total = useList<Group>(`${parent}/groups`, { pageSize: 1 }).data?.total;
  const findings = useFindings(params.get("namespace"));
  return (
    <>
      <Headline title="Groups">{findings.data && total !== undefined && verdict(total, findings.data)}</Headline>
      <Findings namespace={params.get("namespace")} />
      {total === 0 ? (
        <Command>asctl example web | asctl apply -f -</Command>
      ) : (
        <Section
          title={total ? count(total, "group") : "Groups"}
          aside={<Search label="Find a group, namespace or instance" name="q" />}
        >
          {/^[a-z0-9-]+$/.test(text) && <FoundNamespaces text={text} />}
          <Data of={groups}>
            {(page) =>
              page.rows.length === 0 ? (
                isInstanceId(text) ? (
                  <FoundInstance parent={parent} id={text} />
                ) : (
                  <NoMatch what="group" filters={["q"]} />
                )
              ) : (
                <>
                  <Table
                    label="Groups"
                    columns={page.rows.some((g) => g.balancers?.length) ? [...columns, ...trafficColumns] : columns}
                    rows={page.rows}
                    name={(g) => g.name ?? ""}
                    href={(g) => pageOf(g.name) ?? "/"}
                    wraps
                  />
                  <Pager of={page} />
                </>
              )
            }
          </Data>
        </Section>
      )}
    </>
  );
}
