import { useResource } from "../api/queries";
import type { Explanation, Finding, Group } from "../api/types";
import { troublesOf, useTroubles } from "../group/troubles";
import { State, States } from "../parts/basics";
import { Text } from "../parts/text";
import { groupStates, readinessPath, type Shown, verdictOf } from "../states";

function healthOf(g: Group, explanation: Explanation, findings: Finding[]): Shown & { reason?: string } {
  const verdict = verdictOf(explanation);
  if (explanation.readiness?.state !== "READY") return verdict;
  const [trouble] = troublesOf(g, findings);
  if (trouble) return trouble;
  if (g.desiredCapacity) return verdict;
  return { ...verdict, tone: "resting", text: g.rollout?.preDeploy?.ownCommand ? "runs once" : "no instances" };
}

/** Health asks for the explanation, because the counts show neither a silent host nor a loop of crashes. */
export function Health({ of: g }: { of: Group }) {
  const { data, isError } = useResource<Explanation>(readinessPath(g, { applied: "true" }), 5_000);
  const troubles = useTroubles();
  if (isError || troubles.isError) return <State tone="resting" text="unknown" />;
  if (!data || !troubles.data) return null;
  const { reason, ...state } = healthOf(g, data, troubles.data);
  return (
    <>
      <States all={[state, ...groupStates(g)]} />
      <div className="below">
        <Text>{reason}</Text>
      </div>
    </>
  );
}
