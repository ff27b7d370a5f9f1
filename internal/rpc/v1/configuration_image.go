package v1

import (
	"context"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

// ImageQuery is a valid InspectImageRequest of a caller who may make it.
type ImageQuery struct {
	Namespace, Group string
	Template         autoscaling.Template
	NewVersion       bool
	Pull             bool
}

// InspectImage asks hosts about an image. It returns within seconds.
type InspectImage func(ctx context.Context, r fsm.Reader, q ImageQuery) *pb.ImageFacts

func (s configurationService) InspectImage(ctx context.Context, req *pb.InspectImageRequest) (*pb.ImageFacts, error) {
	if req.GetPull() {
		if err := rpc.CallOf(ctx).Check(pb.Permission_EDIT); err != nil {
			return nil, err
		}
	}
	t, err := imageTemplate(req.GetConfiguration())
	if err != nil {
		return nil, err
	}
	v, err := s.server.View(ctx, pb.Consistency_LINEARIZABLE)
	if err != nil {
		return nil, err
	}
	q := ImageQuery{Group: req.GetGroup(), Template: t, NewVersion: req.GetNewVersion(), Pull: req.GetPull()}
	q.Namespace, err = plannedNamespace(v.Reader, req.GetParent())
	if err == nil {
		err = control.CheckSecretsOfTargets(v.Reader, q.Namespace, &t)
	}
	switch {
	case err != nil:
		return nil, err
	case s.inspectImage == nil:
		return &pb.ImageFacts{UnknownReason: "no provider can inspect images"}, nil
	case !q.Pull || t.ImagePullSecret == "":
		return s.inspectImage(ctx, v.Reader, q), nil
	}
	// The caller has a secret sent to a registry of its choice, and no configuration records that.
	response, err := s.server.Audited(ctx, "", func() (any, error) { return s.inspectImage(ctx, v.Reader, q), nil })
	facts, _ := response.(*pb.ImageFacts)
	return facts, err
}

// imageTemplate reads and checks the fields that decide which image is run.
func imageTemplate(m *pb.Configuration) (autoscaling.Template, error) {
	t, err := template(&pb.Configuration{
		Provider: m.GetProvider(), Image: m.GetImage(), ImagePullSecret: m.GetImagePullSecret(),
		HostSelector: m.GetHostSelector(), ProviderConfig: m.GetProviderConfig(),
	})
	if err != nil {
		return t, err
	}
	return t, autoscaling.ValidateTemplate(&t)
}

// plannedNamespace returns the id of a namespace that exists or could be created.
func plannedNamespace(r fsm.Reader, parent string) (string, error) {
	id := segment(parent, 1)
	if n, err := control.FindNamespace(r, id); err == nil {
		return n.ID, nil
	}
	if !autoscaling.ValidID(id) {
		return "", autoscaling.FieldErrorf("parent", "%q must be %s", id, autoscaling.IDSyntax)
	}
	return id, nil
}
