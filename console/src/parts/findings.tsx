import { Link } from "wouter";
import type { Finding } from "../api/types";
import { capital, last, words } from "../format";
import { groupTitle, pageOf, useParams } from "../routes";
import { Command, State, Time } from "./basics";
import { Text } from "./text";

const firstFindings = 3;

export function Findings({ all }: { all: Finding[] }) {
  const params = useParams();
  const expanded = params.get("findings") === "all";
  if (all.length === 0) return null;
  return (
    <>
      <ul className="findings" aria-label="Findings">
        {(expanded ? all : all.slice(0, firstFindings)).map((f) => (
          <FindingItem key={`${f.kind} ${f.resource} ${f.problem}`} of={f} />
        ))}
      </ul>
      {all.length > firstFindings && (
        <Link href={params.to({ findings: expanded ? undefined : "all" })}>
          {expanded ? "Show fewer findings" : `Show ${all.length - firstFindings} more`}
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
