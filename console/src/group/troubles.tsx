// Counts and conditions show neither a queue that stands nor a rule without data. Only findings do.
import { useQuery } from "@tanstack/react-query";
import { polling } from "../api/queries";
import { read } from "../api/request";
import type { Finding, Group } from "../api/types";
import { last, list } from "../format";
import { States } from "../parts/basics";
import { scopeOf } from "../routes";
import { groupStates, needsPerson, type Shown } from "../states";

const troubleWords: Record<string, string> = { QUEUE_STALLED: "queue stands", RULE_WITHOUT_DATA: "blind rule" };
const filter = list(
  Object.keys(troubleWords).map((kind) => `kind = "${kind}"`),
  " OR ",
);

/** useTroubles returns those findings of one group. Without a group, it returns those of all, so rows share the query. */
export function useTroubles(group?: Group) {
  const path = `namespaces/${scopeOf(group?.name).namespace ?? "-"}/findings`;
  const params = { filter, group: last(group?.name), pageSize: 1000 };
  return useQuery({
    queryKey: [`${path}:query`, params],
    queryFn: async ({ signal }) => {
      const { findings = [] } = await read<{ findings?: Finding[] }>(path, params, signal);
      return findings.filter(needsPerson);
    },
    staleTime: 5_000,
    refetchInterval: polling(5_000),
  });
}

/** troublesOf returns a state for each kind of trouble that the group has, with its reason. */
export function troublesOf({ name }: Group, findings: Finding[] = []): (Shown & { reason?: string })[] {
  return Object.entries(troubleWords).flatMap(([kind, text]) => {
    const found = findings.find((f) => f.group === name && f.kind === kind);
    return found ? { tone: "waiting", text, reason: list([found.problem, found.cause], " ") } : [];
  });
}

/** RowStates shows the states of a group in a list. */
export function RowStates({ of: g, more }: { of: Group; more: Shown[] }) {
  return <States all={[...troublesOf(g, useTroubles().data), ...groupStates(g), ...more]} />;
}
