package scheduler

import (
	"context"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/lifecycle"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/providers"
	"github.com/asctl/as/internal/sys/bubble"
)

// quotingCloud quotes the commands of its machines when they fail in the given way.
type quotingCloud struct {
	providers.Compute
	providers.CommandRunner
	failure string
}

const quotedCommands = "hunter2 and a&b<secret at localhost:6379 of another-tenant in /any-field"

func (c quotingCloud) Ensure(ctx context.Context, f providers.Fence, spec providers.MachineSpec) (providers.Machine, error) {
	spec.Config = nil // sim has no healthCommand
	return c.Compute.Ensure(ctx, f, spec)
}

func (c quotingCloud) Start(ctx context.Context, f providers.Fence, host, instance string) (providers.Machine, error) {
	if c.failure == "start" {
		return providers.Machine{}, providers.Errorf(providers.Failed, quotedCommands)
	}
	return c.Compute.Start(ctx, f, host, instance)
}

func (c quotingCloud) CreateCommand(context.Context, providers.Fence, providers.Command) (string, error) {
	return "", providers.Errorf(providers.Failed, quotedCommands)
}

func (c quotingCloud) List(ctx context.Context, host, cluster string) (providers.Listing, error) {
	l, err := c.Compute.List(ctx, host, cluster)
	l.Machines = slices.Clone(l.Machines)
	for n := range l.Machines {
		switch m := &l.Machines[n]; {
		case c.failure == "exit", autoscaling.InstanceID(m.Instance).IsJob():
			m.State = providers.MachineStopped
			m.Exit = providers.Exit{Known: true, Code: 1}
			m.Message = quotedCommands
		case c.failure == "check":
			m.Check = providers.CheckFailing
			m.Message = quotedCommands
		}
	}
	return l, err
}

func TestTheCredentialsOfCommandsAreNotRecorded(t *testing.T) {
	for _, failure := range []string{"none", "start", "exit", "check", "job", "job in an instance"} {
		t.Run(failure, func(t *testing.T) {
			bubble.Test(t, func(t *testing.T) {
				f := newFixture(t, options{cloud: quotingCloud{Compute: newCloud(t), failure: failure}})
				var isOpened atomic.Bool
				f.scheduler.OpenSecret = func(_, _ string, sealed []byte) (string, error) {
					if string(sealed) == "hunter2" {
						isOpened.Store(true)
					}
					return string(sealed), nil
				}
				f.must(func(tx *fsm.Tx) error {
					for id, value := range map[string]string{"a": "hunter2", "b": "unused\na&b<secret\n", "host": "localhost", "port": "6379"} {
						tx.PutSecret(&autoscaling.Secret{Namespace: "default", ID: id, Sealed: []byte(value)})
					}
					tx.PutSecret(&autoscaling.Secret{Namespace: "default", ID: "web-in-command", Sealed: []byte("any-field\n")})
					tx.PutSecret(&autoscaling.Secret{Namespace: "other", ID: "a-in-command", Sealed: []byte("another-tenant")})
					_, _, err := f.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
						Namespace: "default", NewMeta: control.NewMeta{ID: "app"}, Template: autoscaling.Template{
							Provider: "sim", Args: []string{"redis --requirepass hunter2 --port 6379", "another-tenant"},
							SecretEnv:      map[string]string{"PORT": "port"},
							ProviderConfig: []byte(`{"healthCommand":{"test":["CMD","a\u0026b\u003csecret"]}}`),
						},
					})
					return err
				})
				f.lead()
				defer f.resign()
				uid := f.group("web", 1, nil)
				time.Sleep(20 * time.Second)
				if strings.HasPrefix(failure, "job") {
					f.must(func(tx *fsm.Tx) error {
						job := autoscaling.Job{Spec: autoscaling.JobSpec{Command: []string{"sleep", "600"}, InInstance: failure != "job"}}
						start := lifecycle.StartJob
						if job.Spec.InInstance {
							start = lifecycle.StartJobInInstance
						}
						start(tx, tx.Group(uid), assess.ConfigurationOf(tx.Reader, tx.Group(uid)), job)
						return nil
					})
					time.Sleep(20 * time.Second)
				}
				story := f.story(0)
				fails := failure != "none"
				isQuoted := strings.Contains(story, "*** and *** at localhost:6379 of another-tenant in /***")
				if strings.Contains(story, "hunter2") || isQuoted != fails || isOpened.Load() != fails {
					t.Errorf("the secret was opened: %t\n%s", isOpened.Load(), story)
				}
			})
		})
	}
}
