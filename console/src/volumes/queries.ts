// These reads ask the hosts or the repository, so no event repeats them.
import { useQuery } from "@tanstack/react-query";
import { polling, useList } from "../api/queries";
import { read, repositoryTimeout, send } from "../api/request";
import { inTurn } from "../api/turns";
import type { Backup, BackupStatus, VolumeList } from "../api/types";
import { last } from "../format";

export const pageSize = 1000;
const interval = 30_000;
/** For sizes, the hosts read every directory of every volume. */
const sizeInterval = 600_000;

export function useVolumes(namespace: string, skip: number, detail: "with sizes" | "without sizes") {
  const path = `namespaces/${encodeURIComponent(namespace || "-")}/volumes`;
  const skipSizes = detail === "without sizes";
  return useQuery({
    queryKey: [path, detail, skip],
    queryFn: ({ signal }) => read<VolumeList>(path, { pageSize, skip, skipSizes }, signal),
    refetchInterval: polling(skipSizes ? interval : sizeInterval),
    staleTime: skipSizes ? 0 : sizeInterval,
  });
}

/** useStatuses reads the status of a namespace or, without one, of each that the caller sees. */
export function useStatuses(namespace: string) {
  const listed = useList<{ name?: string }>("namespaces", { pageSize }, 60_000);
  const ids = namespace ? [namespace] : (listed.data?.rows ?? []).map((n) => last(n.name));
  return useQuery({
    queryKey: ["namespaces/-/backupStatus", ids],
    queryFn: async ({ signal }): Promise<Record<string, BackupStatus>> => {
      const entryOf = async (id: string): Promise<[string, BackupStatus]> => {
        const response = await send(`namespaces/${encodeURIComponent(id)}/backupStatus`, { signal });
        return [id, await response.json()];
      };
      return Object.fromEntries(await Promise.all(ids.map((id) => inTurn(signal, () => entryOf(id)))));
    },
    enabled: ids.length > 0 || !listed.isPending,
    refetchInterval: polling(2 * interval),
  });
}

/** useBackups reads a volume's backups, the newest first. It reads them again when `newest`, a time, changes. */
export function useBackups(namespace: string, volume: string, newest?: string) {
  const path = `namespaces/${namespace}/backups`;
  return useQuery({
    queryKey: [path, volume, newest],
    queryFn: async ({ signal }) => {
      const response = await send(path, { params: { volume }, signal, timeout: repositoryTimeout });
      const { backups = [] }: { backups?: Backup[] } = await response.json();
      return backups.reverse();
    },
    placeholderData: (previous) => previous,
    refetchInterval: false,
    staleTime: interval,
  });
}
