package apply

import (
	"github.com/asctl/as/cmd/asctl/compose/data"
	"github.com/asctl/as/cmd/asctl/compose/translate"
	"github.com/asctl/as/internal/autoscaling/dumps"
)

// recognizeRedis gives the Redis of a queue its directory and its dump if its image fits. Without the image's facts, it
// stays as it is.
func (p *planner) recognizeRedis(t *Turn) {
	if t.AsRedis == nil {
		return
	}
	image := p.image(t.ID)
	fits := len(data.DataPaths(t.ran)) > 0 || dumps.Of(t.had.GetBackup().GetDump()) == dumps.Redis
	if image != nil {
		fits = translate.FitsRedis(image)
	}
	hasVolume := len(data.Written(t.Configuration))+len(image.GetVolumes()) > 0
	switch {
	case fits:
		t.Database = *t.AsRedis
	case image != nil && !hasVolume && t.AsRedis.DataDirectory != "":
		p.warn("service %s has a queue, and loses its tasks with each container, since its image is not built like that of "+
			"Redis and has no VOLUME: mount a named volume at its data directory", t.Name)
	}
}

// deferDataDirectory leaves dataPaths to the next deploy of a database that runs, so that it restarts nothing. A Redis
// without a volume cannot wait.
func (p *planner) deferDataDirectory(t *Turn) {
	isUrgent := t.IsRedis && !p.factsOf(t).HasVolumeFor(t.DataDirectory)
	t.KeepDataDirectory(isUrgent || len(data.DataPaths(t.ran)) > 0)
}
