import type { Query } from "@tanstack/react-query";
import { isDenied, queries } from "./queries";
import type { Event } from "./types";

/** concerns reports whether an event may change the path. What is dear to read, or has no events, is only polled. */
export function concerns(event: Event, path: string): boolean {
  if (/(:query|:logs|:ticks|:usage|:progress|\/configurations\/[^/]+\/versions)$|^(caller|certificates)$/.test(path))
    return false;
  if (/^namespaces\/[^/]+\/(volumes|backups|backupStatus|metricSources)$/.test(path)) return false;
  if (!event.group) return true;
  const [, namespace, group] = /^namespaces\/([^/]+)\/groups\/([^/:]+)/.exec(path) ?? [];
  if (!group) return path !== "cluster" && path !== "namespaces";
  return ["-", event.namespace].includes(namespace) && ["-", event.group].includes(group);
}

const pause = 500;
const marked = new Set<Query>();
let timer: number | undefined;
let last = 0;

/** markStale has the queries at matching paths fetched again, each at most twice a second. */
export function markStale(matches: (path: string) => boolean): void {
  for (const query of queries.getQueryCache().getAll()) {
    if (query.isActive() && !isDenied(query) && matches(String(query.queryKey[0]))) marked.add(query);
  }
  // The short delay collects the events of one change.
  if (marked.size > 0 && timer === undefined)
    timer = window.setTimeout(flush, Math.max(30, last + pause - performance.now()));
}

function flush(): void {
  timer = undefined;
  last = performance.now();
  for (const query of marked) {
    // A response that is under way may be older than the event, so the query stays marked.
    if (query.state.fetchStatus !== "idle") continue;
    marked.delete(query);
    void queries.invalidateQueries({ queryKey: query.queryKey, exact: true });
  }
  if (marked.size > 0) timer = window.setTimeout(flush, pause);
}
