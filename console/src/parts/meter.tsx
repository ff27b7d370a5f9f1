import { list, number } from "../format";

export function Meter({ used = 0, of = 0, per, unit }: { used?: number; of?: number; per: number; unit: string }) {
  return (
    <span className="meter">
      <span>
        {list([number(used / per), unit !== "%" && of && number(of / per)], " of ")} {unit}
      </span>
      <span className={of ? "track" : undefined}>
        {of > 0 && <span style={{ width: `${Math.min(100, (100 * used) / of)}%` }} />}
      </span>
    </span>
  );
}
