package explain

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// addService adds an exclusive group of size 1 with a name. The traits change it.
func (s *story) addService(id, traits string) {
	req := control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: id}, Spec: autoscaling.DefaultGroupSpec()}
	spec := &req.Spec
	spec.Min = 1
	spec.Max = 1
	spec.Exclusive = true
	spec.ServiceNames = []string{id}
	spec.Configuration.ID = id
	template := autoscaling.Template{Provider: "sim", Image: id, Ports: []int32{8080}}
	for trait := range strings.FieldsSeq(traits) {
		switch key, value, _ := strings.Cut(trait, "="); key {
		case "needs":
			req.Labels = map[string]string{autoscaling.DependsOnLabel: value}
		case "image":
			template.Image = value
		case "worker":
			spec.BusyCheck = &autoscaling.BusyCheck{Command: []string{"busy"}, MaxBusyTime: time.Hour}
		case "database":
			spec.MaxConnections = 100
		case "scales":
			spec.Exclusive = false
		case "nameless":
			spec.ServiceNames = nil
		}
	}
	s.run(func(tx *fsm.Tx) error {
		_, _, err := s.Ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
			Namespace: "default", NewMeta: control.NewMeta{ID: id}, Template: template,
		})
		return err
	})
	s.run(func(tx *fsm.Tx) error {
		_, err := s.Ops.CreateGroup(tx, req)
		return err
	})
}

func TestOnlyABackingServiceHasUsers(t *testing.T) {
	for _, c := range []struct{ server, client, want string }{
		{"", "worker needs=server", "[client]"},
		{"", "worker", "[]"},
		{"database", "needs=server", "[client]"},
		{"database", "", "[]"},
		{"", "needs=server", "[]"},
		{"image=shop", "worker needs=server image=shop", "[]"},
		{"worker", "worker needs=server", "[]"},
		{"scales", "worker needs=server", "[]"},
		{"nameless", "worker needs=server", "[]"},
		{"needs=cache", "worker needs=server", "[]"},
		{"needs=setup", "worker needs=server", "[client]"},
	} {
		s := newStory(t)
		s.addService("cache", "")
		s.addService("setup", "nameless")
		s.addService("server", c.server)
		s.addService("client", c.client)
		var ids []string
		for _, user := range UsersOf(s.View().Reader, s.Group("server")) {
			ids = append(ids, user.ID)
		}
		if got := fmt.Sprint(ids); got != c.want {
			t.Errorf("server %q and client %q: the users are %s, want %s", c.server, c.client, got, c.want)
		}
	}
}
