import { useList } from "../api/queries";
import type { Group, Instance } from "../api/types";
import { count, last, list, version } from "../format";
import { Data, Headline, State, Time } from "../parts/basics";
import { Choices, NoMatch } from "../parts/filters";
import { type Column, Pager, Table } from "../parts/table";
import { Text } from "../parts/text";
import { useParams } from "../routes";
import { cellsOf, instanceState, sleeps } from "../states";
import { CheckBusy, Work } from "./busy";
import { Image } from "./image";
import { InstancePanel } from "./instance";

const any = (...states: string[]) => states.map((state) => `state = ${state}`).join(" OR ");

const filters: Record<string, { title: string; filter: string }> = {
  "": { title: "All", filter: "" },
  serving: { title: "In service", filter: any("IN_SERVICE") },
  unhealthy: { title: "Unhealthy", filter: "health = UNHEALTHY" },
  joining: { title: "Joining", filter: any("INITIAL", "PENDING", "PENDING_PROCEED") },
  waiting: { title: "Waiting", filter: any("PENDING_WAIT", "TERMINATING_WAIT") },
  resting: { title: "Standby or warm", filter: any("ENTERING_STANDBY", "STANDBY", "PARKING", "WARMED") },
  leaving: { title: "Leaving", filter: any("DETACHING", "TERMINATING", "TERMINATING_PROCEED") },
  ended: { title: "Ended", filter: any("TERMINATED", "DETACHED") },
};

function addressOf(i: Instance): string | undefined {
  return i.endpoints?.[0]?.address ?? i.addresses?.[0];
}

const imageOf = (i: Instance) => <Image owner={i.name} of={i.configuration} />;

function remarksOf(i: Instance): string {
  return list([
    i.canary && "canary",
    i.protected && "protected",
    instanceState(i).tone !== "serving" && i.statusReason,
  ]);
}

const columns: Column<Instance>[] = [
  { title: "Instance", main: true, width: 172, cell: (i) => <code>{last(i.name)}</code> },
  {
    title: "State",
    main: true,
    width: 150,
    order: "state",
    cell: (i) => <State {...instanceState(i)} />,
    summary: (i) => (
      <>
        <p>
          <code>{version(i.configuration)}</code>
        </p>
        {imageOf(i)}
        <Work of={i} />
        <p>
          <Text>{remarksOf(i)}</Text>
        </p>
      </>
    ),
  },
  { title: "Version and image", width: 240, cell: (i) => <code>{version(i.configuration)}</code>, below: imageOf },
  { title: "Zone and host", width: 130, order: "zone", cell: (i) => list([i.zone, i.host]) },
  { title: "Address", width: 164, cell: (i) => <code>{addressOf(i)}</code> },
  { title: "Launched", numeric: true, width: 100, order: "create_time", cell: (i) => <Time at={i.createTime} /> },
  {
    title: "Remarks",
    cell: (i) => (
      <>
        <Work of={i} />
        <Text>{remarksOf(i)}</Text>
      </>
    ),
  },
];

function sentence(g: Group): string {
  const [id, cells] = [last(g.name), cellsOf(g)];
  const total = cells.reduce((sum, cell) => sum + cell.n, 0);
  if (total === 0) return sleeps(g) ? `${id} sleeps until a request arrives` : `${id} has no instances`;
  if (cells.length === 1 && total > 1) return `${id} has ${count(total, "instance")}, all ${cells[0]?.text}`;
  return `${id} has ${count(total, "instance")}: ${list(cells.map((cell) => `${cell.n} ${cell.text}`))}`;
}

export function Instances({ group }: { group: Group }) {
  const params = useParams();
  const [state, opened] = [params.get("state"), params.get("instance")];
  const ended = state === "ended";
  const instances = useList<Instance>(`${group.name}/instances`, {
    filter: filters[state]?.filter,
    includeFinal: ended || undefined,
    orderBy: params.get("order") || (ended ? "update_time desc" : ""),
    pageToken: params.get("page"),
  });
  return (
    <>
      <Headline title={`Instances of ${last(group.name)}`}>{sentence(group)}</Headline>
      {group.busyCheck && <CheckBusy group={group.name ?? ""} />}
      <Choices
        label="State"
        name="state"
        of={Object.fromEntries(Object.entries(filters).map(([key, f]) => [key, f.title]))}
      />
      <Data of={instances}>
        {(page) =>
          page.rows.length > 0 ? (
            <>
              <Table
                label="Instances"
                columns={columns}
                rows={page.rows}
                name={(i) => last(i.name)}
                href={(i) => params.to({ instance: last(i.name) })}
                selected={opened}
                wraps
              />
              <Pager of={page} />
            </>
          ) : (
            (state || params.get("page")) && <NoMatch what="instance" filters={["state"]} />
          )
        }
      </Data>
      {opened && <InstancePanel key={opened} name={`${group.name}/instances/${encodeURIComponent(opened)}`} />}
    </>
  );
}
