package month

import (
	_ "embed"
	"encoding/json"
	"os"
	"path/filepath"
	"strings"

	"github.com/asctl/as/internal/providers/dockertest"
)

//go:embed testdata/service.sh
var entryPoint string

const (
	brokenTag  = "broken"  // its program exits
	missingTag = "missing" // no host has it, and its build fails
)

// image is a static BusyBox that runs entryPoint.
type image struct {
	tag     string
	volume  string // the path of its VOLUME, or ""
	exposes bool
	// movesTag gives it the name of the image without the VOLUME.
	movesTag bool
}

// String returns a name such as app-volume-data-expose:2.
func (i image) String() string {
	name := "app"
	if i.volume != "" && !i.movesTag {
		name += "-volume" + strings.ReplaceAll(i.volume, "/", "-")
	}
	if i.exposes {
		name += "-expose"
	}
	return name + ":" + i.tag
}

// supplyImages gives the hosts the project's images that are not built. A silent one gets them when it returns.
func (w *world) supplyImages(p project) {
	for _, s := range p.services {
		if s.origin == onHosts && s.image.tag != missingTag {
			w.images[s.image] = true
		}
	}
	for _, h := range w.hosts {
		if !h.isSilent() {
			w.loadImages(h)
		}
	}
}

func (w *world) loadImages(h *host) {
	for i := range w.images {
		if !h.images[i] {
			w.loadImage(h.Host, i)
			h.images[i] = true
		}
	}
}

func (w *world) loadImage(h *dockertest.Host, i image) {
	config := mapping{
		"Entrypoint": []string{"/sh", "-c", entryPoint, "sh"},
		"Env":        []string{"PATH=/", "TAG=" + i.tag, "VOLUME=" + i.volume, "RECEIVER=" + w.receiver.url},
	}
	if i.volume != "" {
		config["Volumes"] = mapping{i.volume: mapping{}}
	}
	if i.exposes {
		config["ExposedPorts"] = mapping{"8080/tcp": mapping{}}
	}
	text, err := json.Marshal(config)
	w.must(err)
	shell := filepath.Join(w.TempDir(), "sh") // the restore of a dump needs that name
	w.must(os.Symlink("/bin/busybox", shell))
	w.must(dockertest.LoadWith(w.Context(), h.Client, shell, i.String(), string(text)))
}
