import { useQuery } from "@tanstack/react-query";
import { useLayoutEffect, useRef } from "react";
import { hookActions, instanceActions } from "../actions/actions";
import { Buttons } from "../actions/dialog";
import { useResource } from "../api/queries";
import { ApiError, lines, send } from "../api/request";
import type { Explanation, Instance } from "../api/types";
import { capital, exactTime, last, list, plainOutput, span, version, words } from "../format";
import { Data, Facts, Name, Section, State, Time } from "../parts/basics";
import { Statements } from "../parts/explanation";
import { Panel } from "../parts/panel";
import { Text } from "../parts/text";
import { instanceState, toneOfState } from "../states";
import { useImage } from "./image";

export function InstancePanel({ name }: { name: string }) {
  const instance = useResource<Instance>(name);
  const explanation = useResource<Explanation>(`${name}:explain`, 5_000);
  const image = useImage(name, instance.data?.configuration);
  return (
    <Panel parameter="instance" title={`Instance ${last(name)}`}>
      <Data of={instance}>
        {(i) => (
          <>
            <p className="lead">
              <Text>{explanation.data?.summary}</Text>
            </p>
            <Buttons of={instanceActions(i)} />
            <Facts of={factsOf(i, image)} />
            <Hooks of={i} />
            <Section title="Why">
              <Data of={explanation}>{(e) => <Statements of={e.statements} />}</Data>
            </Section>
            <Section title="Timeline">
              <Waterfall of={i} />
            </Section>
            <Section title="Log">
              <Log name={name} />
            </Section>
          </>
        )}
      </Data>
    </Panel>
  );
}

function factsOf(i: Instance, image: string) {
  const { balancers = [], accessLists = [] } = i.attachments ?? {};
  const addresses = list([
    ...(i.endpoints ?? []).map((e) => e.address),
    ...(i.sharedAddress ? [] : (i.addresses ?? [])),
  ]);
  return {
    State: <State {...instanceState(i)} />,
    Version: i.configuration && <code>{version(i.configuration)}</code>,
    Image: image && <code>{image}</code>,
    "Image digest": i.imageDigest && <code>{i.imageDigest}</code>,
    Zone: i.zone,
    Host: i.host && <Name of={`hosts/${i.provider}/${i.host}`} />,
    Machine: i.machineId && <code>{i.machineId}</code>,
    Addresses: addresses && <code>{addresses}</code>,
    Pools: list(balancers.map((b) => `${b.provider}/${b.pool} (${words(b.state)})`)),
    "Access lists": list(accessLists.map((l) => `${l.provider}/${l.list} (${words(l.state)})`)),
    Protected:
      i.protected &&
      (i.protectionExpireTime ? (
        <>
          ends <Time at={i.protectionExpireTime} />
        </>
      ) : (
        "from scale-in"
      )),
  };
}

function Hooks({ of: i }: { of: Instance }) {
  if (!i.waits?.length) return null;
  return (
    <Section title="Hooks">
      {i.waits.map((wait) => (
        <div key={wait.hook}>
          <p>
            {last(wait.hook)}{" "}
            {wait.endTime ? (
              <>
                ended <Time at={wait.endTime} /> with {words(wait.result)}, by {wait.endedBy}.
              </>
            ) : (
              <>
                <State tone="waiting" text="holds the instance" />. Without a response, it ends{" "}
                <Time at={wait.deadline} /> with {words(wait.defaultResult)}.
              </>
            )}
          </p>
          {!wait.endTime && <Buttons of={hookActions(i, wait.hook ?? "")} />}
        </div>
      ))}
    </Section>
  );
}

const resting = ["IN_SERVICE", "STANDBY", "WARMED"];

/**
 * barsOf returns a bar for each entry of a timeline, in milliseconds. A step's entry is its end, and a state's its start.
 * Time at rest takes no width, or the steps of a launch would vanish beside a week in service.
 */
export function barsOf(timeline: NonNullable<Instance["timeline"]>) {
  const times = timeline.map((entry) => Date.parse(entry.time ?? ""));
  let state: Instance["state"];
  let offset = 0;
  return timeline.map((entry, n) => {
    const [before, at, next] = [times[n - 1], times[n] ?? 0, timeline[n + 1]?.state && times[n + 1]];
    state = entry.state ?? state;
    const took = entry.step ? at - (before ?? at) : next ? next - at : 0;
    const width = resting.includes(state ?? "") ? 0 : took;
    offset += width;
    return { ...entry, tone: toneOfState(state), took, start: offset - width, width };
  });
}

function Waterfall({ of }: { of: Instance }) {
  const bars = barsOf(of.timeline ?? []);
  const total = Math.max(1, ...bars.map((bar) => bar.start + bar.width));
  return (
    <ol className="waterfall">
      {bars.map((bar) => (
        <li
          key={`${bar.time} ${bar.state} ${bar.step}`}
          title={list([bar.time && exactTime(bar.time), bar.message], "\n")}
        >
          <span className={bar.step ? "step" : undefined}>
            {bar.step ? words(bar.step) : capital(words(bar.state))}
          </span>
          <span className="lane">
            <span
              className={bar.tone}
              style={{ left: `${(100 * bar.start) / total}%`, width: `${(100 * bar.width) / total}%` }}
            />
          </span>
          <span className="numeric muted">
            {bar.took > 0 ? span(bar.took / 1000) : bar === bars.at(-1) && <Time at={bar.time} />}
          </span>
        </li>
      ))}
    </ol>
  );
}

/** Log polls, because a second stream would take another of the browser's six connections. */
export function Log({ name }: { name: string }) {
  const log = useQuery({
    queryKey: [`${name}:logs`],
    queryFn: async ({ signal }) => {
      let text = "";
      for await (const part of lines<{ text?: string }>(
        await send(`${name}:logs`, { params: { tailLines: 500 }, signal }),
      ))
        text += part.text ?? "";
      return plainOutput(text);
    },
    refetchInterval: 2_000,
  });
  const box = useRef<HTMLPreElement>(null);
  const follows = useRef(true);
  useLayoutEffect(() => {
    if (box.current && follows.current) box.current.scrollTop = box.current.scrollHeight;
  });
  const onScroll = ({ currentTarget: e }: { currentTarget: HTMLElement }) => {
    follows.current = e.scrollHeight - e.scrollTop - e.clientHeight < 8;
  };
  if (log.error instanceof ApiError && log.error.reason === "NOT_FOUND") {
    return <p className="muted">{capital(log.error.message)}.</p>;
  }
  return (
    <Data of={log}>
      {(text) =>
        text ? (
          // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, which must work by keyboard
          <pre className="log" tabIndex={0} ref={box} onScroll={onScroll}>
            {text}
          </pre>
        ) : (
          <p className="muted">There is no output.</p>
        )
      }
    </Data>
  );
}
