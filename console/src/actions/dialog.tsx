import { useMutation, useQuery } from "@tanstack/react-query";
import { type SyntheticEvent, useEffect, useRef, useState } from "react";
import { useLocation } from "wouter";
import { queries, useCaller } from "../api/queries";
import { ApiError, link, send } from "../api/request";
import { markStale } from "../api/stale";
import { Store, useStore } from "../api/store";
import type { Activity, Group, Host } from "../api/types";
import { capital, count, last, list, version, words } from "../format";
import { Command } from "../parts/basics";
import { Text } from "../parts/text";
import { type Action, bodyOf, commandOf, inWords, mistakeIn, repeatFlags, type Value, type Values } from "./actions";
import { missingRole } from "./permission";
import { Following, Reported } from "./progress";
import type { Pinned } from "./work";

// The dialog lives beside the page, so that it outlasts the button that opened it.
const opened = new Store<{ action?: Action }>({});

export function useOffline(): boolean {
  return useStore(link, (l) => !l.reachable || l.leaderless);
}

/** Buttons shows a button for each action that the caller may take and, unless it is `quiet`, the role for the others. */
export function Buttons({ of, quiet }: { of: Action[]; quiet?: boolean }) {
  const caller = useCaller().data ?? {};
  const offline = useOffline();
  const roles = of.map((action) => missingRole(caller, action.permission, action.resource));
  const allowed = of.filter((_, n) => !roles[n]);
  const missing = !quiet && roles.find(Boolean);
  if (of.length === 0) return null;
  return (
    <div className="buttons">
      {allowed.map((action) => (
        <button key={action.label} type="button" disabled={offline} onClick={() => opened.set({ action })}>
          {action.label}
        </button>
      ))}
      {missing && (
        <span className="muted">
          {allowed.length > 0 ? "Other actions" : "Actions"} need the role {missing}
        </span>
      )}
    </div>
  );
}

const mutationKey = ["action"];

/** dismiss closes the dialog, unless a request is under way: its failure would never show. */
function dismiss(): void {
  if (!queries.isMutating({ mutationKey })) opened.set({ action: undefined });
}

/** withdraw closes the dialog of an action that would no longer do what it has shown. */
export function withdraw(path: string): void {
  if (opened.value.action?.path === path) dismiss();
}

export function ActionDialog() {
  const action = useStore(opened, (o) => o.action);
  const [page] = useLocation();
  // The dialog closes with its page, and with the session.
  useEffect(() => dismiss, [page]);
  useEffect(() => () => opened.set({ action: undefined }), []);
  return action ? <Dialog key={action.path} action={action} /> : null;
}

/** Pages without TLS have no crypto.randomUUID. */
function randomId(): string {
  return Array.from(crypto.getRandomValues(new Uint32Array(4)), (n) => n.toString(16)).join("-");
}

type Outcome = Activity & Pick<Group, "refresh" | "desiredCapacity"> & Pick<Host, "drain">;

function Dialog({ action }: { action: Action }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const offline = useOffline();
  const [values, setValues] = useState<Values>(
    Object.fromEntries(action.inputs?.map((i) => [i.field, i.initial]) ?? []),
  );
  // The id stays while the request does, so a second click after a lost response changes nothing twice.
  const [requestId, setRequestId] = useState(randomId);
  const body = bodyOf(action, values);
  // A number must be typed, and be another one than now.
  const required = (action.inputs ?? []).filter(({ initial, optional }) => typeof initial === "number" && !optional);
  const mistake = mistakeIn(action, values);
  const complete =
    !mistake &&
    required.every(({ field, initial }) => !Number.isNaN(values[field]) && values[field] !== initial) &&
    (action.isComplete?.(values) ?? true);
  const offer = complete && action.offer?.(values);
  // A browser joins the values of a header, so this may be several warnings.
  const [warning, setWarning] = useState<string | null>(null);
  const { work, timeout } = action;
  const request = async (fields: object, signal?: AbortSignal) => {
    await action.check?.(async (path) => (await send(path, { signal })).json());
    const response = await send(action.path, { body: { ...body, ...fields }, signal, timeout });
    setWarning(response.headers.get("as-warning"));
    return response.json();
  };
  const change = useMutation({
    mutationKey,
    mutationFn: (pinned?: Pinned): Promise<object> => request({ ...pinned, requestId }),
    onSuccess: () => {
      if (work) return;
      dialog.current?.close();
      markStale((path) => path !== "caller");
    },
  });
  const started = work && change.data;
  const preview = useQuery({
    queryKey: [`${action.path}:preview`, body],
    queryFn: ({ signal }): Promise<Outcome> => request({ validateOnly: true }, signal),
    enabled: ({ state }) => {
      const isPinned = work?.pin !== undefined && state.status !== "pending";
      return complete && !isPinned && !change.isPending && !started;
    },
    gcTime: 0,
  });
  useEffect(() => dialog.current?.showModal(), []);
  const set = (field: string, value: Value) => {
    setValues({ ...values, [field]: value });
    setRequestId(randomId());
    setWarning(null);
    change.reset();
  };
  const submit = (event: SyntheticEvent) => {
    event.preventDefault();
    change.mutate(preview.data && work?.pin?.(preview.data));
  };
  const error = change.error ?? preview.error;
  const problem = mistake ?? (error && inWords(error.message));
  const unknown = change.error instanceof ApiError && ["UNREACHABLE", "OUTCOME_UNKNOWN"].includes(change.error.reason);
  const busy = change.isPending;
  const command = list([commandOf(action, values), !change.isIdle && repeatFlags(requestId, change.variables)], " ");
  return (
    <dialog
      ref={dialog}
      aria-labelledby="action"
      closedby={busy ? "none" : "closerequest"}
      onClose={() => opened.set({ action: undefined })}
    >
      <form onSubmit={submit}>
        <h2 id="action">{action.title}</h2>
        {!started &&
          action.inputs?.map(({ field, label, initial, optional }) =>
            typeof initial === "string" ? (
              <label key={field} className="field">
                {label}
                <input maxLength={256} readOnly={busy} onChange={(e) => set(field, e.target.value)} />
              </label>
            ) : typeof initial === "number" ? (
              <label key={field} className="field">
                {label}
                <input
                  type="number"
                  min={0}
                  required={!optional}
                  readOnly={busy}
                  defaultValue={Number.isNaN(initial) ? "" : initial}
                  onChange={(e) => set(field, e.target.valueAsNumber)}
                />
              </label>
            ) : (
              <label key={field}>
                <input type="checkbox" disabled={busy} onChange={(e) => set(field, e.target.checked)} /> {label}
              </label>
            ),
          )}
        <div className="outcome" aria-live="polite">
          {started ? (
            <Following work={work} started={started} requestId={requestId} />
          ) : busy ? (
            <p className="joining">The request is under way.</p>
          ) : problem ? (
            <div className="failing">
              <p>
                <Text>{capital(problem)}</Text>
              </p>
              {unknown && (
                <p>The change may have been made. Trying again, here or with this command, makes it only once.</p>
              )}
            </div>
          ) : (
            complete &&
            (preview.data ? <Preview action={action} of={preview.data} /> : <p className="muted">Making a dry run</p>)
          )}
          {offer && (
            <p>
              {offer.text}{" "}
              <button type="button" disabled={busy} onClick={() => opened.set({ action: offer.action })}>
                Keep it for a time
              </button>
            </p>
          )}
          {warning && <Reported of={{ lines: [], warnings: [warning] }} />}
        </div>
        {complete && !started && <Command>{command}</Command>}
        <div className="buttons">
          {!started && (
            <button
              type="submit"
              className="primary"
              disabled={offline || busy || !complete || !(preview.isSuccess || unknown)}
            >
              {action.label}
            </button>
          )}
          <button type="button" className="plain" disabled={busy} onClick={() => dialog.current?.close()}>
            Close
          </button>
        </div>
      </form>
    </dialog>
  );
}

const shownVictims = 8;

/** Preview tells what the dry run has returned: an activity, a group with its refresh, or a host with its drain. */
function Preview({ action, of }: { action: Action; of: Outcome }) {
  if (action.work) return <Reported of={action.work.describe(of)} />;
  if (action.effect) return <Reported of={{ lines: [action.effect], warnings: of.drain?.blockers }} />;
  if (action.describe) return <p>{action.describe(of)}</p>;
  const { refresh, victims = [], notes = [], fromCapacity: from = 0, toCapacity: to = 0 } = of;
  if (refresh) {
    return (
      <p>{`Replaces ${count(refresh.remaining ?? 0, "instance")} by ${version(refresh.target)}. It starts with: ${words(refresh.state)}.`}</p>
    );
  }
  return (
    <>
      <p>
        {from === to ? `Desired capacity stays ${to}.` : `Desired capacity goes from ${from} to ${to}.`}
        {of.kind === "SCALE_OUT" && of.count ? ` Launches ${count(of.count, "instance")}.` : ""}
      </p>
      {victims.slice(0, shownVictims).map((victim) => (
        <p key={victim.instance}>
          Removes <code>{last(victim.instance)}</code>: <Text>{victim.why}</Text>
        </p>
      ))}
      {victims.length > shownVictims && <p>And {(of.count ?? victims.length) - shownVictims} more.</p>}
      {notes.map((note) => (
        <p key={note}>{capital(note)}</p>
      ))}
    </>
  );
}
