import { useEffect, useRef, useState } from "react";
import uPlot from "uplot";
import { list, number } from "../format";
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
  /** The plot shows whole numbers as steps. */
  steps?: boolean;
  /** It leaves the time axis to the plot below. */
  upper?: boolean;
  thresholds?: View["thresholds"];
}

// The margins of the plotting area. The style sheet has the same for the ticks between the plots.
const left = 44;
const right = 104;
const font = '12px "IBM Plex Sans", sans-serif';
const lineHeight = 14;

const scaleOf = (line: Line) => (line.onRight ? "right" : "y");
const color = (name: string) => () => getComputedStyle(document.documentElement).getPropertyValue(name);
const compact = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

function timeOfDay(seconds: number, exact = false): string {
  const date = new Date(seconds * 1000);
  const time = date.toLocaleTimeString("en-GB", { timeStyle: exact ? "medium" : "short" });
  const day = date.toLocaleDateString("en", { month: "short", day: "numeric" });
  return exact ? `${day}, ${time}` : time === "00:00" ? day : time;
}

/** isolated returns the points that no line reaches. */
function isolated(plot: uPlot, series: number): number[] {
  const values = plot.data[series] ?? [];
  return [...values.keys()].filter((n) => values[n] != null && values[n - 1] == null && values[n + 1] == null);
}

/** drawLabels draws the thresholds, and writes each line's name at its end so that none covers another. */
function drawLabels(plot: uPlot, { lines, thresholds = [] }: Props): void {
  const { ctx, bbox } = plot;
  const ratio = uPlot.pxRatio;
  const labels = thresholds.map((t) => ({
    text: `${t.label} ${compact.format(t.value)}`,
    y: plot.valToPos(t.value, "y", true),
    color: "--muted",
  }));
  ctx.save();
  ctx.strokeStyle = color("--muted")();
  ctx.lineWidth = ratio;
  ctx.setLineDash([ratio, 3 * ratio]);
  for (const { y } of labels) ctx.stroke(new Path2D(`M${bbox.left} ${Math.round(y) + 0.5}h${bbox.width}`));
  lines.forEach((line, n) => {
    const value = [...(plot.data[n + 1] ?? [])].findLast((v) => v != null);
    if (value != null)
      labels.push({
        text: `${compact.format(value)} ${line.label}`,
        y: plot.valToPos(value, scaleOf(line), true),
        color: line.color,
      });
  });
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
  const top = (max: number | null) => Math.max(max ?? 0, ...(now().thresholds ?? []).map((t) => t.value)) * 1.1 || 1;
  return {
    height: upper ? 156 : 200,
    padding: [12, right, upper ? 6 : 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false }, points: { show: false }, sync: { key: "chart" } },
    scales: {
      x: { range: () => [now().samples.from, now().samples.to] },
      y: { range: (_, min, max) => [Math.min(0, min ?? 0), top(max)] },
      // More room above it keeps a load apart from a size that is proportional to it.
      right: { range: (_, min, max) => [Math.min(0, min ?? 0), 1.25 * top(max)] },
    },
    axes: [
      {
        ...axis,
        show: !upper,
        size: 28,
        space: 72,
        grid: { show: false },
        values: (_, all) => all.map((t) => (t % 60 === 0 ? timeOfDay(t) : null)),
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
    hooks: { draw: [(plot) => drawLabels(plot, now())], setCursor: [(plot) => onCursor(plot.cursor.idx ?? undefined)] },
  };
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
  useEffect(() => plot.current?.setData([samples.times, ...samples.values]), [samples]);
  const valuesAt = (pick: (values: (number | null)[]) => number | null | undefined) =>
    list(lines.map((line, n) => `${line.label} ${number(pick(samples.values[n] ?? []))}`));
  const time = cursor === undefined ? undefined : samples.times[cursor];
  return (
    <div className="plot">
      <div
        ref={element}
        role="img"
        aria-label={`Chart. Last values: ${valuesAt((values) => values.findLast((v) => v !== null))}`}
      />
      {cursor !== undefined && time !== undefined && (
        <p className="readout">
          {timeOfDay(time, true)} · {valuesAt((values) => values[cursor])}
        </p>
      )}
    </div>
  );
}
