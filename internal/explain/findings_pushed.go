package explain

import (
	"fmt"
	"iter"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/core/assess"
	"github.com/asctl/as/internal/fsm"
)

// KindImageMissing is the kind of the finding about a pushed image that the nodes lack.
const KindImageMissing = "IMAGE_MISSING"

const pushAdvice = "push the image again, or repeat the `asctl apply` of its Compose project; an equal image restarts nothing"

func pushCommand(name autoscaling.ImageName) string {
	return asctl(name.Namespace, "image", "push", "IMAGE", "--name", name.Repository)
}

// PushedImageFindings names the groups that launch a pushed image which no responding node has whole. isMissing may be
// nil.
func PushedImageFindings(
	r fsm.Reader, groups iter.Seq[*autoscaling.Group], isMissing func(*autoscaling.PushedImage) bool,
) []Finding {
	f := &finder{Reader: r}
	for g := range groups {
		v := assess.ConfigurationOf(r, g)
		if v == nil || g.State == autoscaling.GroupDeleting || isMissing == nil {
			continue
		}
		name, isPushed := autoscaling.ParseImageName(v.Template.Image)
		if !isPushed {
			continue
		}
		cause := "no responding node has all its layers: a snapshot of the state holds none, and a disk may have lost them"
		if i := r.PushedImage(name.Namespace, name.ID()); i == nil {
			cause = "it was deleted while no group named this version"
		} else if !isMissing(i) {
			continue
		}
		resource := autoscaling.GroupResource(g.Namespace, g.ID)
		f.add(Finding{
			Kind: KindImageMissing, Severity: Warning, Resource: resource, Group: resource,
			Problem: fmt.Sprintf("the nodes lack image %s of group %s", name, g.ID), Cause: cause,
			Next:   "its instances keep running, but a launch may fail",
			Advice: pushAdvice, Command: pushCommand(name),
		})
	}
	return f.found
}

// failedLoad is the cause of a launch whose pushed image has not reached its host.
func failedLoad(f failure, values []string) cause {
	host, why := values[0], values[2]
	name, _ := autoscaling.ParseImageName(f.template.Image)
	c := cause{sentence: fmt.Sprintf("image %s cannot be loaded on host %s: %s", values[1], host, why)}
	if why == phrase.LayerLost {
		c.advice = pushAdvice
		c.command = pushCommand(name)
		return c
	}
	c.advice = "check that the nodes respond, and that the disks of the leader and of host " + host + " have free space"
	c.command = asctl("default", "cluster", "status")
	return c
}
