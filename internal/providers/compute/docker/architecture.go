package docker

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/moby/moby/api/types/container"

	"github.com/asctl/as/internal/autoscaling"
	"github.com/asctl/as/internal/autoscaling/phrase"
	"github.com/asctl/as/internal/providers"
)

// imageArchitectures has the names that images use for those of the kernel, where they differ.
var imageArchitectures = map[string]string{
	"x86_64": "amd64", "aarch64": "arm64", "armv6l": "arm", "armv7l": "arm", "i386": "386", "i686": "386",
}

func imageArchitecture(name string) string { return cmp.Or(imageArchitectures[name], name) }

// noVariant matches how Docker, containerd and Podman say that an index lacks the host's platform.
var noVariant = regexp.MustCompile(
	`no matching manifest for|no match for platform|no image found in (manifest list|image index) for`)

// variantGuess matches what Docker with containerd's store puts before any cause that has the word "platform", also in
// the name of a missing image. The cause itself follows.
var variantGuess = regexp.MustCompile(`no matching manifest for \S+ in the manifest list entries: `)

// lacksVariant returns the error of a pull that noVariant matches. Its class lets the launch move to another host.
func (e *engine) lacksVariant(image string) error {
	architecture := cmp.Or(e.knownFacts().architecture, "its CPU")
	failure := providers.Errorf(providers.OutOfCapacity, "host %s: "+phrase.NotBuiltFor, e.host, image, architecture)
	failure.Err = providers.ErrWrongArchitecture
	return failure
}

// execTimeout is how soon after its start a container exits whose command cannot be executed.
const execTimeout = 10 * time.Second

// addMismatch marks the machine of a container that has failed because its image is for another architecture. What the
// image says is no proof alone: the host may emulate it, or the image may be mislabelled. Nor is the error, which a
// script without an interpreter gets too.
func (e *engine) addMismatch(ctx context.Context, c *container.InspectResponse, m *providers.Machine) {
	started, finished := runTimes(c)
	if !strings.Contains(strings.ToLower(m.Message), "exec format error") || finished.Sub(started) > execTimeout {
		return
	}
	image, _ := e.findImage(ctx, c.Image) // without it, the failure counts as any other
	host := e.knownFacts().architecture
	if image == nil || image.Architecture == "" || host == "" || imageArchitecture(image.Architecture) == host {
		return
	}
	m.WrongArchitecture = true
	m.Message = fmt.Sprintf(phrase.ForeignImage, image.Architecture, e.host, host) + m.Message
	if isJob(c.Config.Labels) { // it is not repeated on another host
		m.Message += "; choose hosts by " + autoscaling.ArchitectureLabel + " in hostSelector"
	}
}
