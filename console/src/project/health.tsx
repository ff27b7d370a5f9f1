import { useResource } from "../api/queries";
import type { Explanation, Group } from "../api/types";
import { State, States } from "../parts/basics";
import { Text } from "../parts/text";
import { groupStates, obstacleOf, type Shown } from "../states";

function healthOf(g: Group, explanation: Explanation): Shown & { reason?: string } {
  const { failure, waitReason } = g.preDeployStatus ?? {};
  if (failure) return { tone: "failing", text: "job failed", reason: failure };
  if (waitReason) return { tone: "waiting", text: "waits for its job", reason: waitReason };
  const obstacle = obstacleOf(g, explanation);
  if (obstacle) return { tone: "failing", text: "not ready", reason: obstacle };
  if (!g.desiredCapacity)
    return { tone: "resting", text: g.rollout?.preDeploy?.ownCommand ? "runs once" : "no instances" };
  // The version has a column of its own.
  const doubt = explanation.readiness?.doubts?.find((d) => d.code !== "OUTDATED");
  return doubt ? { tone: "waiting", text: "running", reason: doubt.reason } : { tone: "serving", text: "healthy" };
}

/** Health asks for the explanation, because the counts show neither a silent host nor a loop of crashes. */
export function Health({ of: g }: { of: Group }) {
  const { data, isError } = useResource<Explanation>(`${g.name}:explain`, 5_000);
  if (isError) return <State tone="resting" text="unknown" />;
  if (!data) return null;
  const { reason, ...state } = healthOf(g, data);
  return (
    <>
      <States all={[state, ...groupStates(g)]} />
      <div className="below">
        <Text>{reason}</Text>
      </div>
    </>
  );
}
