import { useQuery } from "@tanstack/react-query";
import { polling } from "../api/queries";
import { read } from "../api/request";
import { inTurn } from "../api/turns";
import type { Configuration, Group } from "../api/types";
import { imageChange, last } from "../format";
import { useOnScreen } from "../parts/on-screen";
import { scopeOf } from "../routes";

type Version = { name?: string; version?: number };

/** A version never changes, but its configuration may be deleted and created again. */
const maxAge = 60_000;

/** useImage returns the image of a version in the owner's namespace: "" if there is none, "?" if it cannot be read. */
export function useImage(owner: string | undefined, v: Version | undefined, enabled = true): string {
  const path = `namespaces/${scopeOf(owner).namespace}/configurations/${last(v?.name)}/versions`;
  const { data, isError } = useQuery({
    queryKey: [path, "image", v?.version],
    queryFn: async ({ signal }) => {
      const params = { filter: `version = ${v?.version}` };
      const { versions } = await inTurn(signal, () => read<{ versions?: Configuration[] }>(path, params, signal));
      return versions?.[0] ? (versions[0].image ?? "") : "?";
    },
    enabled: enabled && Boolean(v?.name),
    staleTime: maxAge,
    refetchInterval: polling(maxAge),
  });
  return data ?? (isError ? "?" : "");
}

/** Image shows in a table the image of a version, or the change to it. The registry and the path appear on hover. */
export function Image({ owner, from, of }: { owner?: string; from?: Version; of?: Version }) {
  const [ref, onScreen] = useOnScreen();
  const before = useImage(owner, from, onScreen);
  const after = useImage(owner, of, onScreen);
  return (
    <code ref={ref} title={imageChange(before, after)}>
      {imageChange(last(before), last(after))}
    </code>
  );
}

/** GroupImage shows the image that a group launches or, during a refresh, the one that leaves and the one that comes. */
export function GroupImage({ of: { name, refresh: r, launchConfiguration } }: { of: Group }) {
  if (!r || r.endTime) return <Image owner={name} of={launchConfiguration} />;
  if (r.state === "ROLLING_BACK") return <Image owner={name} from={r.target} of={r.source} />;
  return <Image owner={name} from={r.source} of={r.target} />;
}
