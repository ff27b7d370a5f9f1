import type { Group } from "../api/types";
import { list } from "../format";
import { boundsOf, cellsOf } from "../states";

const maxCells = 40;
const pitch = 10; // a cell of 8 and a gap
const barWidth = 240;

/** Strip shows a cell for each instance, outlines up to max and a tick at desired; or one bar for a large group. */
export function Strip({ of: group, large }: { of: Group; large?: boolean }) {
  const desired = group.desiredCapacity ?? 0;
  const { max } = boundsOf(group);
  const parts = cellsOf(group);
  const total = parts.reduce((sum, part) => sum + part.n, 0);
  const slots = Math.max(total, desired, max, 1);
  const asBar = Math.max(total, desired) > maxCells;
  const unit = asBar ? barWidth / slots : pitch;
  const tones = asBar ? [] : parts.flatMap((part) => Array<string>(part.n).fill(part.tone));
  const cells = asBar ? [] : Array.from({ length: Math.min(slots, maxCells) }, (_, n) => n * pitch);
  const width = (asBar ? barWidth : cells.length * pitch) + 2;
  const scale = large ? 2 : 1;
  const serving = parts.find((part) => part.tone === "serving")?.n ?? 0;
  const label = list([...parts.map((part) => `${part.n} ${part.text}`), `desired ${desired}`, `max ${max}`]);
  let x = 0;
  return (
    <span className={large ? "strip large" : "strip"}>
      <span className="ratio">
        {serving.toLocaleString("en")} of {desired.toLocaleString("en")}
      </span>
      <svg
        viewBox={`-2 -2 ${width} 20`}
        width={width * scale}
        height={20 * scale}
        preserveAspectRatio="none"
        role="img"
      >
        <title>{label}</title>
        {cells.map((at, n) => (
          <rect key={at} className={tones[n] ?? "free"} x={at + 0.5} y={0.5} width={7} height={15} />
        ))}
        {asBar && <rect className="free" x={0.5} y={0.5} width={barWidth - 1} height={15} />}
        {asBar &&
          parts.map((part) => {
            const length = Math.max(2, part.n * unit); // a single failing instance stays visible
            x += length;
            return (
              <rect key={part.text} className={part.tone} x={x - length + 0.5} y={0.5} width={length - 1} height={15} />
            );
          })}
        <path className="tick" d={`M${desired * unit - 1} -2v20`} />
      </svg>
    </span>
  );
}
