package client

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"sync"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"

	"github.com/asctl/as/internal/sys/version"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ErrOlderNodes is the cause of a refusal that an upgrade of the cluster ends.
var ErrOlderNodes = errors.New("the cluster is older than this asctl")

// admission caches whether asctl may send changes to the cluster. It may not while a node of an older release leads.
type admission struct {
	mu        sync.Mutex
	isDecided bool
	refusal   error
}

// withoutStatus are the permissions that instances, executors and writers of metrics have. These callers may not read
// the cluster's status, so each question would be a denied call in the audit log. And their reports must go on during an upgrade.
var withoutStatus = []pb.Permission{pb.Permission_REPORT_INSTANCE, pb.Permission_EXECUTE, pb.Permission_WRITE_METRICS}

// admit is called before each change. It applies AdmitChanges, except to the methods of withoutStatus.
func (c *Cluster) admit(ctx context.Context, method string) error {
	if d := methods()[path.Base(method)]; d != nil {
		permission, _ := proto.GetExtension(d.Options(), pb.E_Permission).(pb.Permission)
		isRemoval := d.Name() == "RemoveInstances" // an older node would drop its deadline, and remove without one
		if slices.Contains(withoutStatus, permission) && !isRemoval {
			return nil
		}
	}
	return c.AdmitChanges(ctx)
}

// AdmitChanges returns an error if an older node leads, since that would drop the fields which it does not know. The
// cluster is asked once. A command needs to call this only if it has much to do before its first change.
func (c *Cluster) AdmitChanges(ctx context.Context) error {
	if !c.options.RefusesOlderNodes || c.options.DryRun {
		return nil
	}
	a := &c.admission
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.isDecided {
		return a.refusal
	}
	s, err := pb.NewClusterServiceClient(c).GetClusterStatus(ctx, &pb.GetClusterStatusRequest{}, conclusive{})
	var unavailable *Unavailable
	switch code := status.Code(err); {
	case code == codes.Unauthenticated, code == codes.PermissionDenied:
		// This caller may change nothing but the first token, and the refusal of its change names what it lacks.
	case errors.As(err, &unavailable):
		unavailable.effect = nothingChanged
		return unavailable
	case err != nil:
		return err
	case !IsMigrated(s):
		a.refusal = fmt.Errorf("%w (version %s), so nothing was changed: these nodes could ignore a part of a change: %s\n  %s",
			ErrOlderNodes, version.String(), OlderNodes(s), HowToUpgrade)
	}
	a.isDecided = true
	return a.refusal
}

// conclusive is a call option for GetClusterStatus. It accepts only a status that shows a migrated state or an older leader. Any
// other is treated like the response of a node without a leader: the node may be cut off or new, or the state is about to be
// migrated.
type conclusive struct{ grpc.EmptyCallOption }

func checkConclusive(reply any, opts []grpc.CallOption) error {
	isAsked := slices.ContainsFunc(opts, func(o grpc.CallOption) bool {
		_, ok := o.(conclusive)
		return ok
	})
	s, _ := reply.(*pb.ClusterStatus)
	if !isAsked || IsMigrated(s) || OlderNodeLeads(s) {
		return nil
	}
	problem := "there is no leader"
	if AwaitsMigration(s) {
		problem = WhyNotMigrated(s)
	}
	refusal, err := status.New(codes.Unavailable, problem).WithDetails(&errdetails.ErrorInfo{Reason: reasonNoLeader})
	if err != nil {
		return err
	}
	return refusal.Err()
}
