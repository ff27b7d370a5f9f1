import { useEffect, useRef, useState } from "react";
import uPlot from "uplot";
import { exactTime, list, number } from "../format";
import type { Line, View } from "./series";

/** Samples has a column of values for each line. Times are in seconds. */
export interface Samples {
  from: number;
  to: number;
  times: number[];
  values: (number | null)[][];
}

interface Props {
  lines: Line[];
  samples: Samples;
  /** The value of each line now, for its label; null: unknown. By default that of the last period. */
  present?: (number | null)[];
  /** The plot shows whole numbers as steps. */
  steps?: boolean;
  /** It leaves the time axis to the plot below. */
  upper?: boolean;
  thresholds?: View["thresholds"];
}

// The margins of the plotting area. The style sheet has the same for the ticks between the plots.
const left = 44;
const right = 104;
const narrowRight = 16;
const font = '12px "IBM Plex Sans", sans-serif';
const lineHeight = 14;

const isNarrow = () => matchMedia("(width < 800px)").matches;
const scaleOf = (line: Line) => (line.onRight ? "right" : "y");
const color = (name: string) => () => getComputedStyle(document.documentElement).getPropertyValue(name);
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

/** tickOf writes the part of a time that the axis needs: the day at midnight, or else the hour and the minute. */
function tickOf(seconds: number): string {
  const parts = exactTime(seconds * 1000).split(", ");
  const clock = parts.at(-1)?.slice(0, 5) ?? "";
  return clock === "00:00" ? (parts[0] ?? "") : clock;
}

const presentIn = ({ present, samples }: Props) => present ?? samples.values.map((values) => values.at(-1) ?? null);

/** labelsOf returns the thresholds and the present value of each line, each with its name. */
function labelsOf(props: Props) {
  const { lines, samples, thresholds = [] } = props;
  const ends = lines.flatMap((line, n) => {
    const value = presentIn(props)[n] ?? null;
    if (value === null && samples.values[n]?.every((v) => v === null)) return [];
    const text = `${value === null ? "–" : compact.format(value)} ${line.label}`;
    return { text, value: value ?? 0, scale: scaleOf(line), color: line.color };
  });
  const limits = thresholds.map(({ label, value }) => {
    return { text: `${label} ${compact.format(value)}`, value, scale: "y", color: "--muted" };
  });
  return [...ends, ...limits];
}

/** isolated returns the points that no line reaches. */
function isolated(plot: uPlot, series: number): number[] {
  const values = plot.data[series] ?? [];
  return [...values.keys()].filter((n) => values[n] != null && values[n - 1] == null && values[n + 1] == null);
}

function drawThresholds(plot: uPlot, { thresholds = [] }: Props): void {
  const { ctx, bbox } = plot;
  const ratio = uPlot.pxRatio;
  ctx.save();
  ctx.strokeStyle = color("--muted")();
  ctx.lineWidth = ratio;
  ctx.setLineDash([ratio, 3 * ratio]);
  for (const { value } of thresholds) {
    const y = Math.round(plot.valToPos(value, "y", true)) + 0.5;
    ctx.stroke(new Path2D(`M${bbox.left} ${y}h${bbox.width}`));
  }
  ctx.restore();
}

/** drawLabels writes each label beside its line, so that none covers another. A narrow screen has a legend instead. */
function drawLabels(plot: uPlot, props: Props): void {
  if (isNarrow()) return;
  const { ctx, bbox } = plot;
  const ratio = uPlot.pxRatio;
  const labels = labelsOf(props).map((label) => ({ ...label, y: plot.valToPos(label.value, label.scale, true) }));
  ctx.save();
  ctx.font = font.replace("12", String(12 * ratio));
  ctx.textAlign = "left";
  ctx.textBaseline = "middle";
  let free = bbox.top + bbox.height + lineHeight * ratio - 4 * ratio;
  for (const label of labels.sort((a, b) => b.y - a.y)) {
    free = Math.min(label.y, free - lineHeight * ratio);
    ctx.fillStyle = color(label.color)();
    ctx.fillText(label.text, (plot.width - right + 8) * ratio, free, (right - 8) * ratio);
  }
  ctx.restore();
}

function optionsOf(now: () => Props, onCursor: (index?: number) => void): Omit<uPlot.Options, "width"> {
  const { lines, steps, upper } = now();
  const onRight = lines.find((line) => line.onRight);
  const axis = { font, stroke: color("--muted"), ticks: { show: false } };
  const top = (max: number | null, scale: string) =>
    Math.max(
      max ?? 0,
      ...labelsOf(now())
        .filter((l) => l.scale === scale)
        .map((l) => l.value),
    ) * 1.1 || 1;
  const rightMargin = () => (!isNarrow() ? right : onRight ? 0 : narrowRight);
  return {
    height: upper ? 156 : 200,
    padding: [12, rightMargin, upper ? 6 : 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, points: { show: false }, sync: { key: "chart" } },
    scales: {
      x: { range: () => [now().samples.from, now().samples.to] },
      y: { range: (_, min, max) => [Math.min(0, min ?? 0), top(max, "y")] },
      // More room above it keeps a load apart from a size that is proportional to it.
      right: { range: (_, min, max) => [Math.min(0, min ?? 0), 1.25 * top(max, "right")] },
    },
    axes: [
      {
        ...axis,
        show: !upper,
        size: 28,
        space: 48,
        grid: { show: false },
        values: (_, all) => all.map((t) => (t % 60 === 0 ? tickOf(t) : null)),
      },
      {
        ...axis,
        size: left,
        space: 28,
        grid: { stroke: color("--line"), width: 1 },
        filter: (_, all) =>
          now()
            .samples.values.flat()
            .some((v) => v !== null)
            ? all
            : all.map((v) => (v === 0 ? v : null)),
        values: (_, all) => all.map((v) => (v === null ? null : compact.format(v))),
        ...(steps && { incrs: [0, 1, 2, 3, 4, 5, 6].flatMap((e) => [1, 2, 5].map((n) => n * 10 ** e)) }),
      },
      {
        ...axis,
        show: onRight !== undefined,
        scale: "right",
        side: 1,
        size: left,
        space: 28,
        stroke: color(onRight?.color ?? "--muted"),
        grid: { show: false },
        values: (_, all) => all.map((v) => compact.format(v)),
      },
    ],
    series: [
      {},
      ...lines.map((line) => ({
        scale: scaleOf(line),
        stroke: color(line.color),
        width: line.dashed ? 1 : 1.5,
        dash: line.dashed ? [4, 3] : undefined,
        points: { show: false, filter: isolated, size: 4, fill: color(line.color) },
        ...(steps && { paths: uPlot.paths.stepped?.({ align: 1 }) }),
      })),
    ],
    hooks: {
      draw: [(plot) => drawThresholds(plot, now()), (plot) => drawLabels(plot, now())],
      setCursor: [(plot) => onCursor(plot.cursor.idx ?? undefined)],
    },
  };
}

/** dataOf draws the last step to the end of the range. */
function dataOf({ samples: { times, values, to }, steps }: Props): uPlot.AlignedData {
  if (!steps) return [times, ...values];
  return [[...times, to], ...values.map((column) => [...column, column.at(-1)])];
}

export function Plot(props: Props) {
  const { samples, lines } = props;
  const element = useRef<HTMLDivElement>(null);
  const plot = useRef<uPlot>(undefined);
  const latest = useRef(props);
  latest.current = props;
  const [cursor, setCursor] = useState<number>();
  useEffect(() => {
    const parent = element.current;
    if (!parent) return;
    const made = new uPlot(
      { ...optionsOf(() => latest.current, setCursor), width: parent.clientWidth },
      undefined,
      parent,
    );
    plot.current = made;
    const resizes = new ResizeObserver(() => made.setSize({ width: parent.clientWidth, height: made.height }));
    resizes.observe(parent);
    const scheme = matchMedia("(prefers-color-scheme: dark)");
    const redraw = () => made.redraw();
    scheme.addEventListener("change", redraw);
    document.fonts.addEventListener("loadingdone", redraw);
    return () => {
      document.fonts.removeEventListener("loadingdone", redraw);
      scheme.removeEventListener("change", redraw);
      resizes.disconnect();
      made.destroy();
    };
  }, []);
  const present = presentIn(props);
  useEffect(() => plot.current?.setData(dataOf(props)), [samples, present.join()]);
  const named = (values: (number | null | undefined)[]) =>
    list(lines.map((line, n) => `${line.label} ${number(values[n])}`));
  const time = cursor === undefined ? undefined : samples.times[cursor];
  return (
    <div className="plot">
      <p className="legend narrow" aria-hidden="true">
        {labelsOf(props).map((label) => (
          <span key={label.text} style={{ color: `var(${label.color})` }}>
            {label.text}
          </span>
        ))}
      </p>
      <div ref={element} role="img" aria-label={`Chart. Present values: ${named(present)}`} />
      {cursor !== undefined && time !== undefined && (
        <p className="readout">
          {exactTime(time * 1000)} · {named(samples.values.map((values) => values[cursor]))}
        </p>
      )}
    </div>
  );
}
