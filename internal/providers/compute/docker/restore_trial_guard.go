package docker

import (
	"context"
	"fmt"
	"io"
	"sync"
)

// guardScript ends its container when the heartbeats end, or when the file system of $1 has only half of the reserve
// left. It prints nothing, so a node that is gone cannot block it. From inside, process 1 takes only signals that it
// handles. dash cannot read with a timeout.
const guardScript = `exec >/dev/null 2>&1
path=$1 reserve=$2
lease="while read -r -t $3 line; do :; done"
end() { kill -9 -1; kill 1; exit; }
while sleep 0.1; do
	report=$(stat -f -c '%S %b %a' "$path") || continue
	set -- $report
	[ $(($3 * 20)) -ge "$2" ] || [ $(($1 * $3 * 2)) -ge "$reserve" ] || end
done &
if echo | read -r -t 1 line; then
	eval "$lease"
else
	bash -c "$lease" || while read -r line; do :; done
fi
end`

// guardTrial keeps a running container of a trial from filling the disk without the node. The function that it returns
// ends the container's processes.
func (e *engine) guardTrial(ctx context.Context, name, path string) (end func()) {
	ctx, cancel := context.WithCancel(ctx)
	var guarding sync.WaitGroup
	guarding.Go(func() {
		c, _ := e.inspect(ctx, name)
		if c == nil || c.HostConfig.PidMode.IsHost() { // Podman can have that default, and the script kills all that it sees
			return
		}
		_, _ = e.runPiped(ctx, pipedCommand{ // the trial's own commands report a container that runs none
			container: name, stdout: io.Discard, stderr: io.Discard,
			args: []string{"sh", "-c", guardScript, "sh", path, fmt.Sprint(int64(maxDiskReserve)), leaseSeconds},
			input: func(ctx context.Context, to io.Writer) error {
				sendHeartbeats(ctx, to)
				return nil
			},
		})
	})
	return func() {
		cancel()
		guarding.Wait()
	}
}
