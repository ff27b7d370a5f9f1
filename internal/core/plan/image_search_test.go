package plan_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/core/plan"
	"github.com/asctl/as/internal/fsm"
)

func TestASearchIsForTheImageThatTheGroupWouldRun(t *testing.T) {
	template := autoscaling.Template{Provider: "sim", Image: "db", ProviderConfig: []byte(`{"keepImage":true,"volumes":["data:/data"]}`)}
	ops := control.Operations{Platform: controltest.NewPlatform()}
	w := controltest.New()
	w.MustDo(func(tx *fsm.Tx) error {
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h2", Store: "2"})
		tx.PutSecret(&autoscaling.Secret{Namespace: "default", ID: "login"})
		_, v, err := ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: "db"}, Template: template,
		})
		if err != nil {
			return err
		}
		spec := autoscaling.DefaultGroupSpec()
		spec.Min = 1
		spec.Max = 1
		spec.Exclusive = true
		spec.Configuration.ID = "db"
		g, err := ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: "db"}, Spec: spec})
		if err == nil {
			lifecycle.PinImage(tx, g.UID, v, autoscaling.ImagePin{}, "pinned")
		}
		return err
	})
	w.Drive()
	w.Write(func(tx *fsm.Tx) {
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1"})
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "cordoned", Cordoned: true})
		tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "silent", UnreachableSince: tx.Now(), Problem: "timeout"})
	})
	type query = plan.ImageQuery
	for name, c := range map[string]struct {
		change func(*query)
		want   string
	}{
		"unchanged":         {func(*query) {}, "<pinned> [h2 h1] new=false"},
		"a new version":     {func(q *query) { q.NewVersion = true }, "<pinned> [h2 h1] new=true"},
		"without keepImage": {func(q *query) { q.NewVersion = true; q.Template.ProviderConfig = nil }, "<> [h2"},
		"another tag":       {func(q *query) { q.Template.Image = "db:2" }, "<> [h2] new=true"},
		"a new group":       {func(q *query) { q.Group = "task" }, "<pinned> [h1 h2]"},
		"a new namespace":   {func(q *query) { q.Namespace = "shop" }, "<> [h1 h2]"},
		"a selector":        {func(q *query) { q.Group = "task"; q.Template.HostSelector = map[string]string{"a": "b"} }, "no responding host"},
		"a missing secret":  {func(q *query) { q.Template.ImagePullSecret = "none" }, "secret none"},
		"a viewer's secret": {func(q *query) { q.Template.ImagePullSecret = "login" }, "login=false <nil>"},
		"a pull's secret":   {func(q *query) { q.Template.ImagePullSecret = "login"; q.Pull = true }, "login=true"},
	} {
		q := query{Namespace: "default", Group: "db", Template: template}
		c.change(&q)
		s, err := plan.SearchForImage(w.View().Reader, q, func(string, string, []byte) (string, error) { return "a:b", nil })
		got := fmt.Sprintf("<%s> %s new=%t login=%t %v", s.Spec.ImageDigest, s.Hosts, s.IsNew, s.Spec.PullSecret != nil, err)
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: %s; want %s", name, got, c.want)
		}
	}
}
