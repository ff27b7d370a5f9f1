package v1

import (
	"context"
	"iter"
	"math"
	"slices"

	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

type configurationService struct {
	pb.UnimplementedConfigurationServiceServer
	*api
	inspectImage       InspectImage
	containerProviders []string
}

func (s configurationService) CreateConfiguration(
	ctx context.Context, req *pb.CreateConfigurationRequest,
) (*pb.Configuration, error) {
	made, err := template(req.GetConfiguration())
	if err != nil {
		return nil, err
	}
	s.refresh(ctx, Dependencies{Template: &made})
	return changeConfiguration(ctx, s.api, req, s.operations.CreateConfiguration, control.CreateConfigurationRequest{
		Namespace: namespaceOf(req.GetParent()),
		NewMeta:   newMeta(req.GetConfigurationId(), req.GetConfiguration()), Template: made,
	})
}

// changeConfiguration runs an operation that returns a configuration and its newest
// version.
func changeConfiguration[Q any](ctx context.Context, a *api, req rpc.Mutation,
	op func(*fsm.Tx, Q) (*autoscaling.Configuration, *autoscaling.ConfigurationVersion, error), request Q,
) (*pb.Configuration, error) {
	m, err := rpc.Mutate(ctx, a.server, rpc.Write[*pb.Configuration]{
		Request: req,
		Run: func(tx *fsm.Tx) (*pb.Configuration, error) {
			c, v, err := op(tx, request)
			if err != nil {
				return nil, err
			}
			return a.configurationMessage(tx.Reader, c, v), nil
		},
		Again: func(tx *fsm.Tx, name string) (*pb.Configuration, error) {
			return a.readConfiguration(tx.Reader, configurationName(name))
		},
	})
	a.warn(ctx, m)
	r, name := a.node.View().Reader, configurationName(m.GetName())
	for g := range r.Groups(name.Namespace) { // not in a dry run: the same apply may make the group exclusive
		if err == nil && g.Configuration.ID == name.ID && !req.GetValidateOnly() {
			warnOfVersion(ctx, r, g)
			a.warnOfTasks(ctx, control.ChildName{Namespace: g.Namespace, Group: g.ID})
		}
	}
	return m, err
}

func (s configurationService) GetConfiguration(
	ctx context.Context, req *pb.GetConfigurationRequest,
) (*pb.Configuration, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	if err := rpc.CallOf(ctx).CheckConfiguration(v.Reader, false); err != nil {
		return nil, err
	}
	return s.readConfiguration(v.Reader, configurationName(req.GetName()))
}

func (a *api) readConfiguration(r fsm.Reader, name control.ConfigurationName) (*pb.Configuration, error) {
	c, err := control.FindConfiguration(r, name)
	if err != nil {
		return nil, err
	}
	return a.configurationMessage(r, c, r.ConfigurationVersion(c.UID, c.Latest)), nil
}

func (s configurationService) ListConfigurations(
	ctx context.Context, req *pb.ListConfigurationsRequest,
) (*pb.ListConfigurationsResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	namespace, err := listedNamespace(v.Reader, req.GetParent())
	if err != nil {
		return nil, err
	}
	page, err := rpc.List(req, rpc.Lister[*autoscaling.Configuration, *pb.Configuration]{
		Records: v.ConfigurationList(namespace),
		Visible: rpc.Visible(ctx, func(c *autoscaling.Configuration) string { return "namespaces/" + c.Namespace }),
		Key:     func(c *autoscaling.Configuration) rpc.Key { return nameKey(&c.Meta) },
		Message: func(c *autoscaling.Configuration) *pb.Configuration {
			return s.configurationMessage(v.Reader, c, v.ConfigurationVersion(c.UID, c.Latest))
		},
	})
	return &pb.ListConfigurationsResponse{Configurations: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func (s configurationService) UpdateConfiguration(
	ctx context.Context, req *pb.UpdateConfigurationRequest,
) (*pb.Configuration, error) {
	given := req.GetConfiguration()
	mask, err := rpc.ParseMask(req.GetUpdateMask(), given)
	if err != nil {
		return nil, err
	}
	name := configurationName(given.GetName())
	if err := rpc.CallOf(ctx).CheckConfiguration(s.node.View().Reader, true); err != nil { // before a provider is asked
		return nil, err
	}
	s.refreshConfiguration(ctx, name, mask, given)
	update := func(
		tx *fsm.Tx, asked control.UpdateConfigurationRequest,
	) (*autoscaling.Configuration, *autoscaling.ConfigurationVersion, error) {
		changed, err := maskedConfiguration(tx.Reader, name, mask, given)
		if err != nil {
			return nil, nil, err
		}
		asked.Labels, asked.ExternalNames, asked.DialectFields = changed.GetLabels(), changed.GetExternalNames(), changed.GetDialectFields()
		if slices.ContainsFunc(req.GetUpdateMask().GetPaths(), func(p string) bool { return p == "default_version" || p == "defaultVersion" }) {
			asked.Default = given.GetDefaultVersion()
		}
		if asked.Template, err = template(changed); err != nil {
			return nil, nil, err
		}
		if err := rpc.CallOf(ctx).CheckTemplate(tx.Reader, &asked.Template); err != nil {
			return nil, nil, err
		}
		return s.operations.UpdateConfiguration(tx, asked)
	}
	return changeConfiguration(ctx, s.api, req, update, control.UpdateConfigurationRequest{
		Name: name, Etag: given.GetEtag(),
	})
}

// maskedConfiguration returns a configuration with the masked fields of given.
func maskedConfiguration(
	r fsm.Reader, name control.ConfigurationName, m rpc.Mask, given *pb.Configuration,
) (*pb.Configuration, error) {
	c, err := control.FindConfiguration(r, name)
	if err != nil {
		return nil, err
	}
	v := r.ConfigurationVersion(c.UID, c.Latest)
	changed := &pb.Configuration{Labels: c.Labels, ExternalNames: c.ExternalNames, DialectFields: v.DialectFields}
	showTemplate(&v.Template, changed)
	m.Apply(changed, given)
	return changed, nil
}

// refreshConfiguration looks at the dependencies of the changed template. The operation
// refuses the request if the configuration does not exist.
func (s configurationService) refreshConfiguration(ctx context.Context, name control.ConfigurationName, m rpc.Mask, given *pb.Configuration) {
	changed, err := maskedConfiguration(s.node.View().Reader, name, m, given)
	if err != nil {
		return
	}
	if t, err := template(changed); err == nil {
		s.refresh(ctx, Dependencies{Template: &t})
	}
}

func (s configurationService) DeleteConfiguration(
	ctx context.Context, req *pb.DeleteConfigurationRequest,
) (*emptypb.Empty, error) {
	return remove(ctx, s.api, req, s.operations.DeleteConfiguration, control.DeleteConfigurationRequest{
		Name: configurationName(req.GetName()), Deferred: req.GetDeferred(),
	})
}

func (s configurationService) ListConfigurationVersions(
	ctx context.Context, req *pb.ListConfigurationVersionsRequest,
) (*pb.ListConfigurationVersionsResponse, error) {
	v, err := s.server.View(ctx, req.GetConsistency())
	if err != nil {
		return nil, err
	}
	if err := rpc.CallOf(ctx).CheckConfiguration(v.Reader, false); err != nil {
		return nil, err
	}
	c, err := control.FindConfiguration(v.Reader, configurationName(req.GetParent()))
	if err != nil {
		return nil, err
	}
	page, err := rpc.List(req, rpc.Lister[*autoscaling.ConfigurationVersion, *pb.Configuration]{
		Records: newestFirst(v.ConfigurationVersions(c.UID)),
		Key: func(v *autoscaling.ConfigurationVersion) rpc.Key {
			return rpc.Key{Number: math.MaxUint64 - uint64(v.Version)}
		},
		Message: func(version *autoscaling.ConfigurationVersion) *pb.Configuration {
			return s.configurationMessage(v.Reader, c, version)
		},
	})
	return &pb.ListConfigurationVersionsResponse{Versions: page.Rows, NextPageToken: page.Next, TotalSize: page.Total}, err
}

func newestFirst[T any](oldestFirst iter.Seq[T]) fsm.List[T] {
	all := slices.Collect(oldestFirst)
	slices.Reverse(all)
	return fsm.ListOf(all)
}
