import { executeAction } from "../actions/actions";
import { Buttons } from "../actions/dialog";
import { useList } from "../api/queries";
import type { Params } from "../api/request";
import type { AlarmTask, Hook, Metric, Rule, ScheduledTask } from "../api/types";
import { capital, count, duration, last, list, number, words } from "../format";
import { Data, Section, State, Time } from "../parts/basics";
import { type Column, Table } from "../parts/table";
import { Text } from "../parts/text";
import type { Tone } from "../states";

const metricOf = (m: Metric = {}) => (m.formula ? `(${m.formula})` : m.name || m.query || m.source);
const disabled = <State tone="resting" text="disabled" />;
const named = (title: string): Column<{ name?: string }> => ({
  title,
  main: true,
  width: 160,
  cell: (r) => last(r.name),
});

function describe({ simple, step, targetTracking: tracking, latency, load, window }: Rule): string {
  if (latency) return `keeps ${latency.percentile} % of requests within ${duration(latency.objective)}`;
  if (tracking)
    return `keeps ${metricOf(tracking.metric)} below ${number(tracking.target)}${tracking.predictive === false ? "" : ", by a forecast"}`;
  if (load) return `one instance for each ${number(load.perInstance)} of ${metricOf(load.metric)}`;
  if (window) return `at least ${window.capacity} for ${duration(window.duration)} from ${window.cron}`;
  if (step) return `${count(step.steps?.length ?? 0, "step")} of ${words(step.adjustmentType)}`;
  const { adjustmentType: type = "", adjustment: n = 0 } = simple ?? {};
  const amount = `${Math.abs(n)}${type.includes("PERCENT") ? " %" : ""}`;
  return `${type.startsWith("EXACT") ? "sets desired to" : n < 0 ? "removes" : "adds"} ${amount}`;
}

function statusOf(rule: Rule) {
  if (rule.enabled === false) return disabled;
  if (rule.simple || rule.step)
    return rule.simple ? <Buttons of={[executeAction(rule)]} /> : <span className="muted">executed by alarms</span>;
  const { state, recommendation, demandSize, reason, belief } = rule.status ?? {};
  const tones: Record<string, Tone> = { TRACKING: "serving", BLIND: "waiting", HELD: "waiting" };
  return (
    <>
      <State tone={tones[state ?? ""] ?? "resting"} text={words(state) || "not evaluated yet"} />
      {recommendation !== undefined && `, asks for ${recommendation}`}
      {demandSize !== undefined && `, and the queue for ${demandSize}`}
      {reason && (
        <span className="muted">
          . <Text>{capital(reason)}</Text>
        </span>
      )}
      {belief && (
        <span>
          . <Text>{capital(belief)}</Text>
        </span>
      )}
    </>
  );
}

const rules: Column<Rule>[] = [
  named("Rule"),
  { title: "What it does", width: 380, cell: describe },
  { title: "Status", main: true, cell: statusOf },
];

const signs: Record<string, string> = {
  GREATER_THAN: ">",
  GREATER_THAN_OR_EQUAL: ">=",
  LESS_THAN: "<",
  LESS_THAN_OR_EQUAL: "<=",
};

const alarms: Column<AlarmTask>[] = [
  named("Alarm"),
  {
    title: "What it does",
    width: 380,
    cell: (a) =>
      `${metricOf(a.metric)} ${signs[a.comparison ?? ""]} ${number(a.threshold)} for ${a.evaluationPeriods ?? 1} × ${duration(a.period)}: ` +
      list([...(a.rules ?? []).map(last), a.failsRefresh && "fails a refresh"]),
  },
  {
    title: "State",
    main: true,
    cell: (a) =>
      a.enabled === false ? (
        disabled
      ) : (
        <>
          <State
            tone={a.state === "OK" ? "serving" : a.state === "ALARM" ? "joining" : "waiting"}
            text={words(a.state)}
          />{" "}
          <span className="muted">
            <Time at={a.stateTime} />. <Text>{capital(a.stateReason)}</Text>
          </span>
        </>
      ),
  },
];

const schedules: Column<ScheduledTask>[] = [
  named("Schedule"),
  {
    title: "What it does",
    width: 380,
    cell: ({ cron, timeZone, rule, job, capacity: c = {} }) => {
      const sizes = Object.entries({ min: c.minSize, desired: c.desiredCapacity, max: c.maxSize });
      const action = rule
        ? `executes ${last(rule)}`
        : list(sizes.map(([name, n]) => n !== undefined && `${name} ${n}`));
      return `${cron ? `${cron} ${timeZone ?? "UTC"}` : "once"}: ${job ? `runs ${job.command?.join(" ")}` : action}`;
    },
  },
  {
    title: "Next run",
    main: true,
    width: 140,
    cell: (t) => (t.enabled === false ? disabled : t.nextRunTime ? <Time at={t.nextRunTime} /> : "none"),
  },
  {
    title: "Last run",
    cell: ({ lastRun: run }) =>
      run && (
        <>
          <Time at={run.time} />: <Text>{list([words(run.outcome), run.reason])}</Text>
        </>
      ),
  },
];

const hooks: Column<Hook>[] = [
  named("Hook"),
  {
    title: "What it does",
    main: true,
    width: 380,
    cell: (h) =>
      `holds ${words(h.transition)} instances for ${duration(h.heartbeatTimeout)}, then: ${words(h.defaultResult)}`,
  },
  { title: "Notifies", cell: (h) => last(h.notificationTarget) },
];

export function Children<T extends { name?: string }>({
  title,
  path,
  params,
  columns,
}: {
  title: string;
  path: string;
  params?: Params;
  columns: Column<T>[];
}) {
  const children = useList<T>(path, { pageSize: 1000, ...params }, 5_000);
  return (
    <Section title={title}>
      <Data of={children}>
        {({ rows }) =>
          rows.length > 0 ? (
            <Table label={title} wraps columns={columns} rows={rows} name={(r) => r.name ?? ""} />
          ) : (
            <p className="muted">None.</p>
          )
        }
      </Data>
    </Section>
  );
}

/** Triggers lists what changes a group's capacity or holds its instances. */
export function Triggers({ group }: { group: string }) {
  return (
    <>
      <Children title="Rules" path={`${group}/rules`} columns={rules} />
      <Children title="Alarms" path={`${group}/alarmTasks`} columns={alarms} />
      <Children title="Schedules" path={`${group}/scheduledTasks`} columns={schedules} />
      <Children title="Hooks" path={`${group}/lifecycleHooks`} columns={hooks} />
    </>
  );
}
