import { useEffect } from "react";
import { refreshActions } from "../actions/actions";
import { Buttons, withdraw } from "../actions/dialog";
import type { Group, Refresh } from "../api/types";
import { capital, count, duration, imageChange, number, version } from "../format";
import { Section, State, Time } from "../parts/basics";
import { type Column, Table } from "../parts/table";
import { Text } from "../parts/text";
import { refreshState } from "../states";
import { useImage } from "./image";

/** trackOf returns the stages of a refresh, and how many of them are behind it. */
export function trackOf({ state, replaced = 0, remaining = 0 }: Refresh, checkpoints: number[]) {
  const stages = ["Canary", ...checkpoints.map((percent) => `${percent} %`), "100 %", "Bake"];
  const passed = checkpoints.filter((percent) => replaced * 100 >= percent * (replaced + remaining)).length;
  const at: Record<string, number> = {
    CANARY: 0,
    REPLACING: 1 + passed,
    CHECKPOINT: Math.max(1, passed),
    BAKING: stages.length - 1,
    SUCCESSFUL: stages.length,
  };
  return { stages, at: at[state ?? ""] };
}

/** progressOf says what a refresh has replaced. Canaries do not count, so one that ends early has nothing to count. */
export function progressOf({ state, source, endTime, replaced = 0, remaining = 0 }: Refresh): string {
  const total = replaced + remaining;
  const goesBack = state === "ROLLING_BACK" || state === "ROLLED_BACK";
  if (total > 0)
    return `${replaced} of ${count(total, "instance")} ${goesBack ? `back at ${version(source)}` : "replaced"}`;
  if (goesBack) return `the group launches ${version(source)}`;
  return endTime ? "no instance was replaced" : "no instance is to be replaced";
}

type Cohort = NonNullable<NonNullable<Refresh["traffic"]>["new"]> & { name: string };

const columns: Column<Cohort>[] = [
  { title: "Instances", main: true, cell: (c) => c.name },
  { title: "Requests", numeric: true, cell: (c) => number(c.requests ?? 0) },
  {
    title: "Errors",
    main: true,
    numeric: true,
    cell: (c) => `${number((100 * Number(c.errors ?? 0)) / Math.max(1, Number(c.requests ?? 0)))} %`,
  },
  { title: "Latency p90", numeric: true, cell: (c) => duration(c.latencyP90) },
];

export function RefreshSection({ group, refresh: r }: { group: Group; refresh: Refresh }) {
  const { stages, at } = trackOf(r, group.rollout?.checkpoints ?? []);
  const { skipped = 0, traffic } = r;
  const state = refreshState(r);
  const images = imageChange(useImage(group.name, r.source), useImage(group.name, r.target));
  // Continue is about one wait, and must not end the next.
  useEffect(() => () => withdraw(`${group.name}:continueRefresh`), [group.name, r.id, r.state, r.waitEndTime]);
  return (
    <Section
      title={`Refresh ${r.id}, from ${version(r.source)} to ${version(r.target)}`}
      aside={<Buttons of={refreshActions(group)} />}
    >
      {at !== undefined && !r.endTime && (
        <ol className="stages">
          {stages.map((stage, n) => (
            <li
              key={stage}
              className={n < at ? "serving" : n === at ? state.tone : "ahead"}
              aria-current={n === at ? "step" : undefined}
            >
              {stage}
              {n < at && ", passed"}
              {n === at && ", now"}
            </li>
          ))}
        </ol>
      )}
      <div className="beside">
        <div className="prose">
          <p>
            <State tone={state.tone} text={capital(state.text)} />
            {r.endTime && " "}
            <Time at={r.endTime} />: {progressOf(r)}
            {skipped > 0 && `, ${skipped} skipped`}.{" "}
            {r.waitEndTime && (
              <>
                {group.rollout?.requireApproval && r.state !== "BAKING" ? "Without approval it fails" : "The wait ends"}{" "}
                <Time at={r.waitEndTime} />.
              </>
            )}
          </p>
          {images && (
            <p>
              Image: <code>{images}</code>
            </p>
          )}
          {r.message && (
            <p>
              <Text>{capital(r.message)}</Text>.
            </p>
          )}
          {r.trialMessage && (
            <p>
              <Text>{r.trialMessage}</Text>.
            </p>
          )}
        </div>
        {traffic && (
          <Table
            label="Traffic of new and old instances"
            columns={columns}
            rows={[
              { ...traffic.new, name: "New" },
              { ...traffic.old, name: "Old" },
            ]}
            name={(c) => c.name}
          />
        )}
      </div>
    </Section>
  );
}
