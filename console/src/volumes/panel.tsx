import { backUpAction, restoreAction } from "../actions/actions";
import { Buttons } from "../actions/dialog";
import type { Backup, BackupStatus } from "../api/types";
import { backupMethod, bytes, exactTime, list } from "../format";
import { Data, Facts, Section } from "../parts/basics";
import { Panel } from "../parts/panel";
import { type Column, Table } from "../parts/table";
import { LastBackup, LastTrial, NextBackup, Place, Users } from "./cells";
import { useBackups } from "./queries";
import { isOldData, isSaved, type Row } from "./rows";

function Trial({ of }: { of: Row }) {
  const { time, pending, failure, obstacle } = of.trial ?? {};
  return (
    <>
      <div>
        <LastTrial of={of} />
        {failure && `: ${failure}`}
      </div>
      {list([time && pending && "one is pending", obstacle && `the last attempt had no result: ${obstacle}`], "; ")}
    </>
  );
}

export function VolumePanel({ of: v, status }: { of: Row; status?: BackupStatus }) {
  const { id = "", namespace = "" } = v;
  const isLeftOver = Boolean(v.mark) || isOldData(v);
  // Actions go by the name, so they would not be about a copy that a move or a restore has left.
  const hasBackups = status?.hasRepository && !isLeftOver;
  const actions = [
    ...(isSaved(v) && !v.absence ? [backUpAction(namespace, id, v.backupMethod)] : []),
    ...(v.backupTime ? [restoreAction(namespace, id)] : []),
  ];
  return (
    <Panel parameter="volume" title={`Volume ${id}`}>
      <Facts
        of={{
          Host: <Place of={v} />,
          Size: v.sizeBytes && bytes(v.sizeBytes),
          Groups: <Users of={v} />,
          "Kept for": v.keptPath,
          "Backup method": backupMethod(v.backupMethod),
          "Last backup": <LastBackup of={v} />,
          "Next backup": v.nextBackupTime && <NextBackup of={v} />,
          "Last trial": v.trial && <Trial of={v} />,
        }}
      />
      {isLeftOver && <p>No instance uses this copy. It stays until you delete it.</p>}
      {hasBackups && (
        <>
          <Buttons of={actions} />
          <Section title="Backups">
            <Backups of={v} />
          </Section>
        </>
      )}
    </Panel>
  );
}

function Backups({ of: { id = "", namespace = "", backupTime } }: { of: Row }) {
  const backups = useBackups(namespace, id, backupTime);
  const hasSeveralClusters = new Set(backups.data?.map((b) => b.cluster)).size > 1;
  const clusterOf = (b: Backup) => (hasSeveralClusters ? b.cluster : undefined);
  const columns: Column<Backup>[] = [
    {
      title: "Backup",
      main: true,
      cell: (b) => exactTime(b.time),
      below: (b) => (
        <>
          {list([
            bytes(b.sizeBytes ?? 0),
            backupMethod(b.method),
            b.tried === "ok" && "passed a trial",
            hasSeveralClusters && `of cluster ${b.cluster}`,
            b.former && "of a deleted namespace",
          ])}
          {b.shrank && <div className="waiting">shrank to less than half</div>}
          {b.tried === "failed" && <div className="failing">failed its trial restore</div>}
        </>
      ),
    },
    {
      title: "Action",
      main: true,
      width: 90,
      cell: (b) => <Buttons of={[restoreAction(namespace, id, b.time, clusterOf(b))]} quiet />,
    },
  ];
  return (
    <Data of={backups}>
      {(rows) =>
        rows.length > 0 ? (
          <Table label="Backups" columns={columns} rows={rows} name={(b) => b.id ?? ""} wraps />
        ) : (
          <p className="muted">The repository has no backup of this volume.</p>
        )
      }
    </Data>
  );
}
