package driver

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/timestamppb"

	"github.com/asctl/as/cmd/asctl/app"
	"github.com/asctl/as/cmd/asctl/changeset"
	"github.com/asctl/as/cmd/asctl/client"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// Of two commands that change a project, the one that began later wins. Each notes the server's time at its start, and
// marks the project only before its first change, so one that is refused or still builds disturbs no other.

// markHeader makes the server refuse a change once the project has another mark.
const markHeader = "as-mark"

// begin notes when the command began. Only a namespace tells the server's time, so a first apply asks later, and takes
// off the delay. It gets no mark with rights for single groups.
func (p *project) begin(ctx context.Context) error {
	if p.Flags.DryRun || p.startTime != nil {
		return nil
	}
	if p.cluster.Namespace == nil {
		p.localStart = p.Now()
		return nil
	}
	var delay time.Duration
	if !p.localStart.IsZero() {
		delay = p.Now().Sub(p.localStart)
	}
	request := &pb.MarkProjectRequest{Name: p.namespace, Project: p.model.Name, Digest: p.digestOf(""), ValidateOnly: true}
	mark, err := pb.NewNamespaceServiceClient(p.conn).MarkProject(ctx, request)
	if err == nil {
		p.startTime = timestamppb.New(mark.StartTime.AsTime().Add(-delay))
	}
	return changeset.UnlessWithheld(err)
}

func (p *project) digestOf(wish string) string {
	sum := sha256.Sum256([]byte(p.model.Name + "\n" + wish))
	return hex.EncodeToString(sum[:])
}

// wish encodes what the files and flags ask for. It has the ids of secrets, which tell nothing of their values.
func (p *project) wish() (string, error) {
	wish := fmt.Appendln(nil, p.request.RemoveOrphans, p.request.Restore)
	for _, s := range p.model.Services {
		documents, err := s.Documents(p.model.Namespace, p.cluster.SecretID)
		if err != nil {
			return "", err
		}
		for _, d := range documents {
			wish, err = proto.MarshalOptions{Deterministic: true}.MarshalAppend(fmt.Appendln(wish, changeset.DocumentName(d)), d.Spec)
			if err != nil {
				return "", err
			}
		}
	}
	return string(wish), nil
}

// withMark marks the project, and calls change with a context whose requests carry the mark. If a later command takes
// the project meanwhile, that is the error, whatever else it has caused.
func (p *project) withMark(ctx context.Context, wish string, change func(context.Context) error) error {
	if p.startTime == nil {
		return change(ctx)
	}
	p.digest = p.digestOf(wish)
	request := &pb.MarkProjectRequest{Name: p.namespace, Project: p.model.Name, Digest: p.digest, StartTime: p.startTime}
	_, err := pb.NewNamespaceServiceClient(p.conn).MarkProject(ctx, request)
	switch {
	case err == nil:
		err = change(metadata.AppendToOutgoingContext(ctx, markHeader, p.digest))
	case !isSuperseded(err):
		return err
	}
	if err == nil || app.ExitCode(err) == app.ExitUnavailable {
		return err
	}
	if isSuperseded(err) {
		err = app.Exit{Code: app.ExitError, Err: err}
	}
	return cmp.Or(p.checkMark(ctx), err)
}

func isSuperseded(err error) bool { return client.Reason(err) == "SUPERSEDED" }

// checkMark returns an error if the project is known to have another mark. A wait needs that, since it writes nothing.
func (p *project) checkMark(ctx context.Context) error {
	if p.digest == "" {
		return nil
	}
	n, err := pb.NewNamespaceServiceClient(p.conn).GetNamespace(ctx, &pb.GetNamespaceRequest{Name: p.namespace})
	if status.Code(err) != codes.OK {
		return nil // the wait has its own rules for an outage
	}
	at := slices.IndexFunc(n.ProjectMarks, func(m *pb.ProjectMark) bool { return m.Project == p.model.Name })
	if at < 0 || n.ProjectMarks[at].Digest == p.digest {
		return nil
	}
	return fmt.Errorf("superseded: %s has begun a later apply or delete of project %s in namespace %s, so this command has stopped",
		cmp.Or(n.ProjectMarks[at].Principal, "someone"), p.model.Name, p.model.Namespace)
}

// revisions returns a text that differs after any change of what the plan has read from the namespace.
func (p *project) revisions() string {
	groups := map[string]string{}
	for id, g := range p.cluster.Groups {
		groups[id] = fmt.Sprint(g.Uid, g.Generation, g.State, g.Labels, app.IsHeldBack(g))
	}
	configurations := map[string]string{}
	for id, c := range p.cluster.Configurations {
		configurations[id] = c.Etag
	}
	hooks := map[string]string{}
	for _, h := range p.cluster.Hooks {
		hooks[h.Name] = h.Etag
	}
	return fmt.Sprint(groups, configurations, hooks, p.cluster.Secrets)
}

// renewPlan plans again if an earlier command has changed the namespace between the plan and the mark.
func (p *project) renewPlan(ctx context.Context, whole *changeset.Applier) (*changeset.Applier, error) {
	if p.digest == "" {
		return whole, nil
	}
	if hasChanged, err := p.readAgain(ctx); !hasChanged {
		return whole, err
	}
	return p.planAndCheck(ctx)
}

// readAgain reads the namespace, and reports whether it needs another plan. With an error it does not.
func (p *project) readAgain(ctx context.Context) (hasChanged bool, _ error) {
	planned := p.revisions()
	if err := p.readNamespace(ctx); err != nil {
		return false, err
	}
	if err := p.nameSecrets(ctx); err != nil || p.revisions() == planned {
		return false, err
	}
	p.Note("note: the namespace has changed meanwhile, so the plan is made again")
	err := p.awaitDeletions(ctx)
	return err == nil, err
}
