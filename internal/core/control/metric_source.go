package control

import (
	"reflect"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// MetricSourceName names a metric source by id or uid.
type MetricSourceName struct {
	Namespace string
	ID        string
}

// CreateMetricSourceRequest asks for a new source. The Meta of Source is not read.
type CreateMetricSourceRequest struct {
	Namespace string
	NewMeta
	Source autoscaling.MetricSource
}

// UpdateMetricSourceRequest has all that callers set of a source, changed or not.
type UpdateMetricSourceRequest struct {
	Name   MetricSourceName
	Etag   string
	Source autoscaling.MetricSource
}

// FindMetricSource looks a source up by id or uid.
func FindMetricSource(r fsm.Reader, name MetricSourceName) (*autoscaling.MetricSource, error) {
	n, err := FindNamespace(r, name.Namespace)
	if err != nil {
		return nil, err
	}
	for s := range r.MetricSources(n.ID) {
		if s.ID == name.ID || string(s.UID) == name.ID {
			return s, nil
		}
	}
	return nil, notFound(autoscaling.MetricSourceResource(n.ID, name.ID))
}

// CreateMetricSource creates a source. The service that it names need not exist yet.
func (o Operations) CreateMetricSource(tx *fsm.Tx, req CreateMetricSourceRequest) (*autoscaling.MetricSource, error) {
	n, err := FindNamespace(tx.Reader, req.Namespace)
	if err != nil {
		return nil, err
	}
	s := req.Source
	s.Meta = newMeta(tx, n.ID, req.NewMeta)
	if err := o.checkSourceID(tx.Reader, &s); err != nil {
		return nil, err
	}
	if err := o.checkSource(tx, "create", &s); err != nil {
		return nil, err
	}
	if err := checkQuota(tx.Reader, n.ID, autoscaling.QuotaMetricSources); err != nil {
		return nil, err
	}
	if err := checkLimit("metric sources in namespace "+n.ID, tx.MetricSources(n.ID), autoscaling.MaxMetricSources); err != nil {
		return nil, err
	}
	s.UID = tx.NewUID()
	tx.PutMetricSource(&s)
	return &s, nil
}

// UpdateMetricSource changes a source. Its type stays while it is in use, because queries are written for one type.
func (o Operations) UpdateMetricSource(tx *fsm.Tx, req UpdateMetricSourceRequest) (*autoscaling.MetricSource, error) {
	was, err := controlledSource(tx, "change", req.Name)
	if err != nil {
		return nil, err
	}
	if err := checkEtag(sourceResource(was), req.Etag, &was.Meta); err != nil {
		return nil, err
	}
	s := req.Source
	s.Meta = fixedMeta(was.Meta, s.Meta)
	if err := o.checkSource(tx, "change", &s); err != nil {
		return nil, err
	}
	if s.Type != was.Type {
		if err := checkSourceUnused(tx.Reader, was, "create another source for "+string(s.Type)); err != nil {
			return nil, err
		}
	}
	if reflect.DeepEqual(s, *was) {
		return was, nil
	}
	touchMeta(tx, &s.Meta)
	tx.PutMetricSource(&s)
	updated := autoscaling.Event{Type: autoscaling.EventMetricSourceUpdated, Namespace: s.Namespace, Subject: s.ID}
	tx.Emit(o.withFields(byCaller(tx, updated), was, &s))
	return &s, nil
}

// DeleteMetricSource deletes a source that no rule or alarm names.
func (o Operations) DeleteMetricSource(tx *fsm.Tx, name MetricSourceName) error {
	s, err := controlledSource(tx, "delete", name)
	if err != nil {
		return err
	}
	if err := checkSourceUnused(tx.Reader, s, "delete that first, or give it another source"); err != nil {
		return err
	}
	tx.DeleteMetricSource(s)
	return nil
}

// checkSourceID refuses an id that already has a meaning in the rules of the namespace.
func (o Operations) checkSourceID(r fsm.Reader, s *autoscaling.MetricSource) error {
	switch {
	case r.MetricSource(s.Namespace, s.ID) != nil:
		return alreadyExists(sourceResource(s))
	case autoscaling.HasNames(s.ID), s.ID == autoscaling.MetricSourceGroup, s.ID == autoscaling.MetricSourceRule:
		return autoscaling.FieldErrorf("metric_source_id", "the source %s always exists: choose another name", s.ID)
	case o.Platform.MetricSource(s.ID).Exists:
		return autoscaling.Errorf(autoscaling.AlreadyExists, "the nodes' settings have a metric source %s: choose another name", s.ID)
	}
	return nil
}

func (o Operations) checkSource(tx *fsm.Tx, action string, s *autoscaling.MetricSource) error {
	if err := autoscaling.ValidateMeta("metric_source_id", &s.Meta); err != nil {
		return err
	}
	if err := autoscaling.ValidateMetricSource(s); err != nil {
		return err
	}
	if err := checkControlsSource(tx, action, s); err != nil {
		return err
	}
	if s.JQ != "" && o.CheckJQ != nil {
		if err := o.CheckJQ(s.JQ); err != nil {
			return autoscaling.FieldErrorf("http_json.jq", "%v", err)
		}
	}
	if err := checkSourceSecrets(tx, s); err != nil {
		return err
	}
	meta := func(s *autoscaling.MetricSource) *autoscaling.Meta { return &s.Meta }
	return checkExternalNames(&s.Meta, metas(meta, tx.MetricSources(s.Namespace)))
}

func checkSourceUnused(r fsm.Reader, s *autoscaling.MetricSource, advice string) error {
	for g := range r.Groups(s.Namespace) {
		if reader := ReaderOfSource(r, g, s.ID); reader != "" {
			err := autoscaling.Errorf(autoscaling.InUse, "metric source %s is used by %s of group %s: %s", s.ID, reader, g.ID, advice)
			err.Resource = sourceResource(s)
			return err
		}
	}
	return nil
}

// ReaderOfSource describes a rule or an alarm of the group that names the source, or returns "".
func ReaderOfSource(r fsm.Reader, g *autoscaling.Group, source string) string {
	for reading := range assess.Readings(r, g.UID) {
		if reading.Source == source {
			return reading.Reader()
		}
	}
	return ""
}

// sourceFor describes what a name means in a namespace, and returns the only namespace that may read it, if any. The
// namespace's own source wins, so that a later change of the nodes' settings redirects no rule.
func (o Operations) sourceFor(r fsm.Reader, namespace, name string) (source assess.MetricSource, reader string) {
	s := r.MetricSource(namespace, name)
	if s == nil {
		return o.Platform.MetricSource(name), o.Ownership.Sources[name]
	}
	source = assess.MetricSource{Exists: true, TakesQueries: s.TakesQueries()}
	if s.Type == autoscaling.RedisSource {
		source.CheckQuery = o.CheckRedisQuery
	}
	return source, namespace
}

func sourceResource(s *autoscaling.MetricSource) string {
	return autoscaling.MetricSourceResource(s.Namespace, s.ID)
}
