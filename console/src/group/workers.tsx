import { useList } from "../api/queries";
import type { Group, Instance, Rule } from "../api/types";
import { count, last, list, number, version } from "../format";
import { Data, Headline, Name, Section, State } from "../parts/basics";
import { FindingList } from "../parts/findings";
import { type Column, Pager, Table } from "../parts/table";
import { Text } from "../parts/text";
import { useParams } from "../routes";
import { instanceState } from "../states";
import { Backlog } from "./backlog";
import { CheckBusy, Work } from "./busy";
import { HookJobs } from "./jobs";
import { inputsOf } from "./series";
import { useTroubles } from "./troubles";

/** useBacklogRules returns the rules by which a group follows a queue. One that follows its pool is a web tier's. */
export function useBacklogRules(group: string, every?: number): Rule[] {
  const rules = useList<Rule>(`${group}/rules`, {}, every).data?.rows ?? [];
  const mayBeQueue = ({ source = "" }) => !["balancer", "provider", "group"].includes(source);
  return rules.filter((rule) => rule.load && rule.enabled !== false && inputsOf(rule.load.metric).some(mayBeQueue));
}

function sentence(group: Group, rules: Rule[]): string {
  const backlogs = rules.map(({ name, status }) => {
    const isKnown = status?.value !== undefined && status.state !== "BLIND";
    const size = isKnown ? `a backlog of ${number(status.value)}` : "an unknown backlog";
    return rules.length > 1 ? `${size} in ${last(name)}` : size;
  });
  const workers = `${last(group.name)} has ${count(group.counts?.inService ?? 0, "instance")} in service`;
  return list([workers, list(backlogs, " and ")], " for ");
}

const stateOf = (i: Instance) => <State {...instanceState(i)} />;

const columns: Column<Instance>[] = [
  { title: "Instance", main: true, width: 190, cell: (i) => <Name of={i.name} />, summary: stateOf },
  { title: "State", width: 150, cell: stateOf },
  { title: "Version", width: 200, cell: (i) => <code>{version(i.configuration)}</code> },
  { title: "Last answer", main: true, cell: (i) => (i.busy || i.finishing ? <Work of={i} /> : "not asked") },
];

function WhoIsBusy({ group }: { group: string }) {
  const instances = useList<Instance>(`${group}/instances`, { pageToken: useParams().get("page") }, 5_000);
  return (
    <Section title="Who is busy" aside={<CheckBusy group={group} />}>
      <p className="below">AS asks by itself only while an instance is to leave, so an answer may be old.</p>
      <Data of={instances}>
        {(page) =>
          page.rows.length > 0 ? (
            <>
              <Table label="Who is busy" columns={columns} rows={page.rows} name={(i) => last(i.name)} wraps />
              <Pager of={page} />
            </>
          ) : (
            <p className="empty">The group has no instances.</p>
          )
        }
      </Data>
    </Section>
  );
}

export function Workers({ group }: { group: Group }) {
  const name = group.name ?? "";
  const rules = useBacklogRules(name, 5_000);
  const troubles = useTroubles(group);
  return (
    <>
      <Headline title={`Work of ${last(name)}`}>{sentence(group, rules)}</Headline>
      <Data of={troubles}>{(rows) => <FindingList of={{ rows, next: "" }} />}</Data>
      {rules.map((rule) => (
        <p key={rule.name} className="prose">
          Rule <Name of={rule.name} />
          {rule.mode === "OBSERVE" && " only observes, and changes no size"}:{" "}
          <Text>{rule.status?.reason || "not evaluated yet"}</Text>
        </p>
      ))}
      {rules.length > 0 && <Backlog group={group} rules={rules} />}
      {group.busyCheck ? (
        <WhoIsBusy group={name} />
      ) : (
        <p className="empty">The group has no busy check, so AS does not know who is busy.</p>
      )}
      <HookJobs group={name} />
    </>
  );
}
