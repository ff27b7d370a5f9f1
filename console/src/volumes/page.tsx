import type { BackupStatus } from "../api/types";
import { backupMethod, bytes, count, list } from "../format";
import { Data, Headline, State } from "../parts/basics";
import { Findings } from "../parts/findings";
import { type Column, Pager, Table } from "../parts/table";
import { Text } from "../parts/text";
import { useParams } from "../routes";
import { LastBackup, LastTrial, NextBackup, Place, Users } from "./cells";
import { VolumePanel } from "./panel";
import { pageSize, useStatuses, useVolumes } from "./queries";
import { isOldData, isSaved, isUnused, keyOf, type Row, rowsOf } from "./rows";

const columns: Column<Row>[] = [
  {
    title: "Volume",
    main: true,
    width: 260,
    cell: (v) => <code>{v.id}</code>,
    below: (v) =>
      list([isOldData(v) && "data from before a restore or a move", v.keptPath && `kept for ${v.keptPath}`]),
    summary: (v) => <Place of={v} />,
  },
  { title: "Namespace", cell: (v) => v.namespace },
  { title: "Groups", cell: (v) => <Users of={v} /> },
  { title: "Host", cell: (v) => <Place of={v} /> },
  { title: "Size", numeric: true, width: 90, cell: (v) => bytes(v.sizeBytes) },
  { title: "Backup method", cell: (v) => backupMethod(v.backupMethod) },
  {
    title: "Last backup",
    main: true,
    numeric: true,
    width: 110,
    cell: (v) => <LastBackup of={v} />,
    summary: (v) => (
      <>
        {list([v.sizeBytes && bytes(v.sizeBytes), backupMethod(v.backupMethod)])}
        {v.nextBackupTime && (
          <p>
            next backup <NextBackup of={v} />
          </p>
        )}
        {isSaved(v) && (
          <p>
            last trial: <LastTrial of={v} />
          </p>
        )}
      </>
    ),
  },
  { title: "Next backup", numeric: true, width: 100, cell: (v) => <NextBackup of={v} /> },
  { title: "Last trial", numeric: true, width: 130, cell: (v) => <LastTrial of={v} /> },
];

function sentence(rows: Row[]): string {
  const missing = rows.filter((v) => v.absence === "missing").length;
  if (missing > 0) return `${count(missing, "volume needs", "volumes need")} a restore`;
  const used = rows.filter((v) => v.groups?.length && !v.mark && !v.absence && !isUnused(v));
  if (used.length === 0) return "No volume is in use";
  return `${count(used.length, "volume")} in use, ${used.filter((v) => v.backupTime).length} with a backup`;
}

/** Repository shows the part of a namespace's status that is the same for all. */
function Repository({ of }: { of?: BackupStatus }) {
  if (!of) return "The state of backups needs a role in a whole namespace.";
  const { hasRepository, listed, problem } = of;
  if (!hasRepository)
    return <State tone="waiting" text="The cluster has no backup repository, so it saves no volume." />;
  if (problem) {
    return (
      <>
        <State tone="failing" text="The backup repository cannot be read:" /> <Text>{problem}</Text>
      </>
    );
  }
  if (!listed) return <State tone="waiting" text="The cluster has not read its backup repository yet." />;
  return "The last read of the backup repository has succeeded.";
}

export function VolumesPage() {
  const params = useParams();
  const namespace = params.get("namespace");
  // The two lists could not share the token of a page.
  const skip = Number(params.get("page")) || 0;
  const volumes = useVolumes(namespace, skip, "without sizes");
  const measured = useVolumes(namespace, skip, "with sizes").data?.volumes;
  const statuses = useStatuses(namespace);
  const sizes = new Map(measured?.map((v) => [keyOf(v), v.sizeBytes]));
  const present = volumes.data?.volumes?.map((v) => ({ ...v, sizeBytes: sizes.get(keyOf(v)) })) ?? [];
  const rows = rowsOf(present, statuses.data ?? {});
  const opened = rows.find((v) => keyOf(v) === params.get("volume"));
  return (
    <>
      <Headline title="Volumes">{volumes.data && sentence(rows)}</Headline>
      <Data of={statuses}>
        {(all) => (
          <p className="reason">
            <Repository of={Object.values(all)[0]} />
          </p>
        )}
      </Data>
      <Findings namespace={namespace} filter={'kind = "BACKUP*" OR kind = "VOLUME*"'} />
      <Data of={volumes}>
        {({ unreachableHosts = [], nextPageToken, totalSize }) => (
          <section>
            {unreachableHosts.map(({ name = "", reason }) => (
              <p key={name} className="prose problem">
                The list may lack volumes of host {name.slice("hosts/".length)}: {reason || "it does not respond"}
              </p>
            ))}
            {rows.length > 0 && (
              <Table
                label="Volumes"
                columns={columns}
                rows={rows}
                name={keyOf}
                href={(v) => params.to({ volume: keyOf(v) })}
                selected={params.get("volume")}
                wraps
              />
            )}
            <Pager of={{ rows: present, next: nextPageToken ? String(skip + pageSize) : "", total: totalSize }} />
          </section>
        )}
      </Data>
      {opened && <VolumePanel key={keyOf(opened)} of={opened} status={statuses.data?.[opened.namespace ?? ""]} />}
    </>
  );
}
