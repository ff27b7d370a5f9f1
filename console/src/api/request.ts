import { endSession, session } from "./session";
import { Store } from "./store";

export type Params = Record<string, string | number | boolean | undefined>;

/** ApiError is a refusal of the API, or the reason UNREACHABLE if the node did not respond. */
export class ApiError extends Error {
  readonly reason: string;

  constructor(reason: string, message: string) {
    super(message);
    this.reason = reason;
  }
}

/** What is known of the connection. `currentAt` is when the newest data was current, in milliseconds; 0: there is none. */
export const link = new Store({ reachable: true, leaderless: false, streaming: false, currentAt: 0 });

/** By how many milliseconds the node's clock is ahead of the browser's. */
let skew = 0;

/** onNode converts a time of the browser's clock, by default now, to the node's. Both are in milliseconds. */
export const onNode = (time = Date.now()) => time + skew;

function noteClock({ headers }: Response): void {
  const seen = Date.parse(headers.get("date") ?? "") - Date.now();
  if (Math.abs(seen - skew) > 3_000) skew = seen; // the header has whole seconds, and takes time to arrive
}

/** The node's own words for these reasons are for programs. */
const plainMessages: Record<string, string> = {
  NO_LEADER: "the cluster has no leader at the moment",
  OUTCOME_UNKNOWN: "the cluster could not confirm the request",
};

export interface Status {
  message?: string;
  details?: { reason?: string }[];
}

/** refused ends the session. A first visit without credentials is no failure to tell of. */
function refused(message?: string): void {
  endSession(session.value.token || link.value.currentAt > 0 ? message : "");
}

/** errorOf converts a status, and ends the session if the token is not valid. */
export function errorOf(status: Status, fallback: string): ApiError {
  const reason = status.details?.find((d) => d.reason)?.reason ?? "UNKNOWN";
  const error = new ApiError(reason, plainMessages[reason] ?? status.message ?? fallback);
  if (error.reason === "UNAUTHENTICATED") refused(error.message);
  return error;
}

/** The node may take a minute to give up on the backup repository. In milliseconds. */
export const repositoryTimeout = 120_000;

interface Options {
  params?: Params;
  body?: object;
  signal?: AbortSignal;
  /** In milliseconds; 0: none. */
  timeout?: number;
}

/** send returns a successful response to a GET, or to a POST if there is a body. The path is below /v1. */
export async function send(path: string, { params = {}, body, signal, timeout = 15_000 }: Options = {}) {
  const { token, locked } = session.value;
  if (locked) throw new ApiError("UNAUTHENTICATED", "You are signed out.");
  const [resource, given] = path.split("?");
  const query = new URLSearchParams(given);
  for (const [name, value] of Object.entries(params)) {
    if (value !== undefined && value !== "") query.set(name, String(value));
  }
  const headers = new Headers(body && { "Content-Type": "application/json" });
  if (token) headers.set("Authorization", `Bearer ${token}`);
  const signals = [signal, timeout > 0 ? AbortSignal.timeout(timeout) : undefined].filter((s) => s !== undefined);
  let response: Response;
  try {
    response = await fetch(`/v1/${resource}${query.size > 0 ? `?${query}` : ""}`, {
      method: body ? "POST" : "GET",
      headers,
      body: body && JSON.stringify(body),
      cache: "no-store",
      referrerPolicy: "same-origin", // with none, some browsers send a POST with the origin null
      signal: AbortSignal.any(signals),
    });
  } catch (error) {
    throw signal?.aborted ? error : new ApiError("UNREACHABLE", `The node at ${location.host} does not respond.`);
  }
  if (!response.ok) {
    const status: Status = await response.json().catch(() => ({}));
    const proxied = response.status >= 502 && !status.details;
    if (proxied) throw new ApiError("UNREACHABLE", `The proxy before the node responds with ${response.status}.`);
    // An address that has sent too many wrong tokens gets 429 in place of 401.
    if (response.status === 401 || (response.status === 429 && path === "caller" && link.value.currentAt === 0)) {
      refused(status.message);
    }
    throw errorOf(status, `The node responds with status ${response.status}.`);
  }
  noteClock(response);
  const age = response.headers.get("as-age-ms");
  if (age !== null) link.set({ currentAt: Math.max(link.value.currentAt, Date.now() - Number(age)) });
  return response;
}

/** read gets a resource or a list. Without a leader it gets what the node has. */
export async function read<T>(path: string, params: Params, signal?: AbortSignal): Promise<T> {
  if (!link.value.leaderless) {
    try {
      return await (await send(path, { params, signal })).json();
    } catch (error) {
      if (!(error instanceof ApiError) || error.reason !== "NO_LEADER") throw error;
    }
  }
  return (await send(path, { params: { ...params, consistency: "STALE" }, signal })).json();
}

/** lines yields the results of a stream of the API, and throws the error that ends it. */
export async function* lines<T>(response: Response): AsyncGenerator<T> {
  const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
  let rest = "";
  while (reader) {
    const { done, value } = await reader.read();
    if (done) return;
    const parts = (rest + value).split("\n");
    rest = parts.pop() ?? "";
    for (const part of parts) {
      const line: { result?: T; error?: Status } = JSON.parse(part);
      if (line.error) throw errorOf(line.error, "The stream has ended.");
      if (line.result) yield line.result;
    }
  }
}
