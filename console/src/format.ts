// Words for names, numbers and times.

/** last returns the id in a full name. */
export function last(name = ""): string {
  return name.slice(name.lastIndexOf("/") + 1);
}

/** The states of an instance whose names mean nothing without the diagram of the lifecycle. */
const stateWords: Record<string, string> = {
  INITIAL: "requested",
  PENDING_WAIT: "waiting to join",
  PENDING_PROCEED: "joining",
  TERMINATING_WAIT: "waiting to leave",
  TERMINATING_PROCEED: "shutting down",
};

/** words turns a constant such as IN_SERVICE into "in service". */
export function words(constant = ""): string {
  return stateWords[constant] ?? constant.toLowerCase().replaceAll("_", " ");
}

/** capital starts a sentence, unless its first word is a name such as i-8023 or web@2. */
export function capital(text = ""): string {
  if (/^\S*([\d_@/=]|\.\w)|^[a-z]-/.test(text)) return text;
  return text.charAt(0).toUpperCase() + text.slice(1);
}

export function count(n: number, one: string, many = `${one}s`): string {
  return `${n.toLocaleString("en")} ${n === 1 ? one : many}`;
}

const short = new Intl.NumberFormat("en", { maximumSignificantDigits: 3 });
const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });

/** number writes a value with three significant digits, or all of its whole ones. JSON has NaN as a string. */
export function number(value?: number | string | null): string {
  if (value === undefined || value === null) return "–";
  return (Math.abs(Number(value)) >= 100 ? whole : short).format(Number(value));
}

/** seconds reads a duration of the API, such as "1.5s". */
export function seconds(duration = "0s"): number {
  return Number.parseFloat(duration);
}

/** span writes a number of seconds in the largest unit that leaves at least 2, or in milliseconds. */
export function span(s: number): string {
  if (s > 0 && s < 0.001) return "< 1 ms";
  if (s > 0 && s < 1) return `${number(s * 1000)} ms`;
  if (s < 10) return `${Math.round(s * 10) / 10} s`;
  if (s < 90) return `${Math.round(s)} s`;
  if (s < 7200) return `${Math.round(s / 60)} min`;
  return s < 172_800 ? `${Math.round(s / 3600)} h` : `${Math.round(s / 86_400)} days`;
}

export function duration(text?: string): string {
  return text === undefined ? "" : span(seconds(text));
}

/** relative writes a time as seen from now, both in milliseconds. */
export function relative(time: number, now: number): string {
  const s = Math.round((time - now) / 1000);
  if (Math.abs(s) < 2) return "just now";
  return s < 0 ? `${span(-s)} ago` : `in ${span(s)}`;
}

export function version(v?: { name?: string; version?: number }): string {
  return v?.name ? `${last(v.name)}@${v.version}` : "";
}

/** hostnames returns the host names of a group, each once. */
export function hostnames({ balancers = [] }: { balancers?: { hostnames?: string[] }[] }): string[] {
  return [...new Set(balancers.flatMap((b) => b.hostnames ?? []))];
}

/** imageChange names a repository once if only the tag changes: "shop:1.4 → 1.5". */
export function imageChange(from: string, to: string): string {
  if (!from || !to || from === to) return to;
  const tagged = /^(.*):([^/]*)$/;
  const [, repository, tag] = tagged.exec(to) ?? [];
  const sameRepository = repository !== undefined && repository === tagged.exec(from)?.[1];
  return `${from} → ${sameRepository ? tag : to}`;
}

/** list joins the parts that are there. */
export function list(parts: (string | false | 0 | undefined)[], separator = ", "): string {
  return parts.filter(Boolean).join(separator);
}

export function pairs(map: Record<string, string> = {}): string {
  return list(Object.entries(map).map(([key, value]) => `${key}=${value}`));
}

export const hourly = (price?: number | string, currency?: string) =>
  price && list([`${price}`, currency, "an hour"], " ");

/** bytes writes a size as asctl does. JSON has 64-bit numbers as strings. */
export function bytes(size?: number | string): string {
  if (size === undefined) return "–";
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = units.findLastIndex((_, n) => n === 0 || Number(size) >= 1024 ** n);
  return `${(Number(size) / 1024 ** power).toFixed(power > 0 ? 1 : 0)} ${units[power]}`;
}

/** exactTime is the one way to write a moment, in the browser's zone: "Jan 5, 15:04:05". Another year is named. */
export function exactTime(time: string | number = ""): string {
  const date = new Date(time);
  const year = date.getFullYear() === new Date().getFullYear() ? undefined : "numeric";
  return `${date.toLocaleDateString("en", { year, month: "short", day: "numeric" })}, ${date.toLocaleTimeString("en-GB")}`;
}

export const backupMethod = (method = "") => (method === "files" ? "files (live copy)" : method);

// biome-ignore lint/suspicious/noControlCharactersInRegex: the codes of terminals, for colours and the cursor
const terminalCodes = /\x1b\[[0-?]*[ -/]*[@-~]/g;

/** plainOutput drops the codes of terminals from a program's output, and keeps the last state of a line that it redraws. */
export function plainOutput(output: string): string {
  const lastState = (line: string) => line.split("\r").findLast(Boolean) ?? "";
  return output.replace(terminalCodes, "").split("\n").map(lastState).join("\n");
}
