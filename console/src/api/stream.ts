import { useEffect, useSyncExternalStore } from "react";
import { ApiError, lines, link, send } from "./request";
import { concerns, markStale } from "./stale";
import { useStore } from "./store";
import type { Event } from "./types";

function subscribeToVisibility(listener: () => void): () => void {
  document.addEventListener("visibilitychange", listener);
  return () => document.removeEventListener("visibilitychange", listener);
}

/** useStream keeps the tab's one stream of events while the tab is visible: all tabs share six connections. */
export function useStream(): void {
  const visible = useSyncExternalStore(subscribeToVisibility, () => document.visibilityState === "visible");
  const reachable = useStore(link, (l) => l.reachable); // the stream of a node that hangs does not end by itself
  useEffect(() => {
    if (!visible || !reachable) return;
    const abort = new AbortController();
    void follow(abort.signal);
    return () => {
      abort.abort();
      link.set({ streaming: false });
    };
  }, [visible, reachable]);
}

async function follow(signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    let wait = 1_000;
    try {
      await watch(signal);
    } catch (error) {
      if (error instanceof ApiError && !["UNREACHABLE", "NO_LEADER"].includes(error.reason)) wait = 10_000;
    }
    if (signal.aborted) return;
    link.set({ streaming: false });
    markStale((path) => path === "cluster");
    await new Promise((resolve) => setTimeout(resolve, wait));
  }
}

async function watch(signal: AbortSignal): Promise<void> {
  const response = await send("events:watch", { params: { namespace: "-", afterIndex: -1 }, signal, timeout: 0 });
  link.set({ streaming: true });
  markStale((path) => path !== "caller"); // whatever happened before the stream began
  for await (const event of lines<Event>(response)) markStale((path) => concerns(event, path));
}
