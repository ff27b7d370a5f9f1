import { useQuery } from "@tanstack/react-query";
import { polling } from "../api/queries";
import { read } from "../api/request";
import type { Host } from "../api/types";
import { Data, Facts, Section } from "../parts/basics";
import { Meter } from "../parts/meter";
import { type Column, Table } from "../parts/table";

/** A measurement starts a container on each host. */
const interval = 60_000;
/** A response does not wait for a slow host. The measurement goes on, and a read soon after gets it. */
const attempts = 3;

const cpu = ({ usage }: Host) => <Meter used={Math.round(Number(usage?.cpuPercent ?? 0))} of={100} per={1} unit="%" />;
const memory = ({ usage }: Host) => (
  <Meter used={usage?.memoryUsedMib} of={usage?.memoryTotalMib} per={1024} unit="GiB" />
);
const disk = ({ usage }: Host) => <Meter used={usage?.diskUsedMib} of={usage?.diskTotalMib} per={1024} unit="GiB" />;

const columns: Column<Host>[] = [
  {
    title: "Host",
    main: true,
    cell: (h) => h.name?.slice("hosts/".length),
    summary: (h) => <Facts of={{ CPU: cpu(h), Memory: memory(h), Disk: disk(h) }} />,
  },
  { title: "CPU", numeric: true, width: 180, cell: cpu },
  { title: "Memory", numeric: true, width: 230, cell: memory },
  { title: "Disk", numeric: true, width: 230, cell: disk },
];

/** HostUsage shows what all programs use on those hosts of a page that can be measured. */
export function HostUsage({ of }: { of: Host[] }) {
  // The list cannot share the token of a page, so it asks for the range of names that the page has.
  const names = of
    .filter((h) => h.state === "READY")
    .map((h) => h.name)
    .sort();
  const page = { filter: `name >= "${names[0]}" AND name <= "${names.at(-1)}"`, pageSize: 1000 };
  const measured = useQuery({
    queryKey: ["hosts:usage", names],
    queryFn: async ({ signal }) => {
      for (let attempt = 1; ; attempt++) {
        const { hosts = [] } = await read<{ hosts?: Host[] }>("hosts", { ...page, measureUsage: true }, signal);
        const ready = hosts.filter((h) => h.state === "READY" && names.includes(h.name));
        if (attempt === attempts || ready.every((h) => h.usage)) return ready.filter((h) => h.usage);
      }
    },
    enabled: names.length > 0,
    refetchInterval: polling(interval),
  });
  if (!measured.data?.length && !measured.error) return null;
  return (
    <Section title="In use" aside={<span className="below">by all programs, measured once a minute</span>}>
      <Data of={measured}>
        {(rows) => <Table label="In use" columns={columns} rows={rows} name={(h) => h.name ?? ""} wraps />}
      </Data>
    </Section>
  );
}
