import { Link } from "wouter";
import { type Page, useList } from "../api/queries";
import type { Finding } from "../api/types";
import { capital, last, words } from "../format";
import { groupTitle, pageOf, useParams } from "../routes";
import { Command, Data, State, Time } from "./basics";
import { Pager } from "./table";
import { Text } from "./text";

const firstFindings = 3;

/** useFindings gets a page of the findings of a namespace, or of all. The most severe come first. */
export function useFindings(namespace: string, filter = "", pageToken = "") {
  return useList<Finding>(`namespaces/${encodeURIComponent(namespace || "-")}/findings`, { filter, pageToken }, 5_000);
}

/** Findings shows the first few findings that pass a filter of the API, and on request all their pages. */
export function Findings({ namespace, filter }: { namespace: string; filter?: string }) {
  const findings = useFindings(namespace, filter, useParams().get("findingsPage"));
  return <Data of={findings}>{(page) => <FindingList of={page} />}</Data>;
}

export function FindingList({ of: page }: { of: Page<Finding> }) {
  const params = useParams();
  const expanded = params.get("findings") === "all";
  const more = (page.total ?? page.rows.length) - firstFindings;
  return (
    <>
      {page.rows.length > 0 && (
        <ul className="findings" aria-label="Findings">
          {(expanded ? page.rows : page.rows.slice(0, firstFindings)).map((f) => (
            <FindingItem key={`${f.kind} ${f.resource} ${f.problem}`} of={f} />
          ))}
        </ul>
      )}
      {expanded && <Pager of={page} parameter="findingsPage" label="Pages of findings" />}
      {more > 0 && (
        <Link href={params.to({ findings: expanded ? undefined : "all", findingsPage: undefined })}>
          {expanded ? "Show fewer findings" : `Show ${more.toLocaleString("en")} more`}
        </Link>
      )}
    </>
  );
}

function FindingItem({ of: f }: { of: Finding }) {
  const page = pageOf(f.resource) ?? pageOf(f.group);
  const subject = f.group
    ? groupTitle(f.group)
    : f.resource?.startsWith("hosts/")
      ? f.resource.slice("hosts/".length)
      : last(f.resource);
  return (
    <li>
      <div className="subject">
        {page ? <Link href={page}>{subject}</Link> : subject !== "-" && <span>{subject}</span>}
        <span className="muted">
          <State
            tone={f.severity === "ERROR" ? "failing" : f.severity === "WARNING" ? "waiting" : "resting"}
            text={capital(words(f.severity))}
          />
          {f.since && " · "}
          <Time at={f.since} />
        </span>
      </div>
      <div>
        <p>
          <Text>{f.problem}</Text>
        </p>
        {f.command && <Command>{f.command}</Command>}
      </div>
      <p className="cause">
        <Text>{`${f.cause ?? ""} ${f.next ?? ""} ${f.advice ?? ""}`}</Text>
      </p>
    </li>
  );
}
