import { Link } from "wouter";
import { useList } from "../api/queries";
import type { Group, Volume } from "../api/types";
import { backupMethod } from "../format";
import { Data, Section } from "../parts/basics";
import { type Column, Table } from "../parts/table";
import { scopeOf } from "../routes";
import { LastBackup } from "../volumes/cells";
import { isOldData } from "../volumes/rows";

/** Each list asks the hosts, and backups are hours apart. */
const interval = 60_000;

const columns: Column<Volume>[] = [
  { title: "Volume", main: true, cell: (v) => <code>{v.id}</code> },
  { title: "Host", cell: (v) => v.host },
  { title: "Backup method", cell: (v) => backupMethod(v.backupMethod) },
  { title: "Last backup", main: true, numeric: true, width: 140, cell: (v) => <LastBackup of={v} /> },
];

/** VolumeTable shows those of the volumes that the group uses. A copy that a move or a restore has left is not one. */
function VolumeTable({ group, volumes }: { group: string; volumes: Volume[] }) {
  const rows = volumes.filter((v) => v.groups?.includes(group) && !v.mark && !isOldData(v));
  if (rows.length === 0) return <p className="empty">The group has none.</p>;
  return <Table label="Volumes" columns={columns} rows={rows} name={(v) => `${v.provider}/${v.host}/${v.id}`} />;
}

function Listed({ group }: { group: string }) {
  const path = `namespaces/${scopeOf(group).namespace}/volumes`;
  const volumes = useList<Volume>(path, { skipSizes: "true", pageSize: 1000 }, interval);
  return (
    <Section title="Volumes" aside={<Link href={`/volumes?namespace=${scopeOf(group).namespace}`}>Backups</Link>}>
      <Data of={volumes}>{({ rows }) => <VolumeTable group={group} volumes={rows} />}</Data>
    </Section>
  );
}

export function Volumes({ group }: { group: Group }) {
  const followsVolumes = group.exclusive || Boolean(group.sharedVolumes?.length);
  return followsVolumes && <Listed group={group.name ?? ""} />;
}
