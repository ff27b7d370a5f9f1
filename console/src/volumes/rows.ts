import type { Backup, BackupStatus, Volume } from "../api/types";
import { scopeOf } from "../routes";

/** Row is a volume on a host, or one of which only backups are left. */
export interface Row extends Volume {
  /** A volume of no group has none. */
  namespace?: string;
  /** No host has it. Groups wait for the restore of a missing volume, and not of a released one. */
  absence?: "missing" | "released";
  trial?: NonNullable<BackupStatus["trials"]>[number];
}

export const keyOf = (v: Row) => (v.absence ? `${v.namespace}/${v.id}` : `${v.provider}/${v.host}/${v.id}`);

/** rowsOf joins the hosts' volumes with the statuses of namespaces, by their ids. What needs a restore comes first. */
export function rowsOf(volumes: Volume[], statuses: Record<string, BackupStatus>): Row[] {
  const absent = (absence: "missing" | "released") =>
    Object.entries(statuses).flatMap(([namespace, status]) =>
      (status[absence] ?? []).map(
        (b: Backup): Row => ({
          id: b.volume,
          namespace,
          absence,
          groups: [`namespaces/${namespace}/groups/${b.group}`],
          keptPath: b.keptPath,
          backupMethod: b.method,
          backupTime: b.time,
        }),
      ),
    );
  const present = volumes.map((v) => ({ ...v, namespace: scopeOf(v.groups?.[0] ?? v.mount?.group).namespace }));
  // Trials go by the name, which a copy on another host has too. Only the copy that is saved has a method.
  const trialOf = (v: Row) => statuses[v.namespace ?? ""]?.trials?.find((t) => t.volume === v.id && isSaved(v));
  return [...absent("missing"), ...present, ...absent("released")].map((v) => ({ ...v, trial: trialOf(v) }));
}

export const isSaved = (v: Volume) => Boolean(v.backupMethod) && v.backupMethod !== "none";

/** isUnused reports whether its groups neither mount nor save the volume. It may have backups without a `backupTime`. */
export const isUnused = (v: Volume) =>
  Boolean(v.groups?.length) && !v.users?.length && !v.backupMethod && !v.unreachable;

/** isOldData reports whether a restore or a move has set the volume aside. Only its name tells. */
export const isOldData = (v: Volume) => !v.users?.length && !v.backupMethod && /-before-\d{8}-\d{6}$/.test(v.id ?? "");
