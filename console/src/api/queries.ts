import { QueryClient, type UseQueryResult, useQuery } from "@tanstack/react-query";
import { ApiError, link, type Params, read, send } from "./request";
import { useStore } from "./store";
import type { Caller, Cluster } from "./types";

/** isDenied reports whether the caller may not read it. Asking again would only fill the audit log. */
export function isDenied({ state }: { state: { error: Error | null } }): boolean {
  return state.error instanceof ApiError && state.error.reason === "PERMISSION_DENIED";
}

/** isGone reports whether the resource does not exist, so that older data of it is no longer true. */
export function isGone({ error }: { error: Error | null }): boolean {
  return error instanceof ApiError && error.reason === "NOT_FOUND";
}

/** polling returns an interval that ends when the caller is denied. */
export const polling =
  (every = 15_000) =>
  (query: { state: { error: Error | null } }) =>
    !isDenied(query) && every;

// The key of each query starts with its path. Hidden tabs poll nothing, and fetch again when they are shown.
export const queries = new QueryClient({
  defaultOptions: {
    queries: { retry: false, networkMode: "always", refetchInterval: polling(), gcTime: 60_000 },
    mutations: { networkMode: "always" },
  },
});

export function useResource<T>(path: string, every?: number): UseQueryResult<T> {
  return useQuery({
    queryKey: [path],
    queryFn: ({ signal }) => read<T>(path, {}, signal),
    refetchInterval: polling(every),
  });
}

export interface Page<T> {
  rows: T[];
  next: string;
  total?: number;
}

/** useList gets one page of a list. Its rows are in the field that is named like the end of the path. */
export function useList<T>(path: string, params: Params = {}, every?: number): UseQueryResult<Page<T>> {
  return useQuery({
    queryKey: [path, params],
    queryFn: async ({ signal }): Promise<Page<T>> => {
      const field = path.slice(path.lastIndexOf("/") + 1);
      let pageToken = params.pageToken;
      for (;;) {
        // An older node may return empty pages before the end of the list.
        type Response = Record<string, T[]> & { nextPageToken?: string; totalSize?: number };
        const page = await read<Response>(path, { pageSize: 100, ...params, pageToken }, signal);
        const rows = page[field] ?? [];
        pageToken = page.nextPageToken;
        if (rows.length > 0 || !pageToken) return { rows, next: pageToken ?? "", total: page.totalSize };
      }
    },
    // The old rows stay until the new ones come, but their token does not fit the new filter.
    placeholderData: (previous, query) =>
      previous && query?.queryKey[0] === path ? { ...previous, next: "" } : undefined,
    refetchInterval: polling(every),
  });
}

export function useCaller(): UseQueryResult<Caller> {
  return useQuery({
    queryKey: ["caller"],
    queryFn: async ({ signal }): Promise<Caller> => (await send("caller", { signal })).json(),
    refetchInterval: (query) => (query.state.data ? 60_000 : 2_000),
    staleTime: 60_000,
  });
}

/** useCluster is also the heartbeat: the stream of events has none. */
export function useCluster(): UseQueryResult<Cluster> {
  const troubled = useStore(link, (l) => !l.reachable || l.leaderless);
  return useQuery({
    queryKey: ["cluster"],
    queryFn: readCluster,
    refetchInterval: troubled ? 1_000 : 5_000,
    staleTime: 1_000,
  });
}

async function readCluster({ signal }: { signal: AbortSignal }): Promise<Cluster> {
  const was = link.value;
  try {
    const cluster: Cluster = await (await send("cluster", { signal, timeout: 4_000 })).json();
    link.set({ reachable: true, leaderless: !cluster.leader, ...(cluster.leader && { currentAt: Date.now() }) });
    return cluster;
  } catch (error) {
    if (error instanceof ApiError) {
      link.set({ reachable: error.reason !== "UNREACHABLE", leaderless: error.reason === "NO_LEADER" });
    }
    throw error;
  } finally {
    const now = link.value;
    if (now.reachable && (!was.reachable || was.leaderless !== now.leaderless)) {
      // Reads that wait for a leader or a node that is gone start again.
      void queries.invalidateQueries({ predicate: (query) => query.queryKey[0] !== "cluster" });
    }
  }
}
