import { capital, exactTime, words } from "../format";

// The constants that the service's sentences name. Other words in capitals may be a user's, such as a variable.
const constants = [
  "ACTIVE|PAUSED|DELETING|INITIAL|PENDING(?:_WAIT|_PROCEED)?|IN_SERVICE|(?:ENTER_|ENTERING_|EXIT_)?STANDBY|DETACH(?:ING|ED)?",
  "TERMINAT(?:ING(?:_WAIT|_PROCEED)?|ED)|WARMED|PARKING|SCALE_(?:IN|OUT)|REPLAC(?:E|ING)|ATTACH|REMOVE|REBALANCE|REFRESH|WARM_POOL",
  "IN_PROGRESS|SUCCESSFUL|PARTIAL|FAILED|REJECTED|CANCELLED|CANARY|CHECKPOINT|BAKING|ROLL(?:ING|ED)_BACK",
  "(?:BELOW|ABOVE)_DESIRED|LAUNCH_SUSPENDED|HEALTH_STORM|NO_(?:CAPACITY|CONFIGURATION|SCALE_IN)|INSTANCE_OVERDUE",
  "PROVIDER_UNREACHABLE|DEGRADED|DEPENDENCY_MISSING|RESTORED|WAITING_FOR_REMOVAL|ZONE_IMBALANCE|WARM_POOL_SHORT",
  "DELETION_WAITING|NOT_ROLLED_OUT|GROWTH_DID_NOT_HELP",
  "(?<=step (?:is )?)[A-Z][A-Z_]+",
].join("|");
const stamp = String.raw`\d{4}-\d\d-\d\dT[\d:.]+Z`;
const code = "`([^`]+)`";
// The words for these states, such as "waiting to leave", do not go after "in".
const needlessIn = "in (?=[A-Z]+_(?:WAIT|PROCEED))";
const constant = String.raw`(?<![\w=-])(?:${needlessIn})?(${constants})(?![\w=])`;
const token = new RegExp(`("[^"]*")|${code}|(${stamp})|${constant}`, "g");

export type Part = { at: number } & ({ text: string; isCode?: boolean } | { time: string });

/** partsOf finds times and `code` in a sentence of the service, and writes its constants as words. Quoted output stays. */
export function partsOf(sentence: string): Part[] {
  const parts: Part[] = [];
  let end = 0;
  for (const { 0: whole, 1: quoted, 2: command, 3: time, 4: name, index: at } of sentence.matchAll(token)) {
    if (quoted || (time && Number.isNaN(Date.parse(time)))) continue;
    if (at > end) parts.push({ at: end, text: sentence.slice(end, at) });
    if (time) parts.push({ at, time });
    else if (command) parts.push({ at, text: command, isCode: true });
    else parts.push({ at, text: at === 0 ? capital(words(name)) : words(name) });
    end = at + whole.length;
  }
  return [...parts, { at: end, text: sentence.slice(end) }];
}

function Shown({ part }: { part: Part }) {
  if ("text" in part) return part.isCode ? <code>{part.text}</code> : part.text;
  return <time dateTime={part.time}>{exactTime(part.time)}</time>;
}

/** Text shows a sentence of the service. */
export function Text({ children = "" }: { children?: string }) {
  return partsOf(children).map((part) => <Shown key={part.at} part={part} />);
}
