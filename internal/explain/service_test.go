package explain

import (
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/fsm"
)

// The reason for which a health check fails is quoted while the instance waits for it.
func TestAnInstanceThatWaitsForItsChecksShowsWhyTheyFail(t *testing.T) {
	st := newState(t)
	i := anInstance(autoscaling.PendingProceed, autoscaling.StepCheck)
	i.ChangeTrouble(func(t *autoscaling.Trouble) { t.HealthMessage = "3 probes in a row failed: GET / answered 503" })
	st.do(t, func(tx *fsm.Tx) {
		tx.PutGroup(webGroup())
		tx.PutInstance(i)
	})
	if is := text(Instance(st.reader(), i, start)); !strings.Contains(is, i.HealthMessage().String()) {
		t.Errorf("the reason is missing:\n%s", is)
	}
}

// The findings name what keeps a group from serving or from matching its configuration.
func TestTheDoctorFindsGroupsThatDoNotServeAsConfigured(t *testing.T) {
	const app = autoscaling.UID("00000000-0000-7000-8000-0000000000bb")
	st := newState(t)
	unhealthy := anInstance(autoscaling.InService, autoscaling.StepNone)
	unhealthy.Health = autoscaling.HealthUnhealthy
	unhealthy.SetUnhealthy(autoscaling.SourceProbe, "GET / answered 500", 0)
	unhealthy.ChangeSpec(func(s *autoscaling.InstanceSpec) { s.Configuration, s.Version = app, 1 })
	st.do(t, func(tx *fsm.Tx) {
		tx.PutConfiguration(&autoscaling.Configuration{Meta: autoscaling.Meta{UID: app, Namespace: "default", ID: "app"}, Latest: 2, Default: 1})
		for version := range int32(2) {
			tx.PutConfigurationVersion(&autoscaling.ConfigurationVersion{Configuration: app, Version: version + 1, Digest: string('a' + version)})
		}
		tx.PutGroup(webGroup())
		tx.PutInstance(unhealthy)
		tx.PutAlarmTask(&autoscaling.AlarmTask{
			Meta: autoscaling.Meta{ID: "cpu-high"}, Group: web, Period: time.Minute, EvaluationPeriods: 3,
			State: autoscaling.AlarmInsufficientData, StateReason: "no data: no instance is in service", StateTime: start,
		})
	})
	kinds := func(now autoscaling.Time) string {
		var all []string
		for _, f := range Findings(st.reader(), "default", now) {
			all = append(all, f.Kind)
		}
		return strings.Join(all, " ")
	}
	if is := kinds(start); is != KindNothingServes+" "+KindOutdated {
		t.Error(is)
	}
	if is := kinds(start.Add(time.Hour)); is != KindNothingServes+" "+KindAlarmBlind+" "+KindOutdated {
		t.Error(is)
	}
	blind := func(now autoscaling.Time) Topic {
		for _, s := range Group(st.reader(), webGroup(), now).Statements {
			if strings.Contains(s.Text, "cpu-high") {
				return s.Topic
			}
		}
		return 0
	}
	if at, later := blind(start), blind(start.Add(time.Hour)); at != Present || later != Problem {
		t.Errorf("an alarm without data is in the part %v, later in %v", at, later)
	}
	e := text(Group(st.reader(), webGroup(), start))
	for _, want := range []string{"1 instance outdated: new ones are made from configuration app, version 2", "cpu-high has not had enough data since"} {
		if !strings.Contains(e, want) {
			t.Errorf("%q is missing:\n%s", want, e)
		}
	}
}

func TestAGroupNamesTheQuotaThatKeepsItSmall(t *testing.T) {
	s := newStory(t)
	s.run(func(tx *fsm.Tx) error {
		_, err := s.Ops.UpdateNamespace(tx, control.UpdateNamespaceRequest{
			ID: "default", Quotas: []autoscaling.Quota{{Name: autoscaling.QuotaInstances, Limit: 1}},
		})
		return err
	})
	s.want(3)
	s.Drive()
	e := Group(s.View().Reader, s.Group("web"), s.Now)
	for _, part := range []string{
		"2 missing: quota instances of namespace default is reached: 1 of 1 in use", "launches continue when other instances of the namespace are gone",
	} {
		if !strings.Contains(text(e), part) {
			t.Errorf("%q is not in:\n%s", part, text(e))
		}
	}
}
