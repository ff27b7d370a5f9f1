package app

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/asctl/as/cmd/asctl/resource"
	"github.com/asctl/as/internal/providers"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// AwaitCertificates waits a minute for certificates for the groups' host names, and warns of those that are missing.
// It reads findings, since a token for groups may not list certificates.
func (a *App) AwaitCertificates(ctx context.Context, groups []*pb.Group) error {
	deadline := time.Now().Add(min(time.Minute, cmp.Or(a.Flags.Timeout, time.Minute)))
	isTriedSoon := func(f *pb.Finding) bool { return time.Until(f.GetDeadline().AsTime()) < 2*time.Minute }
	for _, g := range groups {
		missing := a.missingCertificates(ctx, g)
		if slices.ContainsFunc(missing, isTriedSoon) {
			a.Note("waiting for the certificates of group %s", resource.ShortName(g.Name))
		}
		for slices.ContainsFunc(missing, isTriedSoon) && time.Now().Before(deadline) {
			if providers.Pause(ctx, time.Second/2) != nil {
				return Exit{Code: ExitInterrupted, Err: errors.New("detached; see asctl certificate list")}
			}
			missing = a.missingCertificates(ctx, g)
		}
		for _, f := range missing {
			a.Note("warning: %s %s", strings.TrimSpace(f.Problem+" "+f.Cause), f.Next)
		}
	}
	return nil
}

func (a *App) missingCertificates(ctx context.Context, g *pb.Group) []*pb.Finding {
	if !slices.ContainsFunc(g.Balancers, func(b *pb.Group_Balancer) bool { return len(b.Hostnames) > 0 }) {
		return nil
	}
	request := &pb.ListFindingsRequest{Filter: `kind = "CERTIFICATE_PENDING" OR kind = "CERTIFICATE_ORDER_FAILING"`}
	request.Parent, request.Group = resource.SplitName(g.Name)
	response, err := a.Call(ctx, "ListFindings", request)
	if err != nil {
		a.Note("warning: the certificates of group %s were not checked: %v", request.Group, err)
		return nil
	}
	return response.(*pb.ListFindingsResponse).Findings
}
