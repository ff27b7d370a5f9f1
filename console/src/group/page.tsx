import { Link } from "wouter";
import { Buttons } from "../actions/dialog";
import { groupActions } from "../actions/group";
import { isGone, useList, useResource } from "../api/queries";
import type { Group, Rule } from "../api/types";
import { last } from "../format";
import { Data, Headline } from "../parts/basics";
import { projectOf, projectPageOf } from "../project/services";
import { pageOf, scopeOf } from "../routes";
import { Activities } from "./activities";
import { Cost } from "./cost";
import { Definition } from "./definition";
import { Instances } from "./instances";
import { Jobs } from "./jobs";
import { Overview } from "./overview";
import { Requests } from "./requests";
import { useBacklogRules, Workers } from "./workers";

const tabs = [
  { path: "", title: "Overview", Content: Overview },
  { path: "work", title: "Work", Content: Workers },
  { path: "instances", title: "Instances", Content: Instances },
  { path: "activities", title: "Activities", Content: Activities },
  { path: "requests", title: "Requests", Content: Requests },
  { path: "jobs", title: "Jobs", Content: Jobs },
  { path: "cost", title: "Cost", Content: Cost },
  { path: "definition", title: "Definition", Content: Definition },
];

export function GroupPage({ name, tab = "" }: { name: string; tab?: string }) {
  const group = useResource<Group>(name);
  const rules = useList<Rule>(`${name}/rules`);
  const { Content = Overview } = tabs.find((t) => t.path === tab) ?? {};
  const hasBacklog = useBacklogRules(name).length > 0;
  const showsWork = hasBacklog || group.data?.busyCheck || group.data?.singleUse || tab === "work";
  const shown = tabs.filter((t) => t.path !== "work" || showsWork);
  return (
    <>
      <div className="group-bar">
        <span>
          <span className="muted">{scopeOf(name).namespace} / </span>
          <strong>{last(name)}</strong>
        </span>
        <nav className="choices" aria-label="Group">
          {shown.map(({ path, title }) => (
            <Link key={path} href={`${pageOf(name)}${path && `/${path}`}`} aria-current={path === tab || undefined}>
              {title}
            </Link>
          ))}
          <Link href={`/events?group=${scopeOf(name).namespace}/${last(name)}`}>Events</Link>
          {group.data && projectOf(group.data) && <Link href={projectPageOf(group.data)}>Project</Link>}
        </nav>
        {group.data && !isGone(group) && <Buttons of={groupActions(group.data, rules.data?.rows)} />}
      </div>
      {!group.data && group.error && <Headline title={last(name)}>The group cannot be shown</Headline>}
      {group.data && isGone(group) && <Headline title={last(name)}>The group was deleted</Headline>}
      <Data of={group}>{(g) => <Content group={g} />}</Data>
    </>
  );
}
