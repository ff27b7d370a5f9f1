package rpc_test

import (
	"fmt"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/fsm"
	"github.com/asctl/as/internal/rpc/rpctest"
)

// putEveryKind puts a few dozen records of every kind that has a list, with many equal
// values. Group "web" and notification target "n01" have the records that belong to others.
func putEveryKind(c *rpctest.Cluster) {
	c.Do(func(tx *fsm.Tx) error {
		for i := range 30 {
			putSome(tx, i)
		}
		for i := range 30 {
			putDelivery(tx, i)
		}
		return nil
	})
}

func putSome(tx *fsm.Tx, i int) {
	web := tx.GroupByID("default", "web").UID
	meta := func(prefix string) autoscaling.Meta {
		return autoscaling.Meta{
			UID: tx.NewUID(), Namespace: []string{"default", "other"}[i%5/4], ID: fmt.Sprintf("%s%02d", prefix, i*7%30),
			CreateTime: tx.Now() + autoscaling.Time(i%4), UpdateTime: tx.Now(), Labels: map[string]string{"team": string(rune('a' + i%3))},
		}
	}
	tx.PutNamespace(&autoscaling.Namespace{Meta: autoscaling.Meta{
		UID: tx.NewUID(), ID: fmt.Sprintf("n%02d", i*7%30), Labels: map[string]string{"team": string(rune('a' + i%3))}, CreateTime: tx.Now() + autoscaling.Time(i%4),
	}})
	even := i%2 == 0
	configuration := autoscaling.Configuration{Meta: meta("c"), Latest: 1, Default: 1}
	tx.PutConfiguration(&configuration)
	tx.PutConfigurationVersion(&autoscaling.ConfigurationVersion{Configuration: configuration.UID, Version: 1, CreateTime: tx.Now()})
	tx.PutConfigurationVersion(&autoscaling.ConfigurationVersion{
		Configuration: tx.ConfigurationByID("default", "web").UID, Version: int32(i + 2), Template: autoscaling.Template{Image: string(rune('a' + i%3))},
	})
	group := autoscaling.Group{Meta: meta("g"), GroupSpec: autoscaling.DefaultGroupSpec(), GroupStatus: autoscaling.GroupStatus{State: autoscaling.GroupActive}}
	group.Max, group.AttachedLast = int32(i%4), even
	if even {
		group.State, group.CooldownUntil = autoscaling.GroupPaused, tx.Now()+1e9
	}
	tx.PutGroup(&group)
	tx.PutCertificate(&autoscaling.Certificate{ID: group.ID + ".test", Hostnames: []string{group.ID + ".test"}})
	tx.PutSecret(&autoscaling.Secret{Namespace: group.Namespace, ID: group.ID, Version: int64(1 + i%3), KeyID: "k", Sealed: []byte{1}})
	tx.PutMetricSource(&autoscaling.MetricSource{Meta: meta("m"), Type: autoscaling.RedisSource, URL: "redis://redis", External: even})
	putImage(tx, group.Namespace, i)
	tx.PutRule(&autoscaling.Rule{Meta: meta("r"), Group: web, Disabled: even})
	tx.PutAlarmTask(&autoscaling.AlarmTask{Meta: meta("a"), Group: web, Disabled: even, Threshold: float64(i%3) / 2})
	tx.PutScheduledTask(&autoscaling.ScheduledTask{Meta: meta("s"), Group: web, NextRun: tx.Now() + autoscaling.Time(i%3)})
	tx.PutLifecycleHook(&autoscaling.LifecycleHook{Meta: meta("h"), Group: web, Transition: autoscaling.TransitionLaunching})
	tx.PutNotification(&autoscaling.Notification{Meta: meta("n"), Group: web, Target: "n01", Disabled: even})
	tx.PutNotificationTarget(&autoscaling.NotificationTarget{Meta: meta("n"), Webhook: &autoscaling.Webhook{URL: "https://example.com"}, Disabled: even})
	tx.PutHost(&autoscaling.Host{Provider: []string{"other", "sim"}[i%2], ID: fmt.Sprint("h", i*7%30), Zone: string(rune('a' + i%3)), Cordoned: i%3 == 0})
	tx.PutToken(&autoscaling.Token{
		ID: fmt.Sprintf("%08x", i*7%30), Description: string(rune('a' + i%3)), CreateTime: tx.Now() + autoscaling.Time(i%4),
	})
	tx.PutReleased(&autoscaling.Released{
		Provider: "sim", MachineID: fmt.Sprint("m", i), Namespace: group.Namespace, GroupID: "web", Time: tx.Now() + autoscaling.Time(i%3),
	})
	putInstance(tx, web, i)
	tx.PutActivity(&autoscaling.Activity{
		ID: tx.NewActivityID(), Namespace: "default", GroupID: "web", Group: web, Kind: autoscaling.ScaleOut, To: int32(i % 3),
		Status:    []autoscaling.ActivityStatus{autoscaling.ActivitySuccessful, autoscaling.ActivityRejected, autoscaling.ActivityFailed}[i%3],
		StartTime: tx.Now(), EndTime: tx.Now() + autoscaling.Time(i%4),
	})
}

func putInstance(tx *fsm.Tx, group autoscaling.UID, i int) {
	state := []autoscaling.InstanceState{autoscaling.InService, autoscaling.PendingWait, autoscaling.Terminated}[i%3]
	instance := autoscaling.Instance{
		InstanceSpec: &autoscaling.InstanceSpec{
			Group: group, Zone: string(rune('a' + i%4)), Provider: "sim", Weight: int32(i % 3),
		},
		ID: tx.NewInstanceID(), State: state, Health: autoscaling.Health(i % 2),
		CreateTime: tx.Now() - autoscaling.Time(i%5), StateTime: tx.Now(), Protected: i%4 == 0, GraceUntil: tx.Now() + 1e9,
	}
	if state == autoscaling.PendingWait {
		instance.Step = autoscaling.StepHooks
		instance.Waits = []autoscaling.HookWait{{Hook: "h01", Token: tx.NewUID(), StartTime: tx.Now() + autoscaling.Time(i%2), Deadline: tx.Now() + 1e9}}
	}
	tx.PutInstance(&instance)
}

func putDelivery(tx *fsm.Tx, i int) {
	tx.PutDelivery(&autoscaling.Delivery{
		Target: tx.NotificationTargetByID("default", "n01").UID, ID: tx.NewDeliveryID(), EventType: autoscaling.EventGroupUpdated,
		State:    []autoscaling.DeliveryState{autoscaling.DeliveryPending, autoscaling.DeliveryDead}[i%2],
		Attempts: int32(i % 3), NextTime: tx.Now() + autoscaling.Time(i%4),
	})
}
