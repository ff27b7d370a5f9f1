import type { UseQueryResult } from "@tanstack/react-query";
import { Fragment, type ReactNode, useEffect, useState } from "react";
import { Link } from "wouter";
import { isGone } from "../api/queries";
import { link, onNode } from "../api/request";
import { Store, useStore } from "../api/store";
import type { Condition } from "../api/types";
import { capital, exactTime, last, relative, words } from "../format";
import { pageOf } from "../routes";
import type { Shown } from "../states";
import { Text } from "./text";

export const clock = new Store({ now: Date.now() });
setInterval(() => document.hidden || clock.set({ now: Date.now() }), 1_000);

/** Time shows a time of the node relative to now, and exactly on hover. */
export function Time({ at }: { at?: string | number }) {
  const date = new Date(at ?? Number.NaN);
  const text = useStore(clock, ({ now }) => relative(date.getTime(), onNode(now)));
  if (!at) return null;
  return (
    <time dateTime={date.toISOString()} title={exactTime(at)}>
      {text}
    </time>
  );
}

export function State({ tone, text }: Shown) {
  return <span className={tone}>{text}</span>;
}

export function States({ all }: { all: Shown[] }) {
  return all.map((state, n) => (
    <Fragment key={state.text}>
      {n > 0 && ", "}
      <State {...state} />
    </Fragment>
  ));
}

/** Headline is the sentence that a page opens with. */
export function Headline({ title, children }: { title: string; children: ReactNode }) {
  useEffect(() => {
    document.title = `${title} · AS`;
  }, [title]);
  return <h1>{children || title}</h1>;
}

export function Section({ title, aside, children }: { title: string; aside?: ReactNode; children: ReactNode }) {
  return (
    <section>
      <div className="heading">
        <h2>{title}</h2>
        {aside}
      </div>
      {children}
    </section>
  );
}

/** Facts lists the values that are there. */
export function Facts({ of }: { of: Record<string, ReactNode> }) {
  return (
    <dl className="facts">
      {Object.entries(of).map(
        ([name, value]) =>
          (value || value === 0) && (
            <Fragment key={name}>
              <dt>{name}</dt>
              <dd>{value}</dd>
            </Fragment>
          ),
      )}
    </dl>
  );
}

/** Name shows the id of a resource, as a link if it has a page. */
export function Name({ of }: { of?: string }) {
  const page = pageOf(of);
  const id = <code>{last(of)}</code>;
  return page ? <Link href={page}>{id}</Link> : id;
}

export function Command({ children }: { children: string }) {
  const [copied, setCopied] = useState("");
  // Pages without TLS have no clipboard, except on localhost. A click selects the whole command there.
  const copy = () => navigator.clipboard.writeText(children).then(() => setCopied(children));
  return (
    <p className="command">
      <code>{children}</code>
      {navigator.clipboard && (
        <button type="button" className="plain" onClick={copy}>
          {copied === children ? "Copied" : "Copy"}
        </button>
      )}
    </p>
  );
}

export function Conditions({ of = [] }: { of?: Condition[] }) {
  return of.map((c) => (
    <p key={`${c.type} ${c.reason} ${c.message}`} className="prose">
      <span className="waiting">{capital(words(c.type))}:</span> <Text>{c.message}</Text>{" "}
      <span className="muted">
        <Time at={c.time} />
      </span>
    </p>
  ));
}

/** Data shows the data of a query. An error takes its place, or stands above it with its age. */
export function Data<T>({ of, children }: { of: UseQueryResult<T>; children: (data: T) => ReactNode }) {
  // If the node is down, the banner tells, unless this data is clearly older than it says.
  const covered = useStore(link, (l) => !l.reachable && of.dataUpdatedAt > l.currentAt - 20_000);
  const data = isGone(of) ? undefined : of.data;
  const hasData = data !== undefined;
  return (
    <>
      {of.error && !(covered && hasData) && (
        <p className="error" role="alert">
          {capital(of.error.message)}
          {hasData && (
            <span className="muted">
              {" "}
              (last read <Time at={onNode(of.dataUpdatedAt)} />)
            </span>
          )}
        </p>
      )}
      {hasData ? children(data) : !of.error && <p className="muted">Loading</p>}
    </>
  );
}
