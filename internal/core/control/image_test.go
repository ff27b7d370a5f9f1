package control_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/core/control"
	"github.com/asctl/as/internal/core/control/controltest"
	"github.com/asctl/as/internal/core/upkeep"
	"github.com/asctl/as/internal/fsm"
)

type imageWorld struct {
	*controltest.World
	t   *testing.T
	ops control.Operations
}

func newImageWorld(t *testing.T) imageWorld {
	return imageWorld{controltest.New(), t, control.Operations{Platform: controltest.NewPlatform()}}
}

// someImage has a base layer of 5 MiB, and one of its own.
func someImage(digit string, mib int64) autoscaling.PushedImage {
	digest := func(digit string) string { return "sha256:" + strings.Repeat(digit, 64) }
	return autoscaling.PushedImage{
		Namespace: "default", Repository: "web", Store: "default", Architecture: "amd64",
		Config: autoscaling.Layer{Digest: digest(digit)},
		Layers: []autoscaling.Layer{{Digest: digest("0"), Size: 5 << 20}, {Digest: digest(digit) + "-own", Size: mib << 20}},
	}
}

func (w imageWorld) want(text string, change func(*fsm.Tx) error) {
	w.t.Helper()
	if err := w.Do(change); !strings.Contains(fmt.Sprint(err), text) {
		w.t.Fatalf("got %v, want %q", err, text)
	}
}

func (w imageWorld) push(text string, i autoscaling.PushedImage) {
	w.t.Helper()
	w.want(text, func(tx *fsm.Tx) error {
		_, err := w.ops.RecordImage(tx, control.RecordImageRequest{Image: i})
		return err
	})
}

func (w imageWorld) configure(text, image string) {
	w.t.Helper()
	template := autoscaling.Template{Provider: "sim", Image: image}
	w.want(text, func(tx *fsm.Tx) (err error) {
		if tx.ConfigurationByID("default", "web") == nil {
			_, _, err = w.ops.CreateConfiguration(tx, control.CreateConfigurationRequest{
				Namespace: "default", NewMeta: control.NewMeta{ID: "web"}, Template: template,
			})
			return err
		}
		_, _, err = w.ops.UpdateConfiguration(tx, control.UpdateConfigurationRequest{
			Name: control.ConfigurationName{Namespace: "default", ID: "web"}, Template: template,
		})
		return err
	})
}

func (w imageWorld) delete(text, digit string) {
	w.t.Helper()
	w.want(text, func(tx *fsm.Tx) error {
		return w.ops.DeleteImage(tx, control.ImageID{Namespace: "default", ID: "web-" + strings.Repeat(digit, 12)})
	})
}

// sweepAfter returns the first digits of the images that are left after a sweep now and one later.
func (w imageWorld) sweepAfter(d time.Duration) (left string) {
	w.Write(func(tx *fsm.Tx) { upkeep.SweepImages(tx, 10) })
	w.Advance(d)
	w.Write(func(tx *fsm.Tx) { upkeep.SweepImages(tx, 10) })
	for i := range w.View().PushedImages("") {
		left += i.Name().Hash[:1]
	}
	return left
}

func referenceOf(digit string) string { return "as.internal/default/web:" + strings.Repeat(digit, 12) }

const succeeds = "<nil>"

func TestAPushNeedsAHostOfItsArchitecture(t *testing.T) {
	w := newImageWorld(t)
	w.push(succeeds, someImage("a", 1))
	w.Write(func(tx *fsm.Tx) { tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h1", Architecture: "arm64"}) })
	w.push("built for amd64, and the hosts are arm64: build it with --platform linux/arm64", someImage("b", 1))
	w.Write(func(tx *fsm.Tx) { tx.PutHost(&autoscaling.Host{Provider: "sim", ID: "h2", Architecture: "amd64"}) })
	w.push(succeeds, someImage("b", 1))
}

func TestTheQuotaCountsASharedLayerOnce(t *testing.T) {
	w := newImageWorld(t)
	limit := func(mib int32) {
		quotas := []autoscaling.Quota{{Name: autoscaling.QuotaImageMiB, Limit: mib}}
		w.Write(func(tx *fsm.Tx) {
			tx.PutNamespace(&autoscaling.Namespace{Meta: autoscaling.Meta{ID: "default"}, Quotas: quotas})
		})
	}
	limit(8)
	w.push(succeeds, someImage("a", 1))
	w.push(succeeds, someImage("b", 2))
	w.push("has 8 of 8 MiB in use", someImage("c", 1))
	w.configure(succeeds, referenceOf("b"))
	w.push("such as web-aaaaaaaaaaaa, with", someImage("c", 1))
	w.push("no deletion frees enough", someImage("c", 2))
	w.push("--quota imageMib=10`", someImage("c", 2))
	w.delete(succeeds, "a")
	w.push(succeeds, someImage("c", 1))
	limit(1)
	w.push(succeeds, someImage("c", 1))
}

func TestAConfigurationNamesOnlyThePushedImagesOfItsNamespace(t *testing.T) {
	w := newImageWorld(t)
	w.configure("was not pushed", referenceOf("a"))
	w.configure("only the images that were pushed to it", "as.internal/other/web:aaaaaaaaaaaa")
	w.configure(succeeds, "as.internal/other/web:1.2") // a registry may have that domain
	w.push(succeeds, someImage("a", 1))
	w.configure(succeeds, referenceOf("a"))
}

func TestAVersionWhoseImageIsDeletedCannotBeChosen(t *testing.T) {
	w := newImageWorld(t)
	for _, digit := range []string{"a", "b", "c"} {
		w.push(succeeds, someImage(digit, 1))
		w.configure(succeeds, referenceOf(digit))
	}
	w.delete(succeeds, "b")
	w.want("was not pushed, or has been unused for a day", func(tx *fsm.Tx) error {
		spec := autoscaling.DefaultGroupSpec()
		spec.Configuration.ID = "web"
		spec.Configuration.Version = 2
		_, err := w.ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: "site"}, Spec: spec})
		return err
	})
	w.want("was not pushed, or has been unused for a day", func(tx *fsm.Tx) error {
		_, _, err := w.ops.UpdateConfiguration(tx, control.UpdateConfigurationRequest{
			Name:     control.ConfigurationName{Namespace: "default", ID: "web"},
			Template: autoscaling.Template{Provider: "sim", Image: referenceOf("c")}, Default: 2,
		})
		return err
	})
}

func TestAnImageStaysWhileItCanRunAndOtherwiseForADay(t *testing.T) {
	w := newImageWorld(t)
	for _, digit := range []string{"a", "b", "c", "d", "e"} {
		w.push(succeeds, someImage(digit, 1))
	}
	for _, digit := range []string{"a", "b", "c"} {
		w.configure(succeeds, referenceOf(digit))
	}
	w.MustDo(func(tx *fsm.Tx) error {
		spec := autoscaling.DefaultGroupSpec()
		spec.Configuration.ID = "web"
		g, err := w.ops.CreateGroup(tx, control.CreateGroupRequest{Namespace: "default", NewMeta: control.NewMeta{ID: "site"}, Spec: spec})
		if err == nil {
			deployed := *g
			source := autoscaling.VersionRef{Configuration: tx.ConfigurationByID("default", "web").UID, Version: 2}
			deployed.Refresh = &autoscaling.RefreshStatus{ID: 1, State: autoscaling.RefreshSuccessful, Source: source, EndTime: tx.Now()}
			tx.PutGroup(&deployed)
		}
		return err
	})
	w.delete("group site runs image "+referenceOf("b")+", or may roll back to it", "b")
	if left := w.sweepAfter(23 * time.Hour); left != "abcde" {
		t.Fatalf("after 23 hours, %q are left", left)
	}
	w.push(succeeds, someImage("d", 1))
	if left := w.sweepAfter(time.Hour); left != "bcd" {
		t.Fatalf("after a day, %q are left", left)
	}
}
