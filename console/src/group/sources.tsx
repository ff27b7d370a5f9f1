import { useList } from "../api/queries";
import type { Group, MetricSource } from "../api/types";
import { last, list } from "../format";
import { Section } from "../parts/basics";
import { type Column, Table } from "../parts/table";
import { scopeOf } from "../routes";

function addressOf({ redis, sql, httpJson, prometheus, external }: MetricSource): string {
  const { url, urlSecret } = redis ?? httpJson ?? prometheus ?? {};
  // Parameters and headers are left out: they may have a key.
  return list([url?.split("?")[0] || `in secret ${urlSecret || sql?.dsnSecret}`, external && "external"]);
}

const typeOf = (s: MetricSource) =>
  list([s.redis && "Redis", s.sql?.driver, s.httpJson && "JSON", s.prometheus && "Prometheus"]);

const columns: Column<MetricSource>[] = [
  { title: "Source", main: true, width: 160, cell: (s) => last(s.name) },
  { title: "Type", width: 120, cell: typeOf },
  { title: "Address", main: true, cell: addressOf },
  { title: "Query", cell: (s) => <code>{s.sql?.query ?? s.httpJson?.jq}</code> },
];

/** Sources shows the namespace's metric sources that the group reads. An older leader has none, and refuses the list. */
export function Sources({ group }: { group: Group }) {
  const sources = useList<MetricSource>(`namespaces/${scopeOf(group.name).namespace}/metricSources`);
  const rows = sources.data?.rows.filter((s) => s.groups?.includes(last(group.name))) ?? [];
  if (rows.length === 0) return null;
  return (
    <Section title="Metric sources">
      <Table label="Metric sources" columns={columns} rows={rows} name={(s) => last(s.name)} wraps />
    </Section>
  );
}
