package v1

import (
	"context"

	"github.com/asctl/as/internal/core/assess/admission"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func (s hostService) ListOfferings(ctx context.Context, req *pb.ListOfferingsRequest) (*pb.ListOfferingsResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	c, err := control.FindConfiguration(v.Reader, configurationName(req.GetParent()))
	if err != nil {
		return nil, err
	}
	page, err := rpc.List(req, rpc.Lister[admission.Offering, *pb.Offering]{
		Records: fsm.ListOf(admission.OfferingsFor(v.Reader, v.ConfigurationVersion(c.UID, c.Latest), s.node.Now())),
		Key:     func(o admission.Offering) rpc.Key { return rpc.Key{Text: o.Host} },
		Message: offeringMessage,
	})
	return &pb.ListOfferingsResponse{Offerings: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func offeringMessage(o admission.Offering) *pb.Offering {
	m := &pb.Offering{Provider: o.Provider, Zone: o.Zone, Host: o.Host, Obstacle: o.Obstacle.String()}
	if !o.Unlimited {
		m.Instances = new(int32(o.Instances))
	}
	return m
}
