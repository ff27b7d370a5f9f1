import { words } from "../format";
import { Time } from "./basics";

// The constants that the service's sentences name. Other words in capitals may be a user's, such as a variable.
const constants = [
  "ACTIVE|PAUSED|DELETING|INITIAL|PENDING(?:_WAIT|_PROCEED)?|IN_SERVICE|(?:ENTER_|ENTERING_|EXIT_)?STANDBY|DETACH(?:ING|ED)?",
  "TERMINAT(?:ING(?:_WAIT|_PROCEED)?|ED)|WARMED|PARKING|SCALE_(?:IN|OUT)|REPLAC(?:E|ING)|ATTACH|REMOVE|REBALANCE|REFRESH|WARM_POOL",
  "IN_PROGRESS|SUCCESSFUL|PARTIAL|FAILED|REJECTED|CANCELLED|CANARY|CHECKPOINT|BAKING|ROLL(?:ING|ED)_BACK",
  "(?:BELOW|ABOVE)_DESIRED|LAUNCH_SUSPENDED|HEALTH_STORM|NO_(?:CAPACITY|CONFIGURATION|SCALE_IN)|INSTANCE_OVERDUE",
  "PROVIDER_UNREACHABLE|DEGRADED|DEPENDENCY_MISSING|RESTORED|WAITING_FOR_REMOVAL|ZONE_IMBALANCE|WARM_POOL_SHORT",
  "DELETION_WAITING|NOT_ROLLED_OUT|GROWTH_DID_NOT_HELP",
].join("|");
const stamp = String.raw`\d{4}-\d\d-\d\dT[\d:.]+Z`;
const code = "`([^`]+)`";
const token = new RegExp(String.raw`("[^"]*")|${code}|(\bat )?(${stamp})|(?<![\w=-])(${constants})(?![\w=])`, "g");

export type Part = { at: number } & ({ text: string; isCode?: boolean } | { time: string; relative: boolean });

/** partsOf finds times and `code` in a sentence of the service, and writes its constants as words. Quoted output stays. */
export function partsOf(sentence: string): Part[] {
  const parts: Part[] = [];
  let end = 0;
  for (const { 0: whole, 1: quoted, 2: command, 3: preposition, 4: time, index: at } of sentence.matchAll(token)) {
    if (quoted || (time && Number.isNaN(Date.parse(time)))) continue;
    if (at > end) parts.push({ at: end, text: sentence.slice(end, at) });
    if (time) parts.push({ at, time, relative: preposition !== undefined });
    else if (command) parts.push({ at, text: command, isCode: true });
    else parts.push({ at, text: at === 0 ? whole.charAt(0) + words(whole.slice(1)) : words(whole) });
    end = at + whole.length;
  }
  return [...parts, { at: end, text: sentence.slice(end) }];
}

/** After "since" or "until", the time of day reads better than a relative time. */
function Clock({ at }: { at: string }) {
  const date = new Date(at);
  const today = date.toDateString() === new Date().toDateString();
  const day = today ? "" : `${date.toLocaleDateString("en", { month: "short", day: "numeric" })}, `;
  return (
    <time dateTime={at} title={date.toString()}>
      {day + date.toLocaleTimeString("en-GB")}
    </time>
  );
}

function Shown({ part }: { part: Part }) {
  if ("text" in part) return part.isCode ? <code>{part.text}</code> : part.text;
  return part.relative ? <Time at={part.time} /> : <Clock at={part.time} />;
}

/** Text shows a sentence of the service. */
export function Text({ children = "" }: { children?: string }) {
  return partsOf(children).map((part) => <Shown key={part.at} part={part} />);
}
