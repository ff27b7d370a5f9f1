package v1

import (
	"context"
	"slices"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/text"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	"github.com/asctl/as/internal/trust/certs"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type certService struct {
	pb.UnimplementedCertificateServiceServer
	*api
}

func (s certService) SetCertificate(ctx context.Context, req *pb.SetCertificateRequest) (*pb.Certificate, error) {
	pair, err := certs.ParseServer(req.GetChain(), req.GetPrivateKey())
	if err != nil {
		return nil, autoscaling.Errorf(autoscaling.InvalidArgument, "certificate and key cannot be used: %s", err)
	}
	if defect := pair.Defect(s.node.Now().Std()); defect != "" {
		return nil, autoscaling.Errorf(autoscaling.InvalidArgument, "the certificate %s", defect)
	}
	if warning := pair.Warning(); warning != "" {
		rpc.Warn(ctx, "the certificate "+warning)
	}
	key, err := s.sharedKey()
	if err != nil {
		return nil, err
	}
	sealed, err := key.Seal(req.GetName(), req.GetPrivateKey())
	if err != nil {
		return nil, autoscaling.Errorf(autoscaling.DependencyMissing, "the leader cannot seal the key: %s", err)
	}
	c := &autoscaling.Certificate{
		ID: segment(req.GetName(), 1), Key: autoscaling.CertificateKey{KeyID: sealed.KeyID, Sealed: sealed.Box},
		Chain: pair.Chain(), NotBefore: autoscaling.TimeOf(pair.Leaf.NotBefore), NotAfter: autoscaling.TimeOf(pair.End),
	}
	for _, name := range pair.Leaf.DNSNames {
		c.Hostnames = append(c.Hostnames, text.Line(name))
	}
	return change(ctx, s.api, req, s.operations.SetCertificate, c, answer[*autoscaling.Certificate, *pb.Certificate]{
		of:    func(*fsm.Tx, *autoscaling.Certificate) (*pb.Certificate, error) { return s.message(c), nil },
		again: func(*fsm.Tx, string) (*pb.Certificate, error) { return s.message(c), nil },
	})
}

func (s certService) ListCertificates(
	ctx context.Context, req *pb.ListCertificatesRequest,
) (*pb.ListCertificatesResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	page, err := rpc.List(req, rpc.Lister[*autoscaling.Certificate, *pb.Certificate]{
		Records: fsm.ListOf(slices.DeleteFunc(slices.Collect(v.Certificates()), (*autoscaling.Certificate).IsAbandoned)),
		Key:     func(c *autoscaling.Certificate) rpc.Key { return rpc.Key{Text: c.ID} },
		Message: s.message,
	})
	return &pb.ListCertificatesResponse{Certificates: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s certService) DeleteCertificate(ctx context.Context, req *pb.DeleteCertificateRequest) (*emptypb.Empty, error) {
	return remove(ctx, s.api, req, s.operations.DeleteCertificate, segment(req.GetName(), 1))
}

func (s certService) message(c *autoscaling.Certificate) *pb.Certificate {
	m := &pb.Certificate{
		Name: c.Resource(), Hostnames: c.Hostnames, Source: "ACME", State: "VALID", KeyId: c.Key.KeyID,
		ExpireTime: timestamp(c.NotAfter), NextOrderTime: timestamp(c.RenewTime),
	}
	if c.IsOwn() {
		m.Source = "OWN"
	}
	switch {
	case c.UnusedTime != autoscaling.Never:
		m.State, m.NextOrderTime = "UNUSED", nil
	case c.IsFailing():
		m.State, m.LastError, m.NextOrderTime = "FAILING", c.Failure.Message, timestamp(c.Failure.RetryTime())
	case len(c.Chain) == 0 || c.Order.URL != "":
		m.State, m.NextOrderTime = "ORDERING", nil
	case s.node.Now() >= c.NotAfter:
		m.State = "EXPIRED"
	}
	return m
}
