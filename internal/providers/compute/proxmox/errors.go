package proxmox

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/providers/compute/cloud"
)

// The server has no codes for its errors, and most have status 500.
var (
	missingRight = regexp.MustCompile(`Permission check failed \((\S+), ([^)]+)\)`)
	noSpace      = regexp.MustCompile(`(?i)no space left|out of space|insufficient free|enough free space|quota exceeded|reached threshold`)
	// busy also matches what is said of a machine that has just been migrated.
	busy       = regexp.MustCompile(`can't lock file|lock request timeout|is locked|checksum mis|no quorum|\.conf' does not exist`)
	nodeInPath = regexp.MustCompile(`^/nodes/([^/]+)`)
)

const (
	// statusNotForwarded is the status of a request for another node that cannot be reached.
	statusNotForwarded = 595
	// statusForwardBroken is that of one whose handshake or response has failed. A change may have arrived.
	statusForwardBroken = 596
	// outagePause is the time between attempts while a node or a machine is out of reach.
	outagePause = 10 * time.Second
)

// refusal returns the error for a response.
func refusal(r request, status int, reason string) error {
	right := missingRight.FindStringSubmatch(reason)
	node := nodeInPath.FindStringSubmatch(r.path)
	isCertain := r.method != http.MethodGet || busy.MatchString(reason)
	isBrokenRead := status == statusForwardBroken && r.method == http.MethodGet
	switch {
	case status == http.StatusUnauthorized:
		return providers.Errorf(providers.Unauthorized, "%s: %s", phrase.TokenRefused, reason)
	case right != nil:
		return lacksRight(right[2], right[1])
	case status == statusNotForwarded && node != nil, isBrokenRead && node != nil:
		return nodeIsSilent(node[1])
	case status == http.StatusInternalServerError && isCertain:
		return failure(reason)
	}
	return cloud.StatusError(status, reason)
}

// failure returns the error for a change that has failed, in its response or in its task.
func failure(reason string) error {
	if right := missingRight.FindStringSubmatch(reason); right != nil {
		return lacksRight(right[2], right[1])
	}
	hasNotBegun := strings.Contains(reason, "got no worker upid") // a signal has interrupted the start of its task
	if hasNotBegun || busy.MatchString(reason) {
		return tryLater(time.Second, "%s", reason)
	}
	return providers.Errorf(providers.Failed, "%s", reason)
}

// incidental is the failure of a launch that a refresh does not hold against its version.
type incidental struct{ error }

func (e incidental) Unwrap() []error { return []error{e.error, providers.ErrIncidental} }

// mishap returns a failure that concerns only one instance.
func mishap(format string, args ...any) error {
	return incidental{providers.Errorf(providers.Failed, format, args...)}
}

func lacksRight(right, path string) error {
	return providers.Errorf(providers.Unauthorized, phrase.RightMissing, right, path)
}

// nodeIsSilent is not Unavailable, which would hold back the calls about other nodes.
func nodeIsSilent(node string) error { return tryLater(outagePause, phrase.NodeIsSilent, node) }

// tryLater returns an error after which the call is repeated.
func tryLater(pause time.Duration, format string, args ...any) *providers.Error {
	err := providers.Errorf(providers.Throttled, format, args...)
	err.RetryAfter = pause
	return err
}

// blameStorage turns a lack of space into one of capacity, and returns other errors as they are.
func blameStorage(err error, storage, node string) error {
	if err != nil && noSpace.MatchString(err.Error()) {
		return providers.Errorf(providers.OutOfCapacity, phrase.StorageFull+": %w", storage, node, err)
	}
	return err
}

func says(err error, words string) bool { return err != nil && strings.Contains(err.Error(), words) }

func hasClass(err error, classes ...providers.Class) bool {
	return err != nil && slices.Contains(classes, providers.ClassOf(err))
}
