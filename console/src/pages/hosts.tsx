import { hostActions } from "../actions/actions";
import { Buttons } from "../actions/dialog";
import { type Page, useList, useResource } from "../api/queries";
import type { Group, Host, Instance } from "../api/types";
import { bytes, capital, count, hourly, last, list, pairs, words } from "../format";
import { Conditions, Data, Facts, Headline, Section, States, Time } from "../parts/basics";
import { InstanceTable } from "../parts/instance-table";
import { Meter } from "../parts/meter";
import { Panel } from "../parts/panel";
import { type Column, Pager, Table } from "../parts/table";
import { Text } from "../parts/text";
import { useParams } from "../routes";
import type { Shown } from "../states";
import { HostUsage } from "./host-usage";

const idOf = (h: Host) => (h.name ?? "").slice("hosts/".length);

function statesOf(h: Host): Shown[] {
  const all: Shown[] = [{ tone: h.state === "READY" ? "serving" : "failing", text: words(h.state) }];
  if (h.drain) all.push({ tone: "waiting", text: h.allocated?.instances ? "draining" : "drained" });
  else if (h.state === "READY" && !h.schedulable) all.push({ tone: "waiting", text: "cordoned" });
  return all.concat((h.conditions ?? []).map((c) => ({ tone: "waiting", text: words(c.type) })));
}

const cpu = (h: Host) => <Meter used={h.allocated?.cpuMillis} of={h.allocatable?.cpuMillis} per={1000} unit="cores" />;
const takenMib = (h: Host) => (h.allocated?.memoryMib ?? 0) + (h.neededMemoryMib ?? 0);
const memory = (h: Host) => <Meter used={takenMib(h)} of={h.allocatable?.memoryMib} per={1024} unit="GiB" />;
const kind = ({ bought: b }: Host) => (b ? list(["rented", hourly(b.hourlyPrice, b.currency)]) : "fixed");

/** A higher limit is the size of a range of addresses, and says nothing about the host. */
const highestLimit = 10_000;

function instances({ allocated, allocatable }: Host): string {
  const limit = allocatable?.instances ?? 0;
  return list([String(allocated?.instances ?? 0), limit > 0 && limit <= highestLimit && String(limit)], " of ");
}

const columns: Column<Host>[] = [
  { title: "Host", main: true, width: 240, order: "name", cell: idOf },
  {
    title: "State",
    main: true,
    order: "state",
    cell: (h) => <States all={statesOf(h)} />,
    summary: (h) =>
      list([count(h.allocated?.instances ?? 0, "instance"), takenMib(h) && `${bytes(takenMib(h) * 2 ** 20)} needed`]),
  },
  { title: "Kind", cell: kind },
  { title: "Zone", width: 100, order: "zone", cell: (h) => h.zone },
  { title: "Instances", numeric: true, width: 100, order: "allocated.instances", cell: instances },
  { title: "CPU allocated", numeric: true, width: 230, cell: cpu },
  { title: "Memory needed", numeric: true, width: 230, cell: memory },
];

function sentence(all = 0, troubled?: Page<Host>, closed?: number): string {
  if (!troubled || closed === undefined) return "";
  const down = troubled.total ?? troubled.rows.length;
  if (down > 0) return `${down} of ${count(all, "host")} ${down === 1 ? "does" : "do"} not respond`;
  if (closed > 0) return `${closed} of ${count(all, "host")} ${closed === 1 ? "takes" : "take"} no new instances`;
  return all === 0 ? "No provider has hosts" : all === 1 ? "The host is ready" : `All ${all} hosts are ready`;
}

function purchases({ name, counts = {}, maxSize, override, cost }: Group): string {
  const coming = (counts.initial ?? 0) + (counts.pending ?? 0);
  const has = `Group ${last(name)} has ${counts.inService ?? 0} of at most ${count(override?.maxSize ?? maxSize ?? 0, "host")}`;
  return `${list([has, coming && `${coming} on the way`, hourly(cost?.hourly, cost?.currency)])}.`;
}

export function HostsPage() {
  const params = useParams();
  const hosts = useList<Host>("hosts", { orderBy: params.get("order"), pageToken: params.get("page") }, 5_000);
  const down = useList<Host>("hosts", { filter: "state != READY", pageSize: 10 }, 5_000).data;
  const closed = useList<Host>("hosts", { filter: "NOT schedulable = true", pageSize: 1 }, 5_000).data?.total;
  const buyers = useList<Group>("namespaces/-/groups", { filter: "host_group:*" }, 5_000).data?.rows ?? [];
  const drains = hosts.data?.rows.filter((h) => h.drain && h.allocated?.instances) ?? [];
  const opened = params.get("host");
  return (
    <>
      <Headline title="Hosts">{hosts.data && sentence(hosts.data.total, down, closed)}</Headline>
      {buyers.length > 0 && <p className="prose">{buyers.map(purchases).join(" ")}</p>}
      {down?.rows.map((h) => (
        <p key={h.name} className="prose">
          {idOf(h)} is {words(h.state)}
          <Text>{h.problem && `: ${h.problem}`}</Text>
        </p>
      ))}
      <Data of={hosts}>
        {(page) =>
          page.rows.length === 0 ? (
            <p className="empty">Hosts come from the settings of compute providers, such as docker and libvirt.</p>
          ) : (
            <section>
              <Table
                label="Hosts"
                columns={columns.filter((c) => c.cell !== kind || buyers.length > 0)}
                rows={page.rows}
                name={idOf}
                href={(h) => params.to({ host: idOf(h), instancesPage: undefined })}
                selected={opened}
                wraps
              />
              <Pager of={page} />
            </section>
          )
        }
      </Data>
      {hosts.data && <HostUsage of={hosts.data.rows} />}
      {drains.map((h) => (
        <Section key={h.name} title={`Drain of ${idOf(h)}`}>
          <Drain of={h} />
        </Section>
      ))}
      {/* A dot segment would lead to another path of the API. */}
      {opened && !opened.split("/").includes("..") && <HostPanel key={opened} id={opened} />}
    </>
  );
}

function Drain({ of: { drain = {}, allocated } }: { of: Host }) {
  return (
    <div className="prose">
      <p>
        It began <Time at={drain.startTime} />
        {drain.reason && ` (${drain.reason})`}. {count(allocated?.instances ?? 0, "instance is", "instances are")} left.{" "}
        {drain.deadline && (
          <>
            Deadline: <Time at={drain.deadline} />.
          </>
        )}
      </p>
      {drain.blockers?.map((blocker) => (
        <p key={blocker} className="problem">
          <Text>{capital(blocker)}</Text>
        </p>
      ))}
    </div>
  );
}

function HostPanel({ id }: { id: string }) {
  const host = useResource<Host>(`hosts/${id.split("/").map(encodeURIComponent).join("/")}`, 5_000);
  return (
    <Panel parameter="host" title={`Host ${id}`}>
      <Data of={host}>
        {(h) => (
          <>
            {h.problem && (
              <p>
                <Text>{capital(h.problem)}</Text>
              </p>
            )}
            <Conditions of={h.conditions} />
            <Facts
              of={{
                State: <States all={statesOf(h)} />,
                "Silent since": h.unreachableTime && <Time at={h.unreachableTime} />,
                Kind: kind(h),
                Cause: h.bought?.cause,
                "Stays because": h.bought?.stays && <Text>{h.bought.stays}</Text>,
                Zone: h.zone,
                Instances: instances(h),
                "CPU allocated": cpu(h),
                "Memory needed": memory(h),
                "Of that, without a limit": h.neededMemoryMib ? `${h.neededMemoryMib} MiB` : "",
                Labels: pairs(h.labels),
              }}
            />
            <Buttons of={hostActions(h)} />
            {h.drain && (
              <Section title="Drain">
                <Drain of={h} />
              </Section>
            )}
            <HostInstances of={h} />
          </>
        )}
      </Data>
    </Panel>
  );
}

function HostInstances({ of: { name, provider } }: { of: Host }) {
  const instances = useList<Instance>("namespaces/-/groups/-/instances", {
    filter: `provider = "${provider}" AND host = "${last(name)}"`,
    pageToken: useParams().get("instancesPage"),
  });
  return (
    <Section title="Instances">
      <Data of={instances}>
        {(page) => (
          <>
            {page.rows.length > 0 ? <InstanceTable rows={page.rows} /> : <p className="empty">It has no instances.</p>}
            <Pager of={page} parameter="instancesPage" label="Pages of instances" />
          </>
        )}
      </Data>
    </Section>
  );
}
