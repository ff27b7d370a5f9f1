package docker

import (
	"context"
	"encoding/json"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asctl/as/internal/providers"
)

// probeAfter is how long restic may be idle before a second one asks whether the repository responds.
const probeAfter = 5 * time.Second

// resticScript writes its pid to the file $1, and becomes restic. It puts the credentials that must be files into
// memory. Commands that restic starts have its input as descriptor 3. Its S3 client would repeat each request
// silently for half a minute before restic reports a failure. It needs two attempts to find a bucket's region.
const resticScript = `set -e
echo $$ >"$1"
shift
decode() (
	umask 077
	echo "$2" | base64 -d >"/dev/shm/$1.$$" || { echo "Fatal: the credential $1 is not in base64" >&2; exit 1; }
)
if [ -n "$SSH_PRIVATE_KEY" ]; then
	decode SSH_PRIVATE_KEY "$SSH_PRIVATE_KEY"
	decode SSH_KNOWN_HOSTS "$SSH_KNOWN_HOSTS"
	files="-i /dev/shm/SSH_PRIVATE_KEY.$$ -o UserKnownHostsFile=/dev/shm/SSH_KNOWN_HOSTS.$$"
	set -- -o "sftp.args=$files -o BatchMode=yes -o StrictHostKeyChecking=yes" "$@"
fi
if [ -n "$CA_CERTIFICATE" ]; then
	decode CA_CERTIFICATE "$CA_CERTIFICATE"
	set -- --cacert "/dev/shm/CA_CERTIFICATE.$$" "$@"
fi
exec restic -o s3.retries=2 "$@" 3<&0`

// resticRun is one command of restic.
type resticRun struct {
	args []string
	// output gets all that the command prints, which must take no lock. Without it, that is read as reports.
	output io.Writer
	// input is called once the command of --stdin-from-command has printed inputWanted.
	input    func(context.Context, io.Writer) error
	log      func(line string) // may be nil
	progress func(bytes int64) // may be nil
	// allowsVanished accepts a snapshot that lacks files which were removed meanwhile.
	allowsVanished bool
}

// resticReport is a line that restic prints with --json.
type resticReport struct {
	Type    string `json:"message_type"`
	Message string
	Error   struct{ Message string }

	BytesDone      int64  `json:"bytes_done"`
	BytesRestored  int64  `json:"bytes_restored"`
	BytesProcessed int64  `json:"total_bytes_processed"`
	BytesAdded     int64  `json:"data_added_packed"`
	SnapshotID     string `json:"snapshot_id"`
}

// resticResult is what a run has reported.
type resticResult struct {
	summary resticReport
	ignored []string // its messages about snapshots that it could not read or change
}

func (c *resticContainer) command(pidFile string, args ...string) pipedCommand {
	own := []string{
		"RESTIC_REPOSITORY=" + c.settings.Location, "RESTIC_PASSWORD=" + c.settings.Password,
		"RESTIC_CACHE_DIR=" + cachePath, "RESTIC_PROGRESS_FPS=1", "TZ=UTC",
	}
	credentials := slices.DeleteFunc(slices.Clone(c.settings.Credentials), func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return anyHasPrefix(own, name+"=")
	})
	var options []string
	for _, option := range c.settings.Options {
		options = append(options, "--option="+option)
	}
	return pipedCommand{
		container: c.name, args: slices.Concat([]string{"sh", "-c", resticScript, "sh", pidFile}, options, args),
		env: slices.Concat(credentials, own), stdout: io.Discard, stderr: io.Discard,
	}
}

// run runs restic once. After an error other than restic's own, it may run on until the container ends.
func (c *resticContainer) run(ctx context.Context, run resticRun) (result resticResult, _ error) {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watching.Go(func() { cancel(c.awaitSilence(ctx)) })
	watching.Go(func() { c.probeWhileIdle(ctx) })

	messages := newResticMessages(c.repository, run.log, cancel)
	stderr := &lineWriter{each: messages.read}
	command := c.command("/dev/shm/pid", run.args...)
	command.stderr = stderr
	command.stdout = &lineWriter{each: func(text string) { result.read(text, run.progress) }}
	if run.input != nil {
		command.input = func(ctx context.Context, to io.Writer) error {
			select {
			case <-messages.wantsInput:
				return run.input(ctx, to)
			case <-ctx.Done():
				return nil
			}
		}
	}
	execute := c.engine.runPiped
	if run.output != nil {
		command.stdout = run.output
		execute = c.engine.runWhole
	}
	code, err := execute(ctx, command)
	stderr.flush()
	result.ignored = messages.ignored
	switch {
	case ctx.Err() != nil:
		return result, context.Cause(ctx)
	case err != nil:
		return result, err
	}
	if code == 0 {
		c.hasResponded.Store(true)
	}
	return result, messages.outcome(code, run.allowsVanished)
}

func (r *resticResult) read(text string, progress func(bytes int64)) {
	var report resticReport
	if json.Unmarshal([]byte(text), &report) != nil {
		return
	}
	if report.Type == "summary" {
		r.summary = report
	}
	if bytes := max(report.BytesDone, report.BytesRestored, report.BytesProcessed); bytes > 0 && progress != nil {
		progress(bytes)
	}
}

// awaitIdle returns true when there has been no activity for that long, and false when ctx ends.
func (c *resticContainer) awaitIdle(ctx context.Context, length func() time.Duration) bool {
	seen := c.activity.Load()
	since := time.Now()
	for time.Since(since) < length() {
		if providers.Pause(ctx, heartbeatInterval/4) != nil {
			return false
		}
		if now := c.activity.Load(); now != seen {
			seen = now
			since = time.Now()
		}
	}
	return true
}

// awaitSilence waits longer than holdLease does, so that a silent host is not taken for a silent repository.
func (c *resticContainer) awaitSilence(ctx context.Context) error {
	timeout := func() time.Duration { return max(silenceTimeout+2*heartbeatInterval, c.outageTimeout()) }
	if !c.awaitIdle(ctx, timeout) {
		return nil
	}
	return providers.Errorf(providers.Failed, "host %s: %s: it has not responded for %s", c.host, unreachable, timeout())
}

// probeWhileIdle tells a restic that computes, or waits for a dump, from one that waits for the repository.
func (c *resticContainer) probeWhileIdle(ctx context.Context) {
	for c.awaitIdle(ctx, func() time.Duration { return probeAfter }) {
		code, err := c.engine.runPiped(ctx, c.command("/dev/null", "cat", "config", "--no-lock", "--no-cache"))
		if err == nil && code == 0 {
			c.activity.Add(1)
		}
	}
}
