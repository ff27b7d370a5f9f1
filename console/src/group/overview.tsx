import { Link } from "wouter";
import { useList, useResource } from "../api/queries";
import { onNode } from "../api/request";
import type { Activity, Explanation, Group } from "../api/types";
import { hostnames, hourly, last, list, version } from "../format";
import { Data, Facts, Headline, Section, States } from "../parts/basics";
import { Why } from "../parts/explanation";
import { Strip } from "../parts/strip";
import { Text } from "../parts/text";
import { pageOf } from "../routes";
import { boundsOf, groupStates } from "../states";
import { ActivityTable } from "./activities";
import { Chart } from "./chart";
import { useImage } from "./image";
import { RefreshSection } from "./refresh";
import { Traffic } from "./traffic";
import { troublesOf, useTroubles } from "./troubles";

const recent = 3_600_000;

export function Overview({ group }: { group: Group }) {
  const explanation = useResource<Explanation>(`${group.name}:explain`, 5_000);
  const activities = useList<Activity>(`${group.name}/activities`, { pageSize: 10 });
  const troubles = troublesOf(group, useTroubles(group).data);
  const { refresh, cost } = group;
  const { min, max } = boundsOf(group);
  const price = cost && list([cost.unpricedMachines && "at least", hourly(cost.hourly, cost.currency)], " ");
  const facts = list([`min ${min}`, `max ${max}`, version(group.launchConfiguration), price]);
  const image = useImage(group.name, group.launchConfiguration);
  const refreshIsNews =
    refresh && (!refresh.endTime || refresh.state !== "SUCCESSFUL" || onNode() - Date.parse(refresh.endTime) < recent);
  return (
    <>
      <Headline title={last(group.name)}>{explanation.data && <Text>{explanation.data.summary}</Text>}</Headline>
      <div className="capacity">
        <Strip of={group} large />
        <p className="muted">
          <States all={[{ tone: "resting", text: facts }, ...troubles, ...groupStates(group)]} />
        </p>
        {group.balancers?.length ? <Traffic group={group.name ?? ""} /> : null}
        <Facts
          of={{
            Image: image && <code>{image}</code>,
            "Image digest": group.imageDigest && <code>{group.imageDigest}</code>,
            "Host names": list(hostnames(group)),
          }}
        />
      </div>
      {refreshIsNews && <RefreshSection group={group} refresh={refresh} />}
      <div className="overview">
        <Section title="Why">
          <Data of={explanation}>{(e) => <Why of={e} />}</Data>
        </Section>
        <Chart group={group} newest={activities.data?.rows ?? []} />
      </div>
      {refresh && !refreshIsNews && <RefreshSection group={group} refresh={refresh} />}
      <Section title="Last activities" aside={<Link href={`${pageOf(group.name)}/activities`}>All activities</Link>}>
        <Data of={activities}>
          {({ rows }) =>
            rows.length > 0 ? (
              <ActivityTable rows={rows} href={(a) => pageOf(a.name) ?? ""} />
            ) : (
              <p className="empty">No activities yet.</p>
            )
          }
        </Data>
      </Section>
    </>
  );
}
