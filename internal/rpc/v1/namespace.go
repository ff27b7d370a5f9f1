package v1

import (
	"context"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type namespaceService struct {
	pb.UnimplementedNamespaceServiceServer
	*api
}

func (s namespaceService) CreateNamespace(ctx context.Context, req *pb.CreateNamespaceRequest) (*pb.Namespace, error) {
	given := req.GetNamespace()
	return changeNamespace(ctx, s.api, req, s.operations.CreateNamespace, control.CreateNamespaceRequest{
		NewMeta: newMeta(req.GetNamespaceId(), given), Quotas: quotas(given),
	})
}

func (s namespaceService) GetNamespace(ctx context.Context, req *pb.GetNamespaceRequest) (*pb.Namespace, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	return readNamespace(v.Reader, req.GetName())
}

func readNamespace(r fsm.Reader, name string) (*pb.Namespace, error) {
	n, err := control.FindNamespace(r, namespaceOf(name))
	if err != nil {
		return nil, err
	}
	return namespaceMessage(r, n), nil
}

func (s namespaceService) ListNamespaces(ctx context.Context, req *pb.ListNamespacesRequest) (*pb.ListNamespacesResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	page, err := rpc.List(req, rpc.Lister[*autoscaling.Namespace, *pb.Namespace]{
		Records: fsm.ListOf(control.Namespaces(v.Reader)),
		Visible: rpc.Visible(ctx, func(n *autoscaling.Namespace) string { return autoscaling.NamespaceResource(n.ID) }),
		Key:     func(n *autoscaling.Namespace) rpc.Key { return rpc.Key{Text: n.ID} },
		Message: func(n *autoscaling.Namespace) *pb.Namespace { return namespaceMessage(v.Reader, n) },
	})
	return &pb.ListNamespacesResponse{Namespaces: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s namespaceService) UpdateNamespace(ctx context.Context, req *pb.UpdateNamespaceRequest) (*pb.Namespace, error) {
	given := req.GetNamespace()
	mask, err := rpc.ParseMask(req.GetUpdateMask(), given)
	if err != nil {
		return nil, err
	}
	update := func(tx *fsm.Tx, asked control.UpdateNamespaceRequest) (*autoscaling.Namespace, error) {
		was, err := control.FindNamespace(tx.Reader, asked.ID)
		if err != nil {
			return nil, err
		}
		changed := &pb.Namespace{Labels: was.Labels, ExternalNames: was.ExternalNames, Quotas: quotaMap(was)}
		mask.Apply(changed, given)
		asked.Labels, asked.ExternalNames, asked.Quotas = changed.GetLabels(), changed.GetExternalNames(), quotas(changed)
		return s.operations.UpdateNamespace(tx, asked)
	}
	return changeNamespace(ctx, s.api, req, update, control.UpdateNamespaceRequest{
		ID: namespaceOf(given.GetName()), Etag: given.GetEtag(),
	})
}

func (s namespaceService) DeleteNamespace(ctx context.Context, req *pb.DeleteNamespaceRequest) (*emptypb.Empty, error) {
	return remove(ctx, s.api, req, s.operations.DeleteNamespace, control.DeleteNamespaceRequest{
		ID: namespaceOf(req.GetName()),
	})
}

func (s namespaceService) MarkProject(ctx context.Context, req *pb.MarkProjectRequest) (*pb.ProjectMark, error) {
	asked := control.MarkProjectRequest{
		Namespace: namespaceOf(req.GetName()), Project: req.GetProject(), Digest: req.GetDigest(), StartTime: instant(req.GetStartTime()),
	}
	return change(ctx, s.api, req, s.operations.MarkProject, asked, answer[autoscaling.ProjectMark, *pb.ProjectMark]{
		of: func(_ *fsm.Tx, m autoscaling.ProjectMark) (*pb.ProjectMark, error) { return markMessage(m), nil },
	})
}

func markMessage(m autoscaling.ProjectMark) *pb.ProjectMark {
	return &pb.ProjectMark{Project: m.Project, Digest: m.Digest, StartTime: timestamp(m.StartTime), Principal: m.Principal}
}

// changeNamespace runs an operation that returns a namespace.
func changeNamespace[Q any](
	ctx context.Context, a *api, req rpc.Mutation, op operation[Q, *autoscaling.Namespace], request Q,
) (*pb.Namespace, error) {
	return change(ctx, a, req, op, request, answer[*autoscaling.Namespace, *pb.Namespace]{
		of: func(tx *fsm.Tx, n *autoscaling.Namespace) (*pb.Namespace, error) {
			return namespaceMessage(tx.Reader, n), nil
		},
		again: func(tx *fsm.Tx, name string) (*pb.Namespace, error) { return readNamespace(tx.Reader, name) },
	})
}

func namespaceMessage(r fsm.Reader, n *autoscaling.Namespace) *pb.Namespace {
	m := &pb.Namespace{
		Name: autoscaling.NamespaceResource(n.ID), Ari: autoscaling.NamespaceARI(r.ClusterName(), n.ID), Uid: string(n.UID),
		ExternalNames: n.ExternalNames, Labels: n.Labels, CreateTime: timestamp(n.CreateTime), UpdateTime: timestamp(n.UpdateTime),
		Etag: n.Etag(), Quotas: quotaMap(n), Usage: map[string]int32{},
	}
	for _, mark := range n.Marks {
		m.ProjectMarks = append(m.ProjectMarks, markMessage(mark))
	}
	for _, name := range autoscaling.QuotaNames {
		if use, ok := control.QuotaUse(r, n.ID, name); ok {
			m.Usage[string(name)] = use
		}
	}
	return m
}

func quotaMap(n *autoscaling.Namespace) map[string]int32 {
	all := map[string]int32{}
	for _, q := range n.Quotas {
		all[string(q.Name)] = q.Limit
	}
	return all
}

func quotas(m *pb.Namespace) (all []autoscaling.Quota) {
	for name, limit := range m.GetQuotas() {
		all = append(all, autoscaling.Quota{Name: autoscaling.QuotaName(name), Limit: limit})
	}
	return all
}
