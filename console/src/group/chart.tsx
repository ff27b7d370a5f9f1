import { useQuery } from "@tanstack/react-query";
import { Link } from "wouter";
import { useList } from "../api/queries";
import { read } from "../api/request";
import type { Activity, AlarmTask, Group, Rule } from "../api/types";
import { capital, last, words } from "../format";
import { Data, Section } from "../parts/basics";
import { pageOf, useParams } from "../routes";
import { activityState } from "../states";
import { Plot, type Samples } from "./plot";
import { describePoints, presentValues, RangeChoices, sample, spanOf, stepOf, useRange } from "./samples";
import { capacityLines, viewsOf } from "./series";

/** Chart shows capacity above one metric, with a tick for each activity between them. */
export function Chart({ group, newest }: { group: Group; newest: Activity[] }) {
  const params = useParams();
  const name = group.name ?? "";
  const rules = useList<Rule>(`${name}/rules`, {}, 5_000);
  const alarms = useList<AlarmTask>(`${name}/alarmTasks`);
  const ruleRows = rules.data?.rows ?? [];
  const views = viewsOf(group, ruleRows, alarms.data?.rows ?? []);
  const { rangeKey, range, every } = useRange(group);
  const viewKey = views.has(params.get("metric")) ? params.get("metric") : ([...views.keys()][0] ?? "");
  const view = views.get(viewKey);
  const samples = useQuery({
    queryKey: [`${name}/metrics:query`, rangeKey, view],
    queryFn: async ({ signal }) => {
      if (!range || !view) return null;
      const span = spanOf(group, range.length);
      const period = Math.max(range.period, view.period);
      const [capacity, metric] = await Promise.all([
        sample(group, capacityLines, span, range.period, signal),
        // Capacity is shown without a metric that cannot be read.
        sample(group, view.lines, span, period, signal).catch((error: Error) => error.message),
      ]);
      const step = stepOf(period);
      const thresholds = view.thresholds.map((t) => ({ ...t, value: (t.value * step) / (t.sumOver ?? step) }));
      return { capacity, metric, thresholds };
    },
    enabled: rules.isFetched && alarms.isFetched,
    refetchInterval: every,
  });
  // Activities are large, so only the newest ones follow events.
  const earlier = useQuery({
    queryKey: [`${name}/activities:ticks`],
    queryFn: ({ signal }) =>
      read<{ activities?: Activity[] }>(`${name}/activities`, { pageSize: 100, filter: "status != REJECTED" }, signal),
    refetchInterval: 30_000,
  });
  if (!range || !view) return null;
  const activities = new Map([...(earlier.data?.activities ?? []), ...newest].map((a) => [a.name, a]));
  const controls = (
    <div className="buttons">
      <select aria-label="Metric" value={viewKey} onChange={(event) => params.set({ metric: event.target.value })}>
        {[...views].map(([key, { title }]) => (
          <option key={key} value={key}>
            {title}
          </option>
        ))}
      </select>
      <RangeChoices chosen={rangeKey} />
    </div>
  );
  return (
    <Section title="Capacity" aside={controls}>
      <div className="chart">
        <Data of={samples}>
          {(got) =>
            got && (
              <>
                <Plot
                  lines={capacityLines}
                  samples={got.capacity}
                  present={presentValues(capacityLines, got.capacity, group, ruleRows)}
                  steps
                  upper
                />
                <Ticks of={[...activities.values()]} over={got.capacity} />
                {typeof got.metric === "string" ? (
                  <p className="error">{capital(got.metric)}</p>
                ) : (
                  <>
                    <Plot
                      key={viewKey}
                      lines={view.lines}
                      samples={got.metric}
                      present={presentValues(view.lines, got.metric, group, ruleRows)}
                      thresholds={got.thresholds}
                    />
                    {got.metric.values.flat().every((value) => value === null) && (
                      <p className="no-samples">
                        No samples of {view.title} {range.words}
                      </p>
                    )}
                  </>
                )}
              </>
            )
          }
        </Data>
      </div>
      <p className="below">
        Above: instances. Below: {view.title}
        {view.unit && `, in ${view.unit}`}. {describePoints(range.period, view.lines)}
      </p>
      {view.formula && (
        <p className="below">
          Formula: <code>{view.formula}</code>
        </p>
      )}
    </Section>
  );
}

/** Ticks are for the pointer. The table of activities has the same links for the keyboard. */
function Ticks({ of, over: { from, to } }: { of: Activity[]; over: Samples }) {
  return (
    <div className="ticks">
      {of.map((a) => {
        const at = Math.min(1, (Date.parse(a.startTime ?? "") / 1000 - from) / (to - from));
        if (!(at >= 0) || a.status === "REJECTED") return null;
        const label = `Activity ${last(a.name)}: ${words(a.kind)}, ${words(a.status)}. ${capital(a.cause)}`;
        const tone = a.status === "SUCCESSFUL" ? "resting" : activityState(a).tone;
        return (
          <Link
            key={a.name}
            href={pageOf(a.name) ?? ""}
            className={tone}
            style={{ left: `${at * 100}%` }}
            title={label}
            aria-label={label}
            tabIndex={-1}
          />
        );
      })}
      <span>activities</span>
    </div>
  );
}
