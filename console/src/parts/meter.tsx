import { list, number } from "../format";

/** Meter rounds the use up to a hundredth of the unit, so that a few MiB read neither as 0 nor as 0.00391 GiB. */
export function Meter({ used = 0, of = 0, per, unit }: { used?: number; of?: number; per: number; unit: string }) {
  return (
    <span className="meter">
      <span>
        {list([number(Math.ceil((100 * used) / per) / 100), unit !== "%" && of && number(of / per)], " of ")} {unit}
      </span>
      <span className={of ? "track" : undefined}>
        {of > 0 && <span style={{ width: `${Math.min(100, (100 * used) / of)}%` }} />}
      </span>
    </span>
  );
}
