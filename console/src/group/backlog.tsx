import { useQuery } from "@tanstack/react-query";
import type { Group, Rule } from "../api/types";
import { last, list, seconds } from "../format";
import { Data, Section } from "../parts/basics";
import { Plot } from "./plot";
import { describePoints, presentValues, RangeChoices, sample, spanOf, useRange } from "./samples";
import { capacityLines, type Line, unitOfLoad } from "./series";

/** Backlog shows the totals that the load rules follow, in one plot with the size of the group. */
export function Backlog({ group, rules }: { group: Group; rules: Rule[] }) {
  const { rangeKey, range, every } = useRange(group);
  const ids = rules.map((rule) => last(rule.name));
  const backlogs = ids.map(
    (id): Line => ({
      label: ids.length > 1 ? id : "backlog",
      source: "rule",
      metric: `${id}/load`,
      color: "--waiting",
      onRight: true,
    }),
  );
  const lines = [...capacityLines, ...backlogs];
  const units = new Set(rules.map((rule) => unitOfLoad(rule.load?.metric)));
  const samples = useQuery({
    queryKey: [`${group.name}/metrics:query`, "backlog", rangeKey, ids],
    queryFn: ({ signal }) => {
      if (!range) return null;
      const period = Math.max(range.period, ...rules.map((rule) => seconds(rule.load?.period ?? "15s")));
      return sample(group, lines, spanOf(group, range.length), Math.ceil(period), signal);
    },
    refetchInterval: every,
  });
  return (
    <Section title="Backlog and size" aside={<RangeChoices chosen={rangeKey} />}>
      <Data of={samples}>
        {(got) =>
          got && (
            <Plot
              key={ids.join()}
              lines={lines}
              samples={got}
              present={presentValues(lines, got, group, rules)}
              steps
            />
          )
        }
      </Data>
      <p className="below">
        Left axis: instances. Right axis: the backlog, in {list([...units], " and ")}.{" "}
        {range && describePoints(range.period, lines)}
      </p>
    </Section>
  );
}
