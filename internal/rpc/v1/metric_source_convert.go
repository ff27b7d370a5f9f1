package v1

import (
	"cmp"
	"maps"

	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
	pb "github.com/asctl/as/proto/autoscaling/v1"
)

func sourceMessage(r fsm.Reader, s *autoscaling.MetricSource) *pb.MetricSource {
	m := sourceSpec(s)
	m.Name = autoscaling.MetricSourceResource(s.Namespace, s.ID)
	m.Ari = autoscaling.MetricSourceARI(r.ClusterName(), s.Namespace, s.ID)
	m.Uid = string(s.UID)
	m.CreateTime = timestamp(s.CreateTime)
	m.UpdateTime = timestamp(s.UpdateTime)
	m.Etag = s.Etag()
	for g := range r.Groups(s.Namespace) {
		if control.ReaderOfSource(r, g, s.ID) != "" {
			m.Groups = append(m.Groups, g.ID)
		}
	}
	return m
}

// sourceSpec shows the fields that callers write. It shares no map with the record.
func sourceSpec(s *autoscaling.MetricSource) *pb.MetricSource {
	m := &pb.MetricSource{Labels: maps.Clone(s.Labels), ExternalNames: maps.Clone(s.ExternalNames), External: s.External}
	var timeout *durationpb.Duration
	if s.Timeout != 0 {
		timeout = duration(s.Timeout)
	}
	switch s.Type {
	case autoscaling.RedisSource:
		m.Kind = &pb.MetricSource_Redis{Redis: &pb.RedisSource{Url: s.URL, UrlSecret: s.URLSecret, PasswordSecret: s.PasswordSecret}}
	case autoscaling.SQLSource:
		m.Kind = &pb.MetricSource_Sql{Sql: &pb.SqlSource{Driver: s.Driver, DsnSecret: s.DSNSecret, Query: s.Query, Timeout: timeout}}
	case autoscaling.HTTPJSONSource:
		m.Kind = &pb.MetricSource_HttpJson{HttpJson: &pb.HttpJsonSource{
			Url: s.URL, UrlSecret: s.URLSecret, Timeout: timeout, Headers: maps.Clone(s.Headers),
			BasicAuthSecret: s.BasicAuthSecret, BearerTokenSecret: s.BearerTokenSecret, Jq: s.JQ,
		}}
	case autoscaling.PrometheusSource:
		m.Kind = &pb.MetricSource_Prometheus{Prometheus: &pb.PrometheusSource{
			Url: s.URL, UrlSecret: s.URLSecret, Timeout: timeout, Headers: maps.Clone(s.Headers),
			BasicAuthSecret: s.BasicAuthSecret, BearerTokenSecret: s.BearerTokenSecret,
		}}
	}
	return m
}

// readSource reads the fields that callers write.
func readSource(m *pb.MetricSource) (autoscaling.MetricSource, error) {
	var s autoscaling.MetricSource
	switch m.GetKind().(type) {
	case *pb.MetricSource_Redis:
		k := m.GetRedis()
		s = autoscaling.MetricSource{
			Type: autoscaling.RedisSource, URL: k.GetUrl(), URLSecret: k.GetUrlSecret(), PasswordSecret: k.GetPasswordSecret(),
		}
	case *pb.MetricSource_Sql:
		k := m.GetSql()
		s = autoscaling.MetricSource{Type: autoscaling.SQLSource, Driver: k.GetDriver(), DSNSecret: k.GetDsnSecret(), Query: k.GetQuery()}
	case *pb.MetricSource_HttpJson:
		k := m.GetHttpJson()
		s = autoscaling.MetricSource{
			Type: autoscaling.HTTPJSONSource, URL: k.GetUrl(), URLSecret: k.GetUrlSecret(), Headers: k.GetHeaders(),
			BasicAuthSecret: k.GetBasicAuthSecret(), BearerTokenSecret: k.GetBearerTokenSecret(), JQ: k.GetJq(),
		}
	case *pb.MetricSource_Prometheus:
		k := m.GetPrometheus()
		s = autoscaling.MetricSource{
			Type: autoscaling.PrometheusSource, URL: k.GetUrl(), URLSecret: k.GetUrlSecret(), Headers: k.GetHeaders(),
			BasicAuthSecret: k.GetBasicAuthSecret(), BearerTokenSecret: k.GetBearerTokenSecret(),
		}
	}
	s.Labels = m.GetLabels()
	s.ExternalNames = m.GetExternalNames()
	s.External = m.GetExternal()
	timeout := cmp.Or(m.GetSql().GetTimeout(), m.GetHttpJson().GetTimeout(), m.GetPrometheus().GetTimeout())
	s.Timeout = durationOr(timeout, 0)
	if timeout != nil && s.Timeout == 0 {
		return s, autoscaling.FieldErrorf(string(s.Type)+".timeout", "0s must be from 1ms to 1m")
	}
	return s, nil
}
