import { useMutation } from "@tanstack/react-query";
import { useOffline } from "../actions/dialog";
import { missingRole } from "../actions/permission";
import { useCaller } from "../api/queries";
import { send } from "../api/request";
import { markStale } from "../api/stale";
import type { Instance } from "../api/types";
import { capital, exactTime, words } from "../format";
import { State, Time } from "../parts/basics";
import type { Tone } from "../states";

const tones: Record<string, Tone> = { BUSY: "serving", IDLE: "resting" };

/** Work shows the last answer to the busy check with its age, and how long a finishing instance may still run. */
export function Work({ of: { busy, finishing, killTime } }: { of: Instance }) {
  return (
    <>
      {busy && (
        <p>
          <State tone={tones[busy.state ?? ""] ?? "waiting"} text={words(busy.state)} />{" "}
          <span className="muted">
            <Time at={busy.checkTime} />
            {busy.message && `: ${busy.message}`}
          </span>
        </p>
      )}
      {finishing && <p>finishing{killTime && ` until ${exactTime(killTime)}`}</p>}
    </>
  );
}

/** CheckBusy asks the instances of a group for fresh answers. It changes nothing, so it has no dialog. */
export function CheckBusy({ group }: { group: string }) {
  const missing = missingRole(useCaller().data ?? {}, "EDIT", group);
  const offline = useOffline();
  const check = useMutation({
    mutationFn: async () => (await send(`${group}/instances:checkBusy`, { body: {}, timeout: 60_000 })).json(),
    onSettled: () => markStale((path) => path.startsWith(`${group}/instances`)),
  });
  if (missing) return <p className="below">Asking who is busy needs the role {missing}</p>;
  return (
    <div className="buttons">
      <button type="button" disabled={offline || check.isPending} onClick={() => check.mutate()}>
        Check who is busy
      </button>
      {check.error && (
        <span className="error" role="alert">
          {capital(check.error.message)}
        </span>
      )}
    </div>
  );
}
